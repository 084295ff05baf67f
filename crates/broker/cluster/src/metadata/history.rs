//! The rule that a replica leaves only after those that stay have its history.

use skep_protocol::PartitionId;
use skep_view::{Coverage, Inventory};

use crate::metadata::removal::RemovalObstacle;

/// The state of one replica's view, as the coordinator finds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaHistory {
    /// It has read the log far enough.
    Current(Inventory),
    /// Like `Current`, on a release that does not record gaps.
    Legacy,
    /// It has yet to read the log that far.
    Behind(Inventory),
    /// It is being fetched, or stopped, for this reason.
    NotReady(String),
    /// The broker keeps no view.
    Off,
    /// The broker does not respond.
    Unreachable,
}

/// Why a replica cannot leave yet. `is_lost` says that its leader cannot reach it either, so that nothing can be
/// fetched from it.
pub(super) fn obstacle(
    partition: PartitionId,
    (node, leaving): (u32, &ReplicaHistory),
    is_lost: bool,
    staying: &[(u32, ReplicaHistory)],
) -> Option<RemovalObstacle> {
    use ReplicaHistory::{Behind, Current, Legacy, NotReady, Off, Unreachable};
    let until = |other: u32, reason: &str| {
        format!(
            "broker {node} keeps partition {partition} until broker {other} has its history: {reason}"
        )
    };
    let wanted = match leaving {
        Off => return None,
        Unreachable if is_lost => return lost_obstacle(partition, node, staying),
        Current(inventory) => inventory.coverage.clone(),
        // Its coverage is unknown, so assume that it is complete.
        Behind(_) | Legacy | NotReady(_) | Unreachable => Coverage::default(),
    };
    // Each broker evicts by its own disk, so one replica with the evicted instances is enough.
    let but_evicted = Coverage { evicted_ms: Some(i64::MAX), ..wanted.clone() };
    let lacks = |other: u32, it: &Inventory| match it.needs_space {
        true => {
            RemovalObstacle::Stuck(until(other, "it needs more disk space to fetch the database"))
        }
        false => RemovalObstacle::Copying(until(
            other,
            "it is fetching the database; see /actuator/view on that broker",
        )),
    };
    // Every staying replica must be free of the `incomplete` obstacles, and at least one of the `unfit` ones.
    let (mut is_kept, mut incomplete, mut unfit) = (false, Vec::new(), Vec::new());
    for (other, history) in staying {
        let stuck = |reason| RemovalObstacle::Stuck(until(*other, reason));
        match history {
            Behind(_) => {
                incomplete.push(RemovalObstacle::Copying(until(*other, "its view is catching up")))
            }
            NotReady(reason) => incomplete.push(RemovalObstacle::Copying(until(*other, reason))),
            Current(it) if it.is_outdone && it.coverage.is_complete() => {
                incomplete.push(lacks(*other, it));
            }
            Current(it) if it.coverage.includes(&wanted) => is_kept = true,
            Current(it) if it.coverage.includes(&but_evicted) => unfit.push(lacks(*other, it)),
            Current(it) if wanted.includes(&it.coverage) => incomplete.push(lacks(*other, it)),
            Current(_) => unfit.push(stuck(
                "each has history that the other lacks; stop one of them and move its database out \
                 of the folder view/, so that it fetches the other's",
            )),
            Legacy if *leaving == Legacy => is_kept = true,
            Legacy => unfit.push(stuck("it runs an earlier release; upgrade it")),
            Off => unfit.push(stuck("it runs with --view off; give both the same setting")),
            Unreachable => unfit.push(stuck("it does not respond")),
        }
    }
    if is_kept {
        let (RemovalObstacle::Copying(reason)
        | RemovalObstacle::Redundancy(reason)
        | RemovalObstacle::Stuck(reason)) = incomplete.into_iter().next()?;
        return Some(RemovalObstacle::Redundancy(reason));
    }
    incomplete.into_iter().chain(unfit).min_by_key(|it| !matches!(it, RemovalObstacle::Copying(_)))
}

