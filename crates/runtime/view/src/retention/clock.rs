//! The retention clock. Deletion cannot be undone, so it uses the earliest plausible time.

use std::sync::Arc;
use std::time::Duration;

use rusqlite::Connection;
use skep_env::Clock;
use tokio::time::Instant;

use crate::limits::{CLOCK_JUMP_MIN, CLOCK_JUMP_PROBATION, CLOCK_STORE_PAUSE};

/// The time by which history expires.
#[derive(Clone, Debug)]
pub enum RetentionTime {
    /// The time of the last record, plus the time since it was read.
    Log,
    /// Like `Log`, but never later than this clock. A jump of the clock counts only if it persists.
    Wall(Arc<dyn Clock>),
    /// Nothing expires.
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
    stored: Option<Instant>,
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

impl RetentionClock {
    pub(crate) fn load(connection: &Connection, source: RetentionTime) -> rusqlite::Result<Self> {
        let sql = "SELECT time, clock, clock_disputed FROM place";
        let (log, trusted, disputed_ms): (Option<i64>, Option<i64>, i64) =
            connection.query_row(sql, [], |row| row.try_into())?;
        let now = Some(Instant::now());
        Ok(Self { source, log: log.zip(now), trusted: trusted.zip(now), disputed_ms, stored: None })
    }

    /// Advances the log time to a record's timestamp.
    pub(crate) fn observe(&mut self, time: i64) {
        self.log = Some((time, Instant::now()));
    }

    /// The current time; `None` while nothing may expire.
    pub(crate) fn now(&mut self, connection: &Connection) -> rusqlite::Result<Option<i64>> {
        let log = self.log.map(|(time, at)| time.saturating_add(millis(at.elapsed())));
        let wall = match &self.source {
            RetentionTime::Stopped => return Ok(None),
            RetentionTime::Log => return Ok(log),
            RetentionTime::Wall(clock) => clock.now_ms(),
        };
        let trusted = self.follow(wall);
        if self.stored.is_none_or(|at| at.elapsed() >= CLOCK_STORE_PAUSE) {
            let sql = "UPDATE place SET clock = ?, clock_disputed = ?";
            connection.execute(sql, (trusted, self.disputed_ms))?;
            self.stored = Some(Instant::now());
        }
        Ok(log.map(|log| log.min(wall).min(trusted)))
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
}
