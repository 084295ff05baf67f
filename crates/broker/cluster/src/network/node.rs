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
use tokio::sync::Notify;

use crate::features::Features;
use crate::incarnation::LocalIncarnation;
use crate::metadata::{KnownConfig, Zones};
use crate::network::ReplicaReceiver;
use crate::network::formation::Unlinked;
use crate::network::frame::{
    Frame, FrameKind, Hello, NodeStatus, PROTOCOL_VERSION, PROTOCOL_VERSION_MIN, Purpose,
    ReplicaState,
};
use crate::network::link::{Link, Reply, SendError, name_of};
use crate::network::metrics::LINKS;
use crate::network::tasks::NodeTasks;
use crate::network::view::ClusterView;
use crate::protection::ProtectionRecord;

/// What a node of a cluster is made of.
pub struct ClusterParts {
    /// This node.
    pub name: NodeName,
    /// The cluster id.
    pub cluster_id: String,
    /// Random number of this process.
    pub incarnation: u64,
    /// The cluster's incarnation.
    pub local: Arc<LocalIncarnation>,
    /// The addresses of `--peers`, which may be newer than those of the configuration.
    pub peers: BTreeMap<u32, String>,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// The node's source of randomness.
    pub random: Arc<dyn Random>,
    /// Where brokers dial this node; empty for gateways.
    pub address: String,
    /// Where clients reach it.
    pub client_address: String,
    /// Its failure domain.
    pub zone: Option<Zone>,
    /// Opens and accepts connections.
    pub network: Arc<dyn Network>,
    /// A link that is silent for this long is broken.
    pub link_silence: Duration,
    /// The newest cluster configuration that it knows.
    pub known: KnownConfig,
    /// This node's copy of the feature level.
    pub features: Arc<Features>,
    /// The access control that the cluster has run with.
    pub protection: Arc<ProtectionRecord>,
    /// The replicas on this node.
    pub members: Arc<ReplicaRegistry>,
    /// The node's job streams and long polls.
    pub hub: Arc<JobHub>,
    /// Present when this node was started for chaos.
    pub faults: Option<Arc<FaultPoints>>,
}

/// Answers questions of operators that other nodes pass on.
pub(crate) type ManageHandler =
    Box<dyn Fn(Bytes) -> BoxFuture<'static, Result<Bytes, RpcError>> + Send + Sync>;

/// Says what this node does for the metadata group, when it does anything.
pub(crate) type MetadataStatusSource = Box<dyn Fn() -> Option<ReplicaState> + Send + Sync>;

/// The links and the knowledge of one node.
pub struct Cluster {
    /// What it was started with.
    pub parts: ClusterParts,
    /// The connected brokers and the partition leaders.
    pub view: ClusterView,
    /// The zone that each broker named last, also of those that are down.
    pub zones: watch::Sender<Zones>,
    pub(super) unlinked: Unlinked,
    links: RwLock<BTreeMap<NodeName, Arc<Link>>>,
    /// Replicas that take messages of the replication.
    replicas: RwLock<BTreeMap<PartitionId, Arc<dyn ReplicaReceiver>>>,
    pub(super) manage: OnceLock<ManageHandler>,
    metadata: OnceLock<MetadataStatusSource>,
    /// Addresses that nodes have told about themselves.
    told: Mutex<BTreeMap<u32, String>>,
    /// Wakes who dials a broker: it has introduced itself.
    wakes: Mutex<BTreeMap<u32, Arc<Notify>>>,
    sequence: AtomicU64,
    /// Whether a link was ever up: until then a refusal is for the operator.
    pub(super) was_linked: AtomicBool,
    failed: watch::Sender<Option<String>>,
    tasks: NodeTasks,
}

impl Cluster {
    /// A node without links; [`start_network`](crate::start_network) connects it.
    pub fn new(parts: ClusterParts) -> Arc<Self> {
        let cluster = Arc::new(Self {
            view: ClusterView::new(),
            zones: watch::Sender::new(Zones::default()),
            unlinked: Unlinked::default(),
            links: RwLock::default(),
            replicas: RwLock::default(),
            manage: OnceLock::new(),
            metadata: OnceLock::new(),
            told: Mutex::default(),
            wakes: Mutex::default(),
            sequence: AtomicU64::new(0),
            was_linked: AtomicBool::new(false),
            failed: watch::Sender::new(None),
            tasks: NodeTasks::default(),
            parts,
        });
        cluster.view.up(&cluster.hello(Purpose::Link));
        cluster.learn_zone(&cluster.hello(Purpose::Link));
        cluster
    }

