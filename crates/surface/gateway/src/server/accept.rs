//! The accept loop of a port. Each connection gets its own task.

use std::io;
use std::sync::Arc;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::client;
use super::connections::Connections;
use super::endpoint::Endpoint;
use crate::limits::{ACCEPT_PAUSE, KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT};

/// Accepts connections until shutdown, then waits for the open ones. Dropping it aborts them.
pub(super) async fn accept(
    listener: TcpListener,
    endpoint: impl Into<Arc<Endpoint>>,
    connections: Connections,
    stop: CancellationToken,
) {
    let endpoint: Arc<Endpoint> = endpoint.into();
    let mut clients = JoinSet::new();
    let mut is_in_trouble = false;
    loop {
        let accepted = tokio::select! {
            // A connection that is accepted after the stop would be closed, although a successor could serve it.
            biased;
            () = stop.cancelled() => break,
            Some(_) = clients.join_next() => continue,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, from)) => {
                is_in_trouble = false;
                if let Err(error) = prepare(&stream) {
                    tracing::debug!("failed to set socket options: {error}");
                }
                match connections.admit() {
                    Some(slot) => {
                        let endpoint = endpoint.clone();
                        clients.spawn(client::serve(stream, from, endpoint, slot, stop.clone()));
                    }
                    None => tracing::debug!("connection limit reached; closed a connection"),
                }
            }
            Err(error) if is_of_the_client(&error) => {}
            Err(error) => {
                if !std::mem::replace(&mut is_in_trouble, true) {
                    tracing::warn!(
                        "failed to accept a connection: {error}; closing idle connections"
                    );
                }
                connections.make_room();
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
    drop(listener);
    while clients.join_next().await.is_some() {}
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    // Nagle's algorithm would delay small responses, at three times the latency.
    stream.set_nodelay(true)?;
    // TCP keepalive: a dead client must not keep its long poll and receive jobs.
    let probes =
        TcpKeepalive::new().with_time(KEEPALIVE_INTERVAL).with_interval(KEEPALIVE_TIMEOUT / 4);
    SockRef::from(stream).set_tcp_keepalive(&probes)
}

/// The client disconnected before it was accepted.
fn is_of_the_client(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset, Interrupted};
    matches!(error.kind(), ConnectionAborted | ConnectionRefused | ConnectionReset | Interrupted)
}
