//! The control plane.
//!
//! It runs this node's replica of the metadata group and the coordinator on top of it, reconciles the local replicas
//! with the cluster configuration, and serves the management requests of other nodes.

mod addresses;
mod broken_links;
mod clocks;
mod deletion;
mod export_backlog;
mod full_disk;
mod hand_over;
mod host;
mod local;
mod orphans;
mod progress;
mod rebalance;
mod zones;

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use skep_broker_api::{
    ClusterConfig, METADATA_PARTITION, ManageRequest, ManageResult, Member, PartitionHealth,
    PartitionRole, PartitionStatus, Refusal, RpcError, TopologyChange,
};
use skep_cluster::{
    Cluster, Coordinator, GroupStatus, HostError, MetadataGroup, MetadataSettings, ProgressRecord,
    Reconfiguration, ReplicaState, reconcile_replicas, replica_start,
};
use skep_env::task::Dedicated;
use skep_env::{blocking, task};
use skep_partition::ReplicaRegistry;
use skep_protocol::PartitionId;
use skep_raft::{RaftReplication, Replication};
use tokio::task::AbortHandle;

use crate::node::NodeState;
use crate::node::control::host::ClusterHost;
use crate::node::control::local::LocalHost;
use crate::node::force::BrokerLogs;
use crate::replica::{InitialMembership, priorities};
use crate::rpc::{NodeRequest, call, decode, encode};

/// Pause before a failed reconciliation is retried, for example on a full disk.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The retry pause while the survivors of a forced reconfiguration wait for each other.
const TAKEOVER_RETRY_PAUSE: Duration = Duration::from_millis(100);

/// How long a request waits for a coordinator to be elected, and then for its response.
const COORDINATOR_WAIT: Duration = Duration::from_secs(5);

const COORDINATOR_TIMEOUT: Duration = Duration::from_secs(12);

/// The replica of the metadata group, with its coordinator and tasks.
struct Running {
    group: MetadataGroup,
    coordinator: Coordinator,
    tasks: Vec<AbortHandle>,
    body: Dedicated,
}

/// The state of a node's control plane.
#[derive(Default)]
pub(super) struct ControlPlane {
    running: Mutex<Option<Running>>,
    /// The fencing token of each partition: the newest configuration version that a reconfiguration has seen.
    seen: Mutex<BTreeMap<PartitionId, u64>>,
    pub(super) clocks: clocks::PeerClocks,
    links: Arc<broken_links::Links>,
    rebalances: Mutex<rebalance::Rebalances>,
    /// Held while replicas of this node are started, removed or set aside.
    pub(super) replica_changes: tokio::sync::Mutex<()>,
    deletions: Mutex<deletion::Deletions>,
    /// The id of a forced incarnation, and the logs of the replicas that have stopped for it.
    pub(super) stopped_logs: Mutex<Option<(u64, BrokerLogs)>>,
    /// Why the last reconciliation failed.
    pub(super) last_error: Mutex<Option<String>>,
}

impl ControlPlane {
    /// Stops the replica of the metadata group, and waits for its thread.
    pub(super) async fn stop(&self) {
        let running = self.running.lock().take();
        let Some(running) = running else { return };
        for task in &running.tasks {
            task.abort();
        }
        running.group.shutdown();
        if !running.body.join().await {
            tracing::error!("the replica of the metadata group panicked");
        }
    }

    fn coordinator(&self) -> Option<Coordinator> {
        self.running.lock().as_ref().map(|running| running.coordinator.clone())
    }

    pub(super) fn group(&self) -> Option<MetadataGroup> {
        self.running.lock().as_ref().map(|running| running.group.clone())
    }
}

