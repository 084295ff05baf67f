//! The rule that a replica stays while only its log has records that an exporter has not sent.
//!
//! A replica that joins by snapshot lacks the log before it, and exporters read that from the others.

use std::collections::BTreeSet;

use skep_protocol::PartitionId;
use tokio::sync::oneshot;

use crate::cluster::NoAnswer;
use crate::node::Inner;
use crate::partition::Control;
use crate::replication::RaftReplication;

impl Inner {
    /// On the leader: rejects a change to these voters that would drop unsent records.
    pub(super) async fn check_export_backlog(
        &self,
        partition: PartitionId,
        raft: &RaftReplication,
        voters: &BTreeSet<u64>,
    ) -> Result<(), NoAnswer> {
        let removes_voter = !raft.look().voters.is_subset(voters);
        let Some(member) = self.members.get(partition).filter(|_| removes_voter) else {
            return Ok(());
        };
        let (reply, first_unsent) = oneshot::channel();
        member.inbox.control(Control::FirstUnsent(reply));
        let not_leading =
            |_| NoAnswer::refused(format!("the leader of partition {partition} is not ready yet"));
        let Some(index) = first_unsent.await.map_err(not_leading)? else { return Ok(()) };
        // Entry 0 has no records.
        match raft.last_holder(index.max(1), voters).await {
            None => Ok(()),
            Some(node) => Err(NoAnswer::refused(format!(
                "broker {node} keeps partition {partition} until exporters have sent the records that only its log \
                 has; see `skep exporters`"
            ))),
        }
    }
}
