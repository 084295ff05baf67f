//! Marker files with which one backup serves Camunda's runtime and history backup APIs (ADR 55).
//!
//! Camunda's procedure requests a history backup and a runtime backup with the same id. A backup of Skep is both. The
//! first request takes it, and the second one joins it. The markers are in the store, because the two requests may reach
//! different brokers.

use skep_broker_api::{BackupError, BackupHalf, BackupId, BackupState, BackupStatus, REQUEST};
use skep_env::rfc3339;

use super::{Driver, TakeRequest};
use crate::coordinator::catalog::Summary;
use crate::format::BackupRequest;
use crate::limits::BACKUP_JOIN_WINDOW_MS;

/// Marks the newest backup that a reset of the backup state has covered.
const RESET: &str = "state-reset.txt";

fn marker(half: BackupHalf) -> &'static str {
    match half {
        BackupHalf::Runtime => "runtime-request.txt",
        BackupHalf::History => "history-request.txt",
    }
}

impl Driver {
    /// Creates a marker, and returns whether it is new.
    fn mark(&self, id: BackupId, name: &str) -> Result<bool, BackupError> {
        let now = rfc3339(self.settings.clock.now_ms());
        self.settings.store.put_new(id, name, now.as_bytes()).map_err(|it| BackupError::store(&it))
    }

    /// Whether only the other half of a recent backup has been requested. If the store fails, taking the backup reports it.
    fn awaits(&self, id: BackupId, half: BackupHalf) -> bool {
        let other = match half {
            BackupHalf::Runtime => BackupHalf::History,
            BackupHalf::History => BackupHalf::Runtime,
        };
        let now_ms = self.settings.clock.now_ms();
        let is_recent = |at_ms: i64| now_ms.abs_diff(at_ms) <= BACKUP_JOIN_WINDOW_MS;
        self.settings.store.get(id, marker(other)).is_ok_and(|it| it.is_some())
            && self.get(id).is_ok_and(|it| {
                it.is_own != Some(false)
                    && (it.state == BackupState::InProgress
                        || it.completed_at_ms.is_some_and(is_recent))
            })
    }

    pub(crate) async fn take_half(
        &mut self,
        id: Option<BackupId>,
        half: BackupHalf,
    ) -> Result<BackupId, BackupError> {
        if let Some(id) = id
            && self.awaits(id, half)
            && self.mark(id, marker(half))?
        {
            return Ok(id);
        }
        let order = TakeRequest {
            id: id.unwrap_or(0),
            is_automatic: id.is_none(),
            is_full: false,
            is_scheduled: false,
        };
        let id = self.take(order).await?;
        if self.running.is_some()
            && let Err(error) = self.mark(id, marker(half))
        {
            tracing::warn!(backup = id, %error, "a request for the other half of this backup will be rejected");
        }
        Ok(id)
    }

    /// The cluster's completed backups since the last reset, oldest first.
    pub(crate) fn since_reset(&mut self) -> Result<Vec<BackupStatus>, BackupError> {
        let mut own = self.list()?;
        own.retain(|it| it.is_own == Some(true) && it.state == BackupState::Completed);
        own.sort_by_key(|it| Summary::of(it).sequence());
        let failed = |error| BackupError::store(&error);
        let listing = self.settings.store.listing(None).map_err(failed)?;
        let mut newer = Vec::new();
        for backup in own.into_iter().rev() {
            if listing.get(backup.backup_id, RESET).map_err(failed)?.is_some() {
                break;
            }
            let request = listing.get(backup.backup_id, REQUEST).map_err(failed)?;
            let request = request.and_then(|it| serde_json::from_slice::<BackupRequest>(&it).ok());
            newer.push(BackupStatus {
                is_scheduled: request.is_some_and(|it| it.is_scheduled),
                ..backup
            });
        }
        newer.reverse();
        Ok(newer)
    }

    pub(crate) fn reset(&mut self) -> Result<(), BackupError> {
        self.check_may_delete()?;
        let newest = self.since_reset()?.pop();
        newest.map_or(Ok(()), |it| self.mark(it.backup_id, RESET).map(drop))
    }
}
