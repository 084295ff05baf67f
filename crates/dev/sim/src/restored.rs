//! After a run: every backup that was said to be complete is restored, by the production code, and
//! the last of them becomes a cluster, of the same shape or of another one, which has to come up, to
//! finish what was under way, and to keep every promise as the first one has to.
//!
//! The time goes on, and the names of the machines are the same; their disks are new. In half of the runs the gateways and
//! one broker of the first cluster keep running, and workers complete jobs that the backup does not have.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use skep_backup::{FolderStore, Manifest, RestoreSettings, Restored, restore as fill};
use skep_check::backup::{Backup, BackupSaid, RestoredPart};
use skep_check::evidence::{End, Evidence, Recorded};
use skep_env::read_file;
use skep_feed::Place;
use skep_protocol::{JobBatchIntent, JobIntent, Payload};
use skep_storage::state::StateView;
use skep_view::{VIEW_FOLDER, database_name};
use tokio::time::Instant;

use crate::cluster::{CLUSTER_ID, ClusterConfig, NodeId, SimCluster};
use crate::disaster::{self, Membership};
use crate::evidence::Recorder;
use crate::history::{Call, Reply};
use crate::life::Crash;
use crate::node::Node;
use crate::run::{Observed, Run, START_MAX, Tasks, config_of, is_led};
use crate::seeds::Seeds;
use crate::share::BACKUPS;
use crate::truth;
use crate::workload::{Manner, finish_job};
use crate::world::World;

/// Lives that the nodes of the first cluster do not reach.
const LIVES: u32 = 1_000;
/// References that the clients of the first cluster do not reach.
const REFERENCES: u64 = 1 << 40;
/// Restores that nodes of the first cluster outlive, in percent.
const LEFTOVERS_PERCENT: usize = 50;
/// Lost jobs that workers complete after a restore, at most.
const LATE_COMPLETIONS_MAX: usize = 3;
/// The machine on which backups are restored to look into them.
const LOOKING_GLASS: NodeId = NodeId(901);

/// A broker of the first cluster that was not stopped.
type Straggler = (NodeId, Rc<Node>);

/// See the module. What came out of the backups goes into the evidence of the run; what is known of
/// the cluster that was restored is evidence of its own.
pub(crate) async fn restore(run: &Run<'_>, evidence: &mut Evidence) -> Option<Observed> {
    if !run.cluster.config().backups {
        return None;
    }
    evidence.backups = run.backups.known();
    let members = Membership::of(&run.cluster).await.map(|it| it.brokers).unwrap_or_default();
    let outlives = run.seeds.part("leftovers").chance().percent(LEFTOVERS_PERCENT);
    // It has to lack a majority, and to meet the restored broker 0.
    let straggler =
        members.last().copied().filter(|it| outlives && *it > 0 && members.contains(&0));
    for node in run.cluster.nodes() {
        if !(outlives && node.is_gateway() || straggler == Some(node.0)) {
            run.cluster.crash(node, Crash::Kill);
        }
    }
    let glass = run.cluster.machine(LOOKING_GLASS, LIVES);
    let mut last = None;
    for backup in evidence.backups.iter_mut().filter(|backup| backup.is_complete()) {
        let looked = look_into(&run.cluster, &glass, backup.id).await;
        let (parts, manifest) = match looked {
            Ok((parts, manifest)) => (Ok(parts), Some(manifest)),
            Err(reason) => (Err(reason), None),
        };
        backup.restored = Some(parts);
        if let Some(manifest) = manifest {
            last = Some((backup.clone(), manifest));
        }
    }
    let (backup, manifest) = last?;
    Some(live_again(run, evidence, (&backup, &manifest), straggler.map(NodeId)).await)
}

/// Restores a backup onto one machine that has all partitions, and reads what is there.
async fn look_into(
    cluster: &SimCluster,
    glass: &Rc<Node>,
    id: u64,
) -> Result<(Vec<RestoredPart>, Manifest), String> {
    glass.disk.wipe();
    glass.stores.wipe();
    let settings = RestoreSettings {
        node_id: 0,
        brokers: BTreeMap::from([(0, "broker-0:1".to_owned())]),
        replication_factor: Some(1),
        ..settings(cluster, id, NodeId::broker(0))
    };
    let restored = restore_on(glass, settings).await?;
    let mut parts = Vec::new();
    for part in restored.manifest.partitions.iter() {
        let partition = part.partition_id;
        let missing = || format!("nothing of partition {partition} was restored");
        let store = glass.stores.get(partition).ok_or_else(missing)?;
        let position = restored.partitions.get(&partition).copied().ok_or_else(missing)?;
        let mut rows = Vec::new();
        for table in 1..=u8::MAX {
            let read = store.scan(table, &[], None, &mut |key, value| {
                rows.push((table, key.to_vec(), value.to_vec()));
                ControlFlow::Continue(())
            });
            read.map_err(|error| error.to_string())?;
        }
        parts.push(RestoredPart { partition, position, entry_index: part.entry_index, rows });
    }
    Ok((parts, restored.manifest))
}

