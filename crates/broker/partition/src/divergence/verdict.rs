//! Compares one replica's digest with those of the others.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use skep_engine::state::StateDigest;
use skep_protocol::EntryId;
use skep_raft::quorum;

use crate::divergence::digest::ReplicaDigest;

/// The digests of a partition's replicas as of one entry. Replicas that sent none are absent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// The committed entry that the digests refer to.
    pub entry: EntryId,
    /// The brokers that count towards a majority.
    pub voters: BTreeSet<u32>,
    /// The digests, by broker.
    pub digests: BTreeMap<u32, ReplicaDigest>,
}

/// The result of a comparison for one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ComparisonVerdict {
    /// It has the state of a majority of the voters.
    Agreed,
    /// A majority has another state. Holds a description of the difference.
    Diverged(String),
    /// It differs from another replica, and no state has a majority. Holds a description of the difference.
    Split(String),
    /// Too few replicas took part.
    Inconclusive,
}

impl ComparisonVerdict {
    /// Its label in metrics.
    pub fn label(&self) -> &'static str {
        match self {
            Self::Agreed => "agreed",
            Self::Diverged(_) => "diverged",
            Self::Split(_) => "split",
            Self::Inconclusive => "inconclusive",
        }
    }
}

impl Comparison {
    /// The result for one broker's replica.
    pub fn verdict(&self, node: u32) -> ComparisonVerdict {
        let majority = self
            .computed()
            .find(|(_, digest)| self.holders(digest).len() >= quorum(self.voters.len()));
        match (self.digests.get(&node), majority) {
            (Some(ReplicaDigest::Computed(own)), Some((_, right))) if own == right => {
                ComparisonVerdict::Agreed
            }
            (Some(ReplicaDigest::Computed(own)), Some((_, right))) => {
                ComparisonVerdict::Diverged(self.difference(own, right, &self.holders(right)))
            }
            (Some(ReplicaDigest::Broken(reason)), Some((_, right))) => {
                ComparisonVerdict::Diverged(format!(
                    "{} agree on the state at log entry {}, which this replica cannot reach: {reason}",
                    brokers(&self.holders(right)),
                    self.entry.index
                ))
            }
            (Some(ReplicaDigest::Computed(own)), None) => {
                let others: Vec<_> = self.computed().filter(|(_, it)| *it != own).collect();
                let nodes: Vec<_> = others.iter().map(|(node, _)| *node).collect();
                others.first().map_or(ComparisonVerdict::Inconclusive, |(_, other)| {
                    ComparisonVerdict::Split(self.difference(own, other, &nodes))
                })
            }
            (Some(ReplicaDigest::Broken(reason)), None) => ComparisonVerdict::Split(reason.clone()),
            (None, _) => ComparisonVerdict::Inconclusive,
        }
    }

    /// Whether every voter has sent a computed digest.
    pub fn is_complete(&self) -> bool {
        self.voters.iter().all(|voter| self.computed().any(|(node, _)| node == *voter))
    }

    fn computed(&self) -> impl Iterator<Item = (u32, &StateDigest)> {
        self.digests.iter().filter_map(|(node, digest)| match digest {
            ReplicaDigest::Computed(digest) => Some((*node, digest)),
            ReplicaDigest::Broken(_) => None,
        })
    }

    /// The voters that have this state.
    fn holders(&self, digest: &StateDigest) -> Vec<u32> {
        let holders =
            self.computed().filter(|(node, it)| *it == digest && self.voters.contains(node));
        holders.map(|(node, _)| node).collect()
    }

    fn difference(&self, own: &StateDigest, other: &StateDigest, nodes: &[u32]) -> String {
        let names: BTreeSet<&str> = own.keys().chain(other.keys()).map(String::as_str).collect();
        let tables: Vec<_> =
            names.into_iter().filter(|name| own.get(*name) != other.get(*name)).collect();
        format!(
            "its state at log entry {} differs from that of {} in {}",
            self.entry.index,
            brokers(nodes),
            tables.join(", ")
        )
    }
}

fn brokers(nodes: &[u32]) -> String {
    let ids: Vec<_> = nodes.iter().map(u32::to_string).collect();
    format!("broker{} {}", if ids.len() == 1 { "" } else { "s" }, ids.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A character for each node: its state, `!` when that is broken, `-` without a digest.
    fn comparison(voters: u32, states: &str) -> Comparison {
        let digest = |state| match state {
            '-' => None,
            '!' => Some(ReplicaDigest::Broken("a gap".to_owned())),
            _ => Some(ReplicaDigest::Computed(
                [("position".to_owned(), 9), ("jobs".to_owned(), u64::from(state))].into(),
            )),
        };
        let digests = (0..).zip(states.chars()).filter_map(|(node, it)| Some((node, digest(it)?)));
        let entry = EntryId { term: 1, index: 7 };
        Comparison { entry, voters: (0..voters).collect(), digests: digests.collect() }
    }

    #[test]
    fn only_a_majority_of_all_voters_convicts() {
        for (voters, states, expected) in [
            (3, "aaa", "agreed agreed agreed"),
            (3, "aba", "agreed diverged agreed"),
            (3, "!aa", "diverged agreed agreed"),
            (3, "a-a", "agreed inconclusive agreed"),
            (3, "a--", "inconclusive inconclusive inconclusive"),
            (3, "ab-", "split split inconclusive"),
            (3, "abc", "split split split"),
            (3, "a!!", "inconclusive split split"),
            (2, "ab", "split split"),
            (4, "aabb", "split split split split"),
            (5, "aab--", "split split split inconclusive inconclusive"),
            // Learners are judged, and judge nobody.
            (3, "aabbb", "agreed agreed diverged diverged diverged"),
        ] {
            let comparison = comparison(voters, states);
            let verdicts: Vec<_> = (0..)
                .zip(states.chars())
                .map(|(node, _)| comparison.verdict(node).label())
                .collect();
            assert_eq!(verdicts.join(" "), expected, "{states}");
        }
    }

    #[test]
    fn the_reason_names_entry_brokers_and_tables() {
        let reason = "its state at log entry 7 differs from that of brokers 0, 2 in jobs";
        assert_eq!(comparison(3, "aba").verdict(1), ComparisonVerdict::Diverged(reason.to_owned()));
    }
}
