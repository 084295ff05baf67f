//! Operators' requests about the records that an exporter's sink rejected.

use serde::{Deserialize, Serialize};
use skep_protocol::PartitionId;

/// What to do with the selected dead letters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeadLetterAction {
    /// Describe them, by partition and position.
    List {
        /// Only those after this position.
        after: u64,
        /// At most so many.
        limit: usize,
    },
    /// Send them again, and remove those that the sink accepts.
    Retry,
    /// Remove them.
    Discard,
}

/// A request for the leaders of partitions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeadLetterRequest {
    /// The exporter's name.
    pub exporter: String,
    /// Selects one partition instead of all.
    pub partition: Option<PartitionId>,
    /// Selects one export position instead of all.
    pub position: Option<u64>,
    /// What to do.
    pub action: DeadLetterAction,
}
