//! Invariants of the guards against an operator's mistakes: they contain a mistake, and are quiet without one.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use skep_broker_api::Backend;
use skep_check::check::Violation;

use super::{GUARDS, MISTAKES};
use crate::cluster::SimCluster;
use crate::fault::Outages;
use crate::node_id::CLONES;

/// Pause between two checks, in simulated time: half the interval of the brokers' comparisons.
const POLL: Duration = Duration::from_millis(500);

/// How long a healed cluster may take to withdraw its reports, in simulated time: a broker's pause after a failure, twice.
const WITHDRAWAL_MAX: Duration = Duration::from_secs(10);

fn alarm(cluster: &SimCluster, counts_failures: bool) -> Option<Violation> {
    cluster.brokers().into_iter().find_map(|id| {
        let broker = cluster.broker(id)?;
        let mut alarms = broker.settings_warnings();
        alarms.extend(broker.outages().into_iter().filter(|it| it.contains("backup store")));
        let alarm =
            alarms.iter().find(|it| counts_failures || !it.contains("store cannot be used"))?;
        Some(Violation { checker: GUARDS, what: format!("{id:?} reports: {alarm}") })
    })
}

/// Checks a run without mistakes, until it is dropped. The share may fail there.
pub(crate) async fn watch(cluster: SimCluster, alarms: Rc<RefCell<Vec<Violation>>>) {
    loop {
        tokio::time::sleep(POLL).await;
        if let Some(violation) = alarm(&cluster, false) {
            return alarms.borrow_mut().push(violation);
        }
    }
}

/// Checks a run with only slow disks and restarts, until it is dropped: nothing is reported but a missing leader.
pub(crate) async fn watch_routine(
    cluster: SimCluster,
    outages: Outages,
    alarms: Rc<RefCell<Vec<Violation>>>,
) {
    let is_alarm = |it: &String| {
        !it.contains("has no leader") || it.contains("does not vote") || it.contains("Repair")
    };
    let report = |id| {
        let alarm = cluster.broker(id)?.outages().into_iter().find(is_alarm)?;
        Some(format!("{id:?} reports: {alarm}"))
    };
    loop {
        tokio::time::sleep(POLL).await;
        if let Some(what) =
            outages.first_refusal().or_else(|| cluster.nodes().into_iter().find_map(report))
        {
            return alarms.borrow_mut().push(Violation { checker: GUARDS, what });
        }
    }
}

/// What a mistake has done beyond its own node.
fn damage(cluster: &SimCluster) -> Option<Violation> {
    let changed = cluster.brokers().into_iter().find_map(|id| {
        let files = cluster.node(id).mount_point.changed_files()?;
        Some(format!("{id:?} has changed a folder that is not its backup store: {files:?}"))
    });
    let mut dials = cluster.network().dials().into_iter();
    let dial = dials.find(|(from, to)| (*from >= CLONES) != (*to >= CLONES));
    let dial = dial
        .map(|(from, to)| format!("host {from} has dialled host {to}, and one of them is a clone"));
    changed.or(dial).map(|what| Violation { checker: MISTAKES, what })
}

/// Checks a healed cluster.
pub(crate) async fn check(cluster: &SimCluster) -> Option<Violation> {
    cluster.wait_until(WITHDRAWAL_MAX, |it| alarm(it, true).is_none()).await;
    damage(cluster).or_else(|| alarm(cluster, true))
}