/// Starts to reconcile the replicas, and to serve other nodes' requests.
pub(super) fn start(inner: &Arc<NodeState>) {
    let Some(cluster) = &inner.cluster else { return };
    let weak = Arc::downgrade(inner);
    let (serve, status) = (weak.clone(), weak.clone());
    cluster.on_manage(Box::new(move |document| serve_node(&serve, &document)));
    cluster.set_metadata_status(Box::new(move || status.upgrade()?.metadata_state()));
    cluster.spawn(clocks::poll(weak.clone()));
    cluster.spawn(broken_links::run(weak.clone(), inner.layout.node_id));
    if let Some(record) = cluster.parts.progress.clone() {
        cluster.spawn(progress::run(weak.clone(), record));
    }
    if let Some(node) = inner.layout.node_id {
        zones::start(inner, cluster);
        cluster.spawn(full_disk::run(weak.clone()));
        cluster.spawn(reconcile_loop(weak.clone()));
        cluster.spawn(orphans::run(weak, node));
    }
}

fn serve_node(
    inner: &Weak<NodeState>,
    document: &Bytes,
) -> BoxFuture<'static, Result<Bytes, RpcError>> {
    let request = decode::<NodeRequest>(document);
    let inner = inner.upgrade().ok_or_else(|| RpcError::refused("this node is stopping"));
    Box::pin(async move { inner?.serve(request?).await })
}

async fn reconcile_loop(inner: Weak<NodeState>) {
    let Some(cluster) = inner.upgrade().and_then(|inner| inner.cluster.clone()) else { return };
    let (mut known, mut stored) =
        (cluster.parts.known.subscribe(), cluster.parts.local.subscribe());
    drop(cluster);
    loop {
        known.borrow_and_update();
        stored.borrow_and_update();
        let Some(inner) = inner.upgrade() else { return };
        let error = inner.reconcile().await.err().map(|error| error.to_string());
        let before = std::mem::replace(&mut *inner.control.last_error.lock(), error.clone());
        let is_forcing =
            inner.layout.node_id.is_some_and(|it| inner.local.stored().awaits_plan(it));
        drop(inner);
        if let Some(error) = error.as_ref().filter(|_| before != error) {
            tracing::warn!(error, "this node cannot apply the cluster configuration yet");
        }
        let pause = if is_forcing { TAKEOVER_RETRY_PAUSE } else { RETRY_PAUSE };
        tokio::select! {
            biased;
            changed = known.changed() => if changed.is_err() { return },
            changed = stored.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(pause), if error.is_some() => {}
        }
    }
}

impl NodeState {
    /// Starts and removes local replicas, and sets their priorities, to match the configuration.
    pub(super) async fn reconcile(self: &Arc<Self>) -> Result<(), HostError> {
        let _exclusive = self.control.replica_changes.lock().await;
        let (Some(node), Some(cluster)) = (self.layout.node_id, &self.cluster) else {
            return Ok(());
        };
        let stored = self.local.stored();
        if stored.awaits_plan(node) {
            self.take_over(cluster, node, &stored).await?;
        }
        if !self.local.stored().is_active(node) {
            return Ok(());
        }
        cluster.await_peers_config().await;
        let config = cluster.config().filter(|_| self.local.stored().is_active(node));
        let Some(config) = &config else { return Ok(()) };
        let metadata = self.reconcile_metadata_group(config, node).await;
        let replicas = reconcile_replicas(config, node, &LocalHost { inner: self, config }).await;
        self.registry.each(|member| {
            if let Some(raft) = member.raft() {
                raft.set_priorities(priorities(config, member.id));
            }
        });
        if let Some(raft) = self.raft(METADATA_PARTITION) {
            raft.set_priorities(priorities(config, METADATA_PARTITION));
        }
        metadata.and(replicas).and(self.finish_deletions())
    }

    /// Starts or removes this node's replica of the metadata group.
    async fn reconcile_metadata_group(
        self: &Arc<Self>,
        config: &Arc<ClusterConfig>,
        node: u32,
    ) -> Result<(), HostError> {
        let member = config.member(METADATA_PARTITION, node);
        let is_running = self.control.running.lock().is_some();
        if let Some(member) = member
            && !is_running
        {
            self.finish_deletion(METADATA_PARTITION)?;
            return blocking(|| self.start_metadata(config, member));
        }
        if member.is_none() && is_running {
            if let Some(cluster) = &self.cluster {
                cluster.remove_replica(METADATA_PARTITION);
            }
            self.control.stop().await;
            return self.delete_replica(METADATA_PARTITION, config);
        }
        Ok(())
    }

