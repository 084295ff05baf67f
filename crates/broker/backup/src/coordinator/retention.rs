//! Backup retention: selects the backups to delete.

use std::collections::BTreeSet;

use skep_broker_api::{BackupId, BackupState, Retention};

use crate::coordinator::catalog::Summary;
use crate::limits;

/// The time inputs of a retention check, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeline {
    pub(crate) now_ms: i64,
    /// The scheduler's uptime by the monotonic clock: time that has certainly passed.
    pub(crate) uptime_ms: i64,
    /// The longest gap between backups that the schedule explains.
    pub(crate) gap_ms_max: Option<i64>,
    /// Restore points have to cover the whole retention age.
    pub(crate) has_restore_points: bool,
}

impl Timeline {
    /// The age of each backup, newest first, as the sum of the gaps between backups. An unusually long gap may be a
    /// clock jump, so only the part within this process's uptime counts.
    fn ages(&self, newest_first: impl Iterator<Item = i64>, retention_ms: i64) -> Vec<i64> {
        let gap_ms_max = self.gap_ms_max.map_or(retention_ms, |it| it.min(retention_ms));
        let started_ms = self.now_ms.saturating_sub(self.uptime_ms);
        let (mut cursor_ms, mut age_ms, mut jumps) = (self.now_ms, 0_i64, 0);
        let age = |at_ms: i64| {
            let mut gap_ms = cursor_ms.saturating_sub(at_ms).max(0);
            let witnessed_ms = cursor_ms.saturating_sub(started_ms).clamp(0, gap_ms);
            if gap_ms - witnessed_ms > gap_ms_max && jumps < limits::BACKUP_CLOCK_JUMPS_MAX {
                (gap_ms, jumps) = (witnessed_ms, jumps + 1);
            }
            (cursor_ms, age_ms) = (cursor_ms.min(at_ms), age_ms.saturating_add(gap_ms));
            // Cap the age by the backup's own date, so that a misdated successor does not age it. A backup dated in the
            // future gets the age of its successor.
            if at_ms > self.now_ms { age_ms } else { age_ms.min(self.now_ms.saturating_sub(at_ms)) }
        };
        newest_first.map(age).collect()
    }

