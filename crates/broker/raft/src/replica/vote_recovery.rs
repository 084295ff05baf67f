//! Vote recovery: a replica that lost its disk obtains from its peers a vote at least as high as
//! every vote of its own that counted.
//!
//! Every election or commit that this replica took part in had a quorum: a majority of each voter
//! set of the leader's membership at that time. The rest of that quorum stored the same vote. So
//! the replica needs responses from enough peers to intersect every such quorum. It does not know
//! the memberships, but each response carries the responder's. The rule ([`VoteRecovery::vote`]):
//!
//! - The response with the most up-to-date log (term, then index) determines the voter sets.
//! - These are the sets of the last membership in that log and, unless that one is known to be
//!   committed, of the previous one. Enough members of **each** set must respond.
//!
//! Former members do not matter, and neither does the order of the queries. A voter that is named
//! but not yet queried is queried next; its log may be newer and name further voters.
//!
//! # Proof
//! The proofs here rely on two premises:
//!
//! - Consecutive memberships share a voter set, so every change of voters must use joint consensus.
//!   A single-server change does not satisfy this.
//! - A responder still has everything that it made durable, so responses of recovering replicas are
//!   ignored.
//!
//! Let T be a term whose leader this replica voted for, Y the responder with the most up-to-date
//! log, E the last membership in that log, and C the previous one. Assume that no responder has
//! voted in T or later.
//!
//! 1. A membership is proposed only after the previous one is committed. So C was committed, and in
//!    a term before T, because Y followed the leader that appended E. The leader of T therefore has
//!    C. If it was elected under C, or under C's direct successor N, its quorum contains a majority
//!    of a set of C. Then a responder voted for it: a contradiction.
//! 2. Otherwise N was committed before the election of T, by a majority of a set of C. One of them
//!    responded, so Y's log, which is at least as up to date, has N too: N is E. If the leader was
//!    elected under E or its direct successor, its quorum contains a majority of a set of E: a
//!    contradiction. If not, E's successor was committed earlier, by a majority of a set of E. Then
//!    Y has it, and E is not Y's last membership.
//!
//! If E is known to be committed, C is not needed. Y has voted in the term of the leader that
//! committed E, so the leader of T has E, and the second half of step 2 applies.
//!
//! # Groups of two
//! A recovering replica does not vote until it has followed a leader. A group of two would then
//! stay leaderless, unless the other member led throughout. So there is an exception when the most
//! up-to-date response, from the other member or a learner, has just these two as its committed
//! voters. This replica may then vote at once for a candidate whose log is at least as up to date
//! as the other member's ([`VoteRecovery::helps`]). That is safe:
//!
//! - The candidate has the membership of two, because a log at least as up to date as one with a
//!   committed entry contains that entry. So it is not elected under an earlier membership, whose
//!   other voters may lack entries.
//! - Every election and commit under the membership of two, or under one that shares its voter set,
//!   needs the other member. That member has lost nothing: it votes once per term, and only for a
//!   candidate with all committed entries. This replica's vote cannot override that.
//! - Any later membership is committed by both, after this replica has caught up with the leader
//!   that proposed it.
//!
//! A joint membership with a set of two also needs this replica's vote. There the exception applies
//! once all other voters of all sets have responded. Every commit quorum contains one of them, so
//! the most up-to-date of their logs has every committed entry.
//!
//! The other member may not know that the membership of two is committed, for example after a
//! restart, and still name a removed voter. The cluster configuration drops a member only after a
//! membership without it is committed. So if the configuration names just the two, and is at least
//! as new as the removed member's, the membership of two was committed. That needed the other
//! member, whose log therefore has it ([`VoteRecovery::confirm_pair`]).

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::replica::bootstrap::quorum;
use crate::replica::types::{LogId, Vote};
use crate::replica::wire::VoteAndMembership;

/// The responses so far. They stay valid, because votes only increase.
pub(crate) struct VoteRecovery {
    node_id: u64,
    replies: BTreeMap<u64, VoteAndMembership>,
}

