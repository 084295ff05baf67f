//! Cluster formation: when brokers without an incarnation found one. Pure.
//!
//! Empty brokers cannot tell a first start from the loss of their disks, so they need every broker: one that is absent
//! may have the data. A restore is an operator's decision, so a majority of restored brokers is enough.

use std::collections::{BTreeMap, BTreeSet};

use skep_raft::quorum;

use crate::incarnation::{BackupRef, Claim, ClaimStatus, FolderId, Incarnation};

/// The next step of a broker without an incarnation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Formation {
    /// Found an incarnation with these data folders.
    Found(BTreeMap<u32, FolderId>),
    /// Join this incarnation. The broker was restored late, and a majority has admitted it.
    Adopt(Incarnation),
    /// Wait, for this reason.
    Wait(String),
}

/// Decides for `node`, from the claims of those `brokers` that are reachable. `claims` includes its own.
pub(crate) fn formation(
    node: u32,
    mine: &Claim,
    brokers: &BTreeSet<u32>,
    claims: &BTreeMap<u32, Claim>,
) -> Formation {
    let of_brokers = || claims.iter().filter(|(id, _)| brokers.contains(id));
    let alike = of_brokers().filter(|(_, claim)| claim.status == mine.status);
    let founders: BTreeMap<_, _> = alike.map(|(id, claim)| (*id, claim.folder)).collect();
    let backup = match &mine.status {
        ClaimStatus::Restored(backup) => Some(backup),
        _ => None,
    };
    let needed = if backup.is_some() { quorum(brokers.len()) } else { brokers.len() };
    #[cfg(feature = "mutation")]
    let needed = match skep_engine::mutation::is("empty replicas found their partition again") {
        true => quorum(brokers.len()),
        false => needed,
    };
    match founders.keys().next() {
        Some(first) if founders.len() >= needed && *first == node => {
            return Formation::Found(founders);
        }
        Some(first) if founders.len() >= needed => {
            return Formation::Wait(format!("waiting for broker {first} to form the cluster"));
        }
        _ => {}
    }
    let others = brokers.iter().filter(|id| !founders.contains_key(id));
    let others: Vec<_> = others.map(|id| describe(*id, claims.get(id))).collect();
    let others = others.join(", ");
    let Some(backup) = backup else {
        return Formation::Wait(format!(
            "this broker has no data, and waits for the others: {others}. A new cluster forms only with all its \
             brokers, because one that is absent may have the data of an existing cluster. Start them. If their data \
             is lost too, start them empty or run `skep restore`"
        ));
    };
    let admitted = || of_brokers().filter_map(|(_, it)| admission(node, mine, backup, it));
    match admitted().find(|it| admitted().filter(|other| other.id == it.id).count() >= needed) {
        Some(incarnation) => Formation::Adopt(incarnation.clone()),
        None => Formation::Wait(format!(
            "this broker was restored from {backup}, and needs {needed} of {} brokers that were restored with it: \
             {others}. Stop them, and run `skep restore` on each with the same backup or time. If other brokers have \
             replicas of its partitions, start it with an empty data folder instead",
            brokers.len()
        )),
    }
}

/// The peer's incarnation, if it has recorded this folder as the broker's first. A folder from a second restore is not
/// admitted, because it would roll the broker's replicas back.
fn admission<'a>(
    node: u32,
    mine: &Claim,
    backup: &BackupRef,
    theirs: &'a Claim,
) -> Option<&'a Incarnation> {
    theirs.incarnation().filter(|it| it.admits(backup) && it.has_original_folder(node, mine.folder))
}

fn describe(node: u32, claim: Option<&Claim>) -> String {
    match claim.map(|claim| &claim.status) {
        None => format!("broker {node} is not reachable"),
        Some(ClaimStatus::Empty) => format!("broker {node} is empty"),
        Some(ClaimStatus::Restored(backup)) => {
            format!("broker {node} was restored from {backup}")
        }
        Some(ClaimStatus::Member(incarnation)) => format!("broker {node} belongs to {incarnation}"),
    }
}
