//! Administrative operations on the replicas of this node.

use skep_broker_api::{Refusal, ReplicaControl, ReplicaReport};
use skep_storage::journal::JournalHealth;

use crate::node::RunningNode;
use crate::node::pause::Activity;

impl RunningNode {
    /// The replicas of this node.
    #[must_use]
    pub fn replicas(&self) -> Vec<ReplicaReport> {
        let report = |replica: &std::sync::Arc<skep_partition::ReplicaHandle>| {
            let (requests, requests_limit) = replica.limiter.usage();
            ReplicaReport {
                status: replica.status.read(),
                divergence: self.0.divergences.get(replica.id),
                processing_paused: replica.status.is_paused(),
                exporting_paused: self.0.is_paused(Activity::Exporting),
                requests,
                requests_limit,
            }
        };
        self.0.registry.all().iter().map(report).collect()
    }

    /// A failure that only a restart ends, and that the health of idle partitions does not show.
    #[must_use]
    pub fn fatal_error(&self) -> Option<String> {
        if let Some(violation) = self.0.invariants.violation() {
            return Some(violation.to_string());
        }
        let journal = self.0.replicas.lock().as_ref().map(|it| it.parts.data.journal.health());
        if journal == Some(JournalHealth::Poisoned) {
            return Some("the log cannot be written since a write or a flush failed".to_owned());
        }
        let failure = self.0.control.group()?.replica().borrow().as_ref()?.failure()?;
        Some(format!("the replica of the metadata group has stopped: {failure}"))
    }

    /// Applies a control command to this node's replicas.
    ///
    /// # Errors
    /// When a pause or its end cannot be stored; then it is not applied.
    pub fn control_replicas(&self, control: ReplicaControl) -> Result<(), Refusal> {
        let registry = &self.0.registry;
        match control {
            ReplicaControl::PauseProcessing(it) => self.0.set_paused(Activity::Processing, it)?,
            ReplicaControl::PauseExporting(it) => self.0.set_paused(Activity::Exporting, it)?,
            ReplicaControl::TakeSnapshot => {
                registry.each(|replica| replica.status.request_checkpoint())
            }
            ReplicaControl::LimitRequests(limit) => {
                registry.each(|replica| replica.limiter.set_limit(limit.map(|it| it as usize)));
            }
        }
        registry.each(|replica| replica.inbox.wake.notify_one());
        Ok(())
    }
}
