//! This node's handle to the cluster: its links, its view of the others and its local replicas.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use skep_broker_api::{ClusterConfig, NodeName, RpcError, Zone};
use skep_env::fault::FaultPoints;
use skep_env::{Clock, Network, Random, watch};
use skep_partition::{JobHub, ReplicaRegistry};
use skep_protocol::{PartitionId, fnv};
use skep_raft::RaftReplication;
use tokio::sync::Notify;

use crate::features::Features;
use crate::incarnation::LocalIncarnation;
use crate::metadata::{KnownConfig, Zones};
use crate::network::formation::Unlinked;
use crate::network::frame::{
    ConnectionPurpose, Frame, FrameKind, Hello, NodeStatus, PROTOCOL_VERSION, PROTOCOL_VERSION_MIN,
    ReplicaState,
};
use crate::network::link::{Link, Reply, SendError, fault_name};
use crate::network::metrics::LINKS;
use crate::network::overload::Overload;
use crate::network::received_config::PendingConfig;
use crate::network::relocation::FormerAddresses;
use crate::network::tasks::NodeTasks;
use crate::network::view::ClusterView;
use crate::progress::ProgressRecord;
use crate::protection::ProtectionRecord;

/// The settings and dependencies of a [`Cluster`].
pub struct ClusterParts {
    /// This node.
    pub name: NodeName,
    /// The cluster id.
    pub cluster_id: String,
    /// A random id of this process.
    pub incarnation: u64,
    /// The cluster's incarnation.
    pub local: Arc<LocalIncarnation>,
    /// How far the brokers' data folders have come; `None` for gateways.
    pub progress: Option<Arc<ProgressRecord>>,
    /// The addresses of `--peers`, which may be newer than those of the configuration.
    pub peers: BTreeMap<u32, String>,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// The node's source of randomness.
    pub random: Arc<dyn Random>,
    /// The address at which this broker is dialled; empty for gateways.
    pub address: String,
    /// Where clients reach it.
    pub client_address: String,
    /// Its failure domain.
    pub zone: Option<Zone>,
    /// Opens and accepts connections.
    pub network: Arc<dyn Network>,
    /// A link that is silent for this long is closed. A gateway prefers the timeout of its peer.
    pub link_silence: Duration,
    /// The interval of Raft's heartbeats; `None` for gateways.
    pub heartbeat_interval: Option<Duration>,
    /// The newest cluster configuration that it knows.
    pub known: KnownConfig,
    /// This node's copy of the feature level.
    pub features: Arc<Features>,
    /// The access control that the cluster has run with.
    pub protection: Arc<ProtectionRecord>,
    /// The replicas on this node.
    pub registry: Arc<ReplicaRegistry>,
    /// The node's job streams and long polls.
    pub hub: Arc<JobHub>,
    /// Present when this node was started for chaos.
    pub faults: Option<Arc<FaultPoints>>,
}

/// Handles the management requests of other nodes.
pub(crate) type ManageHandler =
    Box<dyn Fn(Bytes) -> BoxFuture<'static, Result<Bytes, RpcError>> + Send + Sync>;

/// Returns the status of this node's replica of the metadata group, if it has one.
pub(crate) type MetadataStatusSource = Box<dyn Fn() -> Option<ReplicaState> + Send + Sync>;

/// A node's links and its view of the cluster.
pub struct Cluster {
    /// Its settings and dependencies.
    pub parts: ClusterParts,
    /// The connected brokers and the partition leaders.
    pub view: ClusterView,
    /// The last announced zone of each broker, including those that are down.
    pub zones: watch::Sender<Zones>,
    /// The stored addresses that it must not dial.
    pub former_addresses: FormerAddresses,
    pub(super) unlinked: Unlinked,
    pub(super) overload: Overload,
    pub(super) pending_config: PendingConfig,
    links: RwLock<BTreeMap<NodeName, Arc<Link>>>,
    /// The local replicas that receive Raft messages.
    replicas: RwLock<BTreeMap<PartitionId, Arc<RaftReplication>>>,
    pub(super) manage: OnceLock<ManageHandler>,
    metadata: OnceLock<MetadataStatusSource>,
    /// The addresses that brokers have advertised in their handshakes.
    advertised: Mutex<BTreeMap<u32, String>>,
    /// Wakes the dialler of a broker that has introduced itself.
    wakes: Mutex<BTreeMap<u32, Arc<Notify>>>,
    sequence: AtomicU64,
    /// Whether the introductions at the start have ended. No broker may link before, because a later one may know that
    /// this folder was rolled back.
    pub(super) is_introduced: AtomicBool,
    /// Whether a link was ever established. Until then, a fatal rejection stops this node.
    pub(super) was_linked: AtomicBool,
    failed: watch::Sender<Option<String>>,
    tasks: NodeTasks,
}

