//! Disasters: damage beyond the fault budget, and the operator's way back. One may strike under load, after the cluster
//! has recovered from the faults of its scenario.
//!
//! - `replacement`: every disk is replaced, each as soon as the previous broker is ready.
//! - `lost_quorum`: a majority loses its disks or its machines, and the rest is reconfigured by force.
//! - `snapshots`: the same, but the majority has older snapshots instead.

mod lost_quorum;
mod replacement;
mod snapshots;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_broker_api::ManageRequest;
use skep_protocol::PartitionId;

use crate::check::Violation;
use crate::cluster::{NodeId, SimCluster};
use crate::evidence::End;
use crate::run::{Run, Tasks};
use crate::scenario::Shape;
use crate::seeds::Seeds;
use crate::workload::{Action, Burst, File, perform};

/// Runs with several brokers in which a disaster strikes, in percent.
const DISASTER_PERCENT: usize = 25;

/// Disasters in which snapshots are put back, in percent.
const SNAPSHOTS_PERCENT: usize = 20;

/// The load during a disaster, and the pause between two bursts of it.
const LOAD: Burst = Burst { commands: 3, gap_ms: 2 };
const LOAD_PAUSE: Duration = Duration::from_millis(200);

/// How long one step of a recovery may take, in simulated time.
const STEP_MAX: Duration = Duration::from_secs(90);

/// The invariant that a recovery ends.
const RECOVERS: &str = "everything heals";

/// A kind of disaster. The seed decides its details.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Disaster {
    /// All brokers get new disks, one after the other.
    ReplaceDisks,
    /// Half or more of the brokers come back with empty disks.
    WipeMajority,
    /// Half or more of the brokers are gone, and return only after they were removed.
    LoseRegion,
    /// All brokers are put back to snapshots of different moments.
    PutBackSnapshots,
}

impl Disaster {
    pub(crate) fn random(seeds: Seeds, shape: &Shape) -> Option<Self> {
        let mut chance = seeds.chance();
        let kinds = [Self::ReplaceDisks, Self::WipeMajority, Self::LoseRegion];
        (shape.brokers > 1 && chance.percent(DISASTER_PERCENT)).then(|| {
            let kind = chance.pick(&kinds);
            if chance.percent(SNAPSHOTS_PERCENT) { Self::PutBackSnapshots } else { kind }
        })
    }
}

/// The brokers of a cluster and their replicas.
#[derive(PartialEq, Eq)]
pub(crate) struct Membership {
    pub(crate) brokers: BTreeSet<u32>,
    replicas: BTreeMap<PartitionId, BTreeSet<u32>>,
    replication_factor: u32,
}

impl Membership {
    /// As the first broker that responds knows it; `None` for a standalone broker.
    pub(crate) async fn of(cluster: &SimCluster) -> Option<Self> {
        let number = |value: &serde_json::Value| u32::try_from(value.as_u64()?).ok();
        for node in cluster.brokers().into_iter().filter(|node| cluster.broker(*node).is_some()) {
            let Ok(view) = cluster.port(node).manage(ManageRequest::Cluster).await else {
                continue;
            };
            let (mut brokers, mut replicas) = (BTreeSet::new(), BTreeMap::<_, BTreeSet<_>>::new());
            for broker in view["brokers"].as_array()? {
                let id = number(&broker["id"])?;
                brokers.insert(id);
                for partition in broker["partitions"].as_array()? {
                    replicas.entry(number(&partition["id"])?).or_default().insert(id);
                }
            }
            return Some(Self {
                brokers,
                replicas,
                replication_factor: number(&view["replicationFactor"])?,
            });
        }
        None
    }
}

/// What a disaster has left.
pub(crate) struct Aftermath {
    /// How the cluster has recovered; `None` if data was lost in a way that breaks invariants across partitions.
    pub(crate) end: Option<End>,
    pub(crate) violations: Vec<Violation>,
}

/// Whether these nodes run, and belong to one incarnation.
pub(crate) fn agree_on_incarnation(cluster: &SimCluster, nodes: &[NodeId]) -> bool {
    let ids: BTreeSet<_> = nodes.iter().map(|node| cluster.broker(*node)?.incarnation()).collect();
    ids.len() == 1 && !ids.contains(&None)
}

/// Lets a disaster strike a healed cluster, and recovers from it.
pub(crate) async fn strike(run: &Run<'_>, disaster: Disaster, tasks: &mut Tasks) -> Aftermath {
    let seeds = run.seeds.part("disaster");
    let mut chance = seeds.chance();
    let mut violations = Vec::new();
    let Some(members) = Membership::of(&run.cluster).await.filter(|it| it.brokers.len() > 1) else {
        return Aftermath { end: Some(run.finish(tasks).await), violations };
    };
    let deploy = Action::Deploy { files: vec![File::Instant] };
    perform(&run.client, run.scenario.models, &mut chance, &deploy).await;
    let (client, mut load) = (run.client.clone(), Tasks::default());
    load.spawn(async move {
        for number in 0..u64::MAX {
            tokio::task::spawn_local(LOAD.send(client.clone(), seeds.number(number), None));
            tokio::time::sleep(LOAD_PAUSE).await;
        }
    });
    let recovery = match disaster {
        Disaster::ReplaceDisks => replacement::run(run, &members, &mut chance).await.map(|()| true),
        _ => lost_quorum::run(run, disaster, &mut chance, &mut violations).await,
    };
    drop(load);
    let end = match recovery {
        Ok(true) => Some(run.finish(tasks).await),
        Ok(false) => None,
        Err(what) => {
            violations.push(Violation { checker: RECOVERS, what: format!("{disaster:?}: {what}") });
            None
        }
    };
    Aftermath { end, violations }
}