/// Like [`obstacle`], for a replica that is down and may have the complete history.
fn lost_obstacle(
    partition: PartitionId,
    node: u32,
    staying: &[(u32, ReplicaHistory)],
) -> Option<RemovalObstacle> {
    use ReplicaHistory::{Behind, Current, Legacy, NotReady, Off, Unreachable};
    let is_kept = staying.iter().all(|(_, history)| *history == Off)
        || staying.iter().any(|(_, history)| match history {
            // The lost replica has confirmed that it has the same gaps.
            Current(it) | Behind(it) => it.coverage.gaps.is_empty() || it.are_gaps_confirmed,
            Legacy => true,
            NotReady(_) | Off | Unreachable => false,
        });
    let catching_up = staying.iter().find_map(|(other, history)| match history {
        NotReady(reason) => Some(format!("the view of broker {other} is not ready: {reason}")),
        Behind(_) => Some(format!("the view of broker {other} is catching up")),
        _ => None,
    });
    if is_kept {
        // It may only be restarting, so it stays as long as another view is catching up.
        let reason = format!("broker {node} keeps partition {partition} while {}", catching_up?);
        return Some(RemovalObstacle::Redundancy(reason));
    }
    let detail = catching_up.map(|it| format!(" ({it})")).unwrap_or_default();
    Some(RemovalObstacle::Stuck(format!(
        "broker {node} is down, and may have the only copy of some history of partition {partition}{detail}; start it"
    )))
}

#[cfg(test)]
mod tests {
    use skep_view::Gap;

    use super::*;
    use crate::metadata::history::ReplicaHistory::{Legacy, NotReady, Off, Unreachable};

    fn lacking(gaps: &[(u64, u64)]) -> ReplicaHistory {
        let gaps = gaps.iter().map(|&(after, last)| Gap { after, last }).collect();
        let coverage = Coverage { gaps, evicted_ms: None };
        ReplicaHistory::Current(Inventory { coverage, ..Inventory::default() })
    }

    fn late_with(change: impl FnOnce(&mut Inventory)) -> ReplicaHistory {
        let mut history = lacking(&[(0, 9)]);
        if let ReplicaHistory::Current(inventory) = &mut history {
            change(inventory);
        }
        history
    }

    #[test]
    fn force_gives_up_only_what_cannot_be_copied() {
        let (whole, late) = (|| lacking(&[]), || lacking(&[(0, 9)]));
        let full = || late_with(|it| it.needs_space = true);
        let of = |leaving, is_lost, staying: Vec<_>| {
            obstacle(1, (0, &leaving), is_lost, &(1..).zip(staying).collect::<Vec<_>>()).unwrap()
        };
        assert!(matches!(of(whole(), false, vec![full(), late()]), RemovalObstacle::Copying(_)));
        assert!(matches!(of(whole(), false, vec![full(), Off]), RemovalObstacle::Stuck(_)));
        assert!(matches!(
            of(whole(), false, vec![full(), whole()]),
            RemovalObstacle::Redundancy(_)
        ));
        assert!(matches!(of(Unreachable, true, vec![late(), late()]), RemovalObstacle::Stuck(_)));
    }

    #[test]
    fn a_replica_leaves_only_when_no_history_leaves_with_it() {
        let (whole, late) = (|| lacking(&[]), || lacking(&[(0, 9)]));
        let confirmed = || late_with(|it| it.are_gaps_confirmed = true);
        for (leaving, is_lost, staying, may_leave) in [
            (whole(), false, vec![whole()], true),
            (whole(), false, vec![late()], false),
            (whole(), false, vec![whole(), late()], false),
            (whole(), false, vec![whole(), NotReady(String::new())], false),
            (whole(), false, vec![whole(), Unreachable], true),
            (whole(), false, vec![Unreachable, Off, Legacy], false),
            (late(), false, vec![late()], true),
            (late(), false, vec![lacking(&[(20, 30)])], false),
            (NotReady(String::new()), false, vec![whole()], true),
            (Unreachable, false, vec![late()], false),
            (Unreachable, true, vec![late(), late()], false),
            (Unreachable, true, vec![late(), whole()], true),
            (Unreachable, true, vec![late(), confirmed()], true),
            (Unreachable, true, vec![late(), Off], false),
            (Unreachable, true, vec![Off, Off], true),
            (Unreachable, true, vec![whole(), NotReady(String::new())], false),
            (Legacy, false, vec![Legacy], true),
            (Off, false, vec![Off], true),
        ] {
            let staying: Vec<_> = (1..).zip(staying).collect();
            let obstacle = obstacle(1, (0, &leaving), is_lost, &staying);
            assert_eq!(obstacle.is_none(), may_leave, "{leaving:?} {staying:?}: {obstacle:?}");
        }
    }
}
