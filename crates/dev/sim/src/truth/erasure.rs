//! Invariant: every broker of a healed cluster completes an erasure, unless it keeps a copy of data for an operator.

use std::time::Duration;

use skep_check::check::Violation;

use crate::cluster::{NodeId, SimCluster};

/// The name of the invariant.
const ERASURE: &str = "erasure completes";

/// How long that may take, in simulated time: longer than a view holds its snapshot for a backup that never came.
const COMPLETION_MAX: Duration = Duration::from_secs(150);

pub(crate) async fn check(cluster: &SimCluster) -> Vec<Violation> {
    let brokers = cluster.brokers().into_iter();
    let began: Vec<_> =
        brokers.map(|node| (node, cluster.broker(node).map(|it| it.clock().now_ms()))).collect();
    let violation = |&(node, began_ms): &(NodeId, Option<i64>)| {
        let status = cluster.broker(node)?.erasure_status();
        let has_only_copies = matches!(&*status.obstacles, [only] if only.contains("/diverged/"));
        let what = format!("node {}: {}", node.0, status.obstacles.join("; "));
        (status.erased_ms < began_ms && !has_only_copies)
            .then_some(Violation { checker: ERASURE, what })
    };
    cluster.wait_until(COMPLETION_MAX, |_| began.iter().all(|it| violation(it).is_none())).await;
    began.iter().filter_map(violation).collect()
}