impl VoteRecovery {
    /// Starts the recovery of this node's vote.
    pub(crate) fn of(node_id: u64) -> Self {
        Self { node_id, replies: BTreeMap::new() }
    }

    /// Records a response, unless the responder is itself recovering.
    pub(crate) fn add_reply(&mut self, node: u64, reply: VoteAndMembership) {
        if reply.votes {
            self.replies.insert(node, reply);
        }
    }

    /// The responder with the most up-to-date log.
    fn newest(&self) -> Option<(u64, &VoteAndMembership)> {
        // On a tie, fewer voter sets win: that responder knows that the membership is committed.
        let key = |it: &VoteAndMembership| (it.last_log_id, std::cmp::Reverse(it.voters.len()));
        let newest = self.replies.iter().max_by_key(|(_, reply)| key(reply));
        newest.map(|(node, reply)| (*node, reply))
    }

    /// The voter sets that must respond.
    fn voters(&self) -> Option<&[BTreeSet<u64>]> {
        let (_, newest) = self.newest()?;
        (!newest.voters.is_empty()).then_some(&newest.voters)
    }

    /// In a group of two: the last log id that a candidate needs to get this replica's vote before
    /// it has caught up.
    pub(crate) fn helps(&self) -> Option<LogId> {
        let (_, newest) = self.newest()?;
        let is_pair = |set: &BTreeSet<u64>| set.len() == 2 && set.contains(&self.node_id);
        let all_answered =
            self.named().all(|node| node == self.node_id || self.replies.contains_key(&node));
        // A learner may have more, but cannot be elected, and an entry that only it has is not committed.
        let of_voters = self.named().filter_map(|node| self.replies.get(&node)?.last_log_id).max();
        of_voters.filter(|_| all_answered && newest.voters.iter().any(is_pair))
    }

    /// Treats the membership of two as committed if `configured` is only the other member, and all
    /// remaining voters of the previous membership have `left`.
    pub(crate) fn confirm_pair(&mut self, configured: &BTreeSet<u64>, left: &BTreeSet<u64>) {
        let Some((other, newest)) = self.newest() else { return };
        let the_two = BTreeSet::from([self.node_id, other]);
        if configured.iter().eq([&other])
            && newest.voters.contains(&the_two)
            && self.named().all(|node| the_two.contains(&node) || left.contains(&node))
        {
            self.replies.entry(other).and_modify(|reply| reply.voters = vec![the_two]);
        }
    }

    /// The voters whose responses may be needed, as far as is known.
    pub(crate) fn named(&self) -> impl Iterator<Item = u64> {
        self.voters().into_iter().flatten().flatten().copied()
    }

    /// The voters that have not responded, in the sets that lack responses.
    pub(crate) fn missing(&self) -> BTreeSet<u64> {
        let lacking = self.voters().into_iter().flatten().filter(|set| !self.is_enough(set));
        let silent = |node: &u64| *node != self.node_id && !self.replies.contains_key(node);
        lacking.flatten().copied().filter(silent).collect()
    }

    /// The highest vote among the responses; `None` while more are needed.
    pub(crate) fn vote(&self) -> Option<Vote> {
        let enough = self.voters()?.iter().all(|set| self.is_enough(set));
        let votes = self.replies.values().map(|reply| reply.vote);
        let newest = votes.max_by_key(|vote| (vote.leader_id.term, vote.committed));
        newest.filter(|_| enough)
    }

    /// Whether the responders intersect every majority of this set that may have included this
    /// node.
    fn is_enough(&self, set: &BTreeSet<u64>) -> bool {
        let answers = |node: &&u64| **node != self.node_id && self.replies.contains_key(node);
        let heard = set.iter().filter(answers).count();
        heard >= responses_needed(set.len())
    }
}

/// The number of responses needed from a voter set. It is the same whether or not this node is in
/// the set: if it is, both the rest of a majority and the possible responders are one fewer. If it
/// is the only voter, the number is unreachable: no peer knows its votes, and only a backup helps.
fn responses_needed(voters: usize) -> usize {
    (voters + 1).saturating_sub(quorum(voters))
}
