//! [`RunningNode`]: the handle to a broker or gateway, and its shared state.

mod backend;
mod backups;
mod control;
mod erasure;
mod exporting;
mod first_partition;
mod force;
mod gauges;
mod inspection;
mod losses;
mod manage;
mod operate;
mod outage;
mod pause;
mod protection;
mod purge;
mod read;
mod readiness;
mod recovery;
mod report;
mod resync;
mod retention;
mod scans;
mod search;
mod shared_settings;
mod start;
mod state_check;
mod time;
mod time_skipping;
mod upgrade;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use skep_broker_api::{
    BoxFuture, BrokerError, BrokerStatus, CLUSTER_ID_DEFAULT, ClusterConfig, Environment,
    GatewayConfig, InvariantMonitor, NodeClock, Refusal, Topology,
};
use skep_cluster::{
    Cluster, Features, LeaderWaitTimeout, LocalIncarnation, ProtectionRecord, replicas_of,
};
use skep_documents::Documents;
use skep_engine::Response;
use skep_env::fault::FaultPoints;
use skep_env::task::Dedicated;
use skep_env::{BlockingMutex, Clock};
use skep_partition::{
    ActivatedJobs, CommandResult, DivergenceTracker, Inbox, JobHub, JobStream, JobStreamSpec,
    JobStreamStatus, ReplicaRegistry, Transport,
};
use skep_protocol::{
    Caller, Command, JobBatchIntent, JobBatchRecord, NO_KEY, PartitionId, Payload,
};
use skep_view::View;
use tokio::sync::oneshot;

use crate::config::BrokerConfig;
use crate::node::backups::RunningBackups;
use crate::node::control::ControlPlane;
use crate::replica::{Replicas, ReplicasParts};

pub use erasure::ErasureStatus;
pub use exporting::ExporterControl;

/// A running broker or standalone gateway. Clones share the node, which stops on [`RunningNode::shutdown`] or when the
/// last clone is dropped.
#[derive(Clone)]
pub struct RunningNode(Arc<NodeState>);

/// A node's identity and size at its start.
struct NodeLayout {
    /// `None` for a gateway.
    node_id: Option<u32>,
    /// The number of partitions of a standalone broker.
    partitions: u32,
    client_address: String,
}

struct NodeState {
    layout: NodeLayout,
    clock: NodeClock,
    registry: Arc<ReplicaRegistry>,
    hub: Arc<JobHub>,
    transport: Arc<dyn Transport>,
    /// The links to other nodes; `None` on a standalone broker.
    cluster: Option<Arc<Cluster>>,
    features: Arc<Features>,
    protection: Arc<ProtectionRecord>,
    /// The incarnation that this node belongs to.
    local: Arc<LocalIncarnation>,
    /// The searchable view.
    view: Option<View>,
    scans: scans::RemoteScans,
    replicas: BlockingMutex<Option<Replicas>>,
    /// The threads to join at shutdown. That of a replica has its partition id.
    threads: Mutex<Vec<(Option<PartitionId>, Dedicated)>>,
    control: ControlPlane,
    /// Replicas of this node that have diverged.
    divergences: DivergenceTracker,
    /// The counter of [`skep_broker_api::Backend::next_awaited`].
    awaited: AtomicU64,
    /// `None` without a backup store, and once the node is stopping.
    backups: Mutex<Option<RunningBackups>>,
    /// The exporter state that is not in the cluster configuration.
    exporting: exporting::Exporters,
    /// The purges of a standalone broker.
    purges: purge::Standalone,
    held_jobs: time_skipping::HeldJobs,
    recovery: recovery::RecoveryState,
    erasure: erasure::Erasure,
    retention: retention::Retention,
    settings: Arc<shared_settings::Findings>,
    /// Fault points, when it was started for chaos.
    faults: Option<Arc<FaultPoints>>,
    invariants: InvariantMonitor,
}

/// Boxed, so that the node is compiled at this crate's optimisation level and not at its caller's.
type Starting = BoxFuture<'static, Result<RunningNode, BrokerError>>;

