//! The retention clock. Deletion cannot be undone, so it uses the earliest plausible time.

use std::sync::Arc;

use rusqlite::Connection;
use skep_env::Clock;
use tokio::time::Instant;

use super::millis;
use crate::limits::{
    CLOCK_JUMP_MIN, CLOCK_JUMP_PROBATION, CLOCK_STORE_PAUSE, CLOCK_STORE_PAUSE_DISPUTED,
    RETENTION_STEP_MIN,
};

/// The time by which history expires.
#[derive(Clone, Debug)]
pub enum RetentionTime {
    /// The time of the last record, plus the time since it was read.
    Log,
    /// Like `Log`, but never later than this clock, and set back neither by a record nor by a restart. A jump of the
    /// clock counts only if it persists.
    Wall(Arc<dyn Clock>),
    /// The time does not advance, so nothing more expires.
    Stopped,
}

/// The retention time of one partition.
pub(crate) struct RetentionClock {
    source: RetentionTime,
    /// The time of the last record, and when it was read.
    log: Option<(i64, Instant)>,
    /// The wall clock without unconfirmed jumps, and when it had this value.
    trusted: Option<(i64, Instant)>,
    /// Uptime for which the wall clock has disagreed with it.
    disputed_ms: i64,
    /// How far `log` was behind `trusted` before the start, until the downtime is accounted for.
    resumed_lag_ms: Option<i64>,
    /// That lag at the last write, and its time.
    stored: Option<(i64, Instant)>,
}

/// The present value of a time that has run on since an instant.
pub(super) fn running((time, at): (i64, Instant)) -> i64 {
    time.saturating_add(millis(at.elapsed()))
}

impl RetentionClock {
    pub(crate) fn load(connection: &Connection, source: RetentionTime) -> rusqlite::Result<Self> {
        let sql = "SELECT time, clock, clock_disputed, clock_lag FROM place";
        let (log, trusted, disputed_ms, lag_ms): (Option<i64>, Option<i64>, i64, i64) =
            connection.query_row(sql, [], |row| row.try_into())?;
        let (now, resumed_lag_ms) = (Some(Instant::now()), trusted.and(log).and(Some(lag_ms)));
        let (log, trusted) = (log.zip(now), trusted.zip(now));
        Ok(Self { source, log, trusted, disputed_ms, resumed_lag_ms, stored: None })
    }

    /// Advances the log time to a record's timestamp.
    pub(crate) fn observe(&mut self, time: i64) {
        let is_wall = matches!(self.source, RetentionTime::Wall(_));
        if !is_wall || self.log.is_none_or(|log| running(log) < time) {
            self.log = Some((time, Instant::now()));
        }
    }

    /// The current time; `None` while nothing may expire.
    pub(crate) fn now(&mut self, connection: &Connection) -> rusqlite::Result<Option<i64>> {
        let wall = match &self.source {
            RetentionTime::Stopped => return Ok(None),
            RetentionTime::Log => return Ok(self.log.map(running)),
            RetentionTime::Wall(clock) => clock.now_ms(),
        };
        let trusted = self.follow(wall);
        if let Some(lag_ms) = self.resumed_lag_ms.take() {
            self.observe(trusted.saturating_sub(lag_ms));
        }
        let Some(log) = self.log.map(running) else { return Ok(None) };
        let lag_ms = trusted.saturating_sub(log).max(0);
        let pause =
            if self.disputed_ms > 0 { CLOCK_STORE_PAUSE_DISPUTED } else { CLOCK_STORE_PAUSE };
        let is_stale = |(stored_ms, at): (i64, Instant)| {
            at.elapsed() >= pause || (stored_ms - lag_ms).abs() >= millis(RETENTION_STEP_MIN)
        };
        if self.stored.is_none_or(is_stale) {
            let sql = "UPDATE place SET clock = ?, clock_disputed = ?, clock_lag = ?";
            connection.execute(sql, (trusted, self.disputed_ms, lag_ms))?;
            self.stored = Some((lag_ms, Instant::now()));
        }
        Ok(Some(log.min(wall).min(trusted)))
    }

