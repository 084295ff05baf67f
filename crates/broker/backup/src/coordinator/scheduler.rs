//! Takes scheduled backups and applies the retention, on the leader of partition 1.
//!
//! It keeps no durable state: a new leader reads from the store whether the current period has its backup. Two
//! nodes that both act as leader compute the same backup id, and the store accepts only one of them.

use std::sync::Arc;

use skep_broker_api::limits::BACKUP_SCHEDULE_POLL;
use skep_broker_api::{BackupError, BackupState, Period, Retention, Schedule};
use skep_env::Clock;

use crate::coordinator::catalog::{Summary, own_of};
use crate::coordinator::handle::Backups;
use crate::coordinator::retention::Timeline;
use crate::ids::is_future;
use crate::limits;

/// The state of this node's replicas.
#[derive(Clone, Copy, Debug, Default)]
pub struct LocalState {
    /// This node leads partition 1 outside recovery mode, and so runs the schedule.
    pub leads_first_partition: bool,
    /// The cluster is in recovery mode, in which nothing is deleted from the store.
    pub is_recovering: bool,
    /// The highest checkpoint id; 0 if there is none.
    pub checkpoint: u64,
}

/// Reads the [`LocalState`].
pub type ReadLocal = Arc<dyn Fn() -> LocalState + Send + Sync>;

impl LocalState {
    /// The last checkpoint, if this node leads partition 1, so that no other has a later one.
    #[must_use]
    pub fn leaders_checkpoint(&self) -> Option<u64> {
        self.leads_first_partition.then_some(self.checkpoint)
    }
}

/// The settings of the scheduler.
pub struct Scheduler {
    /// The handle to the backup driver.
    pub backups: Backups,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// Reads the state of this node's replicas.
    pub local: ReadLocal,
    /// The retention has to keep a base for the oldest restore point.
    pub has_restore_points: bool,
    /// When backups are due.
    pub schedule: Option<Schedule>,
    /// Which backups are kept.
    pub retention: Option<Retention>,
}

/// The scheduler's state during one term as leader. Times are epoch milliseconds.
#[derive(Default)]
struct Progress {
    period: Period,
    next_check_ms: i64,
    next_cleanup_ms: i64,
    /// The last reading of the clock.
    now_ms: i64,
    /// The last refusal that was logged.
    refusal: Option<BackupError>,
}

/// What the scheduler has to do in the current period.
#[derive(Debug, PartialEq, Eq)]
enum PeriodAction {
    Nothing,
    WaitUntil(i64),
    Backup,
}

/// Decides whether a period still needs a backup. `backups` are the cluster's own, oldest first.
fn period_action(period: &Period, backups: &[Summary], now_ms: i64) -> PeriodAction {
    // Ignore backups that a wrong clock has dated ahead: they precede one from before the period, or are still in the
    // future.
    let is_earlier = |it: &Summary| it.created_at_ms.is_some_and(|at| at < period.start);
    let is_current = |at: i64| period.contains(&at) && !is_future(at, now_ms);
    let attempts = || {
        let latest = backups.iter().rev().take_while(|it| !(it.is_completed() && is_earlier(it)));
        latest.filter(|it| it.created_at_ms.is_some_and(is_current))
    };
    if attempts().any(|it| it.state == BackupState::Completed) {
        return PeriodAction::Nothing;
    }
    if backups.iter().any(|it| it.state == BackupState::InProgress) {
        return PeriodAction::WaitUntil(now_ms + limits::BACKUP_SCHEDULE_RECHECK_MS);
    }
    let Some(last_ms) = attempts().filter_map(|it| it.created_at_ms).max() else {
        return PeriodAction::Backup;
    };
    let double = |backoff_ms: i64, _| (backoff_ms * 2).min(limits::BACKUP_RETRY_MS_MAX);
    let retry_ms = last_ms + attempts().skip(1).fold(limits::BACKUP_RETRY_MS, double);
    if retry_ms <= now_ms { PeriodAction::Backup } else { PeriodAction::WaitUntil(retry_ms) }
}

impl Scheduler {
    /// Runs until it is dropped.
    pub async fn run(self) {
        if self.schedule.is_none() && self.retention.is_none() {
            return std::future::pending().await;
        }
        let mut progress = Progress::default();
        let (started_ms, started_us) = (self.clock.now_ms(), self.clock.monotonic_us());
        // A wall clock that jumps ahead must not age the backups.
        let timeline = || {
            let elapsed_ms = self.clock.monotonic_us().saturating_sub(started_us) / 1_000;
            let now_ms = self.clock.now_ms().min(started_ms.saturating_add_unsigned(elapsed_ms));
            Timeline {
                now_ms,
                uptime_ms: i64::try_from(elapsed_ms).unwrap_or(i64::MAX),
                gap_ms_max: self
                    .schedule
                    .as_ref()
                    .map(|it| it.longest_period_ms(now_ms).saturating_mul(2)),
                has_restore_points: self.has_restore_points,
            }
        };
        loop {
            tokio::time::sleep(BACKUP_SCHEDULE_POLL).await;
            if !(self.local)().leads_first_partition {
                progress = Progress::default();
                continue;
            }
            // If the clock was set back, reset the deadlines, which would be too late.
            let now_ms = self.clock.now_ms();
            if std::mem::replace(&mut progress.now_ms, now_ms) > now_ms {
                progress = Progress { now_ms, ..Progress::default() };
            }
            if let Some(schedule) = &self.schedule {
                self.run_schedule(schedule, &mut progress).await;
            }
            if let Some(retention) = &self.retention
                && self.clock.now_ms() >= progress.next_cleanup_ms
            {
                let pause_ms =
                    self.clean_up(retention, &timeline()).await.unwrap_or_else(|error| {
                        tracing::warn!(%error, "cannot apply the backup retention");
                        limits::BACKUP_CLEANUP_RETRY_MS
                    });
                progress.next_cleanup_ms = self.clock.now_ms() + pause_ms;
            }
        }
    }

