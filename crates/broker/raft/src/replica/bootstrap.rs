//! Bootstrap: an empty replica probes its peers, then initialises the group or recovers into it.
//!
//! See `admission` for why it matters. It asks all others until it knows:
//! - one of them has a leader, or entries: the group exists, and this node recovers;
//! - so many are new, on the disks that the cluster formed with, that no quorum of an earlier group can have
//!   been without one of them: the group is new. The member with the highest priority begins it, as
//!   soon as enough others take part to elect it; the others wait for it, for a while.
//!
//! A member stores that it takes part before it says so. Otherwise a crash during the first election would leave a
//! group whose other members take themselves for replicas that lost their data, and never vote.
//!
//! The others are those that the group begins with, and those that the configuration of the cluster
//! names meanwhile. The second answer counts the former only, and only while all of them are to have
//! a replica: one that is there and has none was a member and has left, so the group is not new, and
//! who had its votes since is not known.
//!
//! One that would be the only member asks every node of the cluster: its group may have got others since, which
//! only they know. It begins when most of them say that they have no replica.
//!
//! A node that recovers asks those that are members now, whoever was at the beginning: see
//! `vote_recovery`.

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

/// The members that a new group begins with, and whether it may be new at all.
pub(crate) struct FirstMembers {
    pub(crate) members: BTreeMap<u64, u32>,
    pub(crate) joins: bool,
}