    /// The expired backups, in the order of deletion. `backups` are the cluster's own, oldest first.
    pub(crate) fn expired(&self, retention: &Retention, backups: &[Summary]) -> Vec<BackupId> {
        let limit_ms = retention.age.map(|age| i64::try_from(age.as_millis()).unwrap_or(i64::MAX));
        // Skip backups without a readable request or manifest: they may be a newer release's, or no backups at all.
        let dated = || backups.iter().rev().filter(|it| it.created_at_ms.is_some());
        let ages = self.ages(dated().filter_map(|it| it.created_at_ms), limit_ms.unwrap_or(0));
        let (mut completed, mut failed) = (0, 0);
        let (mut expired, mut bases) = (Vec::new(), BTreeSet::new());
        // The oldest restore points of the window need a base from before the window.
        let mut needs_anchor = self.has_restore_points && limit_ms.is_some();
        for (backup, age_ms) in dated().zip(ages) {
            let is_young = limit_ms.is_some_and(|limit_ms| age_ms < limit_ms);
            let is_kept = is_young || completed < retention.count.get();
            let is_kept = match backup.state {
                BackupState::Completed => {
                    completed += 1;
                    let is_anchor =
                        backup.is_base && !is_young && std::mem::take(&mut needs_anchor);
                    is_kept || is_anchor || bases.contains(&backup.id)
                }
                BackupState::Failed | BackupState::Incomplete => {
                    failed += 1;
                    is_kept && failed <= limits::BACKUP_FAILURES_KEPT
                }
                BackupState::InProgress | BackupState::DoesNotExist => true,
            };
            if is_kept {
                bases.extend(backup.base);
            } else {
                expired.push(backup);
            }
        }
        expired.reverse();
        expired.sort_by_key(|it| it.is_base);
        expired.iter().map(|it| it.id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::catalog::tests::summary;
    use std::num::NonZeroU32;
    use std::time::Duration;

    const DAY_MS: i64 = 86_400_000;

    fn retention(count: u32, age: Option<Duration>) -> Retention {
        Retention { count: NonZeroU32::new(count).unwrap(), age }
    }

    /// Backup N of `states` has id N and started at second N; the time is second 100. `B` is a base, and `i` builds on
    /// the last one.
    fn expired_with(states: &str, count: u32, age_s: Option<u64>, points: bool) -> Vec<BackupId> {
        let mut base = None;
        let backup = |(id, letter): (u32, char)| {
            let state = match letter {
                'C' | 'B' | 'i' => BackupState::Completed,
                'I' => BackupState::Incomplete,
                'P' => BackupState::InProgress,
                _ => BackupState::Failed,
            };
            base = if letter == 'B' { Some(id.into()) } else { base };
            Summary {
                created_at_ms: (letter != '?').then_some(i64::from(id) * 1_000),
                is_base: letter == 'B',
                base: base.filter(|_| letter == 'i'),
                ..summary(id.into(), state, 0)
            }
        };
        let backups: Vec<_> = (1..).zip(states.chars()).map(backup).collect();
        let timeline = Timeline {
            now_ms: 100_000,
            uptime_ms: 100_000,
            gap_ms_max: None,
            has_restore_points: points,
        };
        timeline.expired(&retention(count, age_s.map(Duration::from_secs)), &backups)
    }

    fn expired(states: &str, count: u32, age_s: Option<u64>) -> Vec<BackupId> {
        expired_with(states, count, age_s, false)
    }

    /// Daily backups with these dates, kept for a week, right after a start.
    fn expired_on(day: i64, days: &[i64]) -> Vec<BackupId> {
        let backup = |(id, day): (u64, &i64)| summary(id, BackupState::Completed, day * DAY_MS);
        let backups: Vec<_> = (1..).zip(days).map(backup).collect();
        let timeline = Timeline {
            now_ms: day * DAY_MS,
            uptime_ms: 0,
            gap_ms_max: Some(2 * DAY_MS),
            has_restore_points: false,
        };
        timeline.expired(&retention(1, Some(Duration::from_secs(7 * 86_400))), &backups)
    }

    #[test]
    fn only_completed_backups_count() {
        assert_eq!(expired("CCCC", 2, None), [1, 2]);
        assert_eq!(expired("CFCFICFFP", 2, None), [1, 2]);
        assert_eq!(expired("CFIFP", 1, None), [0; 0]);
    }

    #[test]
    fn the_last_completed_backup_outlives_its_age() {
        assert_eq!(expired("CCFF", 1, Some(1)), [1]);
        assert_eq!(expired("CCCCC", 1, Some(98)), [1, 2]);
        assert_eq!(expired("CCCCC", 4, Some(98)), [1]);
    }

    #[test]
    fn failures_do_not_pile_up_and_unreadable_backups_stay() {
        assert_eq!(expired("CFFFFFFFFFFFF", 1, None), [2, 3]);
        assert_eq!(expired("?PCC", 1, None), [3]);
    }

    #[test]
    fn a_base_outlives_what_builds_on_it() {
        assert_eq!(expired("BiiBii", 1, None), [2, 3, 5, 1]);
        assert_eq!(expired("BiiBii", 4, None), [2]);
        assert_eq!(expired_with("BBBB", 1, Some(98), false), [1, 2]);
        assert_eq!(expired_with("BBBB", 1, Some(98), true), [1]);
    }

    #[test]
    fn a_wrong_clock_ages_no_backup() {
        assert_eq!(expired_on(108, &[100, 102, 104, 106, 108]), [1]);
        for ahead in [112, 473] {
            assert_eq!(expired_on(ahead, &[102, 104, 106, 108]), [0; 0]);
            assert_eq!(expired_on(ahead, &[102, 104, 106, 108, ahead]), [0; 0]);
        }
        assert_eq!(expired_on(108, &[102, 104, 473, 106, 0, 108]), [0; 0]);
        assert_eq!(expired_on(108, &[473, 100, 102, 104, 106, 108]), [1, 2]);
    }
}
