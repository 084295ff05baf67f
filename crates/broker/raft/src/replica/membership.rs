//! Membership changes. Only the leader makes them, and every call is idempotent.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use openraft::{BasicNode, ChangeMembers};

use crate::replica::bootstrap::quorum;
use crate::replica::{RaftReplication, stopped, timing};
use crate::replication::ReplicationError;

impl RaftReplication {
    /// Adds a learner. Returns when the membership is committed, not when the learner has caught
    /// up: see [`crate::replica::status::ReplicaStatus::lag`].
    ///
    /// # Errors
    /// When this node is not the leader or loses leadership, has not yet committed an entry in its
    /// term, or another change is in progress.
    pub async fn add_learner(&self, node_id: u64) -> Result<(), ReplicationError> {
        let status = self.core.look();
        if status.is_leader
            && (status.learners.contains(&node_id) || status.voters.contains(&node_id))
        {
            return Ok(());
        }
        self.prepare_change().await?;
        let added = self.core.raft.add_learner(node_id, BasicNode::default(), false).await;
        added.map(|_| ()).map_err(stopped)
    }

    /// Removes a learner; a voter has to be demoted first.
    ///
    /// This commits a membership entry even if the node is no member. The entry before it is then known to be
    /// committed after any restart, so no recovering replica waits for the node that left (ADR 12).
    ///
    /// # Errors
    /// As for [`RaftReplication::add_learner`].
    pub async fn remove_learner(&self, node_id: u64) -> Result<(), ReplicationError> {
        self.prepare_change().await?;
        let change = ChangeMembers::RemoveNodes(BTreeSet::from([node_id]));
        let removed = self.core.raft.change_membership(change, false).await;
        removed.map(|_| ()).map_err(stopped)
    }

    /// Replaces the voters; returns when that is committed. New voters must be learners that have
    /// caught up, because a node that may have lost data cannot vote before that. Removed voters
    /// leave the group. A removed leader transfers leadership and leaves.
    ///
    /// # Errors
    /// As for [`RaftReplication::add_learner`], and when a new voter does not catch up in time.
    /// Repeating the call resumes an interrupted change.
    pub async fn change_members(&self, voters: BTreeSet<u64>) -> Result<(), ReplicationError> {
        let status = self.core.look();
        let new: Vec<u64> = voters.difference(&status.voters).copied().collect();
        let patience = Duration::from_millis(timing::TRANSFER_CATCH_UP_MS);
        if status.is_leader && !self.core.until_they_vote(&new, patience).await {
            let text = format!("not all of the nodes {new:?} have caught up; try again later");
            return Err(ReplicationError(text));
        }
        if status.is_leader && !status.voters.is_subset(&voters) && !self.can_elect(&voters).await {
            let text = format!(
                "no quorum of the nodes {voters:?} can vote yet; try again when they have caught \
                 up"
            );
            return Err(ReplicationError(text));
        }
        self.prepare_change().await?;
        let change = ChangeMembers::ReplaceAllVoters(voters);
        let changed = self.core.raft.change_membership(change, false).await;
        changed.map(|_| ()).map_err(stopped)
    }

    /// Wakes an idle leader, whose change openraft would reject for lack of a lease.
    async fn prepare_change(&self) -> Result<(), ReplicationError> {
        self.ensure_not_standalone()?;
        let lease = self.wait_for_lease(self.core.look().term);
        let _ = tokio::time::timeout(self.core.timeouts.election, lease).await;
        self.ensure_own_term_committed()
    }

    /// Without this barrier, the leaders of two terms could commit the two halves of one joint
    /// membership. Any change completes a joint membership, even that of a learner.
    fn ensure_own_term_committed(&self) -> Result<(), ReplicationError> {
        let status = self.core.look();
        if status.is_leader && self.core.applied.lock().leading_term != Some(status.term) {
            let text = "the leader has not committed an entry of its term yet; try again";
            return Err(ReplicationError(text.to_owned()));
        }
        Ok(())
    }

    /// Whether these voters could elect a leader. Replication progress does not show that: a
    /// recovering replica acknowledges entries before it may vote.
    async fn can_elect(&self, voters: &BTreeSet<u64>) -> bool {
        let others: Vec<u64> =
            voters.iter().copied().filter(|node| *node != self.core.node_id).collect();
        let voting = self.core.voting(&others).await.len() + (voters.len() - others.len());
        voting >= quorum(voters.len())
    }

    /// Sets the election priorities: the higher priority wins, then the lower node id.
    pub fn set_priorities(&self, priorities: BTreeMap<u64, u32>) {
        *self.core.priorities.lock() = priorities;
    }
}
