//! Starts a node: validates the settings, opens the data folder, joins the cluster and starts the replicas.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use skep_broker_api::limits::SILENCE_MAX;
use skep_broker_api::{
    BrokerError, CLUSTER_ID_DEFAULT, ClusterConfig, ClusterSettings, Environment, GatewayConfig,
    Identity, InvariantMonitor, NodeClock, NodeName,
};
use skep_cluster::start_network;
use skep_cluster::{
    Claim, ClaimStatus, Cluster, ClusterParts, ClusterTransport, Features, Incarnation,
    KnownConfig, LocalIncarnation, ProgressRecord, ProtectionRecord, bind, replicas_of,
};
use skep_data_folder::{DataFolder, DataLocation};
use skep_env::BlockingMutex;
use skep_env::net::Listener;
use skep_partition::{ControlMessage, DivergenceTracker, JobHub, ReplicaRegistry, Transport};
use skep_protocol::PartitionId;
use skep_protocol::limits::PARTITIONS_MAX;

use crate::config::BrokerConfig;
use crate::local_transport::LocalTransport;
use crate::node::control::ControlPlane;
use crate::node::{NodeLayout, NodeState, exporting, recovery};
use crate::replica::{InitialMembership, Replicas, ReplicasParts};

const FLAGS_RULE: &str = "--partitions and --replication-factor only create a cluster; change it with `skep cluster scale`";

pub(super) async fn start(
    config: BrokerConfig,
    env: Environment,
    invariants: InvariantMonitor,
) -> Result<NodeState, BrokerError> {
    if config.partitions == 0 || config.partitions > PARTITIONS_MAX {
        return Err(BrokerError::internal(format!(
            "a broker cannot have {} partitions; choose 1 to {PARTITIONS_MAX}",
            config.partitions
        )));
    }
    config.timeouts.check()?;
    let registry = ReplicaRegistry::new(env.clock.clock());
    let hub = hub(&registry);
    let view = config.view.clone();
    let started = match config.cluster.clone() {
        None => start_standalone(config, env, registry, hub),
        Some(settings) => start_member(config, settings, env, registry, hub).await,
    };
    let mut inner = started?;
    (inner.view, inner.invariants) = (view, invariants);
    Ok(inner)
}

fn hub(registry: &Arc<ReplicaRegistry>) -> Arc<JobHub> {
    let registry = Arc::downgrade(registry);
    JobHub::new(Box::new(move |job_type| {
        if let Some(registry) = registry.upgrade() {
            let control = || ControlMessage::StreamCredit(job_type.to_owned());
            registry.each(|member| member.inbox.control(control()));
        }
    }))
}

/// The state of a node whose replicas have not started yet.
fn idle(
    layout: NodeLayout,
    env: &Environment,
    registry: Arc<ReplicaRegistry>,
    hub: Arc<JobHub>,
    cluster: Option<Arc<Cluster>>,
    (features, protection, local): (Arc<Features>, Arc<ProtectionRecord>, Arc<LocalIncarnation>),
) -> NodeState {
    let transport: Arc<dyn Transport> = match cluster.as_ref().map(Arc::downgrade) {
        Some(cluster) => Arc::new(ClusterTransport { registry: registry.clone(), cluster }),
        None => Arc::new(LocalTransport(registry.clone())),
    };
    NodeState {
        layout,
        clock: env.clock.clone(),
        registry,
        hub,
        transport,
        cluster,
        features,
        protection,
        local,
        view: None,
        scans: crate::node::scans::RemoteScans::default(),
        replicas: BlockingMutex::default(),
        threads: Mutex::default(),
        awaited: AtomicU64::new(1),
        backups: Mutex::default(),
        exporting: exporting::Exporters::default(),
        control: ControlPlane::default(),
        divergences: DivergenceTracker::default(),
        purges: crate::node::purge::Standalone::default(),
        held_jobs: crate::node::time_skipping::HeldJobs::default(),
        recovery: recovery::RecoveryState::new(env),
        erasure: crate::node::erasure::Erasure::default(),
        retention: crate::node::retention::Retention::default(),
        settings: Arc::default(),
        faults: env.faults.clone(),
        invariants: InvariantMonitor::default(),
    }
}

