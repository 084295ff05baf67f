//! Invariant: a broker reports that its settings differ from the cluster's only while an operator's mistake lasts.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use skep_broker_api::Backend;
use skep_check::check::Violation;

use super::GUARDS;
use crate::cluster::SimCluster;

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

/// Checks a healed cluster.
pub(crate) async fn check(cluster: &SimCluster) -> Option<Violation> {
    cluster.wait_until(WITHDRAWAL_MAX, |it| alarm(it, true).is_none()).await;
    alarm(cluster, true)
}