    fn start_metadata(
        self: &Arc<Self>,
        config: &ClusterConfig,
        member: &Member,
    ) -> Result<(), HostError> {
        let failed = |error: std::io::Error| HostError(error.to_string());
        let Some(cluster) = &self.cluster else { return Ok(()) };
        let replicas = self.replicas.lock();
        let Some(replicas) = replicas.as_ref() else { return Ok(()) };
        let start = replica_start(config, METADATA_PARTITION, member);
        let membership = InitialMembership::of(config, METADATA_PARTITION, member.node, start);
        let InitialMembership { members, joins } =
            replicas.restrict(METADATA_PARTITION, membership);
        let settings = MetadataSettings {
            node_id: member.node,
            stream: replicas.parts.data.stream(METADATA_PARTITION),
            store: replicas.parts.data.metadata_store().map_err(failed)?,
            known: cluster.parts.known.clone(),
            members,
            joins,
            is_rolled_back: replicas.is_rolled_back(),
            peers: replicas.peers(METADATA_PARTITION),
            timeouts: replicas.parts.config.timeouts,
            tasks: replicas.parts.tasks.clone(),
            random: replicas.parts.random.clone(),
            invariants: self.invariants.clone(),
        };
        let (group, body) = MetadataGroup::start(settings).map_err(failed)?;
        let host = Arc::new(ClusterHost::new(Arc::downgrade(self)));
        let coordinator = Coordinator::new(group.clone(), host, self.clock.clock());
        let tasks = vec![
            task::spawn(addresses::run(group.clone(), Arc::downgrade(cluster))).abort_handle(),
            task::spawn(coordinator.clone().run()).abort_handle(),
            task::spawn(attach(group.clone(), Arc::downgrade(cluster))).abort_handle(),
            task::spawn(broadcast_leadership(group.clone(), Arc::downgrade(&self.registry)))
                .abort_handle(),
        ];
        *self.control.running.lock() = Some(Running { group, coordinator, tasks, body });
        Ok(())
    }

    /// The status of this node's replica of the metadata group, for the status broadcast.
    fn metadata_state(&self) -> Option<ReplicaState> {
        let term = *self.control.group()?.leading().borrow();
        let role = if term.is_some() { PartitionRole::Leader } else { PartitionRole::Follower };
        let status = PartitionStatus {
            id: METADATA_PARTITION,
            role,
            health: PartitionHealth::Healthy,
            last_position: 0,
        };
        Some(ReplicaState { term: term.unwrap_or(0), status, distributions: Vec::new() })
    }

