//! Starts one replica on its own thread: state store, Raft, log readers and stream processor.

mod checkpoint_writer;
mod disk_space;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use skep_backup::PartSettings;
use skep_broker_api::{
    BrokerError, ClusterConfig, METADATA_PARTITION, MemberState, Operation, PartitionHealth,
    Protection,
};
use skep_cluster::{Cluster, LinkPeers, ReplicaStart, raft_timeouts, restart_at};
use skep_data_folder::{DataFolder, DataLocation};
use skep_engine::{Engine, Settings};
use skep_env::fault::FaultPoints;
use skep_env::task::{Dedicated, MakeBody};
use skep_env::{Clock, Random, Tasks, task};
use skep_feed::Readers;
use skep_partition::limits::ROUND_BYTES_MAX;
use skep_partition::{
    EngineFactory, Epoch, FeedParts, Feeds, Inbox, JobHub, KeyPolicy, MemoryShare, Partition,
    PartitionParts, ReplicaFailure, ReplicaHandle, Restart, SharedStatus, Store, Transport,
};
use skep_protocol::limits::PARTITIONS_MAX;
use skep_protocol::{Command, NO_KEY, PartitionId, Payload, ScaleIntent, ScaleRecord};
use skep_raft::{ForcedMembership, NoPeers, Peers, RaftReplication, RaftSettings};
use skep_storage::{ErasureProgress, ErasureStep, StateError, StreamHandle};
use tokio::sync::{mpsc, oneshot};

use crate::absent_exporters::AbsentExporters;
use crate::config::BrokerConfig;
use crate::remote_views::RemoteViews;
use crate::replica::checkpoint_writer::{
    WriteJob, checkpoint_settings, wait_for_checkpoints, write_checkpoints,
};
use crate::replica::disk_space::DiskUsage;

/// The initial Raft membership of a replica without data.
pub(crate) struct InitialMembership {
    /// The members of its group, each with its priority.
    pub(crate) members: BTreeMap<u64, u32>,
    /// The group is known to exist, so this replica must not bootstrap it.
    pub(crate) joins: bool,
}

impl InitialMembership {
    /// A group with this node as its only member.
    pub(crate) fn alone(node: u32) -> Self {
        Self { members: BTreeMap::from([(u64::from(node), 1)]), joins: false }
    }

    /// The membership according to the configuration.
    pub(crate) fn of(
        config: &ClusterConfig,
        id: PartitionId,
        node: u32,
        start: ReplicaStart,
    ) -> Self {
        match start {
            ReplicaStart::Bootstrap => Self::alone(node),
            ReplicaStart::Found => Self { members: priorities(config, id), joins: false },
            ReplicaStart::Join => Self { members: priorities(config, id), joins: true },
        }
    }
}

/// The members of a partition with their priorities, in Raft's types.
pub(crate) fn priorities(config: &ClusterConfig, partition: PartitionId) -> BTreeMap<u64, u32> {
    let members = config.members(partition).iter();
    members.map(|member| (u64::from(member.node), member.priority)).collect()
}

/// The settings and dependencies that all replicas of a node share.
pub(crate) struct ReplicasParts {
    pub(crate) config: BrokerConfig,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) tasks: Arc<dyn Tasks>,
    pub(crate) data: DataFolder,
    pub(crate) hub: Arc<JobHub>,
    pub(crate) transport: Arc<dyn Transport>,
    /// Each replica's share of the memory budget.
    pub(crate) memory: MemoryShare,
    /// The number of partitions at this node's start.
    pub(crate) partitions: u32,
    pub(crate) random: Arc<dyn Random>,
    /// Fault points, when the node was started for chaos.
    pub(crate) faults: Option<Arc<FaultPoints>>,
    /// The links to other nodes; `None` on a standalone broker.
    pub(crate) cluster: Option<Weak<Cluster>>,
    pub(crate) absent_exporters: AbsentExporters,
}

impl ReplicasParts {
    /// The configured log readers, and one for each exporter of the cluster that this broker lacks.
    pub(crate) fn readers(&self) -> Readers {
        self.absent_exporters.added_to(&self.config.readers)
    }
}

