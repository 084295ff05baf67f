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
