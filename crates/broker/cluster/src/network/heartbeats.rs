//! Coalesced heartbeats: one Raft request per link and interval for all idle groups (ADR 52).
//!
//! The request lists the partition, term and last index of each group that the sender leads and the peer follows. The
//! response has one byte per group, which says whether the follower has renewed the lease. Neither wakes a replica's
//! thread, except for a refusal: that group's leader then sends its own heartbeats.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::{Buf, BufMut, Bytes};
use skep_broker_api::{NodeName, RpcError};
use skep_env::task;
use skep_protocol::{EntryId, FeatureLevel, PartitionId};
use skep_raft::{HeartbeatOutcome, RaftReplication};
use tokio::time::Instant;

use crate::network::frame::{ALL_GROUPS, Frame, FrameKind};
use crate::network::link::{Link, Reply};
use crate::network::node::Cluster;

/// The size of one group in a request.
const GROUP_BYTES: usize = size_of::<PartitionId>() + 2 * size_of::<u64>();

/// The response for a group whose lease is renewed.
const ACCEPTED: u8 = 1;

/// The idle groups that one node follows, in the order of the request.
type Groups = Vec<(PartitionId, EntryId, Weak<RaftReplication>)>;

/// Sends the heartbeats of this node's idle leaders until it stops.
pub(super) async fn send_heartbeats(cluster: Arc<Cluster>, interval: Duration) {
    loop {
        cluster.overload.sleep(interval).await;
        for (follower, groups) in cluster.idle_groups() {
            cluster.send_heartbeat(follower, groups);
        }
    }
}

impl Cluster {
    fn idle_groups(&self) -> BTreeMap<u64, Groups> {
        let mut by_follower = BTreeMap::<u64, Groups>::new();
        for (partition, replica) in self.replicas() {
            let heartbeat = replica.idle_heartbeat().filter(|_| !self.is_blocked(partition));
            let Some(heartbeat) = heartbeat else { continue };
            for follower in heartbeat.followers.iter() {
                let group = (partition, heartbeat.entry, Arc::downgrade(&replica));
                by_follower.entry(*follower).or_default().push(group);
            }
        }
        by_follower
    }

    fn send_heartbeat(&self, follower: u64, groups: Groups) {
        let link = u32::try_from(follower).ok().and_then(|id| self.link(NodeName::Broker(id)));
        let Some(link) = link else {
            return report(follower, &groups, |_| HeartbeatOutcome::Disconnected);
        };
        if link.peer.levels.supported < FeatureLevel::V3 || self.has_message_faults() {
            return report(follower, &groups, |_| HeartbeatOutcome::Refused);
        }
        let mut bytes = Vec::with_capacity(groups.len() * GROUP_BYTES);
        for (partition, entry, _) in &groups {
            bytes.put_u32_le(*partition);
            bytes.put_u64_le(entry.term);
            bytes.put_u64_le(entry.index);
        }
        let (bytes, sent) = (Bytes::from(bytes), Instant::now());
        let encode =
            |request| Frame::RaftRequest { request, partition: ALL_GROUPS, bytes }.encode();
        // Without a response nothing is reported, and the leases expire.
        let Ok(call) = link.request(FrameKind::RaftRequest, encode) else { return };
        let timeout = self.parts.link_silence;
        task::spawn(async move {
            let Ok(Some(reply)) = tokio::time::timeout(timeout, call.answer()).await else {
                return;
            };
            let answers = match reply {
                Reply::Bytes(Ok(answers)) if answers.len() == groups.len() => answers,
                _ => Bytes::new(),
            };
            report(follower, &groups, |at| match answers.get(at) {
                Some(&ACCEPTED) => HeartbeatOutcome::Accepted(sent),
                _ => HeartbeatOutcome::Refused,
            });
        });
    }

    /// Passes a coalesced heartbeat to the local replicas, and returns the response.
    pub(super) fn accept_heartbeats(&self, link: &Link, request: &[u8]) -> Result<Bytes, RpcError> {
        let leader = link.name().broker().filter(|_| !self.has_message_faults());
        let leader = leader.ok_or_else(|| RpcError::refused("heartbeats are not coalesced"))?;
        let accept = |group: &[u8; GROUP_BYTES]| {
            let mut group = group.as_slice();
            let partition = group.get_u32_le();
            let entry = EntryId { term: group.get_u64_le(), index: group.get_u64_le() };
            let replica = self.replica(partition).filter(|_| !self.is_blocked(partition));
            u8::from(replica.is_some_and(|it| it.accept_heartbeat(u64::from(leader), entry)))
        };
        Ok(request.as_chunks::<GROUP_BYTES>().0.iter().map(accept).collect())
    }

    /// Whether a replica's thread may be too busy for heartbeats of its own. The node does not vouch for it then.
    fn is_blocked(&self, partition: PartitionId) -> bool {
        let busy = self.parts.registry.get(partition).map(|replica| replica.status.busy_for());
        busy > self.parts.heartbeat_interval
    }

    /// Injected faults select Raft messages by their partition, so each group sends its own meanwhile.
    fn has_message_faults(&self) -> bool {
        self.parts.faults.as_ref().is_some_and(|faults| faults.has_messages())
    }
}

fn report(follower: u64, groups: &Groups, outcome: impl Fn(usize) -> HeartbeatOutcome) {
    for (at, (_, entry, replica)) in groups.iter().enumerate() {
        if let Some(replica) = replica.upgrade() {
            replica.record_heartbeat(follower, *entry, outcome(at));
        }
    }
}