/// Starts the replicas of a node.
pub(crate) struct Replicas {
    pub(crate) parts: Arc<ReplicasParts>,
    writer: mpsc::Sender<WriteJob>,
    space: Arc<DiskUsage>,
    /// When this node started, in epoch milliseconds.
    started_ms: i64,
}

impl Replicas {
    /// Starts the checkpoint writer, and returns its thread.
    pub(crate) fn new(mut parts: ReplicasParts) -> Result<(Self, Dedicated), BrokerError> {
        // The queue never fills: a partition has at most one job of each kind.
        let (writer, jobs) = mpsc::channel(4 * PARTITIONS_MAX as usize);
        let journal = parts.data.journal.clone();
        let write: MakeBody = Box::new(move || Box::pin(write_checkpoints(jobs, journal)));
        let body = spawn(&*parts.tasks, "skep-checkpoint", write)?;
        let (data, clock) = (&parts.data, parts.clock.clone());
        let space =
            DiskUsage::new(data.disk.clone(), data.folder.clone(), data.journal.clone(), clock);
        if let Some(view) = &parts.config.view {
            let has_exporters =
                parts.readers().iter().any(|it| it.runs_on() == skep_feed::RunsOn::Leaders);
            space.share_with(view, has_exporters || parts.cluster.is_some());
            let features = data.features.clone();
            view.follow_feature_level(move || features.effective());
            if let Some(cluster) = &parts.cluster {
                view.know(Arc::new(RemoteViews(cluster.clone())));
            }
        } else if let Some(cluster) = parts.cluster.clone()
            && parts.config.peers_may_have_views
        {
            parts.config.readers.push(Arc::new(skep_view::Witness(Arc::new(RemoteViews(cluster)))));
        }
        let started_ms = parts.clock.now_ms();
        Ok((Self { parts: Arc::new(parts), writer, space, started_ms }, body))
    }

    /// Queues a step of a store's erasure behind the checkpoints. The channel is closed if the node is stopping.
    pub(crate) fn erase_state(
        &self,
        store: Store,
        step: ErasureStep,
    ) -> oneshot::Receiver<Result<ErasureProgress, StateError>> {
        let (reply, result) = oneshot::channel();
        drop(self.writer.try_send(WriteJob::Erase(store, step, reply)));
        result
    }

    /// The initial number of partitions. Engines hash correlation keys over them, and learn of further ones only from
    /// the log.
    pub(crate) fn message_partitions(&self) -> u32 {
        let cluster = self.parts.cluster.as_ref().and_then(Weak::upgrade);
        let config = cluster.and_then(|cluster| cluster.config());
        config.map_or(self.parts.partitions, |config| config.message_partitions)
    }

    /// Divides the memory again among the replicas that this broker has or is about to get.
    pub(crate) fn divide_memory(&self) -> MemoryShare {
        let (node, cluster) =
            (self.parts.config.node_id, self.parts.cluster.as_ref().and_then(Weak::upgrade));
        let Some(config) = cluster.and_then(|it| it.config()) else {
            return self.parts.memory.clone();
        };
        let joining = config.pending.iter().flat_map(|it| &it.pending).filter_map(|it| match *it {
            Operation::PartitionJoin { broker_id, partition_id, .. }
            | Operation::PartitionBootstrap { broker_id, partition_id, .. } => {
                (broker_id == node).then_some(partition_id)
            }
            _ => None,
        });
        let more = joining
            .filter(|it| *it != METADATA_PARTITION && config.member(*it, node).is_none())
            .count();
        let replicas = config.partitions_of(node).count() + more;
        self.parts.memory.set(self.parts.config.memory_bytes / replicas.max(1));
        self.parts.memory.clone()
    }