impl RunningNode {
    /// Opens the data folder and starts the replicas. A standalone broker returns when all partitions accept commands;
    /// a broker of a cluster does not wait for leaders.
    ///
    /// # Errors
    /// Internal, with the remedy: the folder cannot be used, is damaged, belongs to another process, node or cluster,
    /// or was written by a newer version; or the cluster rejects this node.
    pub fn start(config: BrokerConfig, env: Environment) -> Starting {
        Box::pin(Self::start_broker(config, env))
    }

    async fn start_broker(mut config: BrokerConfig, env: Environment) -> Result<Self, BrokerError> {
        if let Some(view) = &config.view {
            config.readers.push(Arc::new(view.clone()));
        }
        let invariants = InvariantMonitor::default();
        let store = backups::prepare(&mut config, &env.disk, &invariants);
        let backup_settings = config.backups.clone();
        let check_interval = config.state_check_interval;
        let erasing = (config.erase_within, config.erased_documents.clone());
        let own = shared_settings::OwnSettings::of_broker(&config, store.clone());
        let broker = Self(Arc::new(start::start(config, env.clone(), invariants).await?));
        shared_settings::start(&broker.0, own, &env)?;
        erasure::start(&broker.0, erasing);
        retention::start(&broker.0);
        control::start(&broker.0);
        broker.start_backups(store.map(|it| it.store), backup_settings, &env)?;
        if let Some(cluster) = &broker.0.cluster {
            cluster.spawn(upgrade::run(Arc::downgrade(&broker.0)));
            if !check_interval.is_zero() {
                cluster.spawn(state_check::run(Arc::downgrade(&broker.0), check_interval));
            }
            recovery::start(&broker.0);
            return Ok(broker);
        }
        for replica in broker.0.registry.all() {
            if let Err(error) = replica.status.leading().await {
                // Release the data folder for the next attempt.
                broker.shutdown().await;
                return Err(error);
            }
        }
        broker.0.raise_level();
        broker.resume_purge().await;
        recovery::start(&broker.0);
        Ok(broker)
    }

    /// Starts a standalone gateway, which has no data and routes requests to the brokers.
    ///
    /// # Errors
    /// Internal, with the remedy, when the settings are invalid.
    pub fn start_gateway(config: GatewayConfig, env: Environment) -> Starting {
        Self::start_gateway_with(config, None, env)
    }

    /// Like [`RunningNode::start_gateway`], with the document store that it serves.
    ///
    /// # Errors
    /// The same.
    pub fn start_gateway_with(
        config: GatewayConfig,
        documents: Option<Documents>,
        env: Environment,
    ) -> Starting {
        Box::pin(async move {
            let gateway = Self(Arc::new(start::start_gateway(config, env.clone()).await?));
            shared_settings::start(
                &gateway.0,
                shared_settings::OwnSettings::of_gateway(documents),
                &env,
            )?;
            control::start(&gateway.0);
            Ok(gateway)
        })
    }

    /// The number of partitions, whose ids start at 1; 0 while a gateway has not reached any broker.
    #[must_use]
    pub fn partitions(&self) -> u32 {
        let Some(cluster) = &self.0.cluster else { return self.0.layout.partitions };
        cluster.config().map_or(0, |config| config.partition_count)
    }

    /// The number of partitions over which correlation keys are hashed. Unlike [`RunningNode::partitions`], it never
    /// changes.
    #[must_use]
    pub fn message_partitions(&self) -> u32 {
        let Some(cluster) = &self.0.cluster else { return self.0.layout.partitions };
        cluster.config().map_or(0, |config| config.message_partitions)
    }

    /// The cluster as this node sees it.
    #[must_use]
    pub fn topology(&self) -> Topology {
        let Some(cluster) = &self.0.cluster else { return self.standalone_topology() };
        let config = cluster.config();
        let of_config = config.as_deref();
        Topology {
            node_id: self.0.layout.node_id,
            cluster_id: cluster.parts.cluster_id.clone(),
            cluster_size: of_config
                .map_or(0, |it| u32::try_from(it.brokers.len()).unwrap_or(u32::MAX)),
            partition_count: of_config.map_or(0, |it| it.partition_count),
            replication_factor: of_config.map_or(0, |it| it.replication_factor),
            last_completed_change: of_config.and_then(|it| Some(it.last.as_ref()?.id)),
            brokers: cluster.view.brokers(),
            assigned: of_config.zip(self.0.layout.node_id).map_or_else(Vec::new, assigned),
        }
    }

