//! This node in its cluster: its links, what it knows of the others, and its own part.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use skep_env::fault::FaultPoints;
use skep_env::{Clock, Network, Random, watch};
use skep_protocol::{PartitionId, fnv};
use tokio::sync::Notify;

use crate::cluster::formation::Unlinked;
use crate::cluster::frame::{
    Frame, FrameKind, Hello, NodeName, NodeStatus, PROTOCOL_VERSION, PROTOCOL_VERSION_MIN, Purpose,
    ReplicaState,
};
use crate::cluster::link::{Link, Reply, Unsent, name_of};
use crate::cluster::tasks::NodeTasks;
use crate::cluster::view::View;
use crate::cluster::{NoAnswer, ReplicaReceiver, metrics as names};
use crate::features::Features;
use crate::incarnation::LocalIncarnation;
use crate::jobs::JobHub;
use crate::metadata::{ClusterConfig, KnownConfig, Zone, Zones};
use crate::node::Members;
use crate::protection::ProtectionRecord;

/// What a node of a cluster is made of.
pub(crate) struct ClusterParts {
    pub(crate) name: NodeName,
    pub(crate) cluster_id: String,
    /// Random number of this process.
    pub(crate) incarnation: u64,
    /// The cluster's incarnation.
    pub(crate) local: Arc<LocalIncarnation>,
    /// The addresses of `--peers`, which may be newer than those of the configuration.
    pub(crate) peers: BTreeMap<u32, String>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) random: Arc<dyn Random>,
    /// Where brokers dial this node; empty for gateways.
    pub(crate) address: String,
    pub(crate) client_address: String,
    pub(crate) zone: Option<Zone>,
    pub(crate) network: Arc<dyn Network>,
    /// A link that is silent for this long is broken.
    pub(crate) link_silence: Duration,
    pub(crate) known: KnownConfig,
    pub(crate) features: Arc<Features>,
    pub(crate) protection: Arc<ProtectionRecord>,
    pub(crate) members: Arc<Members>,
    pub(crate) hub: Arc<JobHub>,
    /// Present when this node was started for chaos.
    pub(crate) faults: Option<Arc<FaultPoints>>,
}

/// Answers questions of operators that other nodes pass on.
pub(crate) type ManageHandler =
    Box<dyn Fn(Bytes) -> BoxFuture<'static, Result<Bytes, NoAnswer>> + Send + Sync>;

/// Says what this node does for the metadata group, when it does anything.
pub(crate) type MetadataTold = Box<dyn Fn() -> Option<ReplicaState> + Send + Sync>;

