//! The replicas of this node, started and removed while it runs.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use skep_broker_api::ClusterConfig;
use skep_cluster::{HostError, LocalReplicas, ReplicaStart};
use skep_env::blocking;
use skep_partition::{ControlMessage, ReplicaHandle};
use skep_protocol::PartitionId;

use crate::node::NodeState;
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
    pub(crate) async fn stop_replica(&self, replica: &ReplicaHandle, control: ControlMessage) {
        replica.inbox.control(control);
        let threads: Vec<_> = {
            let mut threads = self.threads.lock();
            threads.extract_if(.., |(id, _)| *id == Some(replica.id)).collect()
        };
        for (_, body) in threads {
            if !body.join().await {
                tracing::error!(partition = replica.id, "a stopped replica panicked");
            }
        }
    }
}

#[async_trait]
impl LocalReplicas for LocalHost<'_> {
    fn running(&self) -> BTreeSet<PartitionId> {
        self.inner.registry.all().iter().map(|replica| replica.id).collect()
    }

    async fn start(&self, partition: PartitionId, start: ReplicaStart) -> Result<(), HostError> {
        self.inner.finish_deletion(partition)?;
        let replicas = self.inner.replicas.lock();
        let Some(replicas) = replicas.as_ref() else {
            return Err(failed("this node is stopping"));
        };
        let replica = self.inner.registry.add(partition);
        let node = replicas.parts.config.node_id;
        match blocking(|| {
            replicas.start(&replica, InitialMembership::of(self.config, partition, node, start))
        }) {
            Ok(body) => {
                self.inner.threads.lock().push((Some(partition), body));
                Ok(())
            }
            Err(error) => {
                self.inner.registry.remove(partition);
                Err(failed(error))
            }
        }
    }

    async fn remove(&self, partition: PartitionId) -> Result<(), HostError> {
        let Some(replica) = self.inner.registry.get(partition) else { return Ok(()) };
        self.inner.stop_replica(&replica, ControlMessage::Stop).await;
        self.inner.divergences.clear(partition);
        // Unregister it only after it has stopped, so that an interrupted removal is repeated.
        self.inner.registry.remove(partition);
        if let Some(replicas) = self.inner.replicas.lock().as_ref() {
            replicas.divide_memory();
        }
        self.inner.delete_replica(partition, self.config)
    }
}
