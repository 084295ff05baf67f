//! Inbound connections.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use skep_broker_api::limits::{HEARTBEAT, SILENCE_MAX};
use skep_env::net::{Connection, Listener};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

use crate::incarnation::ClaimStatus;
use crate::limits::{BACKOFF_MIN, STRANGERS_MAX};
use crate::network::frame::{ConnectionPurpose, Frame, HandshakeRejection, Hello};
use crate::network::handshake::{
    HandshakeError, check, expect_confirmation, expect_hello, send, taken,
};
use crate::network::link::Link;
use crate::network::metrics::REFUSED;
use crate::network::node::Cluster;
use crate::network::stale_address;

/// How long frames of a process that has exited may still arrive. A later frame proves that it is alive.
const LATE_FRAMES: Duration = HEARTBEAT;

/// Accepts connections for as long as the node runs. Those that have not sent a hello are limited, so that they cannot
/// exhaust the file descriptors.
pub(super) async fn listen(cluster: Arc<Cluster>, mut listener: Box<dyn Listener>) {
    let handshakes = Arc::new(Semaphore::new(STRANGERS_MAX));
    loop {
        let Ok(permit) = handshakes.clone().acquire_owned().await else { return };
        match listener.accept().await {
            Ok(connection) => {
                let visited = cluster.clone();
                cluster.spawn(async move { admit(visited, connection, permit).await });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept a peer connection");
                sleep(BACKOFF_MIN).await;
            }
        }
    }
}

async fn admit(cluster: Arc<Cluster>, mut connection: Connection, permit: OwnedSemaphorePermit) {
    let peer = connection.peer.clone();
    let theirs = match expect_hello(&mut connection, cluster.parts.link_silence).await {
        Ok(theirs) => theirs,
        Err(error) => {
            tracing::debug!(peer, ?error, "dropped a connection without a valid handshake");
            return;
        }
    };
    drop(permit);
    if cluster.is_cut(theirs.name) {
        return;
    }
    let mine = cluster.hello(theirs.purpose);
    if let Some(refusal) = stale_address::check(&mine, &theirs, cluster.config().as_deref()) {
        // The other node logs it, once; it retries several times a second.
        tracing::debug!(peer, reason = refusal.reason, "rejected a misdirected peer connection");
        metrics::counter!(REFUSED).increment(1);
        let _ = send(&mut connection, &Frame::Refused(refusal)).await;
        return;
    }
    let mut checked = check(&mine, &theirs);
    // First, so that nothing is learned from the copy of a connected broker.
    let is_member = mine.claim().id() == theirs.claim().id();
    if checked.is_ok() && is_member {
        checked = duplicate_process(&cluster, &theirs).await.map_or(Ok(()), Err);
    }
    let refusal = match checked.map(|()| cluster.check_claim(&mine, &theirs, false)) {
        Err(refusal) => Some(refusal),
        // An earlier release cannot evaluate this node's claim, so reject it explicitly.
        Ok(Err(reason)) if theirs.claim.is_none() => {
            let fatal = cluster.parts.local.id().is_some_and(|id| id != 0);
            let _ =
                send(&mut connection, &Frame::Refused(HandshakeRejection { fatal, reason })).await;
            return;
        }
        Ok(Err(_)) if is_member || theirs.claim().status != ClaimStatus::Empty => None,
        Ok(Err(_)) => duplicate_process(&cluster, &theirs).await,
        Ok(Ok(())) => match cluster.admit_level(&theirs) {
            Err(refusal) => Some(refusal),
            Ok(()) if is_member => None,
            Ok(()) => duplicate_process(&cluster, &theirs).await,
        },
    };
    if let Some(refusal) = refusal {
        metrics::counter!(REFUSED).increment(1);
        tracing::error!(peer, reason = refusal.reason, "rejected a peer connection");
        let _ = send(&mut connection, &Frame::Refused(refusal)).await;
        return;
    }
    if let Err(error) = accept_link(&cluster, theirs, connection).await {
        tracing::debug!(peer, ?error, "a peer disconnected during the handshake");
    }
}

async fn accept_link(
    cluster: &Arc<Cluster>,
    mut theirs: Hello,
    mut connection: Connection,
) -> Result<(), HandshakeError> {
    // Checking the peer's claim may have changed this node's, so send a fresh hello.
    let mine = cluster.hello(theirs.purpose);
    let (own, other) = (mine.claim(), theirs.claim());
    if theirs.name.broker().is_none() && other.id() != own.id() {
        // A gateway confirms only once it has adopted this incarnation, and forgotten its configuration.
        (theirs.claim, theirs.config_version) = (mine.claim.clone(), 0);
    }
    send(&mut connection, &Frame::Hello(mine)).await?;
    // A broker of another incarnation must not redirect the links to its successor.
    if own.is_comparable(&other) {
        cluster.introduced(&theirs);
    }
    if theirs.purpose == ConnectionPurpose::Introduction
        || own.id().is_none()
        || own.id() != theirs.claim().id()
    {
        return Ok(());
    }
    if let Some(peer) = theirs.name.broker()
        && (!cluster.is_introduced.load(Ordering::Acquire)
            || cluster.check_progress(peer, &theirs).is_err())
    {
        return Ok(());
    }
    let early = expect_confirmation(&mut connection, cluster.parts.link_silence).await?;
    let (link, connection) = cluster.begin_link(theirs, connection).await?;
    cluster.run_link(link, connection, early).await;
    Ok(())
}

/// Rejects the peer if another live process with its node id is connected. A silent one has exited, and its connection
/// has just not timed out yet.
async fn duplicate_process(cluster: &Cluster, theirs: &Hello) -> Option<HandshakeRejection> {
    let known = cluster.link(theirs.name)?;
    if known.peer.incarnation == theirs.incarnation {
        return None;
    }
    let lives = async {
        sleep(LATE_FRAMES).await;
        let before = known.frames_received();
        while known.frames_received() == before {
            sleep(HEARTBEAT / 2).await;
        }
    };
    let still_there = tokio::select! {
        biased;
        _ = known.broken() => false,
        lives = timeout(SILENCE_MAX, lives) => lives.is_ok(),
    };
    still_there.then(|| taken(theirs.name, &address_of(&known)))
}

fn address_of(link: &Link) -> String {
    if link.peer.address.is_empty() {
        "an unknown address".to_owned()
    } else {
        link.peer.address.clone()
    }
}