/// The links and the knowledge of one node.
pub(crate) struct Cluster {
    pub(crate) parts: ClusterParts,
    pub(crate) view: View,
    /// The zone that each broker named last, also of those that are down.
    pub(crate) zones: watch::Sender<Zones>,
    pub(super) unlinked: Unlinked,
    links: RwLock<BTreeMap<NodeName, Arc<Link>>>,
    /// Replicas that take messages of the replication.
    replicas: RwLock<BTreeMap<PartitionId, Arc<dyn ReplicaReceiver>>>,
    pub(super) manage: OnceLock<ManageHandler>,
    metadata: OnceLock<MetadataTold>,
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
    pub(crate) fn new(parts: ClusterParts) -> Arc<Self> {
        let cluster = Arc::new(Self {
            view: View::new(),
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
    pub(crate) fn hello(&self, purpose: Purpose) -> Hello {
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
    pub(crate) fn config(&self) -> Option<Arc<ClusterConfig>> {
        self.parts.known.current()
    }

    /// Starts a task that ends with this node.
    pub(crate) fn spawn(&self, future: impl Future<Output = ()> + Send + 'static) {
        self.tasks.spawn(future);
    }

    /// Ends all links and tasks.
    pub(crate) fn stop(&self) {
        self.tasks.abort();
        let links = std::mem::take(&mut *self.links.write());
        for link in links.values() {
            link.give_up("this node is stopping");
        }
    }

    /// Waits until what was stopped has ended: its port is free then.
    pub(crate) async fn ended(&self) {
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
    pub(crate) fn halted(&self) -> Option<String> {
        self.failed.borrow().clone()
    }

    /// Resolves with the reason when this node cannot go on.
    pub(crate) fn failure(&self) -> impl Future<Output = String> + Send + use<> {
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
    pub(crate) fn link(&self, name: NodeName) -> Option<Arc<Link>> {
        self.links.read().get(&name).filter(|link| !link.is_broken()).cloned()
    }

    /// Whether a fault lets nothing pass between this node and another.
    pub(super) fn is_cut(&self, node: NodeName) -> bool {
        let faults = self.parts.faults.as_ref();
        faults.is_some_and(|faults| faults.has_messages() && faults.is_cut(&name_of(node)))
    }

    /// Whether a broker is connected.
    pub(crate) fn is_linked(&self, node: u32) -> bool {
        self.link(NodeName::Broker(node)).is_some()
    }

    /// Tells the current process of a connected broker from its earlier ones.
    pub(crate) fn incarnation_of(&self, node: u32) -> Option<u64> {
        self.link(NodeName::Broker(node)).map(|link| link.peer.incarnation)
    }

    /// All links.
    pub(crate) fn links(&self) -> Vec<Arc<Link>> {
        self.links.read().values().filter(|link| !link.is_broken()).cloned().collect()
    }

    /// Adds a link; one to an earlier or the same life of that node is given up.
    pub(crate) fn add_link(&self, link: &Arc<Link>) {
        let mut links = self.links.write();
        let before = links.insert(link.name(), link.clone());
        #[expect(clippy::cast_precision_loss, reason = "far below 2^52")]
        metrics::gauge!(names::LINKS).set(links.len() as f64);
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
            metrics::gauge!(names::LINKS).set(links.len() as f64);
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
    pub(crate) fn add_replica(&self, partition: PartitionId, replica: Arc<dyn ReplicaReceiver>) {
        self.replicas.write().insert(partition, replica);
    }

    /// A replica takes no messages any more.
    pub(crate) fn remove_replica(&self, partition: PartitionId) {
        self.replicas.write().remove(&partition);
    }

    pub(super) fn replica(&self, partition: PartitionId) -> Option<Arc<dyn ReplicaReceiver>> {
        self.replicas.read().get(&partition).cloned()
    }

    pub(super) fn replicas(&self) -> Vec<Arc<dyn ReplicaReceiver>> {
        self.replicas.read().values().cloned().collect()
    }

    /// Where a broker is dialled first.
    pub(crate) fn address_of(&self, id: u32) -> Option<String> {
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
    pub(crate) fn on_manage(&self, handler: ManageHandler) {
        let _ = self.manage.set(handler);
    }

    /// What else is told with the replicas of partitions: that of the metadata group.
    pub(crate) fn tell_metadata(&self, told: MetadataTold) {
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
    pub(crate) async fn manage(
        &self,
        node: u32,
        document: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, NoAnswer> {
        let link = self.link(NodeName::Broker(node)).ok_or(NoAnswer::NotConnected(node))?;
        let encode = |request| Frame::Manage { request, document }.encode();
        let call = link.request(FrameKind::Manage, encode).map_err(|unsent| match unsent {
            Unsent::Broken => NoAnswer::NotConnected(node),
            Unsent::Full => NoAnswer::Busy(node),
        })?;
        match tokio::time::timeout(timeout, call.answer()).await {
            Ok(Some(Reply::Bytes(result))) => result,
            Ok(Some(Reply::Answer(_))) => {
                Err(NoAnswer::refused(format!("unexpected response from node {node}")))
            }
            Ok(None) => Err(NoAnswer::Lost(node)),
            Err(_) => Err(NoAnswer::TimedOut(node)),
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
