//! A cached summary of the backups in the store, and the metrics derived from it.

use std::collections::BTreeMap;

use crate::backup::status::{Asker, get, list};
use crate::backup::{BackupError, BackupId, BackupState, BackupStatus, BackupStore};
use crate::limits;

/// The outcome of one backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Summary {
    pub(crate) id: BackupId,
    pub(crate) state: BackupState,
    pub(crate) created_at_ms: Option<i64>,
}

impl Summary {
    pub(crate) fn of(status: &BackupStatus) -> Self {
        Self { id: status.backup_id, state: status.state, created_at_ms: status.created_at_ms }
    }
}

/// Summaries by id.
#[derive(Default)]
pub(crate) struct Catalog {
    known: BTreeMap<BackupId, Summary>,
    /// Outlives the deletion of the failed backup.
    last_failure_ms: i64,
}

impl Catalog {
    pub(crate) fn summaries(&self) -> impl Iterator<Item = Summary> {
        self.known.values().copied()
    }

    /// Reads the backups that are new or may still change. Usually this is one request.
    pub(crate) fn refresh(
        &mut self,
        store: &dyn BackupStore,
        asker: Asker,
    ) -> Result<(), BackupError> {
        // If the store fails now, the scheduler must not wait for these forever.
        self.known.retain(|_, it| it.state != BackupState::InProgress);
        let mut ids = store.list().map_err(|error| BackupError::store(&error))?;
        self.known.retain(|id, _| ids.binary_search(id).is_ok());
        let newest = ids.last().copied();
        ids.retain(|id| match self.known.get(id).map(|it| it.state) {
            None => true,
            Some(BackupState::Completed | BackupState::Failed) => false,
            Some(_) => Some(*id) == newest,
        });
        let statuses = if ids.len() > limits::BACKUP_SINGLE_READS_MAX {
            list(store, asker)?
        } else {
            let read = ids.iter().map(|id| get(store, *id, asker));
            let read = read.filter(|it| !matches!(it, Err(BackupError::NotFound { .. })));
            read.collect::<Result<_, _>>()?
        };
        // Some servers list the empty directory of a deleted backup.
        for id in ids {
            self.note(Summary { id, state: BackupState::DoesNotExist, created_at_ms: None });
        }
        statuses.iter().for_each(|status| self.note(Summary::of(status)));
        Ok(())
    }

    pub(crate) fn note(&mut self, summary: Summary) {
        if let (BackupState::Failed | BackupState::Incomplete, Some(at_ms)) =
            (summary.state, summary.created_at_ms)
        {
            self.note_failure(at_ms);
        }
        self.known.insert(summary.id, summary);
    }

    pub(crate) fn note_failure(&mut self, created_at_ms: i64) {
        self.last_failure_ms = self.last_failure_ms.max(created_at_ms);
    }

    pub(crate) fn forget(&mut self, id: BackupId) {
        self.known.remove(&id);
    }

    /// Both gauges are start times, so that their order is that of the backups. Zero means none.
    pub(crate) fn publish(&self) {
        let completed = self.summaries().filter(|it| it.state == BackupState::Completed);
        // By id, not by time: a backup that is dated in the future must not hide later failures.
        let success_ms = completed.filter_map(|it| it.created_at_ms).last().unwrap_or(0);
        let seconds = |ms: i64| ms as f64 / 1_000.0;
        metrics::gauge!("skep_backup_last_success_timestamp_seconds").set(seconds(success_ms));
        metrics::gauge!("skep_backup_last_failure_timestamp_seconds")
            .set(seconds(self.last_failure_ms));
    }
}
