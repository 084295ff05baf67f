//! Serves one connection: protocol detection, idle timeouts and graceful shutdown.

use std::convert::Infallible;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::response::Response;
use http::Request;
use hyper::body::{Frame, Incoming, SizeHint};
use hyper::server::conn::{http1, http2};
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulConnection;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio_util::sync::CancellationToken;

use super::connections::{Busy, Connection, Slot};
use super::drain;
use super::endpoint::Endpoint;
use super::socket::Socket;
use crate::limits::{
    CLOSE_TIMEOUT, CONNECTION_WINDOW_BYTES, FIRST_REQUEST_TIMEOUT, HTTP1_IDLE_MAX,
    HTTP2_HEADERS_BYTES_MAX, HTTP2_IDLE_MAX, KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT,
    STREAM_WINDOW_BYTES, STREAMS_PER_CONNECTION_MAX,
};

/// The protocol of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Protocol {
    Http1,
    Http2,
    Tls,
}

/// Serves a connection until it closes, times out or is evicted, or the server stops.
pub(super) async fn serve(
    stream: TcpStream,
    endpoint: Arc<Endpoint>,
    slot: Slot,
    stop: CancellationToken,
) {
    let connection = &slot.connection;
    let first = tokio::select! {
        first = protocol(&stream) => first,
        () = connection.is_idle_for(FIRST_REQUEST_TIMEOUT, FIRST_REQUEST_TIMEOUT) => return,
        () = connection.evicted() => return,
        () = stop.cancelled() => return,
    };
    let socket = Socket::new(stream, connection.clone());
    let (entered, served) = (endpoint.clone(), connection.clone());
    let service = service_fn(move |request: Request<Incoming>| {
        let (endpoint, connection) = (entered.clone(), served.clone());
        async move { Ok::<_, Infallible>(respond(request, endpoint, connection).await) }
    });
    match first {
        Ok(Protocol::Http1) => {
            let served = http1::Builder::new().serve_connection(TokioIo::new(socket), service);
            watch(served, connection, FIRST_REQUEST_TIMEOUT, HTTP1_IDLE_MAX, stop).await;
        }
        Ok(Protocol::Http2) => {
            let served = http2().serve_connection(TokioIo::new(socket), service);
            // Channels are opened ahead of their first call.
            watch(served, connection, HTTP2_IDLE_MAX, HTTP2_IDLE_MAX, stop).await;
        }
        Ok(Protocol::Tls) => {
            endpoint.warn_of_tls();
            refuse_tls(socket, &endpoint.directions()).await;
        }
        // Closed without a request, like a TCP probe.
        Err(_) => {}
    }
}

/// Peeks at the first bytes.
async fn protocol(stream: &TcpStream) -> io::Result<Protocol> {
    const TLS_HANDSHAKE: u8 = 0x16;
    const HTTP2: &[u8] = b"PRI";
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
        .max_header_list_size(HTTP2_HEADERS_BYTES_MAX)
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
    connection: &Connection,
    first_max: Duration,
    idle_max: Duration,
    stop: CancellationToken,
) {
    let mut served = pin!(served);
    tokio::select! {
        _ = served.as_mut() => return,
        () = connection.is_idle_for(first_max, idle_max) => {}
        () = connection.evicted() => {}
        () = stop.cancelled() => {}
    }
    served.as_mut().graceful_shutdown();
    while tokio::time::timeout(CLOSE_TIMEOUT, served.as_mut()).await.is_err() {
        if !connection.is_busy() {
            return;
        }
    }
}

async fn respond(
    request: Request<Incoming>,
    endpoint: Arc<Endpoint>,
    connection: Arc<Connection>,
) -> Response<TrackedBody> {
    let busy = connection.begin();
    let response = drain::respond(request.map(Body::new), &connection, |request| {
        endpoint.respond(request, &connection)
    });
    response.await.map(|body| TrackedBody { body, _busy: busy })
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
