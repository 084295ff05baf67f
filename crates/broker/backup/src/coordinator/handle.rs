//! The handle that sends requests to the backup driver.

use skep_broker_api::{BackupError, BackupHalf, BackupId, BackupStatus, RestoreRange};
use tokio::sync::{mpsc, oneshot};

use crate::coordinator::catalog::Summary;
use crate::limits;

type Reply<T> = oneshot::Sender<Result<T, BackupError>>;

/// A backup to take.
#[derive(Clone, Copy, Debug)]
pub struct TakeRequest {
    pub(crate) id: BackupId,
    /// Whether `id` is only a lower bound.
    pub(crate) is_automatic: bool,
    pub(crate) is_full: bool,
    /// Whether the schedule or continuous backup asks for it, and no operator.
    pub(crate) is_scheduled: bool,
}

/// A request to the driver.
pub enum DriverRequest {
    /// Start a backup.
    Take(TakeRequest, Reply<BackupId>),
    /// Start a backup, or join the one that a request for its other half has started.
    TakeHalf(Option<BackupId>, BackupHalf, Reply<BackupId>),
    /// List this cluster's completed backups since the last reset.
    SinceReset(Reply<Vec<BackupStatus>>),
    /// Empty that list.
    Reset(Reply<()>),
    /// List the recovery windows.
    Ranges(Reply<Vec<RestoreRange>>),
    /// List all backups of the store.
    List(Reply<Vec<BackupStatus>>),
    /// List the outcomes of this cluster's backups.
    Summaries(Reply<Vec<Summary>>),
    /// Get the status of one backup.
    Get(BackupId, Reply<BackupStatus>),
    /// Delete a backup.
    Delete(BackupId, Reply<()>),
}

/// The handle to a node's backup driver.
#[derive(Clone, Debug)]
pub struct Backups {
    requests: mpsc::Sender<DriverRequest>,
}

impl Backups {
    /// The handle, and the receiver to pass to the driver.
    pub fn new() -> (Self, mpsc::Receiver<DriverRequest>) {
        let (requests, receiver) = mpsc::channel(limits::BACKUP_ASKS_MAX);
        (Self { requests }, receiver)
    }

    pub(super) async fn call<T>(
        &self,
        call: impl FnOnce(Reply<T>) -> DriverRequest,
    ) -> Result<T, BackupError> {
        let (reply, answer) = oneshot::channel();
        let stopping = || BackupError::Unavailable { reason: "the broker is stopping".to_owned() };
        self.requests.send(call(reply)).await.map_err(|_| stopping())?;
        answer.await.map_err(|_| stopping())?
    }

    /// Starts a backup, and returns once it has started; poll [`Backups::get`] for its completion. It contains every
    /// command that was acknowledged before this call.
    ///
    /// # Errors
    /// Conflict if the id is not higher than all earlier ones, or another backup is in progress; unavailable if
    /// partition 1 does not respond. If object storage cannot be used, the request is accepted and the backup is
    /// FAILED.
    pub async fn take(&self, id: BackupId) -> Result<(), BackupError> {
        let order = TakeRequest { id, is_automatic: false, is_full: false, is_scheduled: false };
        self.call(|reply| DriverRequest::Take(order, reply)).await.map(drop)
    }

    /// Like [`Backups::take`], with the first usable id from `lowest` on, or from the current epoch millisecond if that
    /// is 0.
    ///
    /// # Errors
    /// As [`Backups::take`], but never because of the id.
    pub async fn take_next(&self, lowest: BackupId) -> Result<BackupId, BackupError> {
        let order =
            TakeRequest { id: lowest, is_automatic: true, is_full: false, is_scheduled: false };
        self.call(|reply| DriverRequest::Take(order, reply)).await
    }

    /// Like [`Backups::take_next`], for a tick of the schedule.
    pub(crate) async fn take_scheduled(&self, tick: BackupId) -> Result<BackupId, BackupError> {
        let order =
            TakeRequest { id: tick, is_automatic: true, is_full: false, is_scheduled: true };
        self.call(|reply| DriverRequest::Take(order, reply)).await
    }

    /// Like [`Backups::take_next`], but never incremental. Continuous backup asks for it.
    pub(crate) async fn take_full(&self) -> Result<BackupId, BackupError> {
        let order = TakeRequest { id: 0, is_automatic: true, is_full: true, is_scheduled: true };
        self.call(|reply| DriverRequest::Take(order, reply)).await
    }

    /// The times to which each lineage in the store can be restored.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn ranges(&self) -> Result<Vec<RestoreRange>, BackupError> {
        self.call(DriverRequest::Ranges).await
    }

    /// All backups in the store, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn list(&self) -> Result<Vec<BackupStatus>, BackupError> {
        self.call(DriverRequest::List).await
    }

    /// The outcomes of this cluster's backups, oldest first; the last known ones if the store cannot be read.
    pub(crate) async fn summaries(&self) -> Result<Vec<Summary>, BackupError> {
        self.call(DriverRequest::Summaries).await
    }

    /// The status of a backup.
    ///
    /// # Errors
    /// Not found; or the store cannot be read.
    pub async fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        self.call(|reply| DriverRequest::Get(id, reply)).await
    }

    /// Deletes a backup.
    ///
    /// # Errors
    /// Not found; conflict while it is in progress or another backup is based on it; or the store cannot be written.
    pub async fn delete(&self, id: BackupId) -> Result<(), BackupError> {
        self.call(|reply| DriverRequest::Delete(id, reply)).await
    }
}