impl Cluster {
    /// A node without links; [`start_network`](crate::start_network) connects it.
    pub fn new(parts: ClusterParts) -> Arc<Self> {
        let stored = parts.known.current().zip(parts.name.broker());
        let former = stored.map(|(config, node)| {
            FormerAddresses::of(&config, (node, &parts.address), &parts.peers)
        });
        let cluster = Arc::new(Self {
            former_addresses: former.unwrap_or_default(),
            view: ClusterView::new(),
            zones: watch::Sender::new(Zones::default()),
            unlinked: Unlinked::default(),
            overload: Overload::default(),
            pending_config: PendingConfig::default(),
            links: RwLock::default(),
            replicas: RwLock::default(),
            manage: OnceLock::new(),
            metadata: OnceLock::new(),
            advertised: Mutex::default(),
            wakes: Mutex::default(),
            sequence: AtomicU64::new(0),
            is_introduced: AtomicBool::new(false),
            was_linked: AtomicBool::new(false),
            failed: watch::Sender::new(None),
            tasks: NodeTasks::default(),
            parts,
        });
        cluster.view.up(&cluster.hello(ConnectionPurpose::Link));
        cluster.learn_zone(&cluster.hello(ConnectionPurpose::Link));
        cluster
    }

    /// This node's handshake frame.
    pub fn hello(&self, purpose: ConnectionPurpose) -> Hello {
        let config = self.config();
        let progress = self.parts.progress.as_ref().map(|it| it.announced());
        let (version, partition_count, replication_factor, members) =
            config.map_or((0, 0, 0, 0), |config| {
                let members = members_hash(&config);
                (config.version, config.partition_count, config.replication_factor, members)
            });
        Hello {
            protocol: PROTOCOL_VERSION,
            protocol_min: PROTOCOL_VERSION_MIN,
            version: skep_env::build::full_version(),
            cluster_id: self.parts.cluster_id.clone(),
            name: self.parts.name,
            incarnation: self.parts.incarnation,
            purpose,
            address: self.parts.address.clone(),
            client_address: self.parts.client_address.clone(),
            zone: self.parts.zone.clone(),
            config_version: version,
            partition_count,
            replication_factor,
            members,
            levels: self.parts.features.levels(),
            protection: self.parts.protection.announced(),
            progress: progress.unwrap_or_default(),
            link_silence: self.parts.name.broker().map(|_| self.parts.link_silence),
            destination: None,
            claim: Some(Box::new(self.parts.local.stored().claim.clone())),
        }
    }

    /// The newest configuration of the cluster that this node knows.
    pub fn config(&self) -> Option<Arc<ClusterConfig>> {
        self.parts.known.current()
    }