    /// Opens the store of a replica and starts it.
    pub(crate) fn start(
        &self,
        member: &Arc<ReplicaHandle>,
        membership: InitialMembership,
    ) -> Result<Dedicated, BrokerError> {
        let store = self.parts.data.store(member.id)?;
        let setup = ReplicaSetup {
            backup: self.part_settings(member, &store),
            parts: self.parts.clone(),
            member: member.clone(),
            membership: self.restrict(member.id, membership),
            forced: self.forced(member.id),
            epoch: self.epoch(member.id),
            keys: self.key_policy(),
            is_rolled_back: self.is_rolled_back(),
            first_command: self.first_command(member.id),
            peers: self.peers(member.id),
            stream: self.parts.data.stream(member.id),
            store,
            space: self.space.clone(),
            writer: self.writer.clone(),
            memory: self.divide_memory(),
            partitions: self.message_partitions(),
        };
        let name = format!("skep-part-{}", member.id);
        spawn(&*self.parts.tasks, &name, Box::new(move || Box::pin(run(setup))))
    }

    /// Keeps a partition's only replica from bootstrapping again on a replaced disk, which would hide the loss of its
    /// data. It waits for data instead.
    pub(crate) fn restrict(
        &self,
        partition: PartitionId,
        membership: InitialMembership,
    ) -> InitialMembership {
        let node = self.parts.config.node_id;
        let config = self.parts.cluster.as_ref().and_then(Weak::upgrade).and_then(|it| it.config());
        let state = config.and_then(|config| Some(config.member(partition, node)?.state));
        // A broker in memory loses its data by design.
        let is_lost = membership.members.len() == 1
            && !matches!(self.parts.config.data, DataLocation::Memory)
            && state.is_some_and(|state| state != MemberState::Bootstrapping)
            && !self.parts.data.incarnation.stored().claim.is_original(node);
        InitialMembership { joins: membership.joins || is_lost, ..membership }
    }

    /// The membership that a forced reconfiguration imposes on this replica, if any.
    fn forced(&self, partition: PartitionId) -> Option<ForcedMembership> {
        let stored = self.parts.data.incarnation.stored();
        let applies = stored.slots.contains(&self.parts.data.slot(partition));
        let takeover = stored.plan.as_ref().filter(|_| applies)?.get(&partition)?;
        takeover.voters.contains(&self.parts.config.node_id).then(|| ForcedMembership {
            term: takeover.term,
            voters: takeover.voters.iter().copied().map(u64::from).collect(),
            keep: takeover.keep,
            is_source: takeover.source == self.parts.config.node_id,
        })
    }

    /// Where a partition's keys and export positions continue, if an earlier incarnation may have issued some.
    fn epoch(&self, partition: PartitionId) -> Option<Epoch> {
        let stored = self.parts.data.incarnation.stored();
        let incarnation = stored.claim.incarnation().filter(|it| it.follows_loss())?;
        let takeover = stored.plan.as_ref().and_then(|plan| plan.get(&partition));
        Some(Epoch {
            incarnation: incarnation.id,
            started_ms: incarnation.lineage.started_ms,
            cut: takeover.map(|it| it.position),
            may_be_superseded: takeover.is_some_and(|it| it.may_be_superseded),
        })
    }

    /// Whether the data folder is known to be an older copy that has not caught up.
    pub(crate) fn is_rolled_back(&self) -> bool {
        let cluster = self.parts.cluster.as_ref().and_then(Weak::upgrade);
        cluster.is_some_and(|it| it.parts.progress.as_ref().is_some_and(|it| it.is_rolled_back()))
    }

    fn key_policy(&self) -> KeyPolicy {
        let incarnation = self.parts.data.incarnation.current().unwrap_or_default();
        KeyPolicy {
            incarnation: incarnation.id,
            floor: incarnation.key_floor(),
            is_replicated: self.parts.cluster.is_some(),
            restart: self.restart(),
        }
    }

    /// This node's start, unless it has founded the cluster with it.
    fn restart(&self) -> Option<Restart> {
        let (data, node) = (&self.parts.data, self.parts.config.node_id);
        let is_founder = data.is_new && data.incarnation.stored().claim.is_original(node);
        restart_at(self.started_ms).filter(|_| !is_founder)
    }

    /// Makes partition 1 resynchronize the others, if a forced reconfiguration may have lost commands.
    fn first_command(&self, partition: PartitionId) -> Option<Command> {
        let incarnation = self.parts.data.incarnation.current()?;
        let count = self.parts.cluster.as_ref()?.upgrade()?.config()?.partition_count;
        let record = ScaleRecord { desired_partition_count: count, ..ScaleRecord::default() };
        (partition == 1 && count > 1 && !incarnation.possible_losses.is_empty())
            .then(|| Command::new(NO_KEY, Payload::Scale(ScaleIntent::Bootstrap, record)))
    }

