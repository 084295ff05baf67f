//! Invariant: the views of a partition's replicas give the same results, however each has got its rows.

use std::time::Duration;

use skep_check::check::Violation;
use skep_protocol::PartitionId;
use skep_search::{Order, Search};
use skep_view::{
    SearchQuery, StatisticQuery, Values, ViewQuery, ViewRequest, ViewResponse, entity, statistic,
};

use super::VIEWS;
use crate::cluster::{NodeId, SimCluster};

/// How long a view may take to write what is committed, in simulated time.
const QUERY_TIMEOUT: Duration = Duration::from_secs(20);

/// Entities that clients reach only through other routes.
const UNLISTED: [&entity::Entity; 3] =
    [&entity::TASK_SNAPSHOT, &entity::JOB_USER_TASKS, &entity::INSTANCE_STEPS];

/// The statistics of stored counts. The others are computed from rows.
const COUNTED: [&statistic::Statistic; 5] = [
    &statistic::RATES,
    &statistic::JOB_TYPES,
    &statistic::JOB_WORKERS,
    &statistic::INSTANCES_BY_PROCESS,
    &statistic::ELEMENTS,
];

fn queries() -> impl Iterator<Item = (&'static str, ViewQuery)> {
    let searches = entity::ALL.iter().copied().chain(UNLISTED).map(|it| {
        let search = Search {
            order: vec![Order { field: 0, descending: false }],
            limit: u32::MAX,
            ..Search::default()
        };
        (
            it.name,
            ViewQuery::Search(SearchQuery {
                entity: it.name.to_owned(),
                search,
                values: Values::Whole.into(),
            }),
        )
    });
    let count =
        |name: &str| StatisticQuery { statistic: name.to_owned(), ..StatisticQuery::default() };
    let visits = StatisticQuery { counts_instances: true, ..count(statistic::ELEMENTS.name) };
    searches
        .chain(COUNTED.map(|it| (it.name, ViewQuery::Count(count(it.name)))))
        .chain([("instances by element", ViewQuery::Count(visits))])
}

/// The rows and groups of a response, in an order that does not depend on the query plan.
fn lines(response: ViewResponse) -> Result<Vec<String>, String> {
    if let Some(problem) = response.problem {
        return Err(problem.reason);
    }
    let groups = response.groups.iter().map(|group| format!("{group:?}"));
    let mut lines: Vec<_> = response.rows.into_iter().map(|row| row.json).chain(groups).collect();
    lines.sort_unstable();
    Ok(lines)
}

/// Compares all rows and counts of these replicas, as of a position or later.
pub(super) async fn check(
    cluster: &SimCluster,
    nodes: &[NodeId],
    (partition, position): (PartitionId, u64),
) -> Option<Violation> {
    let views: Vec<_> =
        nodes.iter().filter_map(|node| Some((node.0, cluster.view(*node)?))).collect();
    for (name, query) in queries().filter(|_| views.len() > 1) {
        let mut first = None;
        for (node, view) in &views {
            let request = ViewRequest { position, question: Some(query.clone()) };
            let violation = |what| Violation {
                checker: VIEWS,
                what: format!("{name} of node {node} on partition {partition}: {what}"),
            };
            let found = match lines(view.ask(partition, request, position, QUERY_TIMEOUT).await) {
                Ok(found) => found,
                Err(reason) => return Some(violation(reason)),
            };
            let (other, expected) = first.get_or_insert_with(|| (node, found.clone()));
            let index =
                (0..found.len().max(expected.len())).find(|it| found.get(*it) != expected.get(*it));
            if let Some(index) = index {
                return Some(violation(format!(
                    "{:?}, but node {other} has {:?}",
                    found.get(index),
                    expected.get(index)
                )));
            }
        }
    }
    None
}
