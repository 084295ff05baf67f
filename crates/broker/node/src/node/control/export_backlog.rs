//! The rule that a replica stays while the leader lacks log that an exporter has not sent.
//!
//! The leader itself never leaves, and copies that log from the others. So no record leaves with a replica once the
//! leader's backfill is complete.

use std::collections::BTreeSet;

use skep_broker_api::RpcError;
use skep_cluster::{BacklogReport, RemovalObstacle};
use skep_partition::BacklogState;
use skep_protocol::PartitionId;
use skep_raft::RaftReplication;

use crate::node::NodeState;

impl NodeState {
    /// On the leader: whether it holds the log after the exporters' committed positions.
    pub(super) fn backlog_report(&self, partition: PartitionId) -> BacklogReport {
        let Some(replica) = self.registry.get(partition) else { return BacklogReport::default() };
        let state = match replica.feeds.get() {
            Some(feeds) => feeds.as_ref().map_or(BacklogState::Complete, |it| it.backlog()),
            None => BacklogState::Fetching,
        };
        let lacks = format!(
            "the leader of partition {partition} lacks records that exporters have not sent"
        );
        let obstacle = match state {
            BacklogState::Complete => None,
            BacklogState::Fetching => {
                Some(RemovalObstacle::Copying(format!("{lacks}, and is fetching them")))
            }
            BacklogState::Unreachable(nodes) => Some(RemovalObstacle::Stuck(format!(
                "{lacks}, and only the brokers {nodes:?} may have them; start those"
            ))),
            BacklogState::Failed(reason) => {
                Some(RemovalObstacle::Stuck(format!("{lacks}, and cannot store them: {reason}")))
            }
        };
        BacklogReport { obstacle, position: replica.status.read().last_position }
    }

    /// On the leader: rejects a change to these voters that could drop unsent records. The coordinator has checked
    /// that too, but perhaps with another leader, and not if it runs an earlier release.
    pub(super) fn check_export_backlog(
        &self,
        partition: PartitionId,
        raft: &RaftReplication,
        voters: &BTreeSet<u64>,
    ) -> Result<(), RpcError> {
        let config = self.config();
        let is_given_up = |node: &u64| {
            let node = u32::try_from(*node).ok();
            let given_up =
                config.as_ref().zip(node).and_then(|(it, node)| it.given_up_with(partition, node));
            given_up.is_some_and(|it| it.unexported_before.is_some())
        };
        if raft.look().voters.difference(voters).all(is_given_up) {
            return Ok(());
        }
        match self.backlog_report(partition).obstacle {
            None => Ok(()),
            Some(
                RemovalObstacle::Copying(reason)
                | RemovalObstacle::Redundancy(reason)
                | RemovalObstacle::Stuck(reason),
            ) => Err(RpcError::refused(reason)),
        }
    }
}
