//! Repairs a diverged replica: it stops, its files are set aside, and it recovers like one that lost its disk.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use skep_env::blocking;
use skep_partition::limits::STATE_CHECK_DELAY;
use skep_partition::{ControlMessage, ReplicaHandle};
use skep_protocol::PartitionId;
use tokio::time::sleep;

use crate::limits;
use crate::node::NodeState;

impl NodeState {
    /// Repairs a replica. Returns when it has caught up, or has failed.
    pub(super) async fn resync(self: Arc<Self>, replica: Arc<ReplicaHandle>, difference: String) {
        let partition = replica.id;
        let diverged = format!("this replica has diverged: {difference}");
        let Some(kept) = self.quarantine(&replica, &diverged).await else { return };
        drop(replica);
        let kept = format!("Its files are kept in {}", kept.display());
        let reason = format!("{diverged}. It is being resynchronised. {kept}");
        self.divergences.report(partition, reason.clone());
        let Some(replica) = self.restart(partition).await else {
            return self.divergences.clear(partition);
        };
        replica.status.set_resyncing(Some(reason));
        while !replica.raft().is_some_and(|raft| raft.may_vote())
            && replica.status.death().is_none()
        {
            sleep(limits::STATE_CHECK_CATCH_UP_POLL).await;
        }
        replica.status.set_resyncing(None);
        if replica.status.death().is_none() {
            self.divergences
                .repair(partition, format!("{diverged}. It was resynchronised. {kept}"));
        }
    }

    /// Stops the replica, moves its files aside and returns their folder. If that fails, the replica stays stopped
    /// until the next comparison.
    async fn quarantine(&self, replica: &Arc<ReplicaHandle>, diverged: &str) -> Option<PathBuf> {
        let partition = replica.id;
        let _exclusive = self.control.replica_changes.lock().await;
        self.registry.get(partition).filter(|it| Arc::ptr_eq(it, replica))?;
        self.divergences.report(partition, diverged.to_owned());
        replica.status.set_broken(0, diverged.to_owned());
        // Report it as unhealthy rather than dead: a restart by a liveness probe would only interrupt the repair.
        replica.status.set_resyncing(Some(diverged.to_owned()));
        self.stop_replica(replica, ControlMessage::Diverged(diverged.to_owned())).await;
        match blocking(|| self.set_aside(partition, diverged)) {
            Ok(kept) => {
                self.divergences.resync_started(partition);
                self.registry.remove(partition);
                Some(kept)
            }
            Err(error) => {
                tracing::error!(partition, %error, "a diverged replica stays stopped");
                self.divergences
                    .report(partition, format!("{diverged}. It stays stopped: {error}"));
                replica.status.set_resyncing(None);
                None
            }
        }
    }

    fn set_aside(&self, partition: PartitionId, reason: &str) -> io::Result<PathBuf> {
        if !self.divergences.may_resync(partition) {
            return Err(io::Error::other(
                "it was resynchronised within the last hour; check this broker's disk, memory and version, then restart it",
            ));
        }
        let parts = self.parts().map_err(io::Error::other)?;
        // Move the view first: after a crash in between, a fresh replica that passes every comparison would inherit it.
        if let Some(view) = &self.view {
            view.set_aside(partition).map_err(io::Error::other)?;
        }
        parts.data.set_aside(partition, reason)
    }

    /// Starts the replica without data; `None` if it is no longer assigned to this node.
    async fn restart(self: &Arc<Self>, partition: PartitionId) -> Option<Arc<ReplicaHandle>> {
        loop {
            let followed = self.reconcile().await;
            match (self.registry.get(partition), followed) {
                (None, Err(error)) if self.registry.is_accepting() => {
                    tracing::warn!(partition, %error, "a diverged replica cannot be started yet");
                    sleep(STATE_CHECK_DELAY).await;
                }
                (replica, _) => return replica,
            }
        }
    }
}
