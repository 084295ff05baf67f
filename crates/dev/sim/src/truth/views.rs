//! Invariant: the view of every replica contains all that was committed, also what has ended, until it expires.
//!
//! Each view is queried directly. A search through a broker would fall back to another replica.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use skep_check::check::Violation;
use skep_protocol::{Key, PartitionId};
use skep_search::{Condition, Search, Test};
use skep_view::{
    Entity, Phase, ProblemKind, Report, SearchQuery, View, ViewError, ViewQuery, ViewRequest,
};

use super::list::{KINDS, List, Numbered};
use super::{VIEWS, retention};
use crate::cluster::{NodeId, SimCluster};

/// How long a view of a healed cluster may take to fetch missing history, in simulated time: longer
/// than a fetch that times out and a repair that is retried.
const REPAIR_MAX: Duration = Duration::from_secs(60);

/// How long a view may take to write what is committed, in simulated time.
const QUERY_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a view may keep history that has expired, in simulated time: a few passes of its maintenance.
const EXPIRY_DELAY_MAX: Duration = Duration::from_secs(5);

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

/// Waits until all instances that have ended by now must have expired, and returns the time at which it began.
pub(super) async fn await_expiry(cluster: &SimCluster) -> i64 {
    let began_ms = cluster.world().now_ms();
    tokio::time::sleep(cluster.config().retention + retention::spread(cluster) + EXPIRY_DELAY_MAX)
        .await;
    began_ms
}

/// Makes a view read the log up to a position. It finds a gap only when it gets there, and reports none before, so
/// [`await_repairs`] has to follow. This is the only query that it may refuse, and only while it fetches the missing history.
pub(super) async fn catch_up(
    cluster: &SimCluster,
    (node, partition): (NodeId, PartitionId),
    position: u64,
) -> Option<Violation> {
    // `check` reports a missing view.
    let view = cluster.view(node)?;
    let search = Search { limit: 1, ..Search::default() };
    let query = SearchQuery { entity: KINDS[0].to_owned(), search, ..SearchQuery::default() };
    let request = ViewRequest { position, question: Some(ViewQuery::Keys(query)) };
    let problem = view.ask(partition, request, position, QUERY_TIMEOUT).await.problem?;
    let is_fetching =
        view.reports().iter().any(|it| it.partition == partition && it.phase == Phase::Seeding);
    // The fetched database has just replaced the one that was queried.
    let is_replaced = problem.reason == ViewError::Closed.to_string();
    let is_refused = problem.kind() == ProblemKind::Unavailable;
    let what = format!("node {} on partition {partition}: {}", node.0, problem.reason);
    (!(is_refused && (is_fetching || is_replaced))).then_some(Violation { checker: VIEWS, what })
}

/// Waits until these replicas have views, and all views follow the log and know of no gap. A cluster change whose
/// request had an unknown outcome may have added a replica since the cluster healed.
pub(super) async fn await_repairs(cluster: &SimCluster, replicas: &[(NodeId, PartitionId)]) {
    let reports = |node| cluster.view(node).map(|view| view.reports()).unwrap_or_default();
    let has_view = |&(node, partition): &(NodeId, PartitionId)| {
        reports(node).iter().any(|report| report.partition == partition)
    };
    let is_repaired = |node| {
        let is_complete =
            |it: &Report| matches!(it.phase, Phase::Searchable(_)) && !it.progress.is_incomplete;
        reports(node).iter().all(is_complete)
    };
    let is_done =
        || replicas.iter().all(has_view) && cluster.brokers().into_iter().all(is_repaired);
    cluster.wait_until(REPAIR_MAX, |_| is_done()).await;
}

/// Checks the view of one replica against the records up to a position. What has ended by `expired_ms` must be gone.
pub(super) async fn check(
    cluster: &SimCluster,
    (node, partition): (NodeId, PartitionId),
    position: u64,
    list: &List,
    expired_ms: i64,
) -> Option<Violation> {
    let compared = match cluster.view(node) {
        Some(view) => compare(cluster, &view, (partition, position), list, expired_ms).await,
        None => Err("there is no view".to_owned()),
    };
    let what = format!("node {} on partition {partition}: {}", node.0, compared.err()?);
    Some(Violation { checker: VIEWS, what })
}

/// Compares all keys of each kind, and those of the rows that are active.
async fn compare(
    cluster: &SimCluster,
    view: &View,
    (partition, position): (PartitionId, u64),
    list: &List,
    expired_ms: i64,
) -> Result<(), String> {
    for kind in KINDS {
        let fields = Entity::named(kind).ok_or_else(|| format!("no {kind}"))?.fields();
        let rows = || list.rows.get(kind).into_iter().flatten();
        let has_state = rows().any(|(_, row)| row.fields.contains_key("state"));
        let state = fields.iter().find(|field| has_state && field.name == "state");
        let active = state.map(|field| Condition {
            field: field.number,
            test: Test::In.into(),
            operands: vec!["ACTIVE".into()],
            ..Condition::default()
        });
        let filters = [("", Vec::new())].into_iter().chain(active.map(|it| ("active ", vec![it])));
        for (filter, conditions) in filters {
            let search = Search { conditions, limit: u32::MAX, ..Search::default() };
            let expected = rows().filter(|(_, row)| search.matches(&Numbered(&fields, row)));
            let expected =
                expected.map(|(key, row)| (*key, list.root_ended_ms(row).unwrap_or(i64::MAX)));
            let expected: BTreeMap<Key, i64> =
                expected.filter(|(_, ended_ms)| *ended_ms > expired_ms).collect();
            let searched =
                SearchQuery { entity: kind.to_owned(), search, ..SearchQuery::default() };
            let asked = ViewRequest { position, question: Some(ViewQuery::Keys(searched)) };
            let answer = view.ask(partition, asked, position, QUERY_TIMEOUT).await;
            if let Some(problem) = answer.problem {
                return Err(problem.reason);
            }
            let found: BTreeSet<Key> = answer.keys.into_iter().collect();
            // `retention` checks which clocks may count.
            let lead_ms = retention::leads_ms(cluster).first().copied().unwrap_or(0);
            let retained_ms =
                cluster.world().now_ms() + lead_ms - millis(cluster.config().retention);
            let retained = expected.iter().filter(|(_, ended_ms)| **ended_ms > retained_ms);
            let missing = retained.map(|(key, _)| key).find(|key| !found.contains(key));
            if let Some(key) =
                missing.or_else(|| found.iter().find(|key| !expected.contains_key(key)))
            {
                let (found, expected) = (found.len(), expected.len());
                return Err(format!(
                    "{found} {filter}{kind} instead of {expected}, first at {key}"
                ));
            }
        }
    }
    Ok(())
}
