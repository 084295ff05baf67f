//! Replaces every disk as fast as readiness allows. Nothing may be lost: no command, no history and no export.

use std::time::Duration;

use skep_random::Chance;
use tokio::time::Instant;

use super::{Membership, STEP_MAX};
use crate::cluster::{NodeId, SimCluster};
use crate::run::Run;

/// Longest outage of the export sink during the replacement, in milliseconds.
const SINK_OUTAGE_MS_MAX: usize = 10_000;

pub(super) async fn run(
    run: &Run<'_>,
    members: &Membership,
    chance: &mut Chance,
) -> Result<(), String> {
    if members.replicas.values().any(|replicas| replicas.len() < 2) {
        return Ok(());
    }
    if chance.percent(60) {
        let outage = Duration::from_millis(chance.below(SINK_OUTAGE_MS_MAX) as u64);
        run.sink.fail_until(Instant::now() + outage);
    }
    let reasons = |cluster: &SimCluster| -> Vec<String> {
        let of = |id: &u32| match cluster.broker(NodeId(*id)) {
            Some(broker) => broker.not_ready_reasons(),
            None => vec![format!("broker {id} is down")],
        };
        members.brokers.iter().flat_map(of).collect()
    };
    for next in members.brokers.iter().map(Some).chain([None]) {
        if !run.cluster.wait_until(STEP_MAX, |it| reasons(it).is_empty()).await {
            return Err(format!("the brokers do not become ready: {:?}", reasons(&run.cluster)));
        }
        if let Some(&id) = next {
            run.cluster.wipe(NodeId(id));
        }
    }
    Ok(())
}
