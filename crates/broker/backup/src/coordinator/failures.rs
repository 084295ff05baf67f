//! Failed backups whose cause could not be written to the store. The coordinator keeps them in memory until it can.

use std::collections::BTreeMap;
use std::io;

use skep_broker_api::{BackupId, BackupState, BackupStatus, BackupStore};

use crate::format::BackupRequest;
use crate::limits;

/// A failed backup.
pub(crate) struct Failure {
    /// The request, with the cause.
    pub(crate) request: BackupRequest,
    pub(crate) status: BackupStatus,
    /// Whether the store has an earlier version of the request.
    pub(crate) has_started: bool,
}

/// Failures by backup id.
#[derive(Default)]
pub(crate) struct Failures(BTreeMap<BackupId, Failure>);

impl Failures {
    pub(crate) fn add(&mut self, failure: Failure) {
        self.0.insert(failure.status.backup_id, failure);
        if self.0.len() > limits::BACKUP_FAILURES_KEPT {
            self.0.pop_first();
        }
    }

    pub(crate) fn get(&self, id: BackupId) -> Option<&Failure> {
        self.0.get(&id)
    }

    pub(crate) fn remove(&mut self, id: BackupId) {
        self.0.remove(&id);
    }

    pub(crate) fn statuses(&self) -> impl DoubleEndedIterator<Item = &BackupStatus> {
        self.0.values().map(|failure| &failure.status)
    }

    /// Merges the failures into a listing of the store, which lacks them or shows them as incomplete.
    pub(crate) fn merge_into(&self, statuses: &mut Vec<BackupStatus>) {
        for failed in self.statuses() {
            match statuses.binary_search_by_key(&failed.backup_id, |it| it.backup_id) {
                Ok(at) if supersedes(&statuses[at]) => {}
                Ok(at) => statuses[at] = failed.clone(),
                Err(at) => statuses.insert(at, failed.clone()),
            }
        }
    }

    /// Writes the failures to the store, and stops at the first error.
    pub(crate) fn flush(&mut self, store: &dyn BackupStore) {
        while let Some(entry) = self.0.first_entry() {
            if write(store, *entry.key(), entry.get()).is_err() {
                return;
            }
            entry.remove();
        }
    }
}

/// Whether a stored status takes precedence over a failure with the same id: it is complete, or of another cluster.
pub(crate) fn supersedes(stored: &BackupStatus) -> bool {
    stored.state == BackupState::Completed
        || (stored.cluster_id.is_some() && stored.is_own == Some(false))
}

/// Writes nothing if the backup was deleted meanwhile, or another backup has its id.
fn write(store: &dyn BackupStore, id: BackupId, failure: &Failure) -> io::Result<()> {
    let is_ours = match BackupRequest::read(store, id)? {
        Some(stored) => {
            (stored.incarnation, stored.created_at_ms)
                == (failure.request.incarnation, failure.request.created_at_ms)
        }
        None if failure.has_started => false,
        None => return failure.request.claim(store, id).map(drop),
    };
    if is_ours { failure.request.write(store, id) } else { Ok(()) }
}
