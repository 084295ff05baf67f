//! Serves one connection: protocol detection, the TLS handshake, idle timeouts and graceful shutdown.

use std::convert::Infallible;
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::response::Response;
use futures::future::BoxFuture;
use http::Request;
use hyper::body::{Frame, Incoming, SizeHint};
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulConnection;
use skep_http::tls::Stream;
use skep_tls::ServerTls;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;

use super::connections::{Busy, Connection, Slot};
use super::endpoint::Endpoint;
use super::socket::Socket;
use crate::limits::{
    CLOSE_TIMEOUT, CONNECTION_WINDOW_BYTES, FIRST_REQUEST_TIMEOUT, HEADER_LIST_BYTES_MAX,
    HTTP1_IDLE_MAX, HTTP2_IDLE_MAX, KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT, STREAM_WINDOW_BYTES,
    STREAMS_PER_CONNECTION_MAX,
};
use crate::service::access::Peer;

/// The start of HTTP/2's connection preface.
const HTTP2: &[u8] = b"PRI";

/// What a client sends first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Protocol {
    Http1,
    Http2,
    Tls,
}

/// Serves a connection until it closes, times out or is evicted, or the server stops.
pub(super) async fn serve(
    stream: TcpStream,
    from: SocketAddr,
    endpoint: Arc<Endpoint>,
    slot: Slot,
    stop: CancellationToken,
) {
    let connection = &slot.connection;
    // Without a first byte it is a TCP probe.
    let Some(Ok(first)) = unless_ended(protocol(&stream), connection, &stop).await else { return };
    let socket = Socket::new(stream, connection.clone());
    let peer = Peer { address: from.ip().to_canonical(), is_encrypted: false, certificate: None };
    // Boxed, so that a connection has memory only for the branch that it takes.
    match (first, &endpoint.tls) {
        (Protocol::Tls, Some(tls)) => {
            let established =
                unless_ended(Box::pin(handshake(tls, socket, from)), connection, &stop).await;
            let Some((stream, is_http2)) = established.flatten() else { return };
            let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
            let certificate = chain.first().map(|leaf| Bytes::copy_from_slice(leaf));
            let peer = Peer { is_encrypted: true, certificate, ..peer };
            Box::pin(serve_http(Box::new(stream), is_http2, peer, &endpoint, connection, stop))
                .await;
        }
        (Protocol::Tls, None) => {
            endpoint.warn_of_tls();
            refuse_tls(socket, &endpoint.directions()).await;
        }
        // On a TLS port the endpoint rejects each request, in the client's protocol.
        _ => {
            let is_http2 = first == Protocol::Http2;
            Box::pin(serve_http(Box::new(socket), is_http2, peer, &endpoint, connection, stop))
                .await;
        }
    }
}

/// Runs a step before the first request. `None` after a timeout, an eviction or a shutdown.
async fn unless_ended<T>(
    step: impl Future<Output = T>,
    connection: &Connection,
    stop: &CancellationToken,
) -> Option<T> {
    tokio::select! {
        outcome = step => Some(outcome),
        () = connection.is_idle_for(FIRST_REQUEST_TIMEOUT, FIRST_REQUEST_TIMEOUT) => None,
        () = connection.evicted() => None,
        () = stop.cancelled() => None,
    }
}

/// The encrypted stream, and whether it carries HTTP/2.
async fn handshake(
    tls: &ServerTls,
    socket: Socket,
    from: SocketAddr,
) -> Option<(TlsStream<Socket>, bool)> {
    let mut stream = tls.accept(socket, from).await?;
    let negotiated = stream.get_ref().1.alpn_protocol().map(|protocol| protocol == b"h2");
    let is_http2 = match negotiated {
        Some(is_http2) => is_http2,
        // Some proxies use HTTP/2 without ALPN.
        None => stream.fill_buf().await.ok()?.starts_with(HTTP2),
    };
    Some((stream, is_http2))
}

/// The stream is a trait object, so that hyper and h2 are compiled once for plaintext and TLS.
async fn serve_http(
    stream: Box<dyn Stream>,
    is_http2: bool,
    peer: Peer,
    endpoint: &Arc<Endpoint>,
    connection: &Arc<Connection>,
    stop: CancellationToken,
) {
    let (entered, served) = (endpoint.clone(), connection.clone());
    let service = service_fn(move |request: Request<Incoming>| {
        let busy = served.begin();
        track(busy, entered.respond(request, &peer, &served))
    });
    if is_http2 {
        let served = http2().serve_connection(TokioIo::new(stream), service);
        // Channels are opened ahead of their first call.
        watch(served, connection, HTTP2_IDLE_MAX, HTTP2_IDLE_MAX, stop).await;
    } else {
        let served = http1::Builder::new().serve_connection(TokioIo::new(stream), service);
        watch(served, connection, FIRST_REQUEST_TIMEOUT, HTTP1_IDLE_MAX, stop).await;
    }
}