    /// What this node says first.
    pub fn hello(&self, purpose: Purpose) -> Hello {
        let config = self.config();
        let (version, partition_count, replication_factor, members) =
            config.map_or((0, 0, 0, 0), |config| {
                let members = members_mark(&config);
                (config.version, config.partition_count, config.replication_factor, members)
            });
        Hello {
            protocol: PROTOCOL_VERSION,
            protocol_min: PROTOCOL_VERSION_MIN,
            version: env!("CARGO_PKG_VERSION").to_owned(),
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

    /// Ends all links and tasks.
    pub fn stop(&self) {
        self.tasks.abort();
        let links = std::mem::take(&mut *self.links.write());
        for link in links.values() {
            link.give_up("this node is stopping");
        }
    }

    /// Waits until what was stopped has ended: its port is free then.
    pub async fn ended(&self) {
        self.tasks.ended().await;
    }

    /// This node cannot go on: an operator has to act.
    pub(crate) fn fail(&self, reason: &str) {
        if !self.was_linked.load(Ordering::Acquire) {
            self.failed.send_replace(Some(reason.to_owned()));
        }
    }

    /// Stops serving at once, whatever links there are, and returns the reason.
    pub(super) fn halt(&self, reason: String) -> String {
        tracing::error!(reason, "this broker stops");
        self.failed.send_replace(Some(reason.clone()));
        self.parts.members.stop();
        self.stop();
        reason
    }

    /// Why this node cannot go on.
    pub fn halted(&self) -> Option<String> {
        self.failed.borrow().clone()
    }

    /// Resolves with the reason when this node cannot go on.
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

    /// Whether a fault lets nothing pass between this node and another.
    pub(super) fn is_cut(&self, node: NodeName) -> bool {
        let faults = self.parts.faults.as_ref();
        faults.is_some_and(|faults| faults.has_messages() && faults.is_cut(&name_of(node)))
    }

    /// Whether a broker is connected.
    pub fn is_linked(&self, node: u32) -> bool {
        self.link(NodeName::Broker(node)).is_some()
    }

    /// Tells the current process of a connected broker from its earlier ones.
    pub fn incarnation_of(&self, node: u32) -> Option<u64> {
        self.link(NodeName::Broker(node)).map(|link| link.peer.incarnation)
    }

    /// All links.
    pub fn links(&self) -> Vec<Arc<Link>> {
        self.links.read().values().filter(|link| !link.is_broken()).cloned().collect()
    }

    /// Adds a link; one to an earlier or the same life of that node is given up.
    pub(crate) fn add_link(&self, link: &Arc<Link>) {
        let mut links = self.links.write();
        let before = links.insert(link.name(), link.clone());
        #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
        metrics::gauge!(LINKS).set(links.len() as f64);
        drop(links);
        if let Some(before) = before {
            before.give_up("it was replaced by a new connection");
        }
        self.was_linked.store(true, Ordering::Release);
    }

    /// Forgets a link that has broken, and what was known of the node; false when another link took its place.
    ///
    /// Both at once: a new link could come in between, and what its node says would be forgotten for as long as it
    /// lives.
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

    /// A replica takes messages of its partition from now on.
    pub fn add_replica(&self, partition: PartitionId, replica: Arc<dyn ReplicaReceiver>) {
        self.replicas.write().insert(partition, replica);
    }

    /// A replica takes no messages any more.
    pub fn remove_replica(&self, partition: PartitionId) {
        self.replicas.write().remove(&partition);
    }

    pub(super) fn replica(&self, partition: PartitionId) -> Option<Arc<dyn ReplicaReceiver>> {
        self.replicas.read().get(&partition).cloned()
    }

    pub(super) fn replicas(&self) -> Vec<Arc<dyn ReplicaReceiver>> {
        self.replicas.read().values().cloned().collect()
    }

    /// Where a broker is dialled first.
    pub fn address_of(&self, id: u32) -> Option<String> {
        self.addresses_of(id).into_iter().next()
    }

    /// Where a broker may be: at the address that it told last, else at that of `--peers` or of the configuration.
    pub(super) fn addresses_of(&self, id: u32) -> Vec<String> {
        if let Some(told) = self.told.lock().get(&id) {
            return vec![told.clone()];
        }
        let Some(stored) = self.config().and_then(|it| Some(it.brokers.get(&id)?.address.clone()))
        else {
            return Vec::new();
        };
        let configured = self.parts.peers.get(&id).filter(|it| **it != stored).cloned();
        configured.into_iter().chain([stored]).collect()
    }

    /// A broker has told where it is dialled: who dials it need not wait any longer.
    pub(super) fn introduced(&self, hello: &Hello) {
        let Some(id) = hello.name.broker() else { return };
        self.told.lock().insert(id, hello.address.clone());
        self.wake(id).notify_one();
    }

    /// Forgets what a broker told about its address: it was not there.
    pub(super) fn forget_told(&self, id: u32) {
        self.told.lock().remove(&id);
    }

    /// Lets every dialler try again at once.
    pub(super) fn wake_all(&self) {
        self.wakes.lock().values().for_each(|wake| wake.notify_one());
    }

    pub(super) fn wake(&self, id: u32) -> Arc<Notify> {
        self.wakes.lock().entry(id).or_default().clone()
    }

    /// Who answers questions of other nodes.
    pub fn on_manage(&self, handler: ManageHandler) {
        let _ = self.manage.set(handler);
    }

    /// What else is told with the replicas of partitions: that of the metadata group.
    pub fn tell_metadata(&self, told: MetadataStatusSource) {
        let _ = self.metadata.set(told);
    }

    /// What this node does for its partitions.
    pub(crate) fn status(&self) -> NodeStatus {
        let mut replicas: Vec<_> =
            self.metadata.get().and_then(|told| told()).into_iter().collect();
        self.parts.members.each(|member| {
            let (term, status) = (member.status.term(), member.status.read());
            let distributions = member.status.distributions();
            replicas.push(ReplicaState { term, status, distributions });
        });
        let sequence = self.sequence.fetch_add(1, Ordering::AcqRel) + 1;
        let level = self.parts.features.current();
        let protection = self.parts.protection.announced();
        NodeStatus { incarnation: self.parts.incarnation, sequence, replicas, level, protection }
    }

    /// Asks a node something about management.
    ///
    /// # Errors
    /// When there is no answer; it may be done all the same, unless the error says otherwise.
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

/// Tells sets of brokers apart (FNV-1a over their numbers).
fn members_mark(config: &ClusterConfig) -> u64 {
    config.brokers.keys().fold(fnv::EMPTY, |mark, id| fnv::add(mark, &id.to_le_bytes()))
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.stop();
    }
}
