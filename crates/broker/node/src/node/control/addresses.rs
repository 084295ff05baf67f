//! Stores the new addresses of brokers that have moved, so that gateways and later starts find them.

use std::sync::Weak;

use skep_broker_api::{ClusterConfig, NodeName};
use skep_cluster::{Cluster, MetadataGroup};

use crate::limits::ADDRESS_UPDATE_POLL;

/// Runs on each member of the metadata group, until the configuration has the addresses of this broker's `--peers`, and
/// one for every other broker.
pub(super) async fn run(group: MetadataGroup, cluster: Weak<Cluster>) {
    loop {
        let Some(cluster) = cluster.upgrade() else { return };
        let Some(config) = cluster.config() else { return };
        let (mut next, mut is_settled) = (ClusterConfig::next(&config), true);
        for (id, broker) in &mut next.brokers {
            let configured = cluster.parts.peers.get(id).filter(|it| **it != broker.address);
            let is_former = cluster.former_addresses.has(*id, &broker.address);
            let advertised = advertised(&cluster, *id);
            let is_confirmed = advertised.as_ref() == Some(&broker.address);
            let is_unknown = broker.address.is_empty() || is_former && !is_confirmed;
            is_settled &= configured.is_none() && !is_unknown;
            if is_unknown {
                // Also for a broker that is down: in a copy of a cluster, its stored address leads to the original.
                broker.address = advertised.or(configured.cloned()).unwrap_or_default();
            } else if let Some(address) = configured.filter(|it| advertised.as_ref() == Some(it)) {
                // Flags may be outdated, so the broker has to advertise the address itself.
                broker.address.clone_from(address);
            }
        }
        drop(cluster);
        if is_settled {
            return;
        }
        if group.is_leading() && next.brokers != config.brokers && group.propose(next).await.is_ok()
        {
            tracing::info!("stored the new addresses of brokers");
        }
        tokio::time::sleep(ADDRESS_UPDATE_POLL).await;
    }
}

fn advertised(cluster: &Cluster, id: u32) -> Option<String> {
    let name = NodeName::Broker(id);
    let own = || (cluster.parts.name == name).then(|| cluster.parts.address.clone());
    cluster.link(name).map(|link| link.peer.address.clone()).or_else(own)
}
