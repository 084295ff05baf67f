//! The replicas of this node, started and removed while it runs.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use skep_broker_api::ClusterConfig;
use skep_cluster::{HostError, LocalReplicas, ReplicaStart};
use skep_partition::{Control, ReplicaHandle};
use skep_protocol::PartitionId;

use crate::node::{NodeState, history};
use crate::replica::InitialMembership;

/// Starts and removes this node's replicas for one configuration.
pub(super) struct LocalHost<'a> {
    pub(super) inner: &'a NodeState,
    pub(super) config: &'a Arc<ClusterConfig>,
}

fn failed(error: impl std::fmt::Display) -> HostError {
    HostError(error.to_string())
}

impl NodeState {
    /// Stops a replica with this control message, and waits for its thread.
    pub(crate) async fn stop_replica(&self, member: &ReplicaHandle, control: Control) {
        member.inbox.control(control);
        let bodies: Vec<_> = {
            let mut bodies = self.bodies.lock();
            bodies.extract_if(.., |(id, _)| *id == Some(member.id)).collect()
        };
        for (_, body) in bodies {
            if !body.join().await {
                tracing::error!(partition = member.id, "a stopped replica panicked");
            }
        }
    }
}

#[async_trait]
impl LocalReplicas for LocalHost<'_> {
    fn running(&self) -> BTreeSet<PartitionId> {
        self.inner.members.all().iter().map(|member| member.id).collect()
    }

    async fn start(&self, partition: PartitionId, start: ReplicaStart) -> Result<(), HostError> {
        let replicas = self.inner.replicas.lock();
        let Some(replicas) = replicas.as_ref() else {
            return Err(failed("this node is stopping"));
        };
        let member = self.inner.members.add(partition);
        let node = replicas.parts.config.node_id;
        match replicas.start(&member, InitialMembership::of(self.config, partition, node, start)) {
            Ok(body) => {
                self.inner.bodies.lock().push((Some(partition), body));
                Ok(())
            }
            Err(error) => {
                self.inner.members.remove(partition);
                Err(failed(error))
            }
        }
    }

    async fn remove(&self, partition: PartitionId) -> Result<(), HostError> {
        let Some(member) = self.inner.members.get(partition) else { return Ok(()) };
        self.inner.stop_replica(&member, Control::Stop).await;
        self.inner.findings.clear(partition);
        // Unregister it only after it has stopped, so that an interrupted removal is repeated.
        self.inner.members.remove(partition);
        let replicas = self.inner.replicas.lock();
        let Some(replicas) = replicas.as_ref() else { return Ok(()) };
        replicas.divide_memory();
        let node = replicas.parts.config.node_id;
        let kept = history::keep_given_up(self.inner.view.as_ref(), self.config, partition, node);
        let forgotten = replicas.parts.data.forget(partition).map_err(failed);
        let view = self.inner.view.as_ref().filter(|_| kept.is_ok());
        let removed = view.map_or(kept, |view| view.remove(|it| it == partition));
        forgotten.and(removed.map_err(failed))
    }
}
