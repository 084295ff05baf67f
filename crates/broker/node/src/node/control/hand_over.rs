//! Leadership transfer at shutdown.
//!
//! On a graceful shutdown a broker transfers its leaderships first, so that its partitions wait neither for an election
//! timeout nor for its last checkpoint.

use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::METADATA_PARTITION;
use skep_raft::{RaftReplication, Replication};

use crate::node::NodeState;

/// Timeout of the transfers, which cannot succeed when all brokers stop at once. It covers the second after which a
/// replica that started empty may vote, as most do in a new cluster.
const HAND_OVER_MAX: Duration = Duration::from_millis(2_500);

impl NodeState {
    /// Transfers the leadership of every partition that this node leads, and of the metadata group.
    pub(crate) async fn hand_over(&self) {
        let members = self.registry.all();
        let replicas = members.iter().filter_map(|replica| replica.raft());
        let replicas = replicas.chain(self.raft(METADATA_PARTITION));
        let transfers = replicas.map(|raft| async move {
            let Some(heir) = self.transfer_target(&raft).await else { return };
            if let Err(error) = raft.transfer_leader(heir).await {
                tracing::info!(heir, %error, "leadership transfer failed; the other replicas will hold an election");
            }
        });
        let all = futures::future::join_all(transfers);
        if tokio::time::timeout(HAND_OVER_MAX, all).await.is_err() {
            tracing::info!(
                "leadership transfer timed out; the other replicas will hold an election"
            );
        }
    }

    /// The target of a leadership transfer: the connected voter with the least lag, preferably one that may vote
    /// already. An unhealthy broker comes last, after one whose clock disagrees with the majority, which would fire timers
    /// at the wrong time.
    pub(super) async fn transfer_target(&self, raft: &Arc<RaftReplication>) -> Option<u64> {
        let cluster = self.cluster.as_ref()?;
        let status = raft.look();
        if !status.is_leader {
            return None;
        }
        let is_there = |node: u64| u32::try_from(node).is_ok_and(|node| cluster.is_linked(node));
        let lags = status.lag.iter().filter(|(node, _)| status.voters.contains(*node));
        let mut candidates: Vec<(u64, u64)> =
            lags.filter(|(node, _)| is_there(**node)).map(|(node, lag)| (*lag, *node)).collect();
        let outliers = self.control.clocks.filter.lock().outliers();
        let is_outlier = |node: u64| outliers.iter().any(|it| u64::from(*it) == node);
        let healthy = self.healthy_brokers();
        candidates.sort_unstable_by_key(|(lag, node)| {
            (!healthy.contains(node), is_outlier(*node), *lag, *node)
        });
        let nodes: Vec<u64> = candidates.into_iter().map(|(_, node)| node).collect();
        let voting = raft.voting(&nodes).await;
        let ready = nodes.iter().find(|node| voting.contains(node));
        ready.or(nodes.first()).copied()
    }
}