/// Starts a standalone broker.
fn start_standalone(
    mut config: BrokerConfig,
    env: Environment,
    registry: Arc<ReplicaRegistry>,
    hub: Arc<JobHub>,
) -> Result<NodeState, BrokerError> {
    let identity = Identity { cluster_id: CLUSTER_ID_DEFAULT.to_owned(), node_id: config.node_id };
    let data = DataFolder::open(config.folder(), &env, &identity)?;
    let stored = data.partitions_or(config.partitions)?;
    if stored != config.partitions {
        tracing::warn!(
            "the data folder has {stored} partition(s), which applies, but {} are configured; {FLAGS_RULE}",
            config.partitions
        );
        config.partitions = stored;
    }
    let exporting = exporting::stored(&data)?;
    form_standalone(&data, config.node_id, &env)?;
    let shared = (data.features.clone(), data.protection.clone(), data.incarnation.clone());
    let partitions = config.partitions;
    let layout = NodeLayout {
        node_id: Some(config.node_id),
        partitions,
        client_address: config.client_address.clone(),
    };
    let inner = idle(layout, &env, registry, hub, None, shared);
    let memberships = (1..=partitions).map(|id| (id, InitialMembership::alone(config.node_id)));
    start_replicas(&inner, config.clone(), &env, data, partitions, memberships.collect())?;
    inner.load_exporting(exporting);
    Ok(inner)
}

/// Gives a new or restored standalone broker its incarnation.
fn form_standalone(data: &DataFolder, node_id: u32, env: &Environment) -> Result<(), BrokerError> {
    let before = data.incarnation.stored();
    if before.claim.incarnation().is_some() {
        return Ok(());
    }
    let founders = [(node_id, before.claim.folder)].into();
    let (level, now_ms) = (data.features.effective(), env.clock.clock().now_ms());
    let incarnation = Incarnation::found(&before.claim, founders, level, now_ms, &*env.random);
    data.incarnation.enter(&before, incarnation).map(drop).map_err(|error| {
        BrokerError::internal(format!(
            "cannot write to {}: {error}; check the disk",
            data.folder.display()
        ))
    })
}

/// Starts a broker of a cluster.
async fn start_member(
    config: BrokerConfig,
    settings: ClusterSettings,
    env: Environment,
    registry: Arc<ReplicaRegistry>,
    hub: Arc<JobHub>,
) -> Result<NodeState, BrokerError> {
    let node_id = config.node_id;
    settings.check(node_id)?;
    // Bind the port first, so that a port in use is reported before a long recovery.
    let listener = match settings.listens_at(node_id) {
        Some(address) => Some(bind(&*env.network, &address).await?),
        None => None,
    };
    let address = address(&settings, node_id, listener.as_deref());
    let first = first_config(&config, &settings, &address);
    // Refuse the flags before they claim a new folder. A used one may have a configuration that supersedes them.
    if let Err(error) = &first
        && is_new_folder(&config, &env)
    {
        return Err(error.clone());
    }
    let identity = Identity { cluster_id: settings.cluster_id.clone(), node_id };
    let data = DataFolder::open(config.folder(), &env, &identity)?;
    let known = known_config(&data, first, &config, &settings)?;
    let progress = ProgressRecord::open(
        node_id,
        (&data.disk, &data.folder),
        data.incarnation.clone(),
        env.random.clone(),
    );
    let progress = progress.map_err(|error| BrokerError::internal(error.to_string()))?;
    let cluster = Cluster::new(ClusterParts {
        name: NodeName::Broker(node_id),
        progress: Some(progress.clone()),
        cluster_id: settings.cluster_id.clone(),
        incarnation: env.random.next_u64(),
        local: data.incarnation.clone(),
        peers: settings.peers.clone(),
        clock: env.clock.clock(),
        random: env.random.clone(),
        address,
        client_address: config.client_address.clone(),
        zone: config.zone.clone(),
        network: env.network.clone(),
        link_silence: config.timeouts.link_silence(),
        heartbeat_interval: Some(config.timeouts.heartbeat),
        known,
        features: data.features.clone(),
        protection: data.protection.clone(),
        registry: registry.clone(),
        hub: hub.clone(),
        faults: env.faults.clone(),
    });
    // A broker that joins again may still be in --peers. If it is alone there and has no cluster yet, it dials itself,
    // and is refused.
    let has_no_contact = settings.peers.len() == 1 && cluster.config().is_none();
    let others = settings.peers.iter().filter(|(id, _)| **id != node_id || has_no_contact);
    let contacts = others.filter(|_| settings.join).map(|(_, address)| address.clone()).collect();
    start_network(&cluster, listener, contacts).await?;
    // No replica runs yet, so all will know of a rollback that the introductions have revealed.
    progress.restarted();
    // Without an active incarnation, `reconcile` starts the replicas later.
    let is_active = data.incarnation.stored().is_active(node_id);
    if is_active {
        cluster.await_peers_config().await;
    }
    let document = cluster.config();
    let mine: Vec<_> = document
        .iter()
        .filter(|_| is_active)
        .flat_map(|document| {
            let replicas = replicas_of(document, node_id).into_iter();
            replicas.map(|(id, start)| (id, InitialMembership::of(document, id, node_id, start)))
        })
        .collect();
    let partitions = document.map_or(config.partitions, |document| document.partition_count);
    let layout = NodeLayout {
        node_id: Some(node_id),
        partitions,
        client_address: config.client_address.clone(),
    };
    let shared = (data.features.clone(), data.protection.clone(), data.incarnation.clone());
    let inner = idle(layout, &env, registry, hub, Some(cluster), shared);
    start_replicas(&inner, config, &env, data, partitions, mine)?;
    Ok(inner)
}

