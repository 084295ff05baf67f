//! Invariants of the log's readers: views and exports are checked against the committed records,
//! once the cluster has healed. `reads` checks searches during the faults. `caches` needs no cluster.

pub(crate) mod caches;
pub(crate) mod erasure;
pub(crate) mod exports;
pub(crate) mod guards;
pub(crate) mod identity;
pub(crate) mod keys;
mod list;
pub(crate) mod reads;
mod replicas;
pub(crate) mod retention;
mod searches;
mod views;

use skep_check::check::Violation;
use skep_protocol::PartitionId;

use crate::cluster::{NodeId, SimCluster};
use crate::evidence::{FinalState, Recorder};
use crate::seeds::Seeds;
use list::List;

/// The invariant of `views`.
pub(crate) const VIEWS: &str = "views are complete";

/// The invariant of `caches`.
pub(crate) const CACHES: &str = "caches change no record";

/// The invariant of `exports`.
pub(crate) const EXPORTS: &str = "exports are complete";

/// An invariant of `guards`.
pub(crate) const GUARDS: &str = "guards are quiet without a mistake";

/// The other one.
pub(crate) const MISTAKES: &str = "a mistake stays on its node";

/// The invariant of `keys`.
pub(crate) const KEYS: &str = "no key is issued twice across incarnations";

/// The invariant of `reads`.
pub(crate) const READS: &str = "reads are linearizable";

/// The invariant of `retention`.
pub(crate) const RETENTION: &str = "nothing expires early";

/// The invariant that `disaster` watches.
pub(crate) const REPORTED: &str = "data is served or reported";

/// Comparisons of one partition, at most: a late command or a timer may still add records.
const ATTEMPTS_MAX: u32 = 4;

/// Checks the view of each of these replicas, and searches through every broker. If history expires within a run, the
/// views are checked again once it must be gone, instead of the searches.
pub(crate) async fn check_views(
    cluster: &SimCluster,
    seeds: Seeds,
    recorder: &Recorder,
    replicas: &[FinalState],
    expires: bool,
) -> Vec<Violation> {
    let replicas: Vec<_> = replicas.iter().map(|it| (NodeId(it.node), it.partition)).collect();
    views::await_repairs(cluster, &replicas).await;
    let mut violations = Vec::new();
    for replica in &replicas {
        violations.extend(views::catch_up(cluster, *replica, recorder.position(replica.1)).await);
    }
    views::await_repairs(cluster, &replicas).await;
    let searches = (!expires).then_some(seeds);
    violations.extend(compare(cluster, recorder, &replicas, searches, i64::MIN).await);
    if expires {
        let expired_ms = views::await_expiry(cluster).await;
        let expired_ms = if retention::is_paused(cluster) { i64::MIN } else { expired_ms };
        violations.extend(compare(cluster, recorder, &replicas, None, expired_ms).await);
    }
    violations
}

/// Compares the views with the log, and random searches if they have seeds.
async fn compare(
    cluster: &SimCluster,
    recorder: &Recorder,
    replicas: &[(NodeId, PartitionId)],
    searches: Option<Seeds>,
    expired_ms: i64,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    for partition in 1..=cluster.partitions() {
        for attempt in 1..=ATTEMPTS_MAX {
            let position = recorder.position(partition);
            let list = List::of(recorder.0.lock().records(partition));
            let mut found = Vec::new();
            for replica in replicas.iter().filter(|(_, of)| *of == partition) {
                found.extend(views::check(cluster, *replica, position, &list, expired_ms).await);
            }
            if let Some(seeds) = searches {
                let nodes = replicas.iter().filter(|(_, of)| *of == partition).map(|it| it.0);
                found.extend(
                    replicas::check(cluster, &nodes.collect::<Vec<_>>(), (partition, position))
                        .await,
                );
                found.extend(searches::check(cluster, seeds, (partition, position), &list).await);
            }
            // When the log has grown meanwhile, views may be ahead of the list.
            if found.is_empty()
                || recorder.position(partition) == position
                || attempt == ATTEMPTS_MAX
            {
                violations.extend(found);
                break;
            }
        }
    }
    violations
}