/// Peeks at the first bytes.
async fn protocol(stream: &TcpStream) -> io::Result<Protocol> {
    const TLS_HANDSHAKE: u8 = 0x16;
    let mut bytes = [0; HTTP2.len()];
    loop {
        let seen = stream.peek(&mut bytes).await?;
        match &bytes[..seen] {
            [] => return Err(io::ErrorKind::UnexpectedEof.into()),
            [TLS_HANDSHAKE, ..] => return Ok(Protocol::Tls),
            HTTP2 => return Ok(Protocol::Http2),
            seen if HTTP2.starts_with(seen) => tokio::time::sleep(Duration::from_millis(5)).await,
            _ => return Ok(Protocol::Http1),
        }
    }
}

fn http2() -> http2::Builder<TokioExecutor> {
    let mut builder = http2::Builder::new(TokioExecutor::new());
    builder
        .timer(TokioTimer::new())
        .keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_header_list_size(HEADER_LIST_BYTES_MAX)
        .max_concurrent_streams(STREAMS_PER_CONNECTION_MAX);
    builder
}

/// Responds to a TLS handshake in plain HTTP, which TLS clients recognize and some display.
async fn refuse_tls(mut socket: Socket, directions: &str) {
    let text = format!(
        "TLS is not enabled on this port: use http:// or a plaintext channel. {directions}\n"
    );
    let response = format!(
        "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{text}",
        text.len()
    );
    // Best effort.
    let _ = socket.write_all(response.as_bytes()).await;
    let _ = socket.shutdown().await;
}

/// Drives a connection. On idle timeout, eviction or shutdown it closes after its in-flight
/// requests.
async fn watch(
    served: impl GracefulConnection,
    connection: &Arc<Connection>,
    first_max: Duration,
    idle_max: Duration,
    stop: CancellationToken,
) {
    let mut served = pin!(served);
    let end = async {
        tokio::select! {
            () = connection.is_idle_for(first_max, idle_max) => {}
            () = connection.evicted() => {}
            () = stop.cancelled() => {}
        }
    };
    if drive_until(served.as_mut(), connection, end).await {
        return;
    }
    served.as_mut().graceful_shutdown();
    while tokio::time::timeout(CLOSE_TIMEOUT, served.as_mut()).await.is_err() {
        if !connection.is_busy() {
            return;
        }
    }
}

/// Polls a connection until `end` resolves. Returns `true` if it has closed before.
async fn drive_until<F: Future>(
    served: Pin<&mut F>,
    connection: &Arc<Connection>,
    end: impl Future<Output = ()>,
) -> bool {
    tokio::select! {
        biased;
        // First, because a client that never pauses uses up the task's cooperative budget in every poll.
        () = connection.poll_when_woken(end) => false,
        () = drive(served, connection) => true,
    }
}

/// Polls a connection until it ends.
///
/// Each HTTP/2 stream is a task, and Tokio runs the task that it wakes next. So the responses of one commit would each get
/// their own system call and TCP segment, unless the connection yields to the other streams first.
async fn drive<F: Future>(mut served: Pin<&mut F>, connection: &Connection) {
    loop {
        let mut is_first_poll = true;
        let has_ended = poll_fn(|context| {
            let has_yielded = std::mem::take(&mut is_first_poll);
            if connection.take_expects_responses() && !has_yielded {
                return Poll::Ready(false);
            }
            served.as_mut().poll(context).map(|_| true)
        });
        if has_ended.await {
            return;
        }
        tokio::task::yield_now().await;
    }
}

async fn track(
    busy: Busy,
    response: BoxFuture<'static, Response>,
) -> Result<Response<TrackedBody>, Infallible> {
    Ok(response.await.map(|body| TrackedBody { body, _busy: busy }))
}

/// A response body. Its request counts as in flight until it is sent.
struct TrackedBody {
    body: Body,
    _busy: Busy,
}

impl hyper::body::Body for TrackedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::connections::Connections;

    #[tokio::test]
    async fn a_client_that_never_pauses_does_not_delay_the_shutdown() {
        let connection = Connections::new(1).admit().unwrap().connection.clone();
        let stop = CancellationToken::new();
        let busy = pin!(async {
            stop.cancel();
            for _ in 0..10_000 {
                tokio::task::coop::consume_budget().await;
            }
        });
        let end = async {
            tokio::select! {
                () = connection.evicted() => panic!("nothing evicts it"),
                () = stop.cancelled() => {}
            }
        };
        assert!(!drive_until(busy, &connection, end).await);
    }
}
