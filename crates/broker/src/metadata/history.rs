//! The rule that a replica leaves only after those that stay have its history.

use skep_protocol::PartitionId;
use skep_view::{Coverage, Inventory};

/// The state of one replica's view, as the coordinator finds it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaHistory {
    /// It has read the log far enough.
    Current(Inventory),
    /// The same on a release that does not record gaps.
    Legacy,
    /// It is behind, being fetched or stopped, for this reason.
    NotReady(String),
    /// The broker keeps no view.
    Off,
    /// The broker does not respond.
    Unreachable,
}

/// Why a replica cannot leave yet. One that `is_lost` is unreachable for its leader, too: nothing can be fetched from it.
pub(super) fn obstacle(
    partition: PartitionId,
    (node, leaving): (u32, &ReplicaHistory),
    is_lost: bool,
    staying: &[(u32, ReplicaHistory)],
) -> Option<String> {
    use ReplicaHistory::{Current, Legacy, NotReady, Off, Unreachable};
    let waits = |other: u32, reason: &str| {
        Some(format!(
            "broker {node} keeps partition {partition} until broker {other} has its history: {reason}"
        ))
    };
    let wanted = match leaving {
        Off => return None,
        // It may only be restarting, so it stays as long as another view is catching up.
        Unreachable if is_lost => {
            return staying.iter().find_map(|(other, history)| match history {
                NotReady(reason) => waits(*other, reason),
                _ => None,
            });
        }
        Current(inventory) => inventory.coverage.clone(),
        // It may have everything.
        Legacy | NotReady(_) | Unreachable => Coverage::default(),
    };
    // Each broker evicts by its own disk, so one replica with the evicted instances is enough.
    let but_evicted = Coverage { evicted_ms: Some(i64::MAX), ..wanted.clone() };
    let lacks = "its history is incomplete, and it needs disk space to fetch a snapshot; see \
                 /actuator/view on that broker";
    let (mut is_kept, mut unfit) = (false, None);
    for (other, history) in staying {
        match history {
            NotReady(reason) => return waits(*other, reason),
            Current(it) if it.is_outdone && it.coverage.is_complete() => {
                return waits(*other, lacks);
            }
            Current(it) if it.coverage.includes(&wanted) => is_kept = true,
            Current(it) if it.coverage.includes(&but_evicted) => unfit = waits(*other, lacks),
            Current(it) if wanted.includes(&it.coverage) => return waits(*other, lacks),
            Current(_) => {
                let reason = "each has history that the other lacks; stop one of them and move \
                              its database out of the folder view/, so that it fetches the \
                              other's";
                unfit = waits(*other, reason);
            }
            Legacy if *leaving == Legacy => is_kept = true,
            Legacy => unfit = waits(*other, "it runs an earlier release; upgrade it"),
            Off => unfit = waits(*other, "it runs with --view off; give both the same setting"),
            Unreachable => unfit = waits(*other, "it does not respond"),
        }
    }
    unfit.filter(|_| !is_kept)
}

#[cfg(test)]
mod tests {
    use skep_view::Gap;

    use super::ReplicaHistory::{Legacy, NotReady, Off, Unreachable};
    use super::*;

    fn lacking(gaps: &[(u64, u64)]) -> ReplicaHistory {
        let gaps = gaps.iter().map(|&(after, last)| Gap { after, last }).collect();
        let coverage = Coverage { gaps, evicted_ms: None };
        ReplicaHistory::Current(Inventory { coverage, ..Inventory::default() })
    }

    #[test]
    fn a_replica_leaves_only_when_no_history_leaves_with_it() {
        let (whole, late) = (|| lacking(&[]), || lacking(&[(0, 9)]));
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
            (Unreachable, true, vec![late()], true),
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