    /// Handles a request of another node.
    async fn serve(self: &Arc<Self>, request: NodeRequest) -> Result<Bytes, RpcError> {
        match request {
            NodeRequest::Manage(request) => encode(&self.coordinate(request).await),
            NodeRequest::Backups(call) => encode(&self.serve_backups(call).await),
            NodeRequest::BackupFailures { id, url } => {
                encode(&self.part_failures_here(id, url.as_deref()))
            }
            NodeRequest::Clock => encode(&self.clock.clock().now_ms()),
            NodeRequest::Force { wanted, dry_run } => {
                encode(&self.force_here(&wanted, dry_run).await)
            }
            NodeRequest::Logs => encode(&self.running_logs()?),
            NodeRequest::Takeover => encode(&self.takeover_progress()?),
            NodeRequest::Links => encode(
                &self
                    .cluster
                    .as_deref()
                    .map(|it| self.control.links.reachable(it))
                    .unwrap_or_default(),
            ),
            NodeRequest::Progress { node, history } => {
                self.progress().inspect(|it| it.witness(node, &history));
                Ok(Bytes::new())
            }
            NodeRequest::Exporters => encode(&self.exporters_here()),
            NodeRequest::DeadLetters(request) => encode(&self.dead_letters_here(&request)),
            NodeRequest::Retention => encode(&self.retention_report()),
            NodeRequest::ChangeSettings(change) => {
                let changed = self.change_settings(&change).await;
                encode(&changed.map_err(|refusal| RpcError::refused(refusal.reason))?)
            }
            NodeRequest::ConfigVersion => {
                let config = self.config_to_change();
                encode(&config.map_err(|refusal| RpcError::refused(refusal.reason))?.version)
            }
            NodeRequest::BackupStore => encode(&self.settings.backup_store_ids()),
            NodeRequest::Portrait => encode(&self.report()),
            NodeRequest::Status { partition } => encode(&self.group_status(partition)?),
            NodeRequest::Read { partition, question } => {
                self.read_for_node(partition, &question).await
            }
            NodeRequest::Committed { partition } => {
                let position = self.confirmed_here(partition).await;
                let refusal = || RpcError::refused("this node is not the leader of the partition");
                encode(&position.ok_or_else(refusal)?)
            }
            NodeRequest::Search { partition, question } => {
                self.search_for_node(partition, &question).await
            }
            NodeRequest::Digest { partition, entry, version } => {
                encode(&self.digest(partition, entry, version).await?)
            }
            NodeRequest::Compared { partition, comparison } => {
                self.judge(partition, &comparison);
                Ok(Bytes::new())
            }
            NodeRequest::Backlog { partition } => encode(&self.backlog_report(partition)),
            NodeRequest::MissingData { partition } => encode(&self.data_obstacle(partition)),
            NodeRequest::Reconfigure { as_of, partition, change } => {
                skep_env::simulation::probe("group.reconfiguring", partition, 0);
                self.reconfigure(as_of, partition, change).await?;
                Ok(Bytes::new())
            }
        }
    }

    async fn coordinate(self: &Arc<Self>, request: ManageRequest) -> ManageResult {
        match request {
            ManageRequest::CoordinatedRebalance(call) => return self.rebalance(call),
            ManageRequest::Recovery(call) => return self.recover(call).await,
            ManageRequest::CancelChange { id } if self.is_recovery_change(id) => {
                return self.cancel_recovery().await;
            }
            ManageRequest::Purge { .. } => self.check_purge_allowed()?,
            ManageRequest::Change {
                wanted:
                    TopologyChange::AddBroker(_) | TopologyChange::Shape { brokers: Some(_), .. },
                force: false,
                ..
            } => {
                let is_alone = self.current_config().is_some_and(|it| it.brokers.len() == 1);
                if let Some(reason) = self.stranded_documents(true).filter(|_| is_alone) {
                    return Err(Refusal::conflict(reason));
                }
            }
            _ => {}
        }
        let Some(coordinator) = self.control.coordinator() else {
            return Err(Refusal::unavailable("this node is not the coordinator of the cluster"));
        };
        let mut response = coordinator.manage(request).await?;
        if let Some(change) = response.get_mut("pendingChange")
            && let Some(reason) = self.recovery.waiting_for()
        {
            change["waitingFor"] = reason.into();
        }
        Ok(response)
    }

    pub(super) fn progress(&self) -> Option<&ProgressRecord> {
        self.cluster.as_ref()?.parts.progress.as_deref()
    }

    fn raft(&self, partition: PartitionId) -> Option<Arc<RaftReplication>> {
        match partition {
            METADATA_PARTITION => self.control.group()?.replica().borrow().clone(),
            _ => self.registry.get(partition)?.raft(),
        }
    }

    fn leading_raft(&self, partition: PartitionId) -> Result<Arc<RaftReplication>, RpcError> {
        let raft = self.raft(partition).filter(|raft| raft.look().is_leader);
        raft.ok_or_else(|| {
            RpcError::refused(format!("this node is not the leader of partition {partition}"))
        })
    }

    fn group_status(&self, partition: PartitionId) -> Result<GroupStatus, RpcError> {
        let status = self.leading_raft(partition)?.look();
        let leader = self.layout.node_id;
        let leader = leader
            .ok_or_else(|| RpcError::refused("a gateway is not the leader of any partition"))?;
        let heard = |node: &u32| self.cluster.as_ref().is_some_and(|it| it.is_linked(*node));
        let lag = status.lag.iter().map(|(node, lag)| (narrow(*node), *lag));
        Ok(GroupStatus {
            leader,
            voters: status.voters.iter().copied().map(narrow).collect(),
            is_changing: status.is_changing,
            learners: status.learners.iter().copied().map(narrow).collect(),
            lag: lag.filter(|(node, _)| heard(node)).collect(),
        })
    }

