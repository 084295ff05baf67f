//! Outbound connections.
//!
//! A broker dials the brokers with higher ids, and only introduces itself to the others, which then dial it. A gateway
//! dials all brokers. So does a removed broker: the others no longer dial it, but it may still have clients. A broker
//! that missed its removal detects it when a peer with a newer configuration does not dial back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_broker_api::NodeName;
use skep_env::net::dns::host_name;
use tokio::time::{sleep, timeout};

use crate::limits::{BACKOFF_MAX, BACKOFF_MIN, INTRODUCTION_WAIT, INTRODUCTIONS_IGNORED_MAX};
use crate::network::frame::{ConnectionPurpose, Destination, HandshakeRejection, Hello};
use crate::network::handshake::{HandshakeError, confirm, introduce};
use crate::network::metrics::REFUSED;
use crate::network::node::Cluster;

/// Runs a dialler for every broker of the configuration, and for every contact address.
pub(super) async fn dial_all(cluster: Arc<Cluster>, contacts: Vec<String>) {
    for contact in contacts {
        let dialling = cluster.clone();
        cluster.spawn(async move { keep_contact(dialling, contact).await });
    }
    let mut configs = cluster.parts.known.subscribe();
    let mut dialled = BTreeSet::new();
    loop {
        let config = configs.borrow_and_update().clone();
        let wanted: BTreeSet<u32> = config
            .map_or_else(|| dialled.clone(), |config| config.brokers.keys().copied().collect());
        dialled.retain(|id| wanted.contains(id));
        for id in wanted {
            if cluster.parts.name != NodeName::Broker(id) && dialled.insert(id) {
                let dialling = cluster.clone();
                cluster.spawn(async move { keep_linked(dialling, id).await });
            }
        }
        if configs.changed().await.is_err() {
            return;
        }
    }
}

/// Keeps a link to a broker for as long as it is in the configuration.
async fn keep_linked(cluster: Arc<Cluster>, id: u32) {
    let wake = cluster.wake(id);
    let mut attempts = Backoff::default();
    // Introductions in a row after which a broker with a newer configuration did not dial back.
    let mut ignored = 0;
    // Failed attempts select the next address.
    let mut address_index = 0_usize;
    let is_known = |config: &Option<Arc<skep_broker_api::ClusterConfig>>| {
        // A gateway has no configuration while it changes its incarnation.
        config.as_ref().is_none_or(|config| config.brokers.contains_key(&id))
    };
    while is_known(&cluster.config()) {
        if let Some(link) = cluster.link(NodeName::Broker(id)) {
            link.broken().await;
            (attempts, ignored) = (Backoff::default(), 0);
        } else if let addresses @ [_, ..] = cluster.addresses_of(id).as_slice() {
            let address = &addresses[address_index % addresses.len()];
            let is_dialled = is_dialled(&cluster) && ignored < INTRODUCTIONS_IGNORED_MAX;
            let purpose = purpose(cluster.parts.name, is_dialled, id);
            let result = attempt(&cluster, address, Some(id), purpose).await;
            let result = result.map_err(|error| match error {
                // One of the two addresses is outdated, and any node may have it by now, so a rejection is not fatal.
                HandshakeError::Refused(refusal) if addresses.len() > 1 => {
                    HandshakeError::Refused(HandshakeRejection { fatal: false, ..refusal })
                }
                error => error,
            });
            let version = cluster.config().map_or(0, |config| config.version);
            let is_newer = result.as_ref().is_ok_and(|theirs| theirs.config_version > version);
            ignored = if is_newer { ignored + 1 } else { 0 };
            if matches!(result, Err(HandshakeError::Unreachable(_) | HandshakeError::Refused(_))) {
                // An advertised address is the only candidate, and takes no turn from the others.
                address_index = address_index.wrapping_add(usize::from(addresses.len() > 1));
                cluster.forget_advertised(id, address);
                cluster.forget_claim(id);
            }
            attempts.note(&cluster, address, result);
        }
        tokio::select! {
            biased;
            () = wake.notified() => {}
            () = sleep(attempts.pause()) => {}
        }
    }
}

/// Keeps a link to whichever node is at an address.
async fn keep_contact(cluster: Arc<Cluster>, address: String) {
    let mut attempts = Backoff::default();
    let mut known = None;
    loop {
        if let Some(link) = known.and_then(|name| cluster.link(name)) {
            link.broken().await;
            attempts = Backoff::default();
        } else {
            let result = attempt(&cluster, &address, None, ConnectionPurpose::Link).await;
            if let Ok(theirs) = &result {
                known = Some(theirs.name);
            }
            attempts.note(&cluster, &address, result);
        }
        sleep(attempts.pause()).await;
    }
}

/// One connection attempt. If it establishes a link, it returns only after that link has closed.
async fn attempt(
    cluster: &Arc<Cluster>,
    address: &str,
    expected: Option<u32>,
    purpose: ConnectionPurpose,
) -> Result<Hello, HandshakeError> {
    let unreachable = |error: std::io::Error| HandshakeError::Unreachable(error.to_string());
    if expected.is_some_and(|id| cluster.is_cut(NodeName::Broker(id))) {
        return Err(cut());
    }
    let mut connection = cluster.parts.network.connect(address).await.map_err(unreachable)?;
    let mine = hello_to(cluster, purpose, address, expected);
    let theirs = introduce(&mut connection, &mine).await?;
    check_expected(&theirs, expected, address)?;
    let name = theirs.name;
    if cluster.is_cut(name) {
        return Err(cut());
    }
    cluster
        .check_claim(&mine, &theirs, expected.is_some())
        .map_err(HandshakeError::OtherIncarnation)?;
    // Not fatal for this node: it is the peer that has to stop.
    let refused = |refusal| HandshakeError::Refused(HandshakeRejection { fatal: false, ..refusal });
    cluster.admit_level(&theirs).map_err(refused)?;
    if purpose == ConnectionPurpose::Introduction || cluster.link(name).is_some() {
        return Ok(theirs);
    }
    let (link, mut connection) = cluster.begin_link(theirs.clone(), connection).await?;
    if let Err(error) = confirm(&mut connection).await {
        cluster.abandon(&link);
        return Err(error);
    }
    cluster.run_link(link, connection, Vec::new()).await;
    Ok(theirs)
}