    /// Starts a task that ends with this node.
    pub fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(future);
    }

    /// Closes all links and aborts all tasks.
    pub fn stop(&self) {
        self.tasks.abort();
        let links = std::mem::take(&mut *self.links.write());
        for link in links.values() {
            link.close("this node is stopping");
        }
    }

    /// Waits until the aborted tasks have exited, which frees the port.
    pub async fn ended(&self) {
        self.tasks.ended().await;
    }

    /// Fails this node after a fatal rejection, unless it has ever had a link.
    pub(crate) fn fail(&self, reason: &str) {
        if !self.was_linked.load(Ordering::Acquire) {
            self.failed.send_replace(Some(reason.to_owned()));
        }
    }

    /// Stops serving at once, even if it has links, and returns the reason.
    pub(super) fn halt(&self, reason: String) -> String {
        tracing::error!(reason, "this broker stops");
        self.failed.send_replace(Some(reason.clone()));
        self.parts.registry.stop();
        self.stop();
        reason
    }

    /// The fatal failure of this node, if any.
    pub fn halted(&self) -> Option<String> {
        self.failed.borrow().clone()
    }

    /// Resolves with the reason of a fatal failure.
    pub fn failure(&self) -> impl Future<Output = String> + Send + use<> {
        let mut failed = self.failed.subscribe();
        async move {
            let reason = failed.wait_for(Option::is_some).await.ok().and_then(|it| it.clone());
            match reason {
                Some(reason) => reason,
                None => std::future::pending().await,
            }
        }
    }

    /// The link to a node.
    pub fn link(&self, name: NodeName) -> Option<Arc<Link>> {
        self.links.read().get(&name).filter(|link| !link.is_broken()).cloned()
    }

    /// Whether an injected fault blocks all traffic between this node and another.
    pub(super) fn is_cut(&self, node: NodeName) -> bool {
        let faults = self.parts.faults.as_ref();
        faults.is_some_and(|faults| faults.has_messages() && faults.is_cut(&fault_name(node)))
    }

    /// Whether a broker is connected.
    pub fn is_linked(&self, node: u32) -> bool {
        self.link(NodeName::Broker(node)).is_some()
    }

    /// Whether any broker is connected.
    pub(super) fn has_broker_link(&self) -> bool {
        self.links().iter().any(|link| link.name().broker().is_some())
    }

    /// The random id of a connected broker's process, which changes when it restarts.
    pub fn incarnation_of(&self, node: u32) -> Option<u64> {
        self.link(NodeName::Broker(node)).map(|link| link.peer.incarnation)
    }

    /// All links.
    pub fn links(&self) -> Vec<Arc<Link>> {
        self.links.read().values().filter(|link| !link.is_broken()).cloned().collect()
    }

    /// Adds a link, and closes any earlier link to the same node.
    pub(crate) fn add_link(&self, link: &Arc<Link>) {
        let mut links = self.links.write();
        let before = links.insert(link.name(), link.clone());
        #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
        metrics::gauge!(LINKS).set(links.len() as f64);
        drop(links);
        if let Some(before) = before {
            before.close("it was replaced by a new connection");
        }
        self.was_linked.store(true, Ordering::Release);
    }

    /// Removes a closed link, and its node from the view. Returns false if another link has replaced it.
    ///
    /// Both happen under one lock. Otherwise a new link could be added in between, and its node would be missing from
    /// the view for the life of that link.
    pub(crate) fn remove_link(&self, link: &Arc<Link>) -> bool {
        let mut links = self.links.write();
        let is_current = links.get(&link.name()).is_some_and(|it| Arc::ptr_eq(it, link));
        if is_current {
            links.remove(&link.name());
            self.view.lost(&link.peer);
            #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
            metrics::gauge!(LINKS).set(links.len() as f64);
        }
        is_current
    }

    /// Sends a frame to every linked node.
    pub(crate) fn send_to_all(&self, frame: &Frame) {
        for link in self.links() {
            let _ = link.send(frame);
        }
    }

    /// Routes the Raft messages of a partition to this replica.
    pub fn add_replica(&self, partition: PartitionId, replica: Arc<RaftReplication>) {
        self.replicas.write().insert(partition, replica);
    }

    /// Stops routing the Raft messages of a partition.
    pub fn remove_replica(&self, partition: PartitionId) {
        self.replicas.write().remove(&partition);
    }

    pub(super) fn replica(&self, partition: PartitionId) -> Option<Arc<RaftReplication>> {
        self.replicas.read().get(&partition).cloned()
    }

    pub(super) fn replicas(&self) -> BTreeMap<PartitionId, Arc<RaftReplication>> {
        self.replicas.read().clone()
    }

    /// The first address at which a broker is dialled.
    pub fn address_of(&self, id: u32) -> Option<String> {
        self.addresses_of(id).into_iter().next()
    }

    /// The candidate addresses of a broker: the one that it last advertised, or else those of `--peers` and of the
    /// configuration. An empty one is unknown.
    pub(super) fn addresses_of(&self, id: u32) -> Vec<String> {
        if let Some(advertised) = self.advertised.lock().get(&id) {
            return vec![advertised.clone()];
        }
        let Some(stored) = self.config().and_then(|it| Some(it.brokers.get(&id)?.address.clone()))
        else {
            return Vec::new();
        };
        let configured = self.parts.peers.get(&id).filter(|it| **it != stored).cloned();
        let stored = Some(stored).filter(|it| !it.is_empty() && !self.former_addresses.has(id, it));
        configured.into_iter().chain(stored).collect()
    }

    /// Records the address that a broker has advertised, and wakes its dialler.
    pub(super) fn introduced(&self, hello: &Hello) {
        let Some(id) = hello.name.broker() else { return };
        self.advertised.lock().insert(id, hello.address.clone());
        self.wake(id).notify_one();
    }

    /// Discards a broker's advertised address after a failed attempt, unless it has advertised another one meanwhile.
    pub(super) fn forget_advertised(&self, id: u32, failed: &str) {
        self.advertised.lock().retain(|broker, address| *broker != id || address != failed);
    }

    /// Makes every dialler retry at once.
    pub(super) fn wake_all(&self) {
        self.wakes.lock().values().for_each(|wake| wake.notify_one());
    }

    pub(super) fn wake(&self, id: u32) -> Arc<Notify> {
        self.wakes.lock().entry(id).or_default().clone()
    }

    /// Sets the handler of management requests from other nodes.
    pub fn on_manage(&self, handler: ManageHandler) {
        let _ = self.manage.set(handler);
    }

    /// Sets the source of the metadata group's status, which is broadcast with those of the partitions.
    pub fn set_metadata_status(&self, source: MetadataStatusSource) {
        let _ = self.metadata.set(source);
    }

    /// The status of this node's replicas, with the next sequence number.
    pub(crate) fn status(&self) -> NodeStatus {
        let mut replicas: Vec<_> =
            self.metadata.get().and_then(|source| source()).into_iter().collect();
        self.parts.registry.each(|member| {
            let (term, status) = (member.status.term(), member.status.read());
            let distributions = member.status.distributions();
            replicas.push(ReplicaState { term, status, distributions });
        });
        let sequence = self.sequence.fetch_add(1, Ordering::AcqRel) + 1;
        let level = self.parts.features.current();
        let protection = self.parts.protection.announced();
        NodeStatus { incarnation: self.parts.incarnation, sequence, replicas, level, protection }
    }

    /// Sends a management request to a broker.
    ///
    /// # Errors
    /// When there is no response. The request may still have taken effect, unless the error says otherwise.
    pub async fn manage(
        &self,
        node: u32,
        document: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, RpcError> {
        let link = self.link(NodeName::Broker(node)).ok_or(RpcError::NotConnected(node))?;
        let encode = |request| Frame::Manage { request, document }.encode();
        let call = link.request(FrameKind::Manage, encode).map_err(|unsent| match unsent {
            SendError::Broken => RpcError::NotConnected(node),
            SendError::Full => RpcError::Busy(node),
        })?;
        match tokio::time::timeout(timeout, call.answer()).await {
            Ok(Some(Reply::Bytes(result))) => result,
            Ok(Some(Reply::Answer(_))) => {
                Err(RpcError::refused(format!("unexpected response from node {node}")))
            }
            Ok(None) => Err(RpcError::Lost(node)),
            Err(_) => Err(RpcError::TimedOut(node)),
        }
    }
}

/// An FNV-1a hash of the broker ids.
fn members_hash(config: &ClusterConfig) -> u64 {
    config.brokers.keys().fold(fnv::EMPTY, |mark, id| fnv::add(mark, &id.to_le_bytes()))
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.stop();
    }
}