/// The address at which other nodes dial this one.
fn address(settings: &ClusterSettings, node_id: u32, listener: Option<&dyn Listener>) -> String {
    let told = settings.advertise.clone().or_else(|| settings.peers.get(&node_id).cloned());
    let listens_at = || listener.map(Listener::local_address);
    told.or_else(listens_at).unwrap_or_default()
}

/// The initial configuration from the flags; `None` for a broker that joins an existing cluster.
fn first_config(
    config: &BrokerConfig,
    settings: &ClusterSettings,
    address: &str,
) -> Result<Option<ClusterConfig>, BrokerError> {
    if settings.join {
        return Ok(None);
    }
    let founders = settings.founders(config.node_id, address);
    let (partitions, replicas) = (config.partitions, settings.replication_factor);
    ClusterConfig::initial(&settings.cluster_id, &founders, partitions, replicas)
        .map(Some)
        .map_err(|refusal| BrokerError::internal(refusal.reason))
}

/// Whether no node has claimed the data folder. One that cannot be read is reported when it is opened.
fn is_new_folder(config: &BrokerConfig, env: &Environment) -> bool {
    match &config.data {
        DataLocation::Memory => true,
        DataLocation::Folder(folder) => matches!(Identity::of(&*env.disk, folder), Ok(None)),
    }
}

/// The stored configuration, or the initial one from the flags on a new broker.
fn known_config(
    data: &DataFolder,
    first: Result<Option<ClusterConfig>, BrokerError>,
    config: &BrokerConfig,
    settings: &ClusterSettings,
) -> Result<KnownConfig, BrokerError> {
    let failed = |error: std::io::Error| {
        BrokerError::internal(format!(
            "cannot read the cluster configuration from {}: {error}; check the disk",
            data.folder.display()
        ))
    };
    let store = data.metadata_store().map_err(failed)?;
    let stored = store.known().map_err(failed)?;
    let incarnation = data.incarnation.stored();
    let is_unformed = incarnation.claim.status == ClaimStatus::Empty;
    // The flags only create a cluster. Later they need not even describe a valid one: --peers may list the founders,
    // while the replication factor is the stored one.
    let stored_version = stored.iter().chain(&incarnation.config).map(|it| it.version).max();
    let mut first = if stored_version.is_some() && !is_unformed { None } else { first? };
    if let Some(first) = first.as_mut().filter(|it| it.brokers.len() == 1) {
        // The folder may be that of a standalone broker.
        let exporting = exporting::stored(data)?;
        (first.exporting, first.exporters) = (exporting.state, exporting.exporters);
        first.settings = recovery::stored_config(data)?.settings;
    }
    if let Some(stored) = incarnation.config.iter().chain(&stored).max_by_key(|it| it.version) {
        check_flags(stored, &incarnation.claim, config, settings)?;
    }
    let known = KnownConfig::new(Some(store));
    // Until the cluster has formed, the operator can correct --peers.
    let stored = stored.filter(|_| first.is_none() || !is_unformed);
    let founding = stored.is_none();
    if let Some(newest) = stored.or(first) {
        if founding || newest.version == 1 {
            data.keep_partitions(newest.partition_count)?;
        }
        known.learn(Arc::new(newest));
    }
    if let Some(forced) = &incarnation.config {
        known.learn(Arc::new(forced.clone()));
    }
    Ok(known)
}