fn settings(cluster: &SimCluster, id: u64, node: NodeId) -> RestoreSettings {
    let config = cluster.config();
    let alone = config.brokers == 1 && config.gateways == 0;
    RestoreSettings {
        backup_id: id,
        data_dir: "/data".into(),
        node_id: node.0,
        brokers: if alone { BTreeMap::new() } else { cluster.founders() },
        replication_factor: Some(config.replication_factor),
        partitions: None,
        cluster_id: (!alone).then(|| CLUSTER_ID.to_owned()),
        // A node without others and a cluster have different names.
        rename_cluster: true,
        journal_segment_bytes: config.segment_bytes,
        state: None,
        without_history: false,
        documents: Default::default(),
    }
}

async fn restore_on(node: &Rc<Node>, settings: RestoreSettings) -> Result<Restored, String> {
    let restored = node.run_command(|env, state| async move {
        let store = FolderStore::new(env.disk.clone(), BACKUPS);
        let settings = RestoreSettings { state: Some(state), ..settings };
        fill(&store, &settings, &env).await
    });
    restored.await.map_err(|error| error.to_string())
}

/// The cluster of the backup, from its start until everything is done.
async fn live_again(
    first: &Run<'_>,
    before: &Evidence,
    (backup, manifest): (&Backup, &Manifest),
    straggler: Option<NodeId>,
) -> Observed {
    let recorder = Recorder::default();
    let parts = backup.restored.iter().flatten().flatten();
    let cuts = parts.map(|part| (part.partition, (part.position, part.entry_index))).collect();
    *recorder.0.lock() = before.recorded.up_to(&cuts);
    let seeds = first.seeds.part("restored");
    let config = ClusterConfig {
        partitions: manifest.partition_count,
        message_partitions: Some(manifest.message_partitions),
        lives: LIVES,
        ..shape(seeds.part("shape"), manifest, config_of(first.scenario))
    };
    let world = first.cluster.world();
    let cluster = SimCluster::with_share(world, config, first.cluster.share());
    let straggler = keep_leftovers(&first.cluster, &cluster, straggler);
    let sink = first.sink.as_of(time_of_loss(world, seeds, backup));
    let run = Run::new(cluster, first.scenario, seeds, recorder, sink);
    run.client.skip_references(REFERENCES);
    run.manner.set(Manner::Careful);
    let mut tasks = Tasks::default();
    let mut end = End::default();
    match begin(&run, backup.id, straggler).await {
        Ok(()) => {
            run.employ(&mut tasks);
            if let Some(burst) = run.scenario.burst {
                // New records, at positions that the first cluster has used.
                burst.send(run.client.clone(), seeds.part("burst"), None).await;
            }
            complete_lost_jobs(&run, before, &cuts).await;
            end = run.finish(&mut tasks).await;
        }
        Err(reason) => end.left.push(reason),
    }
    drop(tasks);
    let is_finished = end.left.is_empty();
    let mut observed = run.observe(end, is_finished).await;
    for (&partition, &(cut, _)) in &cuts {
        let after = observed.evidence.recorded.records(partition);
        let logs = (before.recorded.records(partition), after);
        observed.readers.extend(truth::keys::check(partition, cut, logs));
    }
    let cut = |partition| cuts.get(&partition).map_or(0, |cut| cut.0);
    observed.evidence.calls.splice(0..0, calls_up_to(&before.calls, &before.recorded, cut));
    observed
}

/// When the first cluster exported for the last time: at its end, or as soon as the backup was
/// complete, so that the restored cluster has to export the backlog.
fn time_of_loss(world: &World, seeds: Seeds, backup: &Backup) -> Instant {
    let is_early = seeds.part("loss").chance().percent(50);
    let completed = backup.said.iter().find(|said| is_early && said.state == BackupSaid::Completed);
    completed.map_or_else(Instant::now, |said| world.start() + Duration::from_millis(said.at_ms))
}

/// Moves the restored databases from the simulated disk to the node's view.
fn adopt_views(node: &Node, restored: &Restored) -> Result<(), String> {
    let disk = node.disk.copy();
    for part in &restored.manifest.partitions {
        let name = database_name(part.partition_id);
        let path = Path::new("/data").join(VIEW_FOLDER).join(&name);
        if let Some(database) = read_file(&disk, &path).map_err(|error| error.to_string())? {
            let cut = Place { next: part.entry_index + 1, position: part.checkpoint_position };
            node.view.adopt(&name, database, cut)?;
        }
    }
    Ok(())
}