    fn standalone_topology(&self) -> Topology {
        let members = self.0.registry.all();
        let broker = BrokerStatus {
            node_id: self.0.layout.node_id.unwrap_or(0),
            client_address: self.0.layout.client_address.clone(),
            version: skep_env::build::full_version(),
            partitions: members.iter().map(|replica| replica.status.read()).collect(),
        };
        Topology {
            node_id: self.0.layout.node_id,
            cluster_id: CLUSTER_ID_DEFAULT.to_owned(),
            cluster_size: 1,
            partition_count: self.0.layout.partitions,
            replication_factor: 1,
            last_completed_change: self
                .0
                .current_config()
                .and_then(|it| Some(it.last.as_ref()?.id)),
            brokers: vec![broker],
            assigned: (1..=self.0.layout.partitions).collect(),
        }
    }

    /// Resolves with the reason when the cluster rejects or fences this node, so that an operator has to act.
    pub async fn failure(&self) -> String {
        match &self.0.cluster {
            Some(cluster) => cluster.failure().await,
            None => std::future::pending().await,
        }
    }

    /// The id and position of the last backup checkpoint that this node's replica of a partition has committed.
    #[must_use]
    pub fn backup_checkpoint(&self, partition: PartitionId) -> Option<(u64, u64)> {
        let replica = self.0.registry.get(partition)?;
        replica.status.backup_checkpoint()
    }

    /// The engine's clock.
    #[must_use]
    pub fn clock(&self) -> Arc<dyn Clock> {
        self.0.clock.clock()
    }

    /// Submits a command to a partition, and waits for the response. Jobs that it activates are confirmed at once; use
    /// [`RunningNode::activate_jobs`] to confirm them after their delivery.
    ///
    /// # Errors
    /// See [`BrokerError`]; a rejection by the engine is a [`Response::Rejected`].
    pub async fn submit(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
    ) -> Result<Response, BrokerError> {
        response(self.route(partition, command, timeout, LeaderWaitTimeout::Wait).await?)
    }