/// Compares the flags with the stored configuration. A mismatch is an error only until the cluster has formed.
fn check_flags(
    stored: &ClusterConfig,
    claim: &Claim,
    config: &BrokerConfig,
    settings: &ClusterSettings,
) -> Result<(), BrokerError> {
    let (partitions, replicas) = (stored.partition_count, stored.replication_factor);
    let same = config.partitions == partitions && settings.replication_factor == replicas;
    if same || settings.join {
        return Ok(());
    }
    let text = format!(
        "the data folder belongs to a cluster with {partitions} partition(s) and replication \
         factor {replicas}, but {} and {} are configured",
        config.partitions, settings.replication_factor
    );
    if claim.status == ClaimStatus::Empty && stored.version == 1 {
        return Err(BrokerError::internal(format!(
            "{text}; omit --partitions and --replication-factor to use the stored values, or empty the folder to \
 change them: it has no data yet"
        )));
    }
    tracing::warn!("{text}. The stored values apply: {FLAGS_RULE}");
    Ok(())
}

fn start_replicas(
    inner: &NodeState,
    config: BrokerConfig,
    env: &Environment,
    data: DataFolder,
    partitions: u32,
    memberships: Vec<(PartitionId, InitialMembership)>,
) -> Result<(), BrokerError> {
    inner.restore_pauses(&data)?;
    inner.load_recovery(&data)?;
    let replica = |(id, membership)| (inner.registry.add(id), membership);
    let added: Vec<_> = memberships.into_iter().map(replica).collect();
    let planned = inner.config();
    let planned = planned.map_or(added.len(), |it| it.partitions_of(config.node_id).count());
    let (replicas, writer) = Replicas::new(ReplicasParts {
        memory: skep_partition::MemoryShare::new(config.memory_bytes / planned.max(1)),
        config,
        clock: env.clock.clock(),
        tasks: env.tasks.clone(),
        data,
        hub: inner.hub.clone(),
        transport: inner.transport.clone(),
        partitions,
        random: env.random.clone(),
        faults: env.faults.clone(),
        cluster: inner.cluster.as_ref().map(Arc::downgrade),
        absent_exporters: inner.absent_exporters(),
    })?;
    let mut threads = vec![(None, writer)];
    for (member, membership) in added {
        threads.push((Some(member.id), replicas.start(&member, membership)?));
    }
    *inner.threads.lock() = threads;
    *inner.replicas.lock() = Some(replicas);
    Ok(())
}

/// Starts a standalone gateway, which has links but no data.
pub(super) async fn start_gateway(
    config: GatewayConfig,
    env: Environment,
) -> Result<NodeState, BrokerError> {
    config.check()?;
    if matches!(env.clock, NodeClock::Controlled(_)) {
        return Err(BrokerError::internal("a standalone gateway does not support virtual time"));
    }
    let registry = ReplicaRegistry::new(env.clock.clock());
    let hub = hub(&registry);
    let incarnation = env.random.next_u64();
    let (features, local) = (Features::of_gateway(), LocalIncarnation::of_gateway());
    let protection = Arc::<ProtectionRecord>::default();
    let cluster = Cluster::new(ClusterParts {
        name: NodeName::Gateway(incarnation),
        cluster_id: config.cluster_id.clone(),
        incarnation,
        local: local.clone(),
        progress: None,
        peers: BTreeMap::new(),
        clock: env.clock.clock(),
        random: env.random.clone(),
        address: String::new(),
        client_address: config.client_address.clone(),
        zone: None,
        network: env.network.clone(),
        link_silence: skep_env::knob!(SILENCE_MAX),
        heartbeat_interval: None,
        known: KnownConfig::new(None),
        features: features.clone(),
        protection: protection.clone(),
        registry: registry.clone(),
        hub: hub.clone(),
        faults: env.faults.clone(),
    });
    start_network(&cluster, None, config.brokers).await?;
    let layout = NodeLayout { node_id: None, partitions: 0, client_address: config.client_address };
    Ok(idle(layout, &env, registry, hub, Some(cluster), (features, protection, local)))
}
