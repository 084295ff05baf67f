//! Turns streams into framed connections.

use std::io;
use std::net::Shutdown;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use async_trait::async_trait;
use bytes::Bytes;
use metrics::{Gauge, gauge};
use parking_lot::Mutex;
use skep_env::net::{Connection, FrameReceiver, tcp};
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

/// Open connections without TLS, on a node that prefers it.
const PLAINTEXT_CONNECTIONS: &str = "skep_tls_plaintext_links";

pub(super) fn plaintext_gauge() -> Gauge {
    gauge!(PLAINTEXT_CONNECTIONS)
}

pub(super) fn encrypted(stream: TlsStream<TcpStream>) -> io::Result<Connection> {
    let peer = stream.get_ref().0.peer_addr()?.to_string();
    let stream = Arc::new(Mutex::new(stream));
    Ok(tcp::framed(peer, Half(stream.clone()), Half(stream)))
}

/// A plaintext connection that is counted while it is open.
pub(super) fn plaintext(stream: TcpStream) -> io::Result<Connection> {
    let Connection { peer, sender, receiver } = tcp::plaintext(stream)?;
    let gauge = plaintext_gauge();
    gauge.increment(1);
    Ok(Connection { peer, sender, receiver: Box::new(Counted { receiver, gauge }) })
}

struct Counted {
    receiver: Box<dyn FrameReceiver>,
    gauge: Gauge,
}

#[async_trait]
impl FrameReceiver for Counted {
    async fn receive(&mut self, frames: &mut Vec<Bytes>) -> io::Result<()> {
        self.receiver.receive(frames).await
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.gauge.decrement(1);
    }
}

/// One direction of a TLS stream. Unlike with `tokio::io::split`, dropping either half closes the connection.
struct Half(Arc<Mutex<TlsStream<TcpStream>>>);

impl Drop for Half {
    fn drop(&mut self) {
        // No close_notify is needed: frames have lengths, so a truncation is detected.
        let _ = SockRef::from(self.0.lock().get_ref().0).shutdown(Shutdown::Write);
    }
}

impl AsyncRead for Half {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        // rustls's own text for a missing close_notify would alarm at every restart of a peer.
        Pin::new(&mut *self.0.lock()).poll_read(context, buffer).map_err(|error| {
            if error.kind() == io::ErrorKind::UnexpectedEof { error.kind().into() } else { error }
        })
    }
}

impl AsyncWrite for Half {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut *self.0.lock()).poll_write(context, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut *self.0.lock()).poll_shutdown(context)
    }
}
