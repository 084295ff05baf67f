//! Control messages from the node to a stream processor.

use skep_broker_api::{BackupId, BrokerError, Inspection, StateSummary};
use skep_engine::read::{StateQuery, StateResult};
use skep_protocol::PartitionId;
use skep_storage::StateError;
use tokio::sync::oneshot;

/// A request to inspect the state, with its reply channel.
pub enum Inspector {
    /// All rows.
    Rows(oneshot::Sender<Inspection>),
    /// A summary, computed without collecting the rows.
    Summary(oneshot::Sender<StateSummary>),
}

/// Progress of writing a partition's part of a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartStep {
    /// Its log is copied.
    LogCopied(BackupId),
    /// It is complete or has failed.
    Ended(BackupId),
}

/// A failed checkpoint. Its changes stay in memory and in the log, and go into the next one.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointError {
    /// The write to the state store failed.
    #[error(transparent)]
    Refused(#[from] StateError),
    /// The writer thread has exited because the node is stopping.
    #[error("the checkpoint writer has stopped")]
    WriterEnded,
}

/// A control message to a partition.
pub enum ControlMessage {
    /// Replies with the activity counter as soon as the partition is idle.
    Quiesce(oneshot::Sender<u64>),
    /// Requests the committed positions of the leader-only readers. It replaces an earlier request.
    CommittedReaders(oneshot::Sender<Vec<skep_protocol::ReaderRecord>>),
    /// Inspects the state as soon as no round is in flight.
    Inspect(Inspector),
    /// Runs a state query.
    Read(StateQuery, ReadReply),
    /// A stream of this job type has credit again, after jobs had to wait.
    StreamCredit(String),
    /// The leader of another partition has changed, or has become reachable or unreachable.
    Reachable {
        /// The other partition.
        partition: PartitionId,
        /// Whether commands can be sent to it.
        reachable: bool,
    },
    /// Replies with the index after the last checkpoint if that includes this position, and otherwise requests one.
    CheckpointEnd(u64, oneshot::Sender<Option<u64>>),
    /// Compacts the log before this index, as far as its readers allow. Repeat it until the log starts there.
    Compact(u64),
    /// The result of writing a checkpoint.
    CheckpointDone(Result<(), CheckpointError>),
    /// The stored state is corrupt: the replica must stop.
    StateDamaged(StateError),
    /// The state differs from that of the majority: stop at once.
    Diverged(String),
    /// Progress of a backup part.
    Backup(PartStep),
    /// Drains the accepted commands, writes a checkpoint and stops.
    Stop,
}

/// The reply channel of a state query.
pub(crate) type ReadReply = oneshot::Sender<Result<StateResult, BrokerError>>;
