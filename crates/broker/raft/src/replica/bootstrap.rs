//! Bootstrap: an empty replica probes its peers, then initialises the group or recovers into it.
//!
//! `admission` explains the risk. The replica probes until one of these holds:
//! - A peer has a term or entries. The group exists, and this node recovers.
//! - Enough members are empty, on the disks that the cluster formed with, to intersect every quorum
//!   of an earlier group. The group is new. The member with the highest priority initialises it
//!   once a quorum is ready to vote; the others do so after a delay.
//!
//! A member persists that it is a founder before it reports itself ready. Otherwise, after a crash
//! during the first election, the members would conclude that they lost their data, and never vote.
//!
//! It probes the initial members and those in the current cluster configuration. Only the initial
//! members count towards a new group, and only while none of them responds that it has no replica.
//! Such a node has left the group, so the group is not new and its current voters are unknown.
//!
//! A sole initial member probes every node of the cluster, because its group may have grown since.
//! It initialises the group when a majority reports that it has no such group.
//!
//! A recovering node queries the current members, not the initial ones: see `vote_recovery`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use openraft::BasicNode;
use openraft::errors::{Fatal, InitializeError, RaftError};
use tokio::time::Instant;

use crate::peers::PeerError;
use crate::replica::core::Core;
use crate::replica::timing;
use crate::replica::types::{LogId, TypeConfig, Vote};
use crate::replica::vote_recovery::VoteRecovery;
use crate::replica::wire::{ProbeReply, Reply, Request};

/// The initial members with their priorities. `joins` means that the group is known to exist.
pub(crate) struct FirstMembers {
    pub(crate) members: BTreeMap<u64, u32>,
    pub(crate) joins: bool,
}

