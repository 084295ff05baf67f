//! Invariant: no replica expires history by a time that has not come, or by a period that only one broker has.
//!
//! `views` checks that the replicas then have the same rows.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use skep_check::check::Violation;

use super::RETENTION;
use crate::cluster::{NodeId, SimCluster};

/// Pause between two checks, in simulated time: shorter than most faults of a clock.
const POLL: Duration = Duration::from_millis(100);

/// Checks the rule of every replica until it is dropped. With `is_replicated`, one wrong clock must have no effect.
pub(crate) async fn watch(
    cluster: SimCluster,
    is_replicated: bool,
    alarms: Rc<RefCell<Vec<Violation>>>,
) {
    loop {
        tokio::time::sleep(POLL).await;
        let leads = leads_ms(&cluster);
        let lead_ms = leads.get(usize::from(is_replicated)).copied().unwrap_or(0);
        let latest_ms = cluster.world().now_ms() + lead_ms;
        let found = cluster.brokers().into_iter().find_map(|it| check(&cluster, it, latest_ms));
        if let Some(what) = found {
            return alarms.borrow_mut().push(Violation { checker: RETENTION, what });
        }
    }
}

fn check(cluster: &SimCluster, node: NodeId, latest_ms: i64) -> Option<String> {
    let view = cluster.view(node)?;
    view.reports().iter().find_map(|report| {
        let (periods, time_ms) = view.expiry(report.partition)?.current?;
        let early_ms = time_ms - latest_ms;
        (early_ms > 0 || periods.history.usual != cluster.config().retention).then(|| {
            let (node, partition) = (node.0, report.partition);
            format!("node {node} on partition {partition} applies {periods}, {early_ms} ms early")
        })
    })
}

/// How far the clock of each broker has ever been ahead, in descending order.
pub(super) fn leads_ms(cluster: &SimCluster) -> Vec<i64> {
    let brokers = cluster.brokers().into_iter();
    let mut leads: Vec<_> = brokers.map(|it| *cluster.clock(it).offsets_ms().end()).collect();
    leads.sort_unstable_by(|one, other| other.cmp(one));
    leads
}

/// The largest difference that two clocks can have had.
pub(super) fn spread(cluster: &SimCluster) -> Duration {
    let offsets = || cluster.brokers().into_iter().map(|it| cluster.clock(it).offsets_ms());
    let lag_ms = offsets().map(|it| *it.start()).fold(0, i64::min);
    Duration::from_millis(offsets().map(|it| *it.end()).fold(0, i64::max).abs_diff(lag_ms))
}

/// Whether a broker has another period than the others, and one says that nothing expires because of that.
pub(super) fn is_paused(cluster: &SimCluster) -> bool {
    let differs = |node| {
        let settings = cluster.view(node).map(|it| it.retention_settings());
        settings.is_some_and(|it| it.history.usual != cluster.config().retention)
    };
    let says_so = |node| {
        let warning = cluster.broker(node).and_then(|it| it.retention_warning());
        warning.is_some_and(|it| it.contains("no history expires"))
    };
    cluster.brokers().into_iter().any(differs) && cluster.brokers().into_iter().any(says_so)
}
