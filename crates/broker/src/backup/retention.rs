//! Backup retention: selects the backups to delete.

use std::num::NonZeroU32;
use std::time::Duration;

use crate::backup::catalog::Summary;
use crate::backup::{BackupId, BackupState};
use crate::limits;

/// A completed backup is kept if either rule keeps it, so the newest one is never deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// This many of the newest are kept.
    pub count: NonZeroU32,
    /// Those that started within this time are kept.
    pub age: Option<Duration>,
}

impl Retention {
    /// The expired backups, oldest first. `backups` is sorted by id.
    pub(crate) fn expired(&self, backups: &[Summary], now_ms: i64) -> Vec<BackupId> {
        let age_ms = self.age.map(|age| i64::try_from(age.as_millis()).unwrap_or(i64::MAX));
        let (mut completed, mut failed, mut expired) = (0, 0, Vec::new());
        for backup in backups.iter().rev() {
            // Without a readable request or manifest it may be a newer release's, or no backup at all.
            let Some(created_at_ms) = backup.created_at_ms else { continue };
            let is_young = age_ms.is_some_and(|age| now_ms.saturating_sub(created_at_ms) < age);
            let is_kept = is_young || completed < self.count.get();
            let is_kept = match backup.state {
                BackupState::Completed => {
                    completed += 1;
                    is_kept
                }
                BackupState::Failed | BackupState::Incomplete => {
                    failed += 1;
                    is_kept && failed <= limits::BACKUP_FAILURES_KEPT
                }
                BackupState::InProgress | BackupState::DoesNotExist => true,
            };
            if !is_kept {
                expired.push(backup.id);
            }
        }
        expired.reverse();
        expired
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Backup N of `states` has id N and started at second N; the time is second 100.
    fn expired(states: &str, count: u32, age_s: Option<u64>) -> Vec<BackupId> {
        let summary = |(id, letter): (u32, char)| Summary {
            id: id.into(),
            state: match letter {
                'C' => BackupState::Completed,
                'I' => BackupState::Incomplete,
                'P' => BackupState::InProgress,
                _ => BackupState::Failed,
            },
            created_at_ms: (letter != '?').then_some(i64::from(id) * 1_000),
        };
        let backups: Vec<_> = (1..).zip(states.chars()).map(summary).collect();
        let count = NonZeroU32::new(count).unwrap();
        Retention { count, age: age_s.map(Duration::from_secs) }.expired(&backups, 100_000)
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
}
