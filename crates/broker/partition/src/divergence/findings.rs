//! The divergences of this node's replicas, for health and metrics.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use skep_broker_api::Divergence;
use skep_protocol::PartitionId;
use tokio::time::Instant;

use crate::limits::RESYNC_PAUSE;

/// The divergence status of each partition's local replica.
#[derive(Default)]
pub struct DivergenceTracker {
    divergences: Mutex<BTreeMap<PartitionId, Divergence>>,
    /// Partitions whose voters all took part in a comparison that had no majority. A later majority can only result
    /// from copying one of those states, so it proves nothing.
    contested: Mutex<BTreeSet<PartitionId>>,
    resynced: Mutex<BTreeMap<PartitionId, Instant>>,
}

impl DivergenceTracker {
    /// The last divergence of this node's replica.
    pub fn get(&self, partition: PartitionId) -> Option<Divergence> {
        self.divergences.lock().get(&partition).cloned()
    }

    /// Records a divergence, and logs it unless it is already known.
    pub fn report(&self, partition: PartitionId, reason: String) {
        if self.get(partition).is_none_or(|known| known.is_repaired) {
            tracing::error!(partition, %reason, "replica divergence");
        }
        self.divergences.lock().insert(partition, Divergence { reason, is_repaired: false });
        set_gauge(partition, 1.0);
    }

    /// Records that the replica was resynchronised.
    pub fn repair(&self, partition: PartitionId, reason: String) {
        tracing::warn!(partition, %reason, "a diverged replica was resynchronised");
        self.divergences.lock().insert(partition, Divergence { reason, is_repaired: true });
        set_gauge(partition, 0.0);
    }

    /// Clears the divergence of a replica that agrees with the majority or has left this node. A repair stays on
    /// record.
    pub fn clear(&self, partition: PartitionId) {
        self.divergences.lock().retain(|id, it| *id != partition || it.is_repaired);
        self.contested.lock().remove(&partition);
        set_gauge(partition, 0.0);
    }

    /// Records that all voters were compared and no state had a majority.
    pub fn contest(&self, partition: PartitionId) {
        self.contested.lock().insert(partition);
    }

    /// Whether that has happened since the replica last agreed with a majority.
    pub fn is_contested(&self, partition: PartitionId) -> bool {
        self.contested.lock().contains(&partition)
    }

    /// Rate-limits resynchronisation: repeated divergence has a cause that it does not remove.
    pub fn may_resync(&self, partition: PartitionId) -> bool {
        self.resynced.lock().get(&partition).is_none_or(|at| at.elapsed() >= RESYNC_PAUSE)
    }

    /// Counts a resynchronisation, and starts the pause before the next one.
    pub fn resync_started(&self, partition: PartitionId) {
        self.resynced.lock().insert(partition, Instant::now());
        metrics::counter!("skep_replica_resyncs_total", "partition" => partition.to_string())
            .increment(1);
    }
}

fn set_gauge(partition: PartitionId, value: f64) {
    metrics::gauge!("skep_replica_diverged", "partition" => partition.to_string()).set(value);
}