    /// The settings for a replica's backup parts; `None` without a backup store.
    fn part_settings(&self, member: &ReplicaHandle, state: &Store) -> Option<PartSettings> {
        let state = state.clone();
        Some(PartSettings {
            store: self.parts.config.backups.store.clone()?,
            tasks: self.parts.tasks.clone(),
            clock: self.parts.clock.clone(),
            node_id: self.parts.config.node_id,
            view: Box::new(move || state.tables.view()),
            history: self.parts.config.view.clone(),
            status: member.status.clone(),
            cluster: self.parts.config.backups.cluster.clone(),
            has_markers: self.parts.config.backups.archiving.is_some(),
        })
    }

    /// Raft's transport to the other replicas of a partition.
    pub(crate) fn peers(&self, partition: PartitionId) -> Arc<dyn Peers> {
        match &self.parts.cluster {
            Some(cluster) => Arc::new(LinkPeers { cluster: cluster.clone(), partition }),
            None => Arc::new(NoPeers),
        }
    }
}

fn spawn(tasks: &dyn Tasks, name: &str, make: MakeBody) -> Result<Dedicated, BrokerError> {
    let spawned = tasks.dedicated(name, make);
    spawned.map_err(|error| BrokerError::internal(format!("cannot start {name}: {error}")))
}

/// The settings and dependencies of one replica's thread.
struct ReplicaSetup {
    member: Arc<ReplicaHandle>,
    membership: InitialMembership,
    forced: Option<ForcedMembership>,
    epoch: Option<Epoch>,
    keys: KeyPolicy,
    is_rolled_back: bool,
    first_command: Option<Command>,
    peers: Arc<dyn Peers>,
    stream: StreamHandle,
    store: Store,
    space: Arc<DiskUsage>,
    /// Keeps the data folder locked until the last replica has stopped. Declared after the handles to its files, so
    /// that a failed start drops them first.
    parts: Arc<ReplicasParts>,
    writer: mpsc::Sender<WriteJob>,
    memory: MemoryShare,
    partitions: u32,
    backup: Option<PartSettings>,
}

/// Marks a replica as dead and fails its requests when its thread exits, even by a panic.
struct ExitGuard {
    status: Arc<SharedStatus>,
    inbox: Arc<Inbox>,
}

impl Drop for ExitGuard {
    fn drop(&mut self) {
        let reason = "the partition's thread has exited; see the log, and restart this node";
        self.status.set_health(PartitionHealth::Dead { reason: reason.to_owned() });
        // Dropping the queued requests closes their reply channels, which notifies their callers.
        drop(self.inbox.close());
    }
}

/// The body of a replica's thread.
async fn run(setup: ReplicaSetup) {
    let status = setup.member.status.clone();
    let _ending = ExitGuard { status: status.clone(), inbox: setup.member.inbox.clone() };
    let id = setup.member.id;
    if let Err(failure) = run_partition(setup).await {
        let reason = failure.to_string();
        tracing::error!(partition = id, %reason, "the partition cannot start");
        status.set_health(PartitionHealth::Dead { reason });
    }
}

