//! Holds the documents from before the cut, and runs the upload of their archive.

use skep_broker_api::BackupId;
use skep_documents::Hold;
use skep_partition::PartFailure;
use tokio::sync::oneshot;

use crate::coordinator::driver::DriverSettings;
use crate::format::{Archived, write_documents};

/// The progress of the document archive.
pub(crate) enum Archive {
    Due(Hold),
    Writing,
    Done(Archived),
}

impl Archive {
    /// Begins to hold the documents. Call it before the first checkpoint.
    pub(super) fn begin(settings: &DriverSettings) -> Self {
        let Some(documents) = settings.documents.clone() else { return Self::Done(Ok(None)) };
        // It outlasts the backup, also if the clocks of the nodes differ.
        let hold_ms = (2 * settings.timeout_us() / 1_000).cast_signed();
        Self::Due(Hold::new(documents, settings.clock.now_ms().saturating_add(hold_ms))).hold()
    }

    /// Places the hold, unless it exists or the store is still empty.
    pub(super) fn hold(mut self) -> Self {
        match &mut self {
            Self::Due(hold) => match hold.place() {
                Ok(()) => self,
                Err(error) => Self::Done(Err(PartFailure::new(error))),
            },
            Self::Writing | Self::Done(_) => self,
        }
    }
}

/// Writes the archive on a thread of its own. Dropping the future cancels it.
pub(super) fn archive(
    settings: &DriverSettings,
    documents: Hold,
    id: BackupId,
) -> impl Future<Output = Archived> + use<> {
    let ((sender, receiver), store) = (oneshot::channel(), settings.store.clone());
    let run = move || async move {
        let result = write_documents(&*store, id, &documents, &|| sender.is_closed());
        drop(documents);
        drop(sender.send(result));
    };
    let started =
        settings.tasks.dedicated("skep-backup", Box::new(move || Box::pin(run()) as _)).map(drop);
    async move {
        started.map_err(PartFailure::new)?;
        receiver.await.map_err(PartFailure::new)?
    }
}
