//! Keeps a fault from destroying the last complete copy of a history, which nothing could bring back (ADR 42).

use skep_protocol::PartitionId;
use skep_view::{Phase, database_name};

use crate::cluster::{NodeId, SimCluster};

/// Whether all other replicas of some partition still have to fetch its history.
pub(super) fn has_last_copy(cluster: &SimCluster, id: NodeId) -> bool {
    let unfetched = cluster.world().hooks().unfetched();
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
    let peers = || cluster.brokers().into_iter().filter(move |peer| *peer != id);
    let mut partitions =
        unfetched.iter().filter(|(node, _)| *node != id).map(|(_, partition)| *partition);
    cluster.config().view && partitions.any(|partition| peers().all(|peer| lacks(peer, partition)))
}
