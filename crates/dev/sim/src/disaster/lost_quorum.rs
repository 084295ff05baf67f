//! Half or more of the brokers are lost. The cluster has to report that, and to continue once it is forced to.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::time::Duration;

use serde_json::Value;
use skep_broker_api::{BrokerSelection, ManageRequest, TopologyChange};
use skep_protocol::{PartitionId, Record};
use skep_random::Chance;
use tokio::time::{Instant, sleep};

use super::{Disaster, Membership, STEP_MAX, agree_on_incarnation, snapshots, writer};
use crate::check::Violation;
use crate::cluster::{NodeId, SimCluster};
use crate::evidence::Recorder;
use crate::fault::{Fault, settled_replication_factor};
use crate::life::Crash;
use crate::net::Cut;
use crate::probe::Probe;
use crate::restored::calls_up_to;
use crate::run::{Run, is_led};
use crate::truth;

/// Load before the loss: long enough for every node to hear the leaders' positions.
const WARM_UP: Duration = Duration::from_secs(4);
/// How long the cluster is watched before the operator acts: longer than founding a cluster, and than a client's timeout.
const OUTAGE: Duration = Duration::from_secs(6);
/// Load after the reconfiguration, so that new keys and positions are issued.
const COOL_DOWN: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(100);
/// The invariant of a dry run.
const DRY_RUN: &str = "acknowledged is not lost";

/// Returns whether the cluster can be checked against all invariants.
pub(super) async fn run(
    run: &Run<'_>,
    disaster: Disaster,
    chance: &mut Chance,
    violations: &mut Vec<Violation>,
) -> Result<bool, String> {
    let cluster = &run.cluster;
    let (members, healed) = &warm_up(cluster, &run.recorder).await?;
    // A late change has left one broker, whose loss leaves no survivor.
    if members.brokers.len() == 1 {
        return Ok(true);
    }
    let intact = if disaster == Disaster::PutBackSnapshots {
        let Some(newest) = snapshots::put_back(run, members, chance).await? else {
            return Ok(true);
        };
        BTreeSet::from([newest])
    } else {
        lose_majority(run, disaster, members, chance).await
    };
    let lost: BTreeSet<u32> = members.brokers.difference(&intact).copied().collect();
    violations.extend(watch_reports(cluster, healed).await);
    if !violations.is_empty() {
        return Ok(false);
    }
    let remove = if disaster == Disaster::LoseRegion { lost.clone() } else { BTreeSet::new() };
    let stays: Vec<NodeId> = members.brokers.difference(&remove).copied().map(NodeId).collect();
    let brokers = BrokerSelection::Other { add: BTreeSet::new(), remove: remove.clone() };
    let wanted = TopologyChange::Shape {
        brokers: Some(brokers),
        partition_count: None,
        replication_factor: None,
    };
    let planned = request(cluster, &stays, (&wanted, true, true), chance, || false).await?;
    let Some(losses) = planned["forced"]["partitions"].as_array() else {
        // Groups of two recover from one empty replica by themselves.
        return remove.is_empty().then_some(true).ok_or_else(|| "nothing needs force".to_owned());
    };
    let claims = |partition: PartitionId, loss: &str| {
        losses.iter().any(|it| it["partitionId"] == partition && it["dataLoss"] == loss)
    };
    for (&partition, replicas) in &members.replicas {
        if claims(partition, "TOTAL") != replicas.is_disjoint(&intact) {
            return Err(format!(
                "partition {partition} on {replicas:?}, with {intact:?} intact: {planned}"
            ));
        }
    }
    if members.replicas.keys().any(|it| claims(*it, "TOTAL")) {
        return Ok(false);
    }

    let records = |partition| run.recorder.0.lock().records(partition).to_vec();
    let before: BTreeMap<_, Vec<Record>> =
        members.replicas.keys().map(|it| (*it, records(*it))).collect();
    let calls = run.client.take_calls();
    run.recorder.0.lock().keep_known_to(&intact);
    run.sink
        .begin_incarnation(before.keys().copied().filter(|it| claims(*it, "POSSIBLE")).collect());
    writer::hand_over(cluster, &stays)?;
    force(run, members, &stays, &wanted, chance).await?;
    sleep(COOL_DOWN).await;

    let mut cuts = BTreeMap::new();
    for (&partition, earlier) in &before {
        let later = records(partition);
        let cut = earlier.iter().zip(&later).take_while(|(one, other)| one == other).count();
        if cut < earlier.len() {
            cuts.insert(partition, cut as u64);
            violations.extend(truth::keys::check(partition, cut as u64, (earlier, &later)));
        }
        if cut < earlier.len() && claims(partition, "NONE") {
            let what =
                format!("partition {partition} lost the records after {cut}, but: {planned}");
            violations.push(Violation { checker: DRY_RUN, what });
        }
    }
    let cut = |partition| cuts.get(&partition).copied().unwrap_or(u64::MAX);
    let calls =
        if cuts.is_empty() { calls } else { calls_up_to(&calls, &run.recorder.0.lock(), cut) };
    calls.into_iter().for_each(|call| run.client.note(call));

    add_again(run, members, &remove, &stays, chance).await?;
    let is_complete = losses.iter().all(|it| it["incomplete"] == Value::Array(Vec::new()));
    Ok(is_complete && (cuts.is_empty() || members.replicas.len() == 1))
}

