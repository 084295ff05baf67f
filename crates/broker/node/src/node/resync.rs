//! Repairs a diverged replica: it stops, its files are set aside, and it recovers like one that lost its disk.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use skep_partition::limits::STATE_CHECK_DELAY;
use skep_partition::{Control, ReplicaHandle};
use skep_protocol::PartitionId;
use tokio::time::sleep;

use crate::limits;
use crate::node::NodeState;

impl NodeState {
    /// Repairs a replica. Returns when it has caught up, or has failed.
    pub(super) async fn resync(self: Arc<Self>, member: Arc<ReplicaHandle>, difference: String) {
        let partition = member.id;
        let diverged = format!("this replica has diverged: {difference}");
        let Some(kept) = self.quarantine(&member, &diverged).await else { return };
        drop(member);
        let kept = format!("Its files are kept in {}", kept.display());
        let reason = format!("{diverged}. It is being resynchronised. {kept}");
        self.findings.report(partition, reason.clone());
        let Some(member) = self.restart(partition).await else {
            return self.findings.clear(partition);
        };
        member.status.set_resyncing(Some(reason));
        while !member.raft().is_some_and(|raft| raft.may_vote()) && member.status.death().is_none()
        {
            sleep(limits::STATE_CHECK_CATCH_UP_POLL).await;
        }
        member.status.set_resyncing(None);
        if member.status.death().is_none() {
            self.findings.repair(partition, format!("{diverged}. It was resynchronised. {kept}"));
        }
    }

    /// Stops the replica, moves its files aside and returns their folder. If that fails, the replica stays stopped
    /// until the next comparison.
    async fn quarantine(&self, member: &Arc<ReplicaHandle>, diverged: &str) -> Option<PathBuf> {
        let partition = member.id;
        let _exclusive = self.control.replica_changes.lock().await;
        self.members.get(partition).filter(|it| Arc::ptr_eq(it, member))?;
        self.findings.report(partition, diverged.to_owned());
        member.status.set_broken(0, diverged.to_owned());
        // Report it as unhealthy rather than dead: a restart by a liveness probe would only interrupt the repair.
        member.status.set_resyncing(Some(diverged.to_owned()));
        self.stop_replica(member, Control::Diverged(diverged.to_owned())).await;
        match self.set_aside(partition, diverged) {
            Ok(kept) => {
                self.findings.resync_started(partition);
                self.members.remove(partition);
                Some(kept)
            }
            Err(error) => {
                tracing::error!(partition, %error, "a diverged replica stays stopped");
                self.findings.report(partition, format!("{diverged}. It stays stopped: {error}"));
                member.status.set_resyncing(None);
                None
            }
        }
    }

    fn set_aside(&self, partition: PartitionId, reason: &str) -> io::Result<PathBuf> {
        if !self.findings.may_resync(partition) {
            return Err(io::Error::other(
                "it was resynchronised within the last hour; check this broker's disk, memory and version, then restart it",
            ));
        }
        let replicas = self.replicas.lock();
        let replicas =
            replicas.as_ref().ok_or_else(|| io::Error::other("this node is stopping"))?;
        // Move the view first: after a crash in between, a fresh replica that passes every comparison would inherit it.
        if let Some(view) = &self.view {
            view.set_aside(partition).map_err(io::Error::other)?;
        }
        replicas.parts.data.set_aside(partition, reason)
    }

    /// Starts the replica without data; `None` if it is no longer assigned to this node.
    async fn restart(self: &Arc<Self>, partition: PartitionId) -> Option<Arc<ReplicaHandle>> {
        loop {
            let followed = self.follow_config().await;
            match (self.members.get(partition), followed) {
                (None, Err(error)) if self.members.is_accepting() => {
                    tracing::warn!(partition, %error, "a diverged replica cannot be started yet");
                    sleep(STATE_CHECK_DELAY).await;
                }
                (member, _) => return member,
            }
        }
    }
}