    /// Whether even the latest plausible time is clearly before this one.
    pub(crate) fn is_behind(&self, time_ms: i64) -> bool {
        let (latest, margin) = match &self.source {
            RetentionTime::Stopped => return false,
            RetentionTime::Log => (self.log.map(running), RETENTION_STEP_MIN),
            RetentionTime::Wall(clock) => {
                (self.trusted.map(|it| running(it).max(clock.now_ms())), CLOCK_JUMP_MIN)
            }
        };
        latest.is_some_and(|it| time_ms.saturating_sub(it) >= millis(margin))
    }

    fn follow(&mut self, wall: i64) -> i64 {
        let (before, elapsed) =
            self.trusted.map_or((wall, 0), |(it, at)| (it, millis(at.elapsed())));
        let mut trusted = before.saturating_add(elapsed);
        let jump_ms = wall.saturating_sub(trusted);
        let is_jump = jump_ms.saturating_abs() >= millis(CLOCK_JUMP_MIN);
        if is_jump && self.disputed_ms == 0 {
            tracing::info!(
                jump_ms,
                "the clock jumped or the broker was down; retention counts that time after a day of uptime"
            );
        }
        self.disputed_ms += elapsed.max(1);
        if !is_jump || self.disputed_ms >= millis(CLOCK_JUMP_PROBATION) {
            (trusted, self.disputed_ms) = (wall, 0);
            if is_jump && self.log.is_some() {
                // An idle partition has no record that would confirm it.
                self.observe(wall);
            }
        }
        self.trusted = Some((trusted, Instant::now()));
        trusted
    }
}

#[cfg(test)]
mod tests {
    use skep_env::ControlledClock;

    use super::*;
    use crate::database::Database;

    const DAY: i64 = 24 * 60 * 60 * 1000;

    #[tokio::test(start_paused = true)]
    async fn a_jump_counts_only_when_it_lasts_also_across_restarts() {
        let (database, wall) =
            (Database::in_memory().unwrap(), Arc::new(ControlledClock::default()));
        let start = || {
            database
                .transact(|it| RetentionClock::load(it, RetentionTime::Wall(wall.clone())))
                .unwrap()
        };
        let now = |clock: &mut RetentionClock, wall_ms, log_ms| {
            wall.pin(wall_ms);
            clock.observe(log_ms);
            database.transact(|it| clock.now(it)).unwrap().unwrap()
        };
        let mut clock = start();
        assert_eq!(now(&mut clock, DAY, 90 * DAY), DAY, "a record from the future");
        assert_eq!(now(&mut clock, 90 * DAY, 90 * DAY), DAY, "the clock is ahead");
        assert_eq!(now(&mut clock, DAY + 5, DAY + 5), DAY + 5, "it is corrected");
        for expected in [DAY + DAY / 2, 90 * DAY] {
            let mut clock = start();
            tokio::time::advance(CLOCK_JUMP_PROBATION / 2).await;
            assert_eq!(now(&mut clock, 90 * DAY, 90 * DAY), expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_restart_neither_sets_it_back_nor_confirms_a_small_jump() {
        let (database, wall) =
            (Database::in_memory().unwrap(), Arc::new(ControlledClock::default()));
        database.transact(|it| it.execute("UPDATE place SET time = ?", [DAY])).unwrap();
        let start = || {
            let source = RetentionTime::Wall(wall.clone());
            database.transact(|it| RetentionClock::load(it, source)).unwrap()
        };
        let now = |clock: &mut RetentionClock, wall_ms| {
            wall.pin(wall_ms);
            database.transact(|it| clock.now(it)).unwrap().unwrap()
        };
        for time in [DAY, DAY + 12_000, DAY + 24_000] {
            let mut clock = start();
            assert_eq!(now(&mut clock, time), time);
            clock.observe(DAY);
            assert_eq!(now(&mut clock, time), time, "a record is replayed");
        }
        let (mut clock, time) = (start(), DAY + 24_000);
        assert_eq!(now(&mut clock, time), time);
        assert_eq!(now(&mut clock, time + 60_000), time, "no record confirms the jump");
        assert_eq!(now(&mut start(), time + 61_000), time + 1_000);
        assert_eq!(now(&mut clock, 0), 0);
        assert!(!clock.is_behind(time), "a jump back has to last too");
    }
}