/// Waits until the membership has been stable for [`WARM_UP`]: a delayed scaling request may arrive after the cluster has
/// healed. Returns it with the committed positions at the beginning of that time.
async fn warm_up(
    cluster: &SimCluster,
    recorder: &Recorder,
) -> Result<(Membership, BTreeMap<PartitionId, u64>), String> {
    let end = Instant::now() + STEP_MAX;
    let settled = async || {
        let members = Membership::of(cluster).await.ok_or("no broker reports the membership")?;
        settled_replication_factor(cluster).await.map(|_| members)
    };
    let mut before = settled().await;
    loop {
        let partitions = before.iter().flat_map(|it| it.replicas.keys());
        let positions = partitions.map(|it| (*it, recorder.position(*it))).collect();
        sleep(WARM_UP).await;
        before = match settled().await {
            Ok(members) if before.as_ref() == Ok(&members) => return Ok((members, positions)),
            Err(reason) if Instant::now() >= end => return Err(reason),
            Ok(_) if Instant::now() >= end => {
                return Err("the membership keeps changing".to_owned());
            }
            after => after,
        };
    }
}

/// Returns the brokers that keep their data.
async fn lose_majority(
    run: &Run<'_>,
    disaster: Disaster,
    members: &Membership,
    chance: &mut Chance,
) -> BTreeSet<u32> {
    let (cluster, mut lost) = (&run.cluster, Vec::from_iter(members.brokers.iter().copied()));
    let count = 1 + chance.below(lost.len() / 2);
    // A flipped bit may stay hidden until the next start, so its broker is no intact survivor.
    let is_flipped =
        |node| run.scenario.faults.iter().any(|it| it.fault == Fault::FlipBit { node });
    let flipped = Vec::from_iter(lost.extract_if(.., |node| is_flipped(*node)));
    let intact: BTreeSet<u32> = (0..count).map(|_| lost.remove(chance.below(lost.len()))).collect();
    lost.extend(flipped);
    // Brokers that are all empty, and all that their flags name, cannot be told from a new cluster.
    let has_founder = intact.iter().any(|id| cluster.founders().contains_key(id));
    let is_blackout = has_founder && chance.percent(50);
    if chance.percent(40) {
        // The survivors fall behind.
        for (one, other) in
            intact.iter().flat_map(|one| lost.iter().map(move |other| (*one, *other)))
        {
            cluster.network().cut(one, other, Cut::Lose);
            cluster.network().cut(other, one, Cut::Lose);
        }
        sleep(Duration::from_millis(chance.below(2_500) as u64)).await;
    }
    for &id in intact.iter().filter(|_| is_blackout) {
        run.outages.keep_down(NodeId(id), Instant::now() + OUTAGE * 2 / 3);
        cluster.crash(NodeId(id), Crash::PowerLoss);
    }
    for id in lost.into_iter().map(NodeId) {
        cluster.crash(id, Crash::PowerLoss);
        if disaster == Disaster::WipeMajority {
            cluster.wipe(id);
            // Long enough for the survivors to notice, and to dial again.
            run.outages.keep_down(id, Instant::now() + OUTAGE / 3 * u32::from(!has_founder));
        } else {
            run.outages.keep_down(id, Instant::now() + 10 * STEP_MAX);
        }
    }
    cluster.network().heal_all();
    intact
}

