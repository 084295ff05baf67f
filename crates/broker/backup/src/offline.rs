//! Lists and deletes backups, with or without a running node.

use skep_broker_api::{
    BackupError, BackupId, BackupState, BackupStatus, BackupStore, MANIFEST, RestoreRange,
};

use crate::archive::{prune, ranges};
use crate::ids::in_progress;
use crate::owner::Owner;
use crate::status::{Requester, get, list};

/// A store that is read without a running node.
#[derive(Clone, Copy, Debug)]
pub struct OfflineStore<'a> {
    /// The store.
    pub store: &'a dyn BackupStore,
    /// The current time, in epoch milliseconds, to check the leases of coordinators.
    pub now_ms: i64,
}

impl OfflineStore<'_> {
    fn requester(&self) -> Requester {
        Requester::offline(self.now_ms)
    }

    /// All backups, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn list(&self) -> Result<Vec<BackupStatus>, BackupError> {
        list(self.store, &self.requester())
    }

    /// The times to which each lineage can be restored.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn ranges(&self) -> Result<Vec<RestoreRange>, BackupError> {
        ranges(self.store, &self.list()?)
    }

    /// One backup.
    ///
    /// # Errors
    /// Not found; or the store cannot be read.
    pub fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        get(self.store, id, &self.requester())
    }

    /// Deletes a backup.
    ///
    /// # Errors
    /// Not found; conflict while it is in progress or another builds on it; or the store cannot be written.
    pub fn delete(&self, id: BackupId) -> Result<(), BackupError> {
        delete(self.store, id, &self.requester())
    }
}

pub(crate) fn delete(
    store: &dyn BackupStore,
    id: BackupId,
    requester: &Requester,
) -> Result<(), BackupError> {
    let status = get(store, id, requester)?;
    if status.state == BackupState::InProgress {
        return Err(in_progress(id));
    }
    if status.is_base {
        let mut dependents = list(store, requester)?;
        dependents.retain(|it| {
            it.base_backup_id == Some(id)
                && matches!(it.state, BackupState::Completed | BackupState::InProgress)
        });
        if !dependents.is_empty() {
            let ids: Vec<_> = dependents.iter().map(|it| it.backup_id).collect();
            let reason =
                format!("the incremental backups {ids:?} build on backup {id}; delete them first");
            return Err(BackupError::Conflict { reason });
        }
    }
    store.delete(id, MANIFEST).map_err(|error| BackupError::store(&error))?;
    let Some(owner) = Owner::of(&status).filter(|_| status.is_base) else { return Ok(()) };
    prune(store, &owner, status.partitions.len(), requester).map_err(|error| BackupError::Store {
        reason: format!("backup {id} is deleted, but its archived log is not: {error}"),
    })
}