/// Brokers, gateways and copies of the new cluster: mostly those of the first one.
fn shape(seeds: Seeds, manifest: &Manifest, first: ClusterConfig) -> ClusterConfig {
    let mut chance = seeds.chance();
    if chance.percent(60) {
        return first;
    }
    let (brokers, replication_factor) = chance.pick(&[(1, 1), (2, 1), (2, 2), (3, 3), (5, 3)]);
    // A node without others cannot have more partitions than it began with.
    let is_grown = manifest.message_partitions != manifest.partition_count;
    let gateways = u32::from(is_grown).max(chance.below(2) as u32);
    ClusterConfig { brokers, gateways, replication_factor, ..first }
}

/// Lets the running gateways of the first cluster serve the new one. Returns the old broker if it can keep running: its
/// address is free, or the new cluster can do without that broker.
fn keep_leftovers(
    first: &SimCluster,
    next: &SimCluster,
    straggler: Option<NodeId>,
) -> Option<Straggler> {
    let config = next.config();
    let is_cluster = config.brokers > 1 || config.gateways > 0;
    let fits =
        |id: &NodeId| is_cluster && (id.0 >= config.brokers || config.replication_factor >= 3);
    let straggler = straggler.filter(fits);
    for id in first.nodes().into_iter().filter(|id| first.is_up(*id) && Some(*id) != straggler) {
        if id.is_gateway() && is_cluster {
            next.adopt(id, first.node(id));
        } else {
            first.crash(id, Crash::Kill);
        }
    }
    straggler.map(|id| (id, first.node(id)))
}

/// Workers report jobs that were created after the backup.
async fn complete_lost_jobs(run: &Run<'_>, before: &Evidence, cuts: &BTreeMap<u32, (u64, u64)>) {
    let lost = before.recorded.all().filter(|(partition, record)| {
        matches!(record.payload, Payload::Job(JobIntent::Created, _))
            && cuts.get(partition).is_some_and(|cut| record.position > cut.0)
    });
    let mut chance = run.seeds.part("late workers").chance();
    for (_, record) in lost.take(LATE_COMPLETIONS_MAX) {
        finish_job(&run.client, &mut chance, record.key, "").await;
    }
}

/// Fills the disks of the brokers, and starts everything. The one whose address is taken starts empty, once it is free.
async fn begin(run: &Run<'_>, id: u64, straggler: Option<Straggler>) -> Result<(), String> {
    let is_taken = |node: &NodeId| straggler.as_ref().is_some_and(|(id, _)| id == node);
    let restored: Vec<_> =
        run.cluster.brokers().into_iter().filter(|node| !is_taken(node)).collect();
    for &node in &restored {
        let machine = run.cluster.node(node);
        let restored = restore_on(&machine, settings(&run.cluster, id, node)).await;
        restored
            .and_then(|restored| adopt_views(&machine, &restored))
            .map_err(|reason| format!("{node:?} cannot be restored: {reason}"))?;
    }
    if let Some((id, old)) = &straggler {
        for node in &restored {
            run.cluster.start(*node).await?;
        }
        if !run.cluster.wait_until(START_MAX, |_| old.life().is_none()).await {
            return Err(format!("{id:?} of the first cluster still runs"));
        }
    }
    let started = run.cluster.start_all().await;
    started.map_err(|reason| format!("the restored cluster does not start: {reason}"))?;
    let partitions = run.cluster.config().partitions;
    let serves =
        |it: &SimCluster| is_led(it, partitions) && disaster::agree_on_incarnation(it, &it.nodes());
    if run.cluster.wait_until(START_MAX, serves).await {
        Ok(())
    } else {
        Err(format!("the restored cluster has no leaders within {START_MAX:?}"))
    }
}

/// What clients were told that a later incarnation knows; what came behind the cut never happened.
pub(crate) fn calls_up_to(
    calls: &[Call],
    recorded: &Recorded,
    cut: impl Fn(u32) -> u64,
) -> Vec<Call> {
    let is_in = |partition: u32, at: u64| at <= cut(partition);
    let handed_out = |job: &u64| {
        recorded.all().any(|(partition, record)| match &record.payload {
            Payload::JobBatch(JobBatchIntent::Activated, batch) => {
                is_in(partition, record.position) && batch.job_keys.contains(job)
            }
            _ => false,
        })
    };
    let happened = |call: &&Call| match &call.reply {
        Reply::Acknowledged { position, .. } => is_in(call.partition, *position),
        Reply::Jobs(jobs) => jobs.iter().all(handed_out),
        _ => false,
    };
    calls.iter().filter(happened).cloned().collect()
}