/// Invariant: a node that reports no outage sees leaders which have all that was committed before the disaster.
async fn watch_reports(
    cluster: &SimCluster,
    healed: &BTreeMap<PartitionId, u64>,
) -> Option<Violation> {
    let end = Instant::now() + OUTAGE;
    while Instant::now() < end {
        for id in cluster.nodes() {
            let Some(node) = cluster.broker(id).filter(|it| it.outages().is_empty()) else {
                continue;
            };
            let topology = node.topology();
            // It waits to be added, or is a gateway that has reached nobody; neither serves anything.
            let served = healed.iter().filter(|_| topology.partition_count > 0);
            for (&partition, &position) in served {
                let found = topology.leader(partition).map(|leader| leader.last_position);
                if found.is_none_or(|found| found < position) {
                    let what = format!(
                        "{id:?} reports no outage, but the leader of partition {partition} is at {found:?} of {position}"
                    );
                    return Some(Violation { checker: truth::REPORTED, what });
                }
            }
        }
        sleep(POLL).await;
    }
    None
}

/// Sends a change, with `dry_run` and `force`, to random nodes until it succeeds or `is_done`.
async fn request(
    cluster: &SimCluster,
    brokers: &[NodeId],
    (wanted, dry_run, force): (&TopologyChange, bool, bool),
    chance: &mut Chance,
    is_done: impl Fn() -> bool,
) -> Result<Value, String> {
    let (end, nodes) = (Instant::now() + STEP_MAX, [brokers, &cluster.gateways()].concat());
    loop {
        let change = ManageRequest::Change { wanted: wanted.clone(), dry_run, force };
        match cluster.port(chance.pick(&nodes)).manage(change).await {
            Ok(response) => return Ok(response),
            Err(refusal) if Instant::now() >= end => return Err(format!("{wanted:?}: {refusal}")),
            Err(_) => sleep(10 * POLL).await,
        }
        if is_done() {
            return Ok(Value::Null);
        }
    }
}

