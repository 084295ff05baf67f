//! The thread that writes the checkpoints of all replicas of a node, one at a time.

use std::sync::Arc;

use skep_partition::{
    CheckpointError, CheckpointJob, CheckpointSettings, ControlMessage, StateChanges, Store,
};
use skep_storage::{ErasureProgress, ErasureStep, Journal, StateError};
use tokio::sync::{mpsc, oneshot};

use crate::config::BrokerConfig;

/// A job for the checkpoint writer.
pub(super) enum WriteJob {
    Write(Store, CheckpointJob),
    /// Frees the changes of a written checkpoint, off the partition's thread.
    Forget(Arc<dyn StateChanges>),
    /// A step of a store's erasure. This thread ends before the data folder is unlocked, so no step comes later.
    Erase(Store, ErasureStep, oneshot::Sender<Result<ErasureProgress, StateError>>),
    /// Dropped when all earlier jobs are done.
    Barrier(oneshot::Sender<()>),
}

/// Writes checkpoints, one at a time: more would only compete for the disk.
pub(super) async fn write_checkpoints(mut jobs: mpsc::Receiver<WriteJob>, journal: Arc<Journal>) {
    while let Some(job) = jobs.recv().await {
        let (store, job) = match job {
            WriteJob::Write(store, job) => (store, job),
            WriteJob::Forget(changes) => {
                drop(changes);
                continue;
            }
            WriteJob::Erase(store, step, reply) => {
                drop(reply.send(store.tables.erase(step)));
                continue;
            }
            WriteJob::Barrier(reached) => {
                drop(reached);
                continue;
            }
        };
        let result = store.write(&job.checkpoint);
        if matches!(result, Err(StateError::Full { .. })) {
            // Free space for the retry, after which the log can be compacted.
            journal.release_ballast();
        }
        job.inbox.control(match result {
            Err(damage @ StateError::Corrupt { .. }) => ControlMessage::StateDamaged(damage),
            result => ControlMessage::CheckpointDone(result.map_err(CheckpointError::from)),
        });
    }
}

/// Waits until the checkpoints that are already queued are written.
pub(super) async fn wait_for_checkpoints(writer: &mpsc::Sender<WriteJob>) {
    let (reached, barrier) = oneshot::channel();
    drop(writer.send(WriteJob::Barrier(reached)).await);
    let _ = barrier.await;
}

pub(super) fn checkpoint_settings(
    config: &BrokerConfig,
    store: Store,
    writer: mpsc::Sender<WriteJob>,
) -> CheckpointSettings {
    let forgetting = writer.clone();
    CheckpointSettings {
        log_bytes: config.checkpoint_log_bytes,
        interval_us: config.checkpoint_interval_ms.saturating_mul(1_000),
        generation: {
            let store = store.clone();
            Box::new(move || store.generation())
        },
        write: Box::new(move |job| {
            let inbox = job.inbox.clone();
            if writer.try_send(WriteJob::Write(store.clone(), job)).is_err() {
                inbox.control(ControlMessage::CheckpointDone(Err(CheckpointError::WriterEnded)));
            }
        }),
        release: Box::new(move |changes| {
            // If the writer is gone, the changes are freed on this thread.
            let _ = forgetting.try_send(WriteJob::Forget(changes));
        }),
    }
}
