//! Keeps a fault from destroying the last complete copy of a history, which nothing could bring back (ADR 42).

use skep_protocol::PartitionId;
use skep_view::{Phase, database_name};

use crate::cluster::{NodeId, SimCluster};

/// Whether all other replicas of some partition are fetching its history, or may have to.
pub(super) fn has_last_copy(cluster: &SimCluster, id: NodeId) -> bool {
    let hooks = cluster.world().hooks();
    let unfetched = hooks.unfetched();
    let lacks = |peer: NodeId, partition: PartitionId| {
        // A snapshot that skips no record leaves no gap, and then nothing is fetched.
        let reports = cluster.view(peer).map(|view| view.reports()).unwrap_or_default();
        let is_complete = reports
            .iter()
            .filter(|it| it.partition == partition)
            .any(|it| matches!(it.phase, Phase::Searchable(_)) && !it.progress.is_incomplete);
        let has_replica = || cluster.node(peer).view.contains(&database_name(partition));
        !is_complete && (unfetched.contains(&(peer, partition)) || !has_replica())
    };
    // This node may have purged the log that such a peer needs.
    let is_behind = |peer, partition| {
        hooks.checkpoint_index(peer, partition) < hooks.checkpoint_index(id, partition)
    };
    let is_alone = |partition| {
        let mut peers = cluster.brokers().into_iter().filter(|peer| *peer != id);
        peers.all(|peer| lacks(peer, partition) || is_behind(peer, partition))
    };
    let mut fetching = unfetched.iter().filter(|it| it.0 != id && lacks(it.0, it.1));
    cluster.config().view && fetching.any(|(_, partition)| is_alone(*partition))
}