/// A node without data has not found its place: its replica ends, and looks for it again when the node is restarted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BootstrapError {
    /// What it has to remember cannot be stored.
    #[error(transparent)]
    Log(#[from] std::io::Error),
    /// openraft has stopped.
    #[error(transparent)]
    Stopped(#[from] Fatal<TypeConfig>),
    /// openraft does not begin the group.
    #[error(transparent)]
    Refused(RaftError<TypeConfig, InitializeError<TypeConfig>>),
}

/// What a node without data has to keep to.
struct RecoveredVote {
    /// As new as all that it may have given before it lost its data.
    vote: Vote,
    /// See [`VoteRecovery::helps`].
    helps: Option<LogId>,
}

impl ProbeReply {
    /// It has a leader or entries of one: not only the first entry, which every member begins with.
    fn has_group(&self) -> bool {
        self.vote.leader_id.term > 0 || self.last_index.is_some_and(|index| index > 0)
    }
}

impl Core {
    /// Finds the place of a node without data; returns when it takes part in its group.
    pub(crate) async fn bootstrap(&self, first: &FirstMembers) -> Result<(), BootstrapError> {
        let others: Vec<u64> =
            first.members.keys().copied().filter(|node| *node != self.node_id).collect();
        let exists = first.joins
            || match others.is_empty() {
                true => self.has_company().await,
                false => self.group_exists(&others).await,
            };
        if !exists {
            return self.begin(first, &others).await;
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
        let promised = self.promised(&others).await;
        // Before the vote: a node with a vote has data, and does not ask again when it is started again.
        self.admission.help(promised.helps).await?;
        self.adopt(promised.vote).await?;
        self.admission.start();
        Ok(())
    }

    /// Whether the group that began with this node alone has others. Waits until all nodes have said so, or after a
    /// while most of them and all that are to have a replica: which those are, the others have told by then.
    async fn has_company(&self) -> bool {
        let started = Instant::now();
        loop {
            let nodes = self.and_known(self.peers.possible().into_iter());
            let all = nodes.len() + 1;
            let mut without = BTreeSet::from([self.node_id]);
            for (node, answer) in self.ask(Request::Probe, nodes).await {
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

    /// Whether this node is the only one without data, or they all are; waits until it is known.
    async fn group_exists(&self, others: &[u64]) -> bool {
        let started = Instant::now();
        loop {
            let answers = self.ask(Request::Probe, self.and_known(others.iter().copied())).await;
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
            let enough = new >= fewest_new(others.len()) && waited && !has_left;
            let members = others.len() + 1;
            if (new == others.len() || enough) && original + quorum(members) > members {
                return false;
            }
            pause().await;
        }
    }

    /// What this node has to keep to, as far as others have to tell; waits until it is enough.
    async fn promised(&self, others: &[u64]) -> RecoveredVote {
        self.admission.settled().await;
        let mut recovery = VoteRecovery::of(self.node_id);
        let started = Instant::now();
        let mut is_told = false;
        // Since when each node has said, without a break, that it has no replica.
        let mut absent_since = BTreeMap::new();
        loop {
            let nodes = self.and_known(others.iter().copied().chain(recovery.named()));
            let absent_before = std::mem::take(&mut absent_since);
            for (node, answer) in self.ask(Request::Standing, nodes).await {
                match answer {
                    Ok(Reply::Standing(reply)) => recovery.add_reply(node, reply),
                    Err(PeerError::NoReplica(_)) => {
                        let since = absent_before.get(&node).copied();
                        absent_since.insert(node, since.unwrap_or_else(Instant::now));
                    }
                    _ => {}
                }
            }
            // By then this node has their configuration, or a newer one.
            let settled = Duration::from_millis(timing::PROBE_ALL_MS);
            let left = absent_since.iter().filter(|(_, since)| since.elapsed() >= settled);
            let left = left.map(|(node, _)| *node).collect();
            recovery.confirm_pair(&self.and_known(std::iter::empty()), &left);
            if let Some(vote) = recovery.vote() {
                return RecoveredVote { vote, helps: recovery.helps() };
            }
            let waited = started.elapsed() >= Duration::from_millis(timing::PROBE_ALL_MS);
            if waited && !is_told {
                is_told = true;
                tracing::warn!(
                    missing = ?recovery.missing(),
                    "this replica cannot recover its last vote until more members of its Raft \
                     group respond; start them. If they are lost for good, see `skep recover --dry-run`"
                );
            }
            pause().await;
        }
    }

    /// These nodes and those that are to have a replica, without this one.
    fn and_known(&self, nodes: impl Iterator<Item = u64>) -> BTreeSet<u64> {
        let all = nodes.chain(self.peers.known());
        all.filter(|node| *node != self.node_id).collect()
    }

    /// The group is new: begins it, or lets another member do so.
    async fn begin(&self, first: &FirstMembers, others: &[u64]) -> Result<(), BootstrapError> {
        self.admission.found().await?;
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

    /// Another member has told this one of the group.
    fn is_known(&self) -> bool {
        let has_voted = self.vote().is_some_and(|vote| vote.leader_id.term > 0);
        has_voted || self.look().last_index.is_some()
    }

    /// Waits until all of these nodes may vote; false when it takes too long.
    pub(crate) async fn until_they_vote(&self, nodes: &[u64], limit: Duration) -> bool {
        let asking = async {
            while self.voting(nodes).await.len() < nodes.len() {
                pause().await;
            }
        };
        tokio::time::timeout(limit, asking).await.is_ok()
    }

    /// Those of these nodes who say that they may vote.
    pub(crate) async fn voting(&self, nodes: &[u64]) -> Vec<u64> {
        let known = self.probe(nodes).await;
        known.into_iter().filter(|(_, reply)| reply.votes).map(|(node, _)| node).collect()
    }

    /// Probes all of these at once; those who do not answer are left out.
    async fn probe(&self, others: &[u64]) -> BTreeMap<u64, ProbeReply> {
        let answers = self.ask(Request::Probe, others.iter().copied()).await;
        let known = answers.into_iter().filter_map(|(node, answer)| match answer {
            Ok(Reply::Probe(reply)) => Some((node, reply)),
            _ => None,
        });
        known.collect()
    }

    /// Asks all of these nodes the same, at once; those whose answer cannot be read are left out.
    async fn ask(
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

/// The fewest members that are a majority.
pub fn quorum(members: usize) -> usize {
    members / 2 + 1
}

/// So many others that are new, and this node: every quorum has one of them. One at least, or a
/// member of two would take its own loss for the beginning.
fn fewest_new(others: usize) -> usize {
    (others + 1 - quorum(others + 1)).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn so_many_new_members_leave_no_place_for_a_quorum() {
        for members in 2..=7_usize {
            assert!(members - (fewest_new(members - 1) + 1) < quorum(members), "{members}");
        }
        assert_eq!((fewest_new(2), fewest_new(1)), (1, 1));
    }
}