    async fn reconfigure(
        &self,
        as_of: u64,
        partition: PartitionId,
        change: Reconfiguration,
    ) -> Result<(), RpcError> {
        self.check_fencing_token(as_of, partition)?;
        let raft = self.leading_raft(partition)?;
        let done = match change {
            Reconfiguration::AddLearner(node) => raft.add_learner(u64::from(node)).await,
            Reconfiguration::RemoveLearner(node) => raft.remove_learner(u64::from(node)).await,
            Reconfiguration::ChangeVoters(voters) => {
                let voters = voters.into_iter().map(u64::from).collect();
                self.check_export_backlog(partition, &raft, &voters)?;
                raft.change_members(voters).await
            }
            Reconfiguration::TransferLeader(node) => raft.transfer_leader(u64::from(node)).await,
        };
        done.map_err(|error| RpcError::refused(error.to_string()))
    }

    /// Fences a reconfiguration that is based on an older configuration than this node has seen.
    fn check_fencing_token(&self, as_of: u64, partition: PartitionId) -> Result<(), RpcError> {
        let known = self.config().map_or(0, |config| config.version);
        let mut seen = self.control.seen.lock();
        let newest = seen.entry(partition).or_default();
        *newest = (*newest).max(known);
        if as_of < *newest {
            let reason = format!("configuration version {as_of} is stale; the newest is {newest}");
            return Err(RpcError::refused(reason));
        }
        *newest = as_of;
        Ok(())
    }

    /// Routes a management request to the coordinator.
    pub(super) async fn manage(self: &Arc<Self>, request: ManageRequest) -> ManageResult {
        let Some(cluster) = &self.cluster else { return self.manage_standalone(request) };
        let mut leaders = cluster.view.leaders();
        let found = async {
            loop {
                let leader = leaders.borrow_and_update().get(&METADATA_PARTITION).copied();
                if let Some(leader) = leader {
                    return leader.node;
                }
                if leaders.changed().await.is_err() {
                    std::future::pending::<()>().await;
                }
            }
        };
        let Ok(leader) = tokio::time::timeout(COORDINATOR_WAIT, found).await else {
            return self.without_coordinator(&request);
        };
        if self.layout.node_id == Some(leader) {
            return self.coordinate(request).await;
        }
        call(cluster, leader, &NodeRequest::Manage(request), COORDINATOR_TIMEOUT).await?
    }

    /// Without a coordinator, only the last known configuration can be served.
    fn without_coordinator(&self, request: &ManageRequest) -> ManageResult {
        match (request, self.config()) {
            (ManageRequest::Cluster, Some(config)) => Ok(skep_cluster::cluster_view(&config, None)),
            _ => Err(Refusal::unavailable(
                "the metadata group has no leader: a quorum of its brokers is not connected; \
                 bring one back, or see `skep recover --dry-run` if they are lost for good",
            )),
        }
    }
}

fn narrow(node: u64) -> u32 {
    u32::try_from(node).unwrap_or(u32::MAX)
}

/// Routes the metadata group's Raft messages to the replica as soon as it is open.
async fn attach(group: MetadataGroup, cluster: Weak<Cluster>) {
    let mut opened = group.replica();
    let Ok(replica) = opened.wait_for(Option::is_some).await.map(|it| it.clone()) else { return };
    if let (Some(replica), Some(cluster)) = (replica, cluster.upgrade()) {
        cluster.add_replica(METADATA_PARTITION, replica);
    }
}

/// Triggers a status broadcast when this node becomes or stops being the coordinator.
async fn broadcast_leadership(group: MetadataGroup, registry: Weak<ReplicaRegistry>) {
    let mut leading = group.leading();
    while leading.changed().await.is_ok() {
        let Some(registry) = registry.upgrade() else { return };
        registry.notify_changed();
    }
}
