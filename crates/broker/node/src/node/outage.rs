//! Explains why the cluster does not serve its data, with the remedy.

use skep_backup::LocalDocuments;
use skep_broker_api::ClusterConfig;
use skep_cluster::{Cluster, ProgressRecord};
use skep_protocol::PartitionId;

use crate::node::{NodeState, RunningNode};

impl RunningNode {
    /// Identifies the cluster's incarnation; `None` until this node has one. Log positions of different incarnations are
    /// not comparable.
    #[must_use]
    pub fn incarnation(&self) -> Option<u64> {
        self.0.local.id()
    }

    /// Why acknowledged data may not be served, as this node sees it; empty if all of it is.
    #[must_use]
    pub fn outages(&self) -> Vec<String> {
        let stranded = self
            .0
            .stranded_documents(self.0.current_config().is_some_and(|it| it.brokers.len() > 1));
        let stores: Vec<_> = stranded.into_iter().chain(self.0.store_outages()).collect();
        let Some(cluster) = &self.0.cluster else { return stores };
        if let Some(reason) = self.0.inactive_because() {
            return vec![reason];
        }
        let mut outages = cluster.conflicts();
        outages.extend(stores);
        if self.0.progress().is_some_and(ProgressRecord::is_rolled_back) {
            outages.push(
"this broker runs on an older copy of its data folder, and its replicas do not vote until they have \
                 caught up. Start the other brokers; if too few have the later data, see `skep recover --dry-run`"
.to_owned(),
);
        }
        if let Some(config) = cluster.config() {
            let leaderless =
                (1..=config.partition_count).filter(|it| cluster.view.leader(*it).is_none());
            outages.extend(leaderless.map(|it| self.0.explain(cluster, &config, it)));
        }
        outages
    }
}

impl NodeState {
    /// Why documents in this broker's folder are not served and backed up, given whether there are other brokers.
    pub(super) fn stranded_documents(&self, has_peers: bool) -> Option<String> {
        let local = self.replicas.lock().as_ref()?.parts.config.backups.local_documents.clone()?;
        let (cause, folder) = match local {
            LocalDocuments::Served(folder) if has_peers && LocalDocuments::exist_in(&folder) => {
                ("other brokers can neither serve nor back up", folder)
            }
            LocalDocuments::Served(_) => return None,
            LocalDocuments::Unserved(folder) => ("the configured store lacks", folder),
            LocalDocuments::Unchecked(folder, error) => {
                return Some(format!(
                    "cannot check that the configured store has the documents in {}: {error}; repair that and restart. If they \
                     were copied, delete the folder first",
                    folder.display()
                ));
            }
        };
        Some(format!(
            "{cause} the documents in {}; move its contents to the store of --documents-url or --documents-dir, which all \
             nodes must share, and restart",
            folder.display()
        ))
    }
    /// Why this broker runs no replicas.
    pub(super) fn inactive_because(&self) -> Option<String> {
        let (cluster, node) = (self.cluster.as_ref()?, self.layout.node_id?);
        let forcing = || {
            let reason = self.control.last_error.lock().clone();
            reason.unwrap_or_else(|| "a forced reconfiguration is in progress".to_owned())
        };
        cluster
            .halted()
            .or_else(|| cluster.waiting_for_formation())
            .or_else(|| self.local.stored().awaits_plan(node).then(forcing))
    }

    /// Whether this broker's replica has lost its data, and has no leader to recover it from.
    pub(super) fn awaits_recovery(&self, partition: PartitionId) -> bool {
        let Some(cluster) = &self.cluster else { return false };
        let raft = self.registry.get(partition).and_then(|member| member.raft());
        cluster.view.leader(partition).is_none() && raft.is_none_or(|raft| !raft.may_vote())
    }

    /// Why a partition has no leader for this node, if that leader may be behind a broken link.
    pub(super) fn cut_off_partition(&self) -> Option<String> {
        let (cluster, broken) = (self.cluster.as_ref()?, self.broken_links());
        let config = cluster.config()?;
        let is_cut_off = |id: &PartitionId| {
            cluster.view.leader(*id).is_none()
                && config.members(*id).iter().any(|it| broken.contains(&it.node))
        };
        (1..=config.partition_count).find(is_cut_off).map(|it| self.explain(cluster, &config, it))
    }

    fn explain(&self, cluster: &Cluster, config: &ClusterConfig, partition: PartitionId) -> String {
        let members = config.members(partition);
        let is_away = |id: &u32| self.layout.node_id != Some(*id) && !cluster.is_linked(*id);
        let away: Vec<u32> = members.iter().map(|member| member.node).filter(is_away).collect();
        // Nothing is known about the data of a replica that starts or stops.
        let raft = self.registry.get(partition).and_then(|member| member.raft());
        let is_empty = raft.is_some_and(|raft| !raft.may_vote());
        let mut text = format!("partition {partition} has no leader");
        if is_empty {
            text += ", and this broker's replica has no complete data and does not vote";
        }
        let broken = self.broken_links();
        if away.iter().any(|it| broken.contains(it)) {
            return text
                + &format!(
                    " that this node can reach. Repair the network between it and the brokers {broken:?}"
                );
        }
        if !away.is_empty() {
            text += &format!(". Start the brokers {away:?}");
        }
        text + match members.len() {
            1 => ". If its only replica is lost, stop all brokers and run `skep restore` on each",
            _ => {
                ". If half or more of its replicas are lost for good, `skep recover --dry-run` shows how the others \
                 can continue; otherwise restore a backup with `skep restore`"
            }
        }
    }
}