async fn run_partition(setup: ReplicaSetup) -> Result<(), ReplicaFailure> {
    let parts = &*setup.parts;
    setup.store.recover()?;
    let stored = setup.store.stored_meta()?;
    let (id, inbox) = (setup.member.id, setup.member.inbox.clone());
    let replication = RaftReplication::open(RaftSettings {
        node_id: u64::from(parts.config.node_id),
        name: format!("partition-{id}"),
        stream: setup.stream.clone(),
        checkpoint_meta: stored.as_ref().map(|meta| meta.replication.clone()),
        snapshots: Arc::new(setup.store.clone()),
        wake: inbox.wake.clone(),
        members: setup.membership.members,
        joins: setup.membership.joins,
        is_rolled_back: setup.is_rolled_back,
        is_standalone: parts.cluster.is_none(),
        forced: setup.forced,
        peers: setup.peers,
        timeouts: raft_timeouts(parts.config.timeouts),
        tasks: parts.tasks.clone(),
        random: parts.random.clone(),
    })
    .await?;
    let replication = Arc::new(replication);
    let mut space = setup.space.watch(id, setup.store.tables.clone());
    let readers = parts.readers();
    let copy =
        parts.cluster.as_ref().map(|_| Feeds::open_copy(&readers, &setup.store, &replication));
    let copy = copy.transpose()?;
    let attached =
        Attached::new(&setup.member, parts.cluster.clone(), &replication, setup.store.clone());
    let watched = replication.clone();
    let watch = task::spawn(async move { watched.watch_for_failure().await });
    let feeds = Feeds::start(FeedParts {
        partition: id,
        readers: &readers,
        store: &setup.store,
        raft: replication.clone(),
        copy,
        stream: setup.stream,
        clock: parts.clock.clone(),
        inbox: inbox.clone(),
        tasks: &*parts.tasks,
        faults: parts.faults.clone(),
        epoch: setup.epoch,
    })?;
    setup.member.feeds.get_or_init(|| feeds.status());
    let (features, protection) = (parts.data.features.clone(), parts.data.protection.clone());
    let view = parts.config.view.clone();
    let partition = Partition::new(PartitionParts {
        id,
        clock: parts.clock.clone(),
        inbox,
        limiter: setup.member.limiter.clone(),
        status: setup.member.status.clone(),
        hub: parts.hub.clone(),
        transport: parts.transport.clone(),
        replication,
        factory: engine_factory(id, setup.partitions, setup.store.clone(), &parts.config),
        checkpoints: checkpoint_settings(&parts.config, setup.store, setup.writer.clone()),
        checkpoint: stored.map(|meta| meta.entry),
        memory: setup.memory,
        backup: setup.backup.map(|it| Box::new(it) as _),
        round_bytes_max: skep_env::knob!(ROUND_BYTES_MAX)
            .min(parts.data.journal.entry_bytes_max() / 2),
        feeds,
        keys: setup.keys,
        first_command: setup.first_command,
        feature_level: Box::new(move || features.effective()),
        on_protected_state: Box::new(move || {
            protection.learn(Protection::Authentication);
        }),
        disk_budget: Box::new(move |pending| space.budget(pending)),
        view_has_written: Box::new(move |position| {
            view.as_ref().is_none_or(|view| view.catch_up(id, position))
        }),
    })?;
    partition.run().await;
    drop(attached);
    watch.abort();
    // A follower stops without waiting for its checkpoint. That write must not change the store under a restarted
    // replica.
    wait_for_checkpoints(&setup.writer).await;
    drop(setup.parts);
    Ok(())
}

/// Registers a replica's Raft and store with its handle and with the network, until it is dropped.
struct Attached {
    member: Arc<ReplicaHandle>,
    cluster: Option<Arc<Cluster>>,
}

impl Attached {
    fn new(
        member: &Arc<ReplicaHandle>,
        cluster: Option<Weak<Cluster>>,
        replication: &Arc<RaftReplication>,
        store: Store,
    ) -> Self {
        let cluster = cluster.and_then(|cluster| cluster.upgrade());
        member.set_raft_and_store(Some((replication.clone(), store)));
        if let Some(cluster) = &cluster {
            cluster.add_replica(member.id, replication.clone());
        }
        Self { member: member.clone(), cluster }
    }
}

impl Drop for Attached {
    fn drop(&mut self) {
        self.member.set_raft_and_store(None);
        if let Some(cluster) = &self.cluster {
            cluster.remove_replica(self.member.id);
        }
    }
}

fn engine_factory(
    partition_id: PartitionId,
    partitions: u32,
    store: Store,
    config: &BrokerConfig,
) -> EngineFactory<Engine> {
    let BrokerConfig { runaway, business_id_uniqueness, .. } = *config;
    Box::new(move || {
        let settings = Settings { partition_id, partitions };
        let mut engine = Engine::new(settings, Arc::new(store.clone()))?;
        engine.set_limits(runaway);
        engine.set_business_id_uniqueness(business_id_uniqueness);
        Ok(engine)
    })
}
