//! The entry points for erasure (ADR 75). The broker schedules it, and deletes the documents.

use std::sync::Arc;
use std::time::Duration;

use rusqlite::Transaction;
use skep_protocol::{Key, NO_KEY, PartitionId};

use super::View;
use crate::blocking;
use crate::error::{ErasureError, ViewError};
use crate::limits::ROWS_REMOVED_MIN;
use crate::partition::Partition;
use crate::request::DocumentReference;
use crate::retention::erasure::{self, ErasureState};

impl View {
    /// Removes from the files of a partition all that has expired, or that the log has deleted up to `position`.
    ///
    /// # Errors
    /// When some of that may remain, also because the view has not begun within `timeout`.
    pub async fn erase(
        &self,
        number: PartitionId,
        position: u64,
        timeout: Duration,
    ) -> Result<(), ErasureError> {
        let partition = self.partition(number)?;
        partition.wait_for(position, timeout).await?;
        self.check_gaps_confirmed(&partition)?;
        let mut result = partition.request_erasure();
        loop {
            match tokio::time::timeout(timeout, &mut result).await {
                Ok(result) => return result.unwrap_or(Err(ErasureError::Interrupted)),
                Err(_) if partition.erasure.lock().take().is_some() || partition.has_gap() => {
                    return Err(ErasureError::Interrupted);
                }
                Err(_) => {}
            }
        }
    }

    /// Asks an open view and those of the other replicas to make durable what they have read, so that this log can be compacted.
    pub fn request_flush(&self, number: PartitionId) {
        if let Ok(partition) = self.partition(number) {
            partition.request_flush(true);
        }
    }

    /// Fails while another replica may fill a gap, which can have deletions and references to documents.
    pub(super) fn check_gaps_confirmed(&self, partition: &Partition) -> Result<(), ViewError> {
        match partition.number {
            _ if !self.may_peer_fill_gap(partition) => Ok(()),
            number if partition.is_outdone() => Err(ViewError::Incomplete(number)),
            number => Err(ViewError::Unconfirmed(number)),
        }
    }

    /// The instances that a partition has deleted so far, and whose documents may still exist; `None` if there are none.
    ///
    /// # Errors
    /// When its database cannot be read.
    pub async fn deleted_instances(
        &self,
        number: PartitionId,
    ) -> Result<Option<DeletedInstances>, ViewError> {
        let mut deleted = DeletedInstances { partition: self.partition(number)?, sweeps: 0 };
        let sweeps = deleted.transact(|it, _| {
            let sweeps = ErasureState::load(it)?.map_or(0, |it| it.sweeps);
            Ok(erasure::deleted(it, sweeps, NO_KEY, 1)?.first().map(|_| sweeps))
        });
        let Some(sweeps) = sweeps.await? else { return Ok(None) };
        deleted.sweeps = sweeps;
        Ok(Some(deleted))
    }
}

/// The instances that a partition had deleted at one time. Every method fails when its database has been replaced since.
#[derive(Clone, Debug)]
pub struct DeletedInstances {
    partition: Arc<Partition>,
    sweeps: u64,
}

impl DeletedInstances {
    async fn transact<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Transaction<'_>, u64) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, ViewError> {
        let Self { partition, sweeps } = self.clone();
        blocking::run(move || partition.database.transact(|it| work(it, sweeps))).await
    }

    /// The tenant of an instance, if it is one of them. It blocks the thread.
    ///
    /// # Errors
    /// When the database cannot be read.
    pub fn tenant(&self, key: Key) -> Result<Option<String>, ViewError> {
        self.partition.database.transact(|it| erasure::deleted_tenant(it, key, self.sweeps))
    }

    /// The first few of them after a key, with the references that they had.
    ///
    /// # Errors
    /// When the database cannot be read.
    pub async fn page(&self, after: Key) -> Result<(Vec<Key>, Vec<DocumentReference>), ViewError> {
        let page = self.transact(move |it, sweeps| {
            let keys = erasure::deleted(it, sweeps, after, ROWS_REMOVED_MIN)?;
            erasure::references(it, &keys).map(|references| (keys, references))
        });
        page.await
    }

    /// Forgets some of them, after their documents are erased.
    ///
    /// # Errors
    /// When the database cannot be written.
    pub async fn forget(&self, keys: Vec<Key>) -> Result<(), ViewError> {
        self.transact(move |it, sweeps| erasure::forget(it, &keys, sweeps)).await
    }
}
