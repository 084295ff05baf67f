//! The handle that sends requests to the backup driver.

use futures::future::BoxFuture;
use skep_broker_api::{BackupError, BackupId, BackupStatus, RestoreRange};
use tokio::sync::{mpsc, oneshot};

use crate::coordinator::catalog::Summary;
use crate::coordinator::driver::{Driver, DriverRequest, TakeRequest};
use crate::limits;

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

    /// Runs a call on the driver's task, after the earlier ones.
    pub(super) fn call<T: Send + 'static>(
        &self,
        call: impl AsyncFnOnce(&mut Driver) -> Result<T, BackupError> + Send + 'static,
    ) -> BoxFuture<'_, Result<T, BackupError>> {
        let (reply, answer) = oneshot::channel();
        // A failed send only means that the caller is gone.
        let request: DriverRequest =
            Box::new(move |driver| Box::pin(async move { drop(reply.send(call(driver).await)) }));
        let stopping = || BackupError::Unavailable { reason: "the broker is stopping".to_owned() };
        Box::pin(async move {
            self.requests.send(request).await.map_err(|_| stopping())?;
            answer.await.map_err(|_| stopping())?
        })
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
        self.call(async move |driver| driver.take(order).await).await.map(drop)
    }

    /// Like [`Backups::take`], with the first usable id from `lowest` on, or from the current epoch millisecond if that
    /// is 0.
    ///
    /// # Errors
    /// As [`Backups::take`], but never because of the id.
    pub async fn take_next(&self, lowest: BackupId) -> Result<BackupId, BackupError> {
        let order =
            TakeRequest { id: lowest, is_automatic: true, is_full: false, is_scheduled: false };
        self.call(async move |driver| driver.take(order).await).await
    }

    /// Like [`Backups::take_next`], for a tick of the schedule.
    pub(crate) async fn take_scheduled(&self, tick: BackupId) -> Result<BackupId, BackupError> {
        let order =
            TakeRequest { id: tick, is_automatic: true, is_full: false, is_scheduled: true };
        self.call(async move |driver| driver.take(order).await).await
    }

    /// Like [`Backups::take_next`], but never incremental. Continuous backup asks for it.
    pub(crate) async fn take_full(&self) -> Result<BackupId, BackupError> {
        let order = TakeRequest { id: 0, is_automatic: true, is_full: true, is_scheduled: true };
        self.call(async move |driver| driver.take(order).await).await
    }

    /// The times to which each lineage in the store can be restored.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn ranges(&self) -> Result<Vec<RestoreRange>, BackupError> {
        self.call(async |driver| driver.ranges()).await
    }

    /// All backups in the store, ascending.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub async fn list(&self) -> Result<Vec<BackupStatus>, BackupError> {
        self.call(async |driver| driver.list()).await
    }

    /// The outcomes of this cluster's backups, oldest first; the last known ones if the store cannot be read.
    pub(crate) async fn summaries(&self) -> Result<Vec<Summary>, BackupError> {
        self.call(async |driver| Ok(driver.summaries())).await
    }

    /// The status of a backup.
    ///
    /// # Errors
    /// Not found; or the store cannot be read.
    pub async fn get(&self, id: BackupId) -> Result<BackupStatus, BackupError> {
        self.call(async move |driver| driver.get(id)).await
    }

    /// Deletes a backup.
    ///
    /// # Errors
    /// Not found; conflict while it is in progress or another backup is based on it; or the store cannot be written.
    pub async fn delete(&self, id: BackupId) -> Result<(), BackupError> {
        self.call(async move |driver| driver.delete(id)).await
    }
}
