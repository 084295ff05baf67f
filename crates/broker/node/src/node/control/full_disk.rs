//! A broker whose disk is full hands its leaderships to a quorum that has space.
//!
//! Without such a quorum it keeps them: as a follower it would have to accept new work, and use up the reserve for the
//! commands that free space.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;

use futures::future::join_all;
use skep_broker_api::{METADATA_PARTITION, PartitionHealth};
use skep_protocol::PartitionId;
use skep_raft::Replication;
use tokio::time::sleep;

use crate::limits::{FULL_DISK_POLL, FULL_DISK_POLLS};
use crate::node::NodeState;

/// Runs on a broker of a cluster for as long as the node does.
pub(super) async fn run(node: Weak<NodeState>) {
    // The consecutive polls that have found each partition full.
    let mut polls: BTreeMap<PartitionId, u32> = BTreeMap::new();
    loop {
        sleep(FULL_DISK_POLL).await;
        let Some(node) = node.upgrade() else { return };
        let replicas = node.registry.all().into_iter().filter(|it| it.limiter.is_restricted());
        let mut is_full: BTreeSet<PartitionId> = replicas.map(|it| it.id).collect();
        if !is_full.is_empty() {
            is_full.insert(METADATA_PARTITION);
        }
        let count = |id| polls.get(&id).map_or(1, |it| FULL_DISK_POLLS.min(it + 1));
        polls = is_full.into_iter().map(|id| (id, count(id))).collect();
        let due = polls.iter().filter(|(_, count)| **count == FULL_DISK_POLLS);
        join_all(due.map(|(id, _)| node.hand_over_to_quorum(*id))).await;
    }
}

impl NodeState {
    /// The other connected brokers whose replicas are all healthy, by their Raft ids.
    pub(super) fn healthy_brokers(&self) -> BTreeSet<u64> {
        let brokers = self.cluster.iter().flat_map(|it| it.view.brokers());
        let healthy = brokers.filter(|broker| {
            Some(broker.node_id) != self.layout.node_id
                && broker.partitions.iter().all(|it| it.health == PartitionHealth::Healthy)
        });
        healthy.map(|it| it.node_id.into()).collect()
    }

    async fn hand_over_to_quorum(&self, partition: PartitionId) {
        let Ok(raft) = self.leading_raft(partition) else { return };
        let voters = raft.look().voters;
        if 2 * voters.intersection(&self.healthy_brokers()).count() <= voters.len() {
            return;
        }
        let Some(target) = self.transfer_target(&raft).await else { return };
        let error = raft.transfer_leader(target).await.err();
        tracing::warn!(
            partition,
            target,
            ?error,
            "handing over, because this broker's disk is full"
        );
    }
}
