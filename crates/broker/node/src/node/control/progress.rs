//! Records and announces the progress of this broker's data folder, and acts on a rollback (ADR 69).

use std::sync::{Arc, Weak};

use futures::future::join_all;
use skep_broker_api::METADATA_PARTITION;
use skep_cluster::{Cluster, FolderHistory, ProgressRecord};
use skep_partition::ControlMessage;

use crate::limits::PROGRESS_INTERVAL;
use crate::node::NodeState;
use crate::node::control::broken_links::Links;
use crate::rpc::NodeRequest;

/// Runs on a broker of a cluster for as long as the node does.
pub(super) async fn run(node: Weak<NodeState>, progress: Arc<ProgressRecord>) {
    let (mut journal_bytes, mut is_failing) = (0, false);
    loop {
        let is_urgent =
            tokio::time::timeout(PROGRESS_INTERVAL, progress.changed.notified()).await.is_ok();
        let Some(node) = node.upgrade() else { return };
        let (Some(cluster), Some(id)) = (node.cluster.clone(), node.layout.node_id) else { return };
        if progress.needs_restart() {
            node.restart_replicas(&cluster, &progress).await;
        }
        let written =
            node.replicas.lock().as_ref().map(|it| it.parts.data.journal.flushed_stats().bytes);
        let has_advanced =
            written.is_some_and(|bytes| std::mem::replace(&mut journal_bytes, bytes) != bytes);
        let announce = || announce(cluster.clone(), node.control.links.clone(), id, progress.own());
        let mut stored = progress.disclose(announce).await.and(progress.flush(has_advanced));
        if stored.is_ok()
            && progress.is_catching_up()
            && node.has_caught_up(&cluster, id, &progress)
        {
            stored = progress.caught_up();
        }
        if let Some(error) = stored.as_ref().err().filter(|_| !is_failing) {
            tracing::warn!(%error, "cannot record this broker's progress; retrying");
        }
        is_failing = stored.is_err();
        if has_advanced || is_urgent {
            cluster.spawn(announce());
        }
    }
}

/// Sends a history to the connected brokers. One that misses it gets the next, and earlier releases refuse it.
async fn announce(cluster: Arc<Cluster>, links: Arc<Links>, node: u32, own: Option<FolderHistory>) {
    let Some(request) = own.map(|history| NodeRequest::Progress { node, history }) else { return };
    let brokers = cluster.links().into_iter().filter_map(|link| link.name().broker());
    join_all(brokers.map(|it| links.request(&cluster, it, &request))).await;
}

impl NodeState {
    /// Starts all replicas again, so that they recover their votes.
    async fn restart_replicas(self: &Arc<Self>, cluster: &Cluster, progress: &ProgressRecord) {
        {
            let _exclusive = self.control.replica_changes.lock().await;
            cluster.remove_replica(METADATA_PARTITION);
            self.control.stop().await;
            for replica in self.registry.all() {
                self.stop_replica(&replica, ControlMessage::Stop).await;
                self.registry.remove(replica.id);
            }
        }
        progress.restarted();
        if let Err(error) = self.reconcile().await {
            tracing::error!(%error, "cannot start the replicas again; restart this broker");
        }
    }

    /// Whether every replica that the current configuration assigns to this broker votes again.
    fn has_caught_up(&self, cluster: &Cluster, node: u32, progress: &ProgressRecord) -> bool {
        let Some(config) = cluster.config() else { return false };
        let metadata = config.member(METADATA_PARTITION, node).map(|_| METADATA_PARTITION);
        let mut groups = config.partitions_of(node).map(|(id, _)| id).chain(metadata).peekable();
        // An empty broker without replicas has needed no quorum, so it may yet meet a witness of its predecessor.
        (groups.peek().is_some() || progress.is_rolled_back())
            && groups.all(|id| self.raft(id).is_some_and(|raft| raft.may_vote()))
    }
}