fn hello_to(
    cluster: &Cluster,
    purpose: ConnectionPurpose,
    address: &str,
    node: Option<u32>,
) -> Hello {
    let destination = Some(Destination { address: address.to_owned(), node });
    Hello { destination, ..cluster.hello(purpose) }
}

fn cut() -> HandshakeError {
    HandshakeError::Unreachable("blocked by an injected fault".to_owned())
}

/// Whether other brokers dial this node: it is a broker, and not known to be removed.
fn is_dialled(cluster: &Cluster) -> bool {
    let Some(mine) = cluster.parts.name.broker() else { return false };
    cluster.config().is_none_or(|config| config.brokers.contains_key(&mine))
}

/// Between two members, the one with the lower id opens the link. Any other node always opens it.
fn purpose(name: NodeName, is_dialled: bool, theirs: u32) -> ConnectionPurpose {
    match name {
        NodeName::Broker(mine) if is_dialled && theirs < mine => ConnectionPurpose::Introduction,
        _ => ConnectionPurpose::Link,
    }
}

fn check_expected(
    theirs: &Hello,
    expected: Option<u32>,
    address: &str,
) -> Result<(), HandshakeError> {
    match expected {
        Some(id) if theirs.name != NodeName::Broker(id) => {
            // A node of an earlier release does not notice that a stale name has led to it.
            let fatal = host_name(address).is_none() || theirs.address == address;
            let remedy = if fatal { "" } else { "the DNS record may be stale, or else " };
            let reason = format!(
                "found {} at {address}, but expected node {id}; {remedy}correct --peers",
                theirs.name
            );
            Err(HandshakeError::Refused(HandshakeRejection { fatal, reason }))
        }
        _ => Ok(()),
    }
}

/// Exponential backoff, and the last logged error, so that it is not logged again.
#[derive(Default)]
struct Backoff {
    failures: u32,
    last_logged: String,
}

impl Backoff {
    fn note(&mut self, cluster: &Cluster, address: &str, result: Result<Hello, HandshakeError>) {
        match result {
            Ok(_) => *self = Self::default(),
            Err(HandshakeError::Unreachable(reason) | HandshakeError::OtherIncarnation(reason)) => {
                self.failures = self.failures.saturating_add(1);
                if self.last_logged != reason {
                    tracing::info!(address, reason, "peer not reached; retrying");
                    self.last_logged = reason;
                }
            }
            Err(HandshakeError::Refused(refusal)) => {
                self.failures = u32::MAX;
                if self.last_logged != refusal.reason {
                    metrics::counter!(REFUSED).increment(1);
                    if refusal.fatal {
                        tracing::error!(address, reason = refusal.reason, "refused");
                    } else {
                        tracing::warn!(address, reason = refusal.reason, "refused; retrying");
                    }
                    self.last_logged.clone_from(&refusal.reason);
                }
                if refusal.fatal {
                    cluster.fail(&refusal.reason);
                }
            }
        }
    }

    fn pause(&self) -> Duration {
        BACKOFF_MIN.saturating_mul(1 << self.failures.min(6)).min(skep_env::knob!(BACKOFF_MAX))
    }
}

/// Introduces this node to every reachable broker before anything starts, to detect a misconfiguration early.
///
/// # Errors
/// A fatal rejection, which an operator has to resolve.
pub(super) async fn introduce_to_all(cluster: &Arc<Cluster>) -> Result<(), HandshakeRejection> {
    let Some(config) = cluster.config() else { return Ok(()) };
    let others = config.brokers.keys().filter(|id| cluster.parts.name != NodeName::Broker(**id));
    // A broker that times out counts as down, and is dialled later.
    let introductions = others.map(|&id| timeout(INTRODUCTION_WAIT, introduce_to(cluster, id)));
    let results = futures::future::join_all(introductions).await;
    results.into_iter().flatten().flatten().map(Err).next().unwrap_or(Ok(()))
}

async fn introduce_to(cluster: &Arc<Cluster>, id: u32) -> Option<HandshakeRejection> {
    let (address, is_certain) = (cluster.address_of(id)?, cluster.addresses_of(id).len() == 1);
    let mut connection = cluster.parts.network.connect(&address).await.ok()?;
    let mine = hello_to(cluster, ConnectionPurpose::Introduction, &address, Some(id));
    let result = introduce(&mut connection, &mine).await;
    match result.and_then(|theirs| check_expected(&theirs, Some(id), &address).map(|()| theirs)) {
        Ok(theirs) => {
            // Learns the level before the replicas start. A node that is too old is reported when it is dialled.
            if cluster.check_claim(&mine, &theirs, true).is_ok() {
                let _ = cluster.admit_level(&theirs);
            }
            None
        }
        Err(HandshakeError::Refused(refusal)) if refusal.fatal && is_certain => Some(refusal),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn of_two_brokers_one_dials_unless_the_other_would_not() {
        let broker = NodeName::Broker;
        assert_eq!(purpose(broker(1), true, 2), ConnectionPurpose::Link);
        assert_eq!(purpose(broker(2), true, 1), ConnectionPurpose::Introduction);
        assert_eq!(purpose(broker(2), false, 1), ConnectionPurpose::Link);
    }
}
