//! The operator's requests to the coordinator: scaling and rebalancing.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_broker_api::{BrokerSelection, ManageRequest, RefusalKind, TopologyChange};

use super::{Fault, Outages};
use crate::cluster::SimCluster;

/// Attempts of one request, and the pause between two of them.
const ATTEMPTS_MAX: u32 = 5;
const RETRY_PAUSE: Duration = Duration::from_millis(400);

/// The request behind a fault that scales or rebalances.
pub(super) fn request_of(fault: &Fault) -> Option<ManageRequest> {
    let (mut brokers, mut partition_count, mut factor) = (None, None, None);
    match *fault {
        Fault::Rebalance => return Some(ManageRequest::Rebalance),
        Fault::Replace { add, remove } => {
            let (add, remove) = (BTreeSet::from([add]), remove.into_iter().collect());
            brokers = Some(BrokerSelection::Other { add, remove });
        }
        Fault::RemoveBroker { node } => {
            let (add, remove) = (BTreeSet::new(), BTreeSet::from([node]));
            brokers = Some(BrokerSelection::Other { add, remove });
        }
        Fault::AddPartitions { partitions } => partition_count = Some(partitions),
        Fault::AddCopies { replication_factor } | Fault::RemoveCopies { replication_factor } => {
            factor = Some(replication_factor);
        }
        _ => return None,
    }
    let wanted = TopologyChange::Shape { brokers, partition_count, replication_factor: factor };
    Some(ManageRequest::Change { wanted, dry_run: false, force: false })
}

/// Sends a request to each running broker in turn, until one accepts it or the attempts are used up.
pub(super) async fn manage(cluster: &SimCluster, outages: &Outages, request: ManageRequest) {
    for _ in 0..ATTEMPTS_MAX {
        for node in cluster.brokers() {
            if cluster.broker(node).is_some()
                && outages.track(cluster.port(node).manage(request.clone())).await.is_ok()
            {
                return;
            }
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

/// The replication factor of a cluster in which no change is under way.
///
/// # Errors
/// The change that is, or that no broker knows.
pub(crate) async fn settled_replication_factor(cluster: &SimCluster) -> Result<u32, String> {
    let initial = cluster.config().replication_factor;
    for node in cluster.brokers().into_iter().filter(|node| cluster.broker(*node).is_some()) {
        match cluster.port(node).manage(ManageRequest::Cluster).await {
            Ok(view) => {
                if let Some(change) = view.get("pendingChange") {
                    let (next, reason) = (&change["pending"][0], &change["waitingFor"]);
                    return Err(format!("a cluster change has not completed: {next} {reason}"));
                }
                let factor = view["replicationFactor"].as_u64();
                return Ok(factor.and_then(|it| u32::try_from(it).ok()).unwrap_or(initial));
            }
            // A standalone node cannot be changed.
            Err(refusal) if refusal.kind == RefusalKind::Unsupported => return Ok(initial),
            Err(_) => {}
        }
    }
    Err("no broker knows whether a cluster change is in progress".to_owned())
}
