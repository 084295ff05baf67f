//! What others hold of the backups of a node.

use tokio::sync::{mpsc, oneshot};

use crate::backup::catalog::Summary;
use crate::backup::{BackupError, BackupId, BackupStatus, RestoreRange};
use crate::limits;

type Reply<T> = oneshot::Sender<Result<T, BackupError>>;

/// A backup to take.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Order {
    pub(crate) id: BackupId,
    /// The id is only the lowest that it may have.
    pub(crate) is_automatic: bool,
    pub(crate) is_full: bool,
}

/// What the driver is asked.
pub(crate) enum Ask {
    Take(Order, Reply<BackupId>),
    Ranges(Reply<Vec<RestoreRange>>),
    List(Reply<Vec<BackupStatus>>),
    Summaries(Reply<Vec<Summary>>),
    Get(BackupId, Reply<BackupStatus>),
    Delete(BackupId, Reply<()>),
}

/// The backups in the store of a node.
#[derive(Clone, Debug)]
pub struct Backups {
    asks: mpsc::Sender<Ask>,
}

impl Backups {
    /// The handle, and what comes through it.
    pub(crate) fn new() -> (Self, mpsc::Receiver<Ask>) {
        let (asks, receiver) = mpsc::channel(limits::BACKUP_ASKS_MAX);
        (Self { asks }, receiver)
    }

    async fn ask<T>(&self, ask: impl FnOnce(Reply<T>) -> Ask) -> Result<T, BackupError> {
        let (reply, answer) = oneshot::channel();
        let stopping = || BackupError::Unavailable { reason: "the broker is stopping".to_owned() };
        self.asks.send(ask(reply)).await.map_err(|_| stopping())?;
        answer.await.map_err(|_| stopping())?
    }

    /// Begins a backup. Returns when it has started;
    /// [`Backups::get`] tells when it is complete. What was acknowledged before this call is in it.
    ///
    /// # Errors
    /// Conflict when the number is not higher than every earlier one, or another backup is being
    /// taken; unavailable when partition 1 does not answer. If object storage cannot be used, the
    /// request is accepted and the backup is FAILED.
    pub async fn take(&self, id: BackupId) -> Result<(), BackupError> {
        let order = Order { id, is_automatic: false, is_full: false };
        self.ask(|reply| Ask::Take(order, reply)).await.map(drop)
    }

    /// The same with the first usable id from `lowest` on, or from the current time in epoch milliseconds if that is 0.
    ///
    /// # Errors
    /// As [`Backups::take`], but never because of the id.
    pub async fn take_next(&self, lowest: BackupId) -> Result<BackupId, BackupError> {
        let order = Order { id: lowest, is_automatic: true, is_full: false };
        self.ask(|reply| Ask::Take(order, reply)).await
    }

    /// The same, but never incremental.
    pub(crate) async fn take_full(&self) -> Result<BackupId, BackupError> {
        let order = Order { id: 0, is_automatic: true, is_full: true };
        self.ask(|reply| Ask::Take(order, reply)).await
    }

    /// The times to which each lineage in the store can be restored.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn ranges(&self) -> Result<Vec<RestoreRange>, BackupError> {
        self.ask(Ask::Ranges).await
    }

    /// All backups in the store, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn list(&self) -> Result<Vec<BackupStatus>, BackupError> {
        self.ask(Ask::List).await
    }

    /// The outcomes of this cluster's backups, oldest first; the last known ones if the store cannot be read.
    pub(crate) async fn summaries(&self) -> Result<Vec<Summary>, BackupError> {
        self.ask(Ask::Summaries).await
    }

    /// How a backup is.
    ///
    /// # Errors
    /// Not found; or the store cannot be read.
    pub async fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        self.ask(|reply| Ask::Get(id, reply)).await
    }

    /// Removes a backup, whatever its state, unless it is being taken.
    ///
    /// # Errors
    /// Not found; conflict while it is being taken; or the store cannot be written.
    pub async fn delete(&self, id: BackupId) -> Result<(), BackupError> {
        self.ask(|reply| Ask::Delete(id, reply)).await
    }
}
