//! Control messages from the node to a stream processor.

use skep_broker_api::{BackupId, BrokerError, Inspection, StateSummary};
use skep_engine::read::{StateQuery, StateResult};
use skep_protocol::PartitionId;
use skep_storage::StateError;
use tokio::sync::oneshot;

/// Who wants to know something of the state.
pub enum Inspector {
    /// All of it.
    Rows(oneshot::Sender<Inspection>),
    /// What can be said without holding it.
    Summary(oneshot::Sender<StateSummary>),
}

/// How far the writing of a part has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartStep {
    /// Its log is copied.
    LogCopied(BackupId),
    /// It is complete or has failed.
    Ended(BackupId),
}

/// A checkpoint is not in the store. What it held stays in memory and in the log, and is in the next one.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointError {
    /// The store did not take it.
    #[error(transparent)]
    Refused(#[from] StateError),
    /// There is nobody who could write it: the node is stopping.
    #[error("the checkpoint writer has stopped")]
    WriterEnded,
}

/// What the node asks of a partition.
pub enum Control {
    /// Answer with the number of things done so far, as soon as there is nothing to do.
    Quiesce(oneshot::Sender<u64>),
    /// Asks for the committed positions of the readers on leaders. It replaces an earlier request.
    CommittedReaders(oneshot::Sender<Vec<skep_protocol::ReaderRecord>>),
    /// Show the state, as soon as no round is under way.
    Inspect(Inspector),
    /// Answer a question about the state.
    Read(StateQuery, ReadReply),
    /// Jobs of this type found no room in any stream; now there is some.
    StreamRoom(String),
    /// The leader of another partition can be reached (again, or it is another one), or cannot.
    Reachable {
        /// The other partition.
        partition: PartitionId,
        /// Whether commands can be sent to it.
        reachable: bool,
    },
    /// A checkpoint is in the store, or failed.
    CheckpointDone(Result<(), CheckpointError>),
    /// The stored state is not what was written: this replica must not go on.
    StateDamaged(StateError),
    /// The state differs from that of the majority: stop at once.
    Diverged(String),
    /// The part of a backup is a step further.
    Backup(PartStep),
    /// Finish what was accepted, write a checkpoint and end.
    Stop,
}

/// Where the answer to a question goes.
pub(crate) type ReadReply = oneshot::Sender<Result<StateResult, BrokerError>>;
