//! The fencing decision on another broker's incarnation. Pure.

use crate::incarnation::{Claim, ClaimStatus, Incarnation};

/// The remedy for a broker of a superseded incarnation.
const REJOIN: &str = "It may have commands that the cluster lacks, so keep that folder. To use this broker again, move \
                      the folder away and start it empty; if it is no longer a member, start it with --join and add it";

/// What this broker does about a peer's claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FencingDecision {
    /// Both have the same incarnation.
    Link,
    /// This broker adopts the peer's incarnation.
    Adopt(Incarnation),
    /// One of the two has no incarnation yet, or is about to adopt the other's.
    Wait,
    /// The peer is outdated, for this reason.
    Refuse(String),
    /// Neither supersedes the other, so each may have data that the other lacks.
    Conflict(String),
    /// A restore has superseded this broker's incarnation.
    Superseded(String),
    /// A forced reconfiguration has removed this broker.
    Fenced(String),
}

/// Compares this broker's claim with that of the broker `peer`.
pub(crate) fn judge((node, mine): (u32, &Claim), (peer, theirs): (u32, &Claim)) -> FencingDecision {
    let Some(other) = theirs.incarnation() else { return FencingDecision::Wait };
    #[cfg(feature = "mutation")]
    if skep_engine::mutation::is("nodes of an earlier incarnation are accepted")
        && mine.incarnation().is_some()
    {
        return FencingDecision::Link;
    }
    let is_founder = other.founders.get(&node) == Some(&mine.folder);
    match &mine.status {
        ClaimStatus::Empty => FencingDecision::Adopt(other.clone()),
        ClaimStatus::Restored(backup) if is_founder && other.admits(backup) => {
            FencingDecision::Adopt(other.clone())
        }
        ClaimStatus::Restored(_) => FencingDecision::Wait,
        ClaimStatus::Member(own) if own.id == other.id => FencingDecision::Link,
        ClaimStatus::Member(own) => {
            let is_their_next = own.lineage.id == other.lineage.id
                && own.generation > 0
                && own.founders.get(&peer) == Some(&theirs.folder);
            let is_my_next =
                own.lineage.id == other.lineage.id && other.generation > 0 && is_founder;
            let are_twins = are_twins(own, other);
            if other.rank() > own.rank() && (is_my_next || are_twins) {
                FencingDecision::Adopt(other.clone())
            } else if own.rank() > other.rank() && (is_their_next || are_twins) {
                FencingDecision::Wait
            } else {
                judge_unrelated(own, peer, other)
            }
        }
    }
}

/// Whether two brokers have founded the same cluster concurrently. Their founders overlap then, and never otherwise.
fn are_twins(own: &Incarnation, other: &Incarnation) -> bool {
    (own.generation, other.generation) == (0, 0)
        && own.founders.iter().any(|(node, folder)| other.founders.get(node) == Some(folder))
}

fn judge_unrelated(own: &Incarnation, peer: u32, other: &Incarnation) -> FencingDecision {
    let facts = format!("node {peer} belongs to {other}, and this node to {own}");
    let supersedes = |newer: &Incarnation, older: &Incarnation| {
        if newer.lineage.id == older.lineage.id {
            newer.generation > older.generation
        } else {
            newer.backup.is_some() && newer.lineage.started_ms > older.lineage.started_ms
        }
    };
    if supersedes(own, other) {
        FencingDecision::Refuse(format!(
            "node {peer} belongs to {other}, which was superseded by {own}; stop it, move its data folder away and \
             start it empty"
        ))
    } else if !supersedes(other, own) {
        FencingDecision::Conflict(format!(
            "{facts}. Each may have data that the other lacks, so they do not connect and nothing was changed. Decide \
             which to keep, then stop the brokers of the other and move their data folders away"
        ))
    } else if own.lineage.id == other.lineage.id {
        FencingDecision::Fenced(format!(
            "this broker was removed by a forced reconfiguration: {facts}. Its data was not changed. {REJOIN}"
        ))
    } else {
        FencingDecision::Superseded(format!(
            "the cluster was restored without this broker: {facts}. Its data was not changed. {REJOIN}"
        ))
    }
}
