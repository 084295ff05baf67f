//! Stores the brokers' zones across restarts, warns of a zone that holds a quorum, and spreads the replicas of a new
//! cluster.
//!
//! A new or restored cluster starts round robin, because that is what every broker can compute from its flags, whatever
//! its release. Once all have connected, the coordinator spreads the replicas by an ordinary cluster change. Two brokers
//! thus never bootstrap a partition with different members.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_broker_api::{
    CLUSTER_FOLDER, ClusterConfig, METADATA_PARTITION, ManageRequest, TopologyChange, read_json,
};
use skep_cluster::{Cluster, ZoneSpread, Zones, plan};
use skep_env::{Disk, blocking, replace_file};
use skep_partition::metrics::metric_value;

use crate::limits::ZONE_BOOTSTRAP_POLL;
use crate::node::NodeState;

/// Name of the file in the cluster folder. It exists only once a broker has named a zone.
const FILE_NAME: &str = "zones.json";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct StoredZones {
    brokers: Zones,
    /// The cluster is new, and its replicas may still have to be spread.
    is_bootstrapping: bool,
}

struct Watcher {
    disk: Arc<dyn Disk>,
    folder: PathBuf,
    stored: StoredZones,
    is_bootstrapping: bool,
    /// The change that this node has started to spread the replicas.
    change: Option<u64>,
    warned: Vec<String>,
}

/// Restores the known zones of a broker and starts to watch them. It must precede the replica of the metadata group,
/// whose empty log marks a new cluster.
pub(super) fn start(inner: &Arc<NodeState>, cluster: &Cluster) {
    let replicas = inner.replicas.lock();
    let (Some(replicas), Some(node)) = (replicas.as_ref(), inner.layout.node_id) else { return };
    let data = &replicas.parts.data;
    let (disk, folder) = (data.disk.clone(), data.folder.join(CLUSTER_FOLDER));
    let stored = read_json(&*disk, &folder.join(FILE_NAME)).map(Option::unwrap_or_default);
    let stored = stored.unwrap_or_else(|error| {
        tracing::warn!(%error, file = FILE_NAME, "cannot read the stored zones; brokers name them again when they connect");
        StoredZones::default()
    });
    cluster.zones.send_modify(|zones| {
        for (node, zone) in &stored.brokers.0 {
            zones.0.entry(*node).or_insert_with(|| zone.clone());
        }
    });
    let may_coordinate = |it: Arc<ClusterConfig>| it.member(METADATA_PARTITION, node).is_some();
    let is_first = |it: &Arc<ClusterConfig>| {
        it.version == 1 || data.incarnation.stored().claim.is_as_restored(it)
    };
    let is_new = data.stream(METADATA_PARTITION).last_index().is_none()
        && cluster.config().filter(is_first).is_some_and(may_coordinate);
    let is_bootstrapping = is_new || stored.is_bootstrapping;
    let watcher =
        Watcher { disk, folder, stored, is_bootstrapping, change: None, warned: Vec::new() };
    cluster.spawn(watcher.run(Arc::downgrade(inner)));
}

impl Watcher {
    async fn run(mut self, inner: Weak<NodeState>) {
        let Some(cluster) = inner.upgrade().and_then(|inner| inner.cluster.clone()) else { return };
        let (mut configs, mut named) = (cluster.parts.known.subscribe(), cluster.zones.subscribe());
        loop {
            named.borrow_and_update();
            let config = configs.borrow_and_update().clone();
            let zones = cluster.known_zones();
            if let Some(config) = config {
                let Some(inner) = inner.upgrade() else { return };
                self.bootstrap(&inner, &cluster, &config, &zones).await;
                if zones.are_used() || self.stored != StoredZones::default() {
                    self.report(inner.layout.node_id, &config, &zones);
                    self.store(&zones);
                }
            }
            let polls = self.is_bootstrapping && zones.are_used();
            tokio::select! {
                biased;
                changed = configs.changed() => if changed.is_err() { return },
                changed = named.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(ZONE_BOOTSTRAP_POLL), if polls => {}
            }
        }
    }

    /// Takes the next step of spreading a new cluster.
    async fn bootstrap(
        &mut self,
        inner: &Arc<NodeState>,
        cluster: &Cluster,
        config: &ClusterConfig,
        zones: &Zones,
    ) {
        let ended = config.last.as_ref().map(|change| change.id);
        // The change has only moved priorities, so move the leaders too.
        if self.change.take_if(|id| ended >= Some(*id)).is_some()
            && let Err(refusal) = inner.manage(ManageRequest::Rebalance).await
        {
            tracing::warn!(%refusal, "cannot balance the leaders; use POST /actuator/rebalance");
        }
        self.is_bootstrapping &= config.pending.is_none() && ended.is_none();
        let nodes: Vec<u32> = config.brokers.keys().copied().collect();
        let is_up = |node: &u32| {
            zones.0.contains_key(node)
                && (Some(*node) == inner.layout.node_id || cluster.is_linked(*node))
        };
        if !self.is_bootstrapping || !nodes.iter().all(is_up) {
            return;
        }
        let wanted = TopologyChange::SAME_SHAPE;
        self.is_bootstrapping = ZoneSpread::new(zones, &nodes, 1).is_constraining()
            && plan(config, &wanted, zones).is_ok_and(|plan| !plan.operations.is_empty());
        // Only on the coordinator: a forwarded request could reach a release that ignores zones.
        let request = ManageRequest::Change { wanted, dry_run: false, force: false };
        if self.is_bootstrapping
            && let Ok(planned) = inner.coordinate(request).await
        {
            self.change = planned["changeId"].as_u64();
            tracing::info!(
                change = self.change,
                "spreading the replicas of the new cluster across zones"
            );
        }
    }

    fn report(&mut self, node: Option<u32>, config: &ClusterConfig, zones: &Zones) {
        let critical: BTreeSet<_> = zones.critical(config).into_values().flatten().collect();
        metrics::gauge!("skep_zone_critical_partitions").set(metric_value(critical.len() as u64));
        // Only members of the metadata group know whether the replicas are about to be spread.
        let may_coordinate = node.is_some_and(|it| config.member(METADATA_PARTITION, it).is_some());
        if !may_coordinate || self.is_bootstrapping || config.pending.is_some() {
            return;
        }
        let warnings = zones.warnings(config);
        for warning in warnings.iter().filter(|warning| !self.warned.contains(warning)) {
            tracing::warn!("{warning}");
        }
        self.warned = warnings;
    }

    fn store(&mut self, zones: &Zones) {
        let next = StoredZones { brokers: zones.clone(), is_bootstrapping: self.is_bootstrapping };
        if next == self.stored {
            return;
        }
        let bytes = serde_json::to_vec(&next).map_err(std::io::Error::from);
        match bytes.and_then(|bytes| {
            blocking(|| replace_file(&*self.disk, &self.folder, FILE_NAME, &bytes))
        }) {
            Ok(()) => self.stored = next,
            Err(error) => tracing::warn!(%error, "cannot store the zones of the brokers"),
        }
    }
}

impl NodeState {
    /// The zones as this node knows them; none outside a cluster.
    pub(crate) fn zones(&self) -> Zones {
        self.cluster.as_ref().map(|cluster| cluster.known_zones()).unwrap_or_default()
    }

    /// The response of `GET /actuator/zones`. It needs no coordinator, which may be lost with a zone.
    pub(crate) fn zone_report(&self) -> Value {
        match self.config() {
            Some(config) => self.zones().report(&config),
            None => json!({ "zones": [], "warnings": [] }),
        }
    }
}