/// Bootstrap failed. The replica stops, and tries again when the node restarts.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BootstrapError {
    /// The hard state cannot be written.
    #[error(transparent)]
    Log(#[from] std::io::Error),
    /// openraft has stopped.
    #[error(transparent)]
    Stopped(#[from] Fatal<TypeConfig>),
    /// openraft refused to initialise the group.
    #[error(transparent)]
    Refused(RaftError<TypeConfig, InitializeError<TypeConfig>>),
}

/// The result of vote recovery.
struct RecoveredVote {
    /// At least as high as every vote that counted before the disk loss.
    vote: Vote,
    /// See [`VoteRecovery::helps`].
    helps: Option<LogId>,
}

impl ProbeReply {
    /// Whether the peer has seen an election, or has more than the initial membership entry.
    fn has_group(&self) -> bool {
        self.vote.leader_id.term > 0 || self.last_index.is_some_and(|index| index > 0)
    }
}

impl Core {
    /// Bootstraps an empty node; returns when it can serve Raft requests.
    pub(crate) async fn bootstrap(&self, first: &FirstMembers) -> Result<(), BootstrapError> {
        let others = self.others(first);
        let exists = first.joins
            || match others.is_empty() {
                true => self.exists_elsewhere().await,
                false => self.group_exists(&others).await,
            };
        if !exists {
            return self.initialize(first, &others).await;
        }
        if self.admission.is_founder() {
            self.admission.start();
            return Ok(());
        }
        self.admission.recover().await?;
        if first.joins {
            tracing::info!("this replica has no data yet: joining its Raft group");
        } else {
            tracing::warn!(
                "this replica has no data, but its Raft group exists: recovering from the other \
                 replicas"
            );
        }
        self.recover(first).await
    }

    fn others(&self, first: &FirstMembers) -> Vec<u64> {
        first.members.keys().copied().filter(|node| *node != self.node_id).collect()
    }

    /// Recovers a rolled-back node. In a group of two its log may still be the longer one, so that only it can be elected.
    pub(crate) async fn recover_keeping_log(
        &self,
        first: &FirstMembers,
    ) -> Result<(), BootstrapError> {
        // Durable, so that a forced reconfiguration or a backup does not count this log as intact.
        self.admission.recover().await?;
        self.recover(first).await?;
        let last = self.raft.with_raft_state(|state| state.log_ids.last().copied()).await;
        if let Some(complete) = last.ok().and_then(|last| self.admission.stored(last)) {
            self.admission.finish_recovery(complete).await;
        }
        Ok(())
    }

    /// Recovers the vote of a node that has lost data; returns when it can serve Raft requests.
    async fn recover(&self, first: &FirstMembers) -> Result<(), BootstrapError> {
        let recovered = self.recover_vote(&self.others(first)).await;
        self.peers.supersede_earlier_disks().await;
        // Persisted before the vote: a node with a vote counts as initialised, and does not repeat
        // this after a restart.
        self.admission.allow_votes_for(recovered.helps).await?;
        self.adopt(recovered.vote).await?;
        self.admission.start();
        Ok(())
    }

    /// Whether a group that started with only this node exists elsewhere. "No" needs that response
    /// from all nodes or, after a timeout, from a majority. It also needs it from every configured
    /// replica; the timeout lets the current configuration arrive.
    async fn exists_elsewhere(&self) -> bool {
        let started = Instant::now();
        loop {
            let nodes = self.with_known_peers(self.peers.possible().into_iter());
            let all = nodes.len() + 1;
            let mut without = BTreeSet::from([self.node_id]);
            for (node, answer) in self.broadcast(Request::Probe, nodes).await {
                match answer {
                    Ok(Reply::Probe(reply)) if reply.has_group() => return true,
                    Ok(Reply::Probe(_)) | Err(PeerError::NoReplica(_)) => {
                        without.insert(node);
                    }
                    _ => {}
                }
            }
            let waited = started.elapsed() >= Duration::from_millis(timing::PROBE_ALL_MS);
            let enough = waited && without.len() >= quorum(all);
            let known = self.peers.known();
            if (without.len() == all || enough) && known.iter().all(|node| without.contains(node)) {
                return false;
            }
            pause().await;
        }
    }

    /// Probes until it is certain whether the group exists or is new.
    async fn group_exists(&self, others: &[u64]) -> bool {
        let started = Instant::now();
        loop {
            let answers =
                self.broadcast(Request::Probe, self.with_known_peers(others.iter().copied())).await;
            let mut new = 0;
            let mut original = usize::from(self.peers.has_original_disk(self.node_id));
            let mut has_left = false;
            for (node, answer) in answers {
                match answer {
                    Ok(Reply::Probe(reply)) if reply.has_group() => return true,
                    Ok(Reply::Probe(_)) if others.contains(&node) => {
                        new += 1;
                        original += usize::from(self.peers.has_original_disk(node));
                    }
                    Err(PeerError::NoReplica(_)) => has_left |= others.contains(&node),
                    _ => {}
                }
            }
            let waited = started.elapsed() >= Duration::from_millis(timing::PROBE_ALL_MS);
            let enough = new >= empty_peers_needed(others.len()) && waited && !has_left;
            let members = others.len() + 1;
            if (new == others.len() || enough) && original + quorum(members) > members {
                return false;
            }
            pause().await;
        }
    }

    /// Queries peers until their responses suffice to recover the vote.
    async fn recover_vote(&self, others: &[u64]) -> RecoveredVote {
        self.admission.settled().await;
        let mut recovery = VoteRecovery::of(self.node_id);
        let started = Instant::now();
        let mut has_warned = false;
        // Since when each node has continuously responded that it has no replica.
        let mut absent_since = BTreeMap::new();
        loop {
            let nodes = self.with_known_peers(others.iter().copied().chain(recovery.named()));
            let absent_before = std::mem::take(&mut absent_since);
            for (node, answer) in self.broadcast(Request::Standing, nodes).await {
                match answer {
                    Ok(Reply::Standing(reply)) => recovery.add_reply(node, reply),
                    Err(PeerError::NoReplica(_)) => {
                        let since = absent_before.get(&node).copied();
                        absent_since.insert(node, since.unwrap_or_else(Instant::now));
                    }
                    _ => {}
                }
            }
            // After this long, this node's cluster configuration is at least as new as theirs.
            let settled = Duration::from_millis(timing::PROBE_ALL_MS);
            let left = absent_since.iter().filter(|(_, since)| since.elapsed() >= settled);
            let left = left.map(|(node, _)| *node).collect();
            recovery.confirm_pair(&self.with_known_peers(std::iter::empty()), &left);
            if let Some(vote) = recovery.vote() {
                return RecoveredVote { vote, helps: recovery.helps() };
            }
            let waited = started.elapsed() >= Duration::from_millis(timing::PROBE_ALL_MS);
            if waited && !has_warned {
                has_warned = true;
                tracing::warn!(
                    missing = ?recovery.missing(),
                    "this replica cannot recover its last vote until more members of its Raft \
                     group respond; start them. If they are lost for good, see `skep recover --dry-run`"
                );
            }
            pause().await;
        }
    }

    /// These nodes and the configured replicas, except this node.
    fn with_known_peers(&self, nodes: impl Iterator<Item = u64>) -> BTreeSet<u64> {
        let all = nodes.chain(self.peers.known());
        all.filter(|node| *node != self.node_id).collect()
    }

    /// Initialises a new group, unless another member does so first.
    async fn initialize(&self, first: &FirstMembers, others: &[u64]) -> Result<(), BootstrapError> {
        self.peers.supersede_earlier_disks().await;
        self.admission.mark_founder().await?;
        let own = (std::cmp::Reverse(first.members.get(&self.node_id)), self.node_id);
        let before =
            |(node, priority): (&u64, &u32)| (std::cmp::Reverse(Some(priority)), *node) < own;
        let rank = first.members.iter().filter(|member| before(*member)).count();
        let head_start = self.timeouts.election * u32::try_from(rank).unwrap_or(u32::MAX);
        let mut since = Instant::now();
        loop {
            let known = self.probe(others).await;
            let ready = known.values().filter(|reply| reply.started).count();
            // A member that has not found the group to be new by then has to recover before it can vote.
            let grace_ms = match ready {
                _ if ready == others.len() => 0,
                _ if ready == known.len() => timing::BEGIN_ALL_MS,
                _ => timing::PROBE_ALL_MS,
            };
            if ready + 1 < quorum(others.len() + 1) {
                since = Instant::now();
            } else if since.elapsed() >= head_start + Duration::from_millis(grace_ms) {
                break;
            }
            pause().await;
            if self.is_known() {
                return Ok(());
            }
        }
        let members: BTreeMap<u64, BasicNode> =
            first.members.keys().map(|node| (*node, BasicNode::default())).collect();
        match self.raft.initialize(members).await {
            Ok(()) => Ok(()),
            // Another member was faster.
            Err(_) if self.is_known() => Ok(()),
            Err(error) => Err(BootstrapError::Refused(error)),
        }
    }

    /// Whether another member has already sent this one a vote request or entries.
    fn is_known(&self) -> bool {
        let has_voted = self.vote().is_some_and(|vote| vote.leader_id.term > 0);
        has_voted || self.look().last_index.is_some()
    }

    /// Waits until all of these nodes may vote; false on timeout.
    pub(crate) async fn until_they_vote(&self, nodes: &[u64], limit: Duration) -> bool {
        let asking = async {
            while self.voting(nodes).await.len() < nodes.len() {
                pause().await;
            }
        };
        tokio::time::timeout(limit, asking).await.is_ok()
    }

    /// The nodes among these that report that they may vote.
    pub(crate) async fn voting(&self, nodes: &[u64]) -> Vec<u64> {
        let known = self.probe(nodes).await;
        known.into_iter().filter(|(_, reply)| reply.votes).map(|(node, _)| node).collect()
    }

    /// Probes these nodes in parallel, and omits those that do not respond.
    async fn probe(&self, others: &[u64]) -> BTreeMap<u64, ProbeReply> {
        let answers = self.broadcast(Request::Probe, others.iter().copied()).await;
        let known = answers.into_iter().filter_map(|(node, answer)| match answer {
            Ok(Reply::Probe(reply)) => Some((node, reply)),
            _ => None,
        });
        known.collect()
    }

    /// Sends a request to these nodes in parallel, and omits undecodable responses.
    async fn broadcast(
        &self,
        request: Request,
        nodes: impl IntoIterator<Item = u64>,
    ) -> Vec<(u64, Result<Reply, PeerError>)> {
        let Ok(request) = request.encode() else { return Vec::new() };
        let timeout = self.timeouts.election_min();
        let asked = nodes.into_iter().map(|node| {
            let reply = self.peers.request(node, request.clone(), timeout);
            async move { (node, reply.await) }
        });
        let read = |answer: Result<Bytes, PeerError>| match answer.map(Reply::decode) {
            Ok(reply) => reply.ok().map(Ok),
            Err(error) => Some(Err(error)),
        };
        let answers = join_all(asked).await.into_iter();
        answers.filter_map(|(node, answer)| Some((node, read(answer)?))).collect()
    }
}

async fn pause() {
    tokio::time::sleep(Duration::from_millis(timing::PROBE_PAUSE_MS)).await;
}

/// The size of a majority.
pub fn quorum(members: usize) -> usize {
    members / 2 + 1
}

/// How many peers must be empty so that they and this node intersect every quorum. At least one, or
/// a member of a group of two would mistake its own disk loss for a new group.
fn empty_peers_needed(others: usize) -> usize {
    (others + 1 - quorum(others + 1)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn so_many_new_members_leave_no_place_for_a_quorum() {
        for members in 2..=7_usize {
            assert!(members - (empty_peers_needed(members - 1) + 1) < quorum(members), "{members}");
        }
        assert_eq!((empty_peers_needed(2), empty_peers_needed(1)), (1, 1));
    }
}
