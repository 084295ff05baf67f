//! The dependencies that a node passes to a stream processor.

use std::sync::Arc;

use skep_env::Clock;
use skep_protocol::{Command, EntryId, PartitionId};

use crate::feed::Feeds;
use crate::handle::{Inbox, RequestLimiter, SharedStatus};
use crate::jobs::JobHub;
use crate::processor::captures::PartWriter;
use crate::processor::checkpoint::CheckpointSettings;
use crate::processor::keys::KeyPolicy;
use crate::processor::memory::MemoryShare;
use crate::processor::space::{DiskBudget, PendingBytes};
use crate::state::EngineFactory;
use crate::transport::Transport;

/// The dependencies of a stream processor.
pub struct PartitionParts<E, R> {
    /// The partition.
    pub id: PartitionId,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// The replica's inbox.
    pub inbox: Arc<Inbox>,
    /// Backpressure for the replica's requests.
    pub limiter: Arc<RequestLimiter>,
    /// Publishes role, health and position.
    pub status: Arc<SharedStatus>,
    /// The node's job streams and long polls.
    pub hub: Arc<JobHub>,
    /// Sends commands to other partitions.
    pub transport: Arc<dyn Transport>,
    /// The replicated log.
    pub replication: Arc<R>,
    /// Builds the engine from the last checkpoint.
    pub factory: EngineFactory<E>,
    /// When and how checkpoints are written.
    pub checkpoints: CheckpointSettings,
    /// The replica's memory budget.
    pub memory: MemoryShare,
    /// The last entry of the stored checkpoint.
    pub checkpoint: Option<EntryId>,
    /// Writes backup parts; `None` without a backup store.
    pub backup: Option<Box<dyn PartWriter>>,
    /// Bytes of records after which a round ends.
    pub round_bytes_max: usize,
    /// The readers of the committed log.
    pub feeds: Feeds,
    /// Returns the feature level at which commands are processed.
    pub feature_level: Box<dyn Fn() -> skep_protocol::FeatureLevel + Send>,
    /// The floor above which a leader issues keys.
    pub keys: KeyPolicy,
    /// The first command of the cluster's incarnation. Each leader writes it until a new key is committed.
    pub first_command: Option<Command>,
    /// Called if the state shows that the cluster has run with authentication.
    pub on_protected_state: Box<dyn Fn() + Send>,
    /// Returns the disk budget, given the bytes that this replica has yet to write.
    pub disk_budget: Box<dyn FnMut(PendingBytes) -> DiskBudget + Send>,
    /// Asks this replica's view to write the log up to a position, and returns whether it has. True also if there is no view
    /// that reads the log.
    pub view_has_written: Box<dyn Fn(u64) -> bool + Send>,
}
