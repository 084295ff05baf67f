//! Binds the cluster port and starts the network tasks.

use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use skep_broker_api::BrokerError;
use skep_env::Network;
use skep_env::net::Listener;
use skep_env::net::dns::host_name;

use crate::limits::{BACKOFF_MAX, BIND_ATTEMPTS_PER_WARNING};
use crate::network::announce::{
    StreamAnnouncer, broadcast_config, broadcast_status, resend_subscriptions, watch_leaders,
};
use crate::network::dial::{dial_all, introduce_to_all};
use crate::network::formation::form;
use crate::network::heartbeats::send_heartbeats;
use crate::network::listen::listen;
use crate::network::node::Cluster;
use crate::network::received_config::store_configs;

/// Binds the cluster port. Retries while the host name does not resolve to a local address, as happens for a new pod.
pub async fn bind(network: &dyn Network, address: &str) -> Result<Box<dyn Listener>, BrokerError> {
    let may_pass = [ErrorKind::NotFound, ErrorKind::TimedOut, ErrorKind::AddrNotAvailable];
    let mut attempts = 0_u32;
    loop {
        let error = match network.listen(address).await {
            Ok(listener) => return Ok(listener),
            Err(error) => error,
        };
        if host_name(address).is_none() || !may_pass.contains(&error.kind()) {
            return Err(BrokerError::internal(format!(
                "cannot listen for other nodes on {address}: {error}; stop the process that uses the \
                 address, or choose another with --cluster-bind"
            )));
        }
        if attempts.is_multiple_of(BIND_ATTEMPTS_PER_WARNING) {
            tracing::warn!(
                address,
                %error,
                "waiting for this broker's name to resolve to a local address; if it never will, correct --peers \
                 or set --cluster-bind"
            );
        }
        attempts = attempts.wrapping_add(1);
        tokio::time::sleep(BACKOFF_MAX).await;
    }
}

/// Starts the listener, introduces this node to the brokers, and then starts the diallers and broadcasts.
///
/// # Errors
/// When a broker rejects this node for a reason that an operator has to resolve.
pub async fn start_network(
    cluster: &Arc<Cluster>,
    listener: Option<Box<dyn Listener>>,
    contacts: Vec<String>,
) -> Result<(), BrokerError> {
    cluster.parts.hub.listen(Arc::new(StreamAnnouncer(Arc::downgrade(cluster))));
    if let Some(listener) = listener {
        cluster.spawn(listen(cluster.clone(), listener));
    }
    let introduced = introduce_to_all(cluster).await.map_err(|refusal| refusal.reason);
    if let Some(reason) = cluster.halted().or(introduced.err()) {
        cluster.stop();
        // The port is free again when this returns.
        cluster.ended().await;
        return Err(BrokerError::internal(reason));
    }
    cluster.is_introduced.store(true, Ordering::Release);
    cluster.spawn(store_configs(cluster.clone()));
    cluster.spawn(form(cluster.clone()));
    cluster.spawn(broadcast_status(cluster.clone()));
    cluster.spawn(broadcast_config(cluster.clone()));
    cluster.spawn(resend_subscriptions(cluster.clone()));
    cluster.spawn(watch_leaders(cluster.clone()));
    if let Some(interval) = cluster.parts.heartbeat_interval {
        cluster.spawn(send_heartbeats(cluster.clone(), interval));
    }
    cluster.spawn(dial_all(cluster.clone(), contacts));
    Ok(())
}
