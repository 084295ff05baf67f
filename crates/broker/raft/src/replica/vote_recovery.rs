//! Vote recovery: a replica that lost its disk learns from its peers a vote that is at least as new as every vote of
//! its own that counted.
//!
//! Every leader that was elected with its vote, and every entry that was committed with its
//! acknowledgement, had a quorum: a majority of each set of voters of the membership that the leader
//! had at that time. The others of the quorum gave the same vote. So it needs the answers of so many
//! that each such quorum has one of them. It does not know the memberships, which may have
//! changed since it began, but those who answer tell theirs, and this is enough ([`VoteRecovery::vote`]):
//!
//! - of all answers the one with the newest log (term, then index) says whose answers are needed;
//! - these are enough nodes of **each** set of voters of the last membership in that log and, when
//!   that one is not known to be committed, of the one before it, too.
//!
//! Those who left the group do not matter. Nor does it matter who was asked first: who is named and
//! was not asked is asked next, and its log may be newer and name others.
//!
//! Why it is enough. Let T be a term whose leader the vote of this replica has helped to elect, Y the
//! answer with the newest log, E the last membership in it and C the one before. Assume that nobody
//! who answered has voted in T or later.
//!
//! 1. A membership is proposed when the one before is committed, and shares a set of voters with it.
//!    C is committed, in a term before T (E was appended by a leader whom Y followed: its term is one
//!    in which Y has voted). So the leader of T has C in its log. If it was elected by C, or by a
//!    membership N that follows C directly, then its quorum has a majority of a set of C, and one who
//!    answered has voted for it: contradiction.
//! 2. Otherwise N was committed before the election of T, by a majority of a set of C. One of them
//!    has answered, so the log of Y, which is not older, has N too: N is E. If the leader was elected
//!    by E, or by what follows E directly, its quorum has a majority of a set of E: contradiction. If
//!    not, what follows E was committed before, by a majority of a set of E, and Y has it: then E was
//!    not the last.
//!
//! When E is known to be committed, C is not needed: whoever committed E leads a term in which Y has
//! voted, so the leader of T has E, and the second half of the second step remains.
//!
//! # Groups of two
//! A replica that lost its data votes for nobody until it has followed a leader. In a group of two there
//! is no leader then, unless the other one led all the time. When the answer with the newest log is that of
//! the other one of two or of a learner, and names just the two as committed, this replica may vote at once for who has
//! at least the other one's log ([`VoteRecovery::helps`]):
//!
//! - The candidate has the membership of the two, since a log that is not older than one in which an entry
//!   is committed has that entry. So no earlier membership elects it, with other members who may lack entries.
//! - The membership of the two, and every one that shares a set of voters with it, needs the vote of the
//!   other one, too; and so does every entry that was committed in it. The other one has lost nothing: it
//!   elects nobody who lacks entries, and no second one in a term. The vote of this replica adds nothing
//!   that could be wrong.
//! - A membership that comes later is committed by the two, after this replica has caught up with the leader that
//!   proposed it.
//!
//! A joint membership with a set of two needs this replica, too. There it helps when every other voter of every set
//! has answered: each quorum that committed an entry has one of them, so the newest of their logs has that entry.
//!
//! The other one may not know that the membership of the two is committed, for example after a restart, and
//! name a member that has left. The configuration of the cluster drops a member only after a membership without it
//! is committed. So when it names just the two, and is at least as new as that of the member that left, the
//! membership of the two was committed; that needed the other one, whose log therefore has it
//! ([`VoteRecovery::confirm_pair`]).
//!
//! Both steps above need that who answers has everything that it ever made durable. So answers of replicas
//! that recover themselves do not count.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::replica::bootstrap::quorum;
use crate::replica::types::{LogId, Vote};
use crate::replica::wire::VoteAndMembership;

/// What others have answered. Answers stay: a vote that was given does not go back.
pub(crate) struct VoteRecovery {
    node_id: u64,
    replies: BTreeMap<u64, VoteAndMembership>,
}

impl VoteRecovery {
    /// Those of this node; nothing is known yet.
    pub(crate) fn of(node_id: u64) -> Self {
        Self { node_id, replies: BTreeMap::new() }
    }

    /// Another node has answered.
    pub(crate) fn add_reply(&mut self, node: u64, reply: VoteAndMembership) {
        if reply.votes {
            self.replies.insert(node, reply);
        }
    }

    /// Who has the newest log of all that answered.
    fn newest(&self) -> Option<(u64, &VoteAndMembership)> {
        // Of two that know the same entries, the one that knows more of them to be committed.
        let key = |it: &VoteAndMembership| (it.last_log_id, std::cmp::Reverse(it.voters.len()));
        let newest = self.replies.iter().max_by_key(|(_, reply)| key(reply));
        newest.map(|(node, reply)| (*node, reply))
    }

    /// The sets of voters that count.
    fn voters(&self) -> Option<&[BTreeSet<u64>]> {
        let (_, newest) = self.newest()?;
        (!newest.voters.is_empty()).then_some(&newest.voters)
    }

    /// In a group of two: the log that a candidate must have at least to get the vote of this replica,
    /// although it has not caught up.
    pub(crate) fn helps(&self) -> Option<LogId> {
        let (_, newest) = self.newest()?;
        let is_pair = |set: &BTreeSet<u64>| set.len() == 2 && set.contains(&self.node_id);
        let all_answered =
            self.named().all(|node| node == self.node_id || self.replies.contains_key(&node));
        // A learner may have more, but cannot be elected, and an entry that only it has is not committed.
        let of_voters = self.named().filter_map(|node| self.replies.get(&node)?.last_log_id).max();
        of_voters.filter(|_| all_answered && newest.voters.iter().any(is_pair))
    }

    /// Takes the membership of two as committed when the configuration names only the other one, and
    /// every further voter of the membership before it has `left`.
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

    /// All whose answers may be needed, as far as is known.
    pub(crate) fn named(&self) -> impl Iterator<Item = u64> {
        self.voters().into_iter().flatten().flatten().copied()
    }

    /// Who has not answered, of the sets that lack answers.
    pub(crate) fn missing(&self) -> BTreeSet<u64> {
        let lacking = self.voters().into_iter().flatten().filter(|set| !self.is_enough(set));
        let silent = |node: &u64| *node != self.node_id && !self.replies.contains_key(node);
        lacking.flatten().copied().filter(silent).collect()
    }

    /// The newest vote of those who answered; none while more answers are needed.
    pub(crate) fn vote(&self) -> Option<Vote> {
        let enough = self.voters()?.iter().all(|set| self.is_enough(set));
        let votes = self.replies.values().map(|reply| reply.vote);
        let newest = votes.max_by_key(|vote| (vote.leader_id.term, vote.committed));
        newest.filter(|_| enough)
    }

    /// Whether every majority of this set that this node may have been part of has somebody who
    /// answered.
    fn is_enough(&self, set: &BTreeSet<u64>) -> bool {
        let answers = |node: &&u64| **node != self.node_id && self.replies.contains_key(node);
        let heard = set.iter().filter(answers).count();
        heard >= fewest(set.len())
    }
}

/// So many of a set have to answer. It is the same number with and without a vote of the one who
/// asks: the rest of a majority is one less then, and so are those who can be asked. Of a set that it
/// is alone that is one too many: nobody else can know what it has promised there, and only a backup
/// helps.
fn fewest(voters: usize) -> usize {
    (voters + 1).saturating_sub(quorum(voters))
}
