//! Runs the upload of the document archive.

use skep_broker_api::BackupId;
use skep_documents::Documents;
use skep_partition::PartFailure;
use tokio::sync::oneshot;

use crate::coordinator::driver::DriverSettings;
use crate::format::{Archived, write_documents};

/// Writes the archive on a thread of its own. Dropping the future cancels it.
pub(super) fn archive(
    settings: &DriverSettings,
    documents: Documents,
    id: BackupId,
) -> impl Future<Output = Archived> + use<> {
    let ((sender, receiver), store) = (oneshot::channel(), settings.store.clone());
    let run = move || async move {
        let result = write_documents(&*store, id, &documents, &|| sender.is_closed());
        drop(sender.send(result));
    };
    let started =
        settings.tasks.dedicated("skep-backup", Box::new(move || Box::pin(run()) as _)).map(drop);
    async move {
        started.map_err(PartFailure::new)?;
        receiver.await.map_err(PartFailure::new)?
    }
}