/// Forces the reconfiguration, perhaps with a crash in the middle, and waits for leaders.
async fn force(
    run: &Run<'_>,
    members: &Membership,
    stays: &[NodeId],
    wanted: &TopologyChange,
    chance: &mut Chance,
) -> Result<(), String> {
    let cluster = &run.cluster;
    let incarnations = || stays.iter().filter_map(|id| cluster.broker(*id)?.incarnation());
    let before = incarnations().next();
    let has_begun = || incarnations().any(|id| Some(id) != before);
    // Brokers that were removed earlier are fenced too, and get a new disk.
    let outsiders = cluster.brokers().into_iter().filter(|id| !members.brokers.contains(&id.0));
    outsiders.for_each(|id| run.outages.damage(id));
    if chance.percent(50) {
        let most = chance.pick(&[30, 100, 400]);
        cluster.crash_after_steps(
            chance.pick(stays),
            1 + chance.below(most) as u64,
            Crash::PowerLoss,
        );
    }
    let response = request(cluster, stays, (wanted, false, true), chance, has_begun).await?;
    // Groups of two may have recovered by themselves since the dry run.
    let is_needless = response.is_object() && response["forced"].is_null();
    let partitions = u32::try_from(members.replicas.len()).unwrap_or(u32::MAX);
    let nodes = [stays, &cluster.gateways()].concat();
    let outages = || nodes.iter().filter_map(|id| cluster.broker(*id)).flat_map(|it| it.outages());
    let serves = |it: &SimCluster| {
        (is_needless || has_begun())
            && agree_on_incarnation(it, &nodes)
            && is_led(it, partitions)
            && outages().count() == 0
    };
    let is_serving = cluster.wait_until(STEP_MAX, serves).await;
    stays.iter().for_each(|id| cluster.crash_after_steps(*id, u64::MAX, Crash::Kill));
    is_serving
        .then_some(())
        .ok_or_else(|| format!("it does not serve: {:?}", Vec::from_iter(outages())))
}

/// The removed brokers return, are refused, and are added again with empty disks.
async fn add_again(
    run: &Run<'_>,
    members: &Membership,
    removed: &BTreeSet<u32>,
    stays: &[NodeId],
    chance: &mut Chance,
) -> Result<(), String> {
    if removed.is_empty() {
        return Ok(());
    }
    for id in removed.iter().copied().map(NodeId) {
        // The start succeeds if the survivors are slow to respond.
        let _ = run.cluster.start(id).await;
        if !run.cluster.wait_until(STEP_MAX, |it| !it.is_up(id)).await {
            return Err(format!("{id:?} was removed, and runs with its old data"));
        }
        run.cluster.wipe(id);
        replace_disk_if_fenced_after_link(run, id);
        run.outages.end(id);
    }
    let wanted = TopologyChange::Shape {
        brokers: Some(BrokerSelection::Exactly(members.brokers.clone())),
        partition_count: None,
        replication_factor: Some(members.replication_factor),
    };
    request(&run.cluster, stays, (&wanted, false, false), chance, || false).await.map(drop)
}

/// An emptied broker may link with a removed one that is not fenced yet, and replicate the old incarnation's data from it.
/// It is then rightly fenced too. One that has had no link has no data, and gets no other disk: it has to start.
fn replace_disk_if_fenced_after_link(run: &Run<'_>, id: NodeId) {
    let outages = run.outages.clone();
    run.cluster.world().hooks().listen(move |hit| {
        if (hit.probe, hit.node, hit.value) != (Probe::Fenced, id, 1) {
            return ControlFlow::Continue(());
        }
        outages.damage(id);
        ControlFlow::Break(())
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::ClusterConfig;
    use crate::world::{Options, World, simulate};

    #[test]
    fn the_warm_up_outlasts_a_late_scaling_request() {
        let done = simulate(1, Options::default(), async |world: World| {
            let cluster = SimCluster::new(&world, ClusterConfig::default());
            cluster.start_all().await.unwrap();
            assert!(cluster.wait_until(STEP_MAX, |it| is_led(it, 3)).await);
            let late = async {
                sleep(WARM_UP - POLL).await;
                let wanted = TopologyChange::Shape {
                    brokers: Some(BrokerSelection::Exactly([0, 1].into())),
                    partition_count: Some(4),
                    replication_factor: Some(2),
                };
                let change = (&wanted, false, false);
                request(&cluster, &[NodeId(0)], change, &mut Chance::new(1), || false).await
            };
            let recorder = Recorder::default();
            let (warm, planned) = tokio::join!(warm_up(&cluster, &recorder), late);
            planned.unwrap();
            warm.unwrap()
        });
        let (members, positions) = done.value.unwrap();
        assert_eq!((members.brokers, members.replication_factor), ([0, 1].into(), 2));
        assert!(positions.keys().eq(&[1, 2, 3, 4]));
    }
}
