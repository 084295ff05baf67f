//! Stores the new addresses of brokers that have moved, so that gateways and later starts find them.

use std::sync::Weak;

use skep_broker_api::{ClusterConfig, NodeName};
use skep_cluster::{Cluster, MetadataGroup};

use crate::limits::ADDRESS_UPDATE_POLL;

/// Runs on each member of the metadata group, until the configuration has the addresses of this broker's `--peers`.
pub(super) async fn run(group: MetadataGroup, cluster: Weak<Cluster>) {
    loop {
        let Some(cluster) = cluster.upgrade() else { return };
        let Some(config) = cluster.config() else { return };
        let differs = |(id, address): &(&u32, &String)| {
            config.brokers.get(id).is_some_and(|broker| broker.address != **address)
        };
        let moved: Vec<_> = cluster.parts.peers.iter().filter(differs).collect();
        if moved.is_empty() {
            return;
        }
        // Flags may be outdated, so the broker has to advertise the address itself.
        let advertised = |id: u32| match cluster.link(NodeName::Broker(id)) {
            Some(link) => Some(link.peer.address.clone()),
            None => {
                (cluster.parts.name == NodeName::Broker(id)).then(|| cluster.parts.address.clone())
            }
        };
        let mut next = ClusterConfig::next(&config);
        for (id, address) in
            moved.into_iter().filter(|(id, it)| advertised(**id).as_ref() == Some(*it))
        {
            next.brokers.entry(*id).and_modify(|broker| broker.address.clone_from(address));
        }
        drop(cluster);
        if group.is_leading() && next.brokers != config.brokers && group.propose(next).await.is_ok()
        {
            tracing::info!("stored the new addresses of brokers");
        }
        tokio::time::sleep(ADDRESS_UPDATE_POLL).await;
    }
}
