//! The divergences of this node's replicas, for health and metrics.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use skep_protocol::PartitionId;
use tokio::time::Instant;

use crate::limits::RESYNC_PAUSE;

/// The last divergence of a replica since its node started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// What differs, and what is being done or has to be done.
    pub reason: String,
    /// The replica has the state of the majority again.
    pub is_repaired: bool,
}

/// By partition.
#[derive(Default)]
pub(crate) struct Findings {
    divergences: Mutex<BTreeMap<PartitionId, Divergence>>,
    /// All voters took part in a comparison without a majority. A later majority can only consist of copies.
    contested: Mutex<BTreeSet<PartitionId>>,
    resynced: Mutex<BTreeMap<PartitionId, Instant>>,
}

impl Findings {
    pub(crate) fn get(&self, partition: PartitionId) -> Option<Divergence> {
        self.divergences.lock().get(&partition).cloned()
    }

    /// Records and logs a divergence; one that lasts is logged once.
    pub(crate) fn report(&self, partition: PartitionId, reason: String) {
        if self.get(partition).is_none_or(|known| known.is_repaired) {
            tracing::error!(partition, %reason, "replica divergence");
        }
        self.divergences.lock().insert(partition, Divergence { reason, is_repaired: false });
        set_gauge(partition, 1.0);
    }

    /// The replica was resynchronised.
    pub(crate) fn repair(&self, partition: PartitionId, reason: String) {
        tracing::warn!(partition, %reason, "a diverged replica was resynchronised");
        self.divergences.lock().insert(partition, Divergence { reason, is_repaired: true });
        set_gauge(partition, 0.0);
    }

    /// The replica agrees with the majority, or has left this node. A repair stays on record.
    pub(crate) fn clear(&self, partition: PartitionId) {
        self.divergences.lock().retain(|id, it| *id != partition || it.is_repaired);
        self.contested.lock().remove(&partition);
        set_gauge(partition, 0.0);
    }

    pub(crate) fn contest(&self, partition: PartitionId) {
        self.contested.lock().insert(partition);
    }

    pub(crate) fn is_contested(&self, partition: PartitionId) -> bool {
        self.contested.lock().contains(&partition)
    }

    /// A replica that diverges again and again has a cause that a resynchronisation does not remove.
    pub(crate) fn may_resync(&self, partition: PartitionId) -> bool {
        self.resynced.lock().get(&partition).is_none_or(|at| at.elapsed() >= RESYNC_PAUSE)
    }

    pub(crate) fn resync_started(&self, partition: PartitionId) {
        self.resynced.lock().insert(partition, Instant::now());
        metrics::counter!("skep_replica_resyncs_total", "partition" => partition.to_string())
            .increment(1);
    }
}

fn set_gauge(partition: PartitionId, value: f64) {
    metrics::gauge!("skep_replica_diverged", "partition" => partition.to_string()).set(value);
}