    /// Activates jobs of one partition. They are yielded if the future is dropped, or its result is dropped without
    /// being confirmed.
    ///
    /// # Errors
    /// See [`BrokerError`].
    pub async fn activate_jobs(
        &self,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<Result<ActivatedJobs, Response>, BrokerError> {
        self.activate_jobs_as(Caller::default(), partition, request, timeout).await
    }

    /// Like [`RunningNode::activate_jobs`], in the name of a caller and within its rights.
    ///
    /// # Errors
    /// See [`BrokerError`].
    pub async fn activate_jobs_as(
        &self,
        caller: Caller,
        partition: PartitionId,
        request: JobBatchRecord,
        timeout: Duration,
    ) -> Result<Result<ActivatedJobs, Response>, BrokerError> {
        let command = Command::new(NO_KEY, Payload::JobBatch(JobBatchIntent::Activate, request));
        let command = Command { caller, ..command };
        // Other partitions may have jobs: nothing is gained by waiting for this one's leader.
        match self.route(partition, command, timeout, LeaderWaitTimeout::None).await? {
            CommandResult::Jobs(jobs) => Ok(Ok(jobs)),
            CommandResult::Response(refused) => Ok(Err(refused)),
            CommandResult::Returned(_) => Err(not_leading()),
        }
    }

    async fn route(
        &self,
        partition: PartitionId,
        command: Command,
        timeout: Duration,
        leader_wait: LeaderWaitTimeout,
    ) -> Result<CommandResult, BrokerError> {
        if let Some(cluster) = &self.0.cluster {
            return cluster.route(partition, Box::new(command), timeout, leader_wait, true).await;
        }
        let receiver = self.accept(partition, command)?;
        match tokio::time::timeout(timeout, receiver).await {
            Ok(received) => received.unwrap_or_else(|_| Err(stopped())),
            Err(_) => {
                let timeout_ms = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
                Err(BrokerError::Timeout { timeout_ms })
            }
        }
    }

    /// Moves a command into an inbox of a standalone broker.
    fn accept(
        &self,
        partition: PartitionId,
        command: Command,
    ) -> Result<oneshot::Receiver<Result<CommandResult, BrokerError>>, BrokerError> {
        if partition == 0 || partition > self.0.layout.partitions {
            return Err(BrokerError::unavailable(format!(
                "partition {partition} does not exist; there are {}",
                self.0.layout.partitions
            )));
        }
        self.0.registry.accept(partition, &mut Some(command))
    }

    /// The inbox of this node's replica of a partition.
    pub(crate) fn inbox_of(&self, partition: PartitionId) -> Option<Arc<Inbox>> {
        self.0.registry.get(partition).map(|replica| replica.inbox.clone())
    }

    /// Sends an internal command, which bypasses backpressure and has no response.
    pub fn send(&self, partition: PartitionId, command: Command) {
        self.0.transport.send(partition, command);
    }

    /// Opens a stream of the jobs of a type that become available on any partition.
    ///
    /// # Errors
    /// Exhausted when too many are open; unavailable when the broker is stopping.
    pub fn open_job_stream(&self, spec: JobStreamSpec) -> Result<JobStream, BrokerError> {
        self.0.hub.open(spec)
    }

    /// The open job streams.
    #[must_use]
    pub fn job_streams(&self) -> Vec<JobStreamStatus> {
        self.0.hub.status()
    }

    /// Shuts down gracefully: transfers leaderships, rejects new requests, drains the accepted ones, writes checkpoints
    /// and closes everything. A second call does not wait.
    pub async fn shutdown(&self) {
        self.0.recovery.stop();
        self.0.erasure.stop();
        self.0.retention.stop();
        self.0.settings.stop();
        self.0.hand_over().await;
        self.0.hub.close();
        self.0.registry.stop();
        drop(self.0.backups.lock().take());
        self.0.control.stop().await;
        let replicas = self.0.replicas.lock().take();
        // The journal is closed last, when nothing writes to it.
        let journal = replicas.as_ref().map(|replicas| replicas.parts.data.journal.clone());
        // The checkpoint writer exits when its last sender is dropped.
        drop(replicas);
        let threads = std::mem::take(&mut *self.0.threads.lock());
        for (_, body) in threads {
            if !body.join().await {
                tracing::error!("a thread of the broker panicked");
            }
        }
        if let Some(cluster) = &self.0.cluster {
            cluster.stop();
            cluster.ended().await;
        }
        drop(journal);
    }
}

/// The partitions that the configuration assigns to a node.
fn assigned((config, node): (&ClusterConfig, u32)) -> Vec<PartitionId> {
    replicas_of(config, node).into_keys().collect()
}

fn response(answer: CommandResult) -> Result<Response, BrokerError> {
    match answer {
        CommandResult::Response(response) => Ok(response),
        CommandResult::Jobs(jobs) => {
            let truncated = jobs.truncated();
            Ok(Response::Jobs { jobs: jobs.confirm(), truncated })
        }
        CommandResult::Returned(_) => Err(not_leading()),
    }
}

fn stopped() -> BrokerError {
    BrokerError::interrupted("the partition has stopped")
}

fn not_leading() -> BrokerError {
    BrokerError::unavailable("this node is no longer the leader of the partition")
}

impl NodeState {
    /// The newest configuration of the cluster; `None` on a standalone broker.
    fn config(&self) -> Option<Arc<ClusterConfig>> {
        self.cluster.as_ref()?.config()
    }

    /// Locks the replicas, and returns their settings and data folder. Fails on a gateway, and during a shutdown.
    fn parts(&self) -> Result<MappedMutexGuard<'_, Arc<ReplicasParts>>, Refusal> {
        MutexGuard::try_map(self.replicas.lock(), |it| Some(&mut it.as_mut()?.parts))
            .map_err(|_| Refusal::unavailable("this node is stopping"))
    }
}

impl Drop for NodeState {
    fn drop(&mut self) {
        self.recovery.stop();
        self.erasure.stop();
        self.retention.stop();
        self.settings.stop();
        self.hub.close();
        self.registry.stop();
        drop(self.backups.lock().take());
        if let Some(cluster) = &self.cluster {
            cluster.stop();
        }
    }
}

impl std::fmt::Debug for RunningNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RunningNode")
            .field("node_id", &self.0.layout.node_id)
            .finish_non_exhaustive()
    }
}