    async fn run_schedule(&self, schedule: &Schedule, progress: &mut Progress) {
        let now_ms = self.clock.now_ms();
        if !progress.period.contains(&now_ms) {
            (progress.period, progress.next_check_ms) = (schedule.period(now_ms), now_ms);
        }
        if now_ms < progress.next_check_ms {
            return;
        }
        let Ok(backups) = self.backups.summaries().await else { return };
        progress.next_check_ms = match period_action(&progress.period, &backups, now_ms) {
            PeriodAction::Nothing => {
                progress.next_cleanup_ms = now_ms;
                progress.period.end
            }
            PeriodAction::WaitUntil(at_ms) => at_ms,
            PeriodAction::Backup => now_ms + self.take(progress).await,
        };
    }

    /// Starts the period's backup; returns the pause before the next check, in milliseconds.
    async fn take(&self, progress: &mut Progress) -> i64 {
        let tick = u64::try_from(progress.period.start).unwrap_or(0);
        let Err(error) = self.backups.take_scheduled(tick).await else {
            progress.refusal = None;
            return 0;
        };
        if progress.refusal.as_ref() != Some(&error) {
            tracing::warn!(%error, "cannot start the scheduled backup; retrying");
        }
        match progress.refusal.insert(error) {
            BackupError::Store { .. } => limits::BACKUP_RETRY_MS,
            _ => limits::BACKUP_SCHEDULE_RECHECK_MS,
        }
    }

    /// Deletes expired backups; returns the pause before the next cleanup, in milliseconds.
    async fn clean_up(
        &self,
        retention: &Retention,
        timeline: &Timeline,
    ) -> Result<i64, BackupError> {
        if timeline.expired(retention, &self.backups.summaries().await?).is_empty() {
            return Ok(limits::BACKUP_CLEANUP_MS);
        }
        // The summaries are cached, so list the store: a backup is deleted only if its successors are still complete.
        let expired = timeline.expired(retention, &own_of(&self.backups.list().await?));
        for id in expired.iter().take(limits::BACKUP_CLEANUP_BATCH) {
            match self.backups.delete(*id).await {
                Ok(()) | Err(BackupError::NotFound { .. }) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(if expired.len() > limits::BACKUP_CLEANUP_BATCH { 0 } else { limits::BACKUP_CLEANUP_MS })
    }
}

#[cfg(test)]
mod tests {
    use BackupState::{Completed, Failed, InProgress, Incomplete};

    use super::*;

    /// The period is the second day; times are seconds from its start.
    fn needs(backups: &[(BackupState, i64)], now_s: i64) -> PeriodAction {
        const DAY_MS: i64 = 86_400_000;
        let summary = |(id, (state, at_s)): (u64, &(BackupState, i64))| {
            crate::coordinator::catalog::tests::summary(id, *state, DAY_MS + at_s * 1_000)
        };
        let backups: Vec<_> = (1..).zip(backups).map(summary).collect();
        match period_action(&(DAY_MS..2 * DAY_MS), &backups, DAY_MS + now_s * 1_000) {
            PeriodAction::WaitUntil(at_ms) => PeriodAction::WaitUntil((at_ms - DAY_MS) / 1_000),
            other => other,
        }
    }

    #[test]
    fn a_period_needs_one_completed_backup() {
        assert_eq!(needs(&[], 0), PeriodAction::Backup);
        assert_eq!(needs(&[(Completed, -1)], 5_000), PeriodAction::Backup);
        assert_eq!(needs(&[(Completed, 0), (Failed, 9)], 5_000), PeriodAction::Nothing);
        assert_eq!(needs(&[(InProgress, -1)], 0), PeriodAction::WaitUntil(2));
    }

    #[test]
    fn a_backup_that_was_dated_in_the_future_serves_no_period() {
        assert_eq!(needs(&[(Completed, 9_000)], 5_000), PeriodAction::Backup);
        assert_eq!(needs(&[(Failed, 9_000)], 5_000), PeriodAction::Backup);
        assert_eq!(needs(&[(Completed, 10), (Completed, -1)], 5_000), PeriodAction::Backup);
    }

    #[test]
    fn failed_attempts_are_retried_with_backoff() {
        assert_eq!(needs(&[(Incomplete, 0)], 29), PeriodAction::WaitUntil(30));
        assert_eq!(needs(&[(Incomplete, 0)], 30), PeriodAction::Backup);
        assert_eq!(needs(&[(Incomplete, 0), (Failed, 30)], 31), PeriodAction::WaitUntil(90));
        assert_eq!(needs(&[(Failed, 0); 70], 1), PeriodAction::WaitUntil(3_600));
    }
}
