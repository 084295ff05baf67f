//! The server side of a port-forward over WebSocket, as a kubelet speaks it.

use std::net::{IpAddr, SocketAddr};

use futures::{SinkExt, StreamExt};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::server::{Request, Response};
use tokio_tungstenite::tungstenite::http::HeaderValue;

/// The first byte of each message is its channel.
const DATA: u8 = 0;
const ERROR: u8 = 1;

/// Serves one port-forward. `pod_ip` gets the path of the request.
#[allow(clippy::result_large_err, reason = "tungstenite prescribes the callback's error")]
pub async fn serve(
    client: impl AsyncRead + AsyncWrite + Unpin,
    pod_ip: impl FnOnce(&str) -> Option<IpAddr>,
) -> Option<()> {
    let mut uri = None;
    let handshake =
        tokio_tungstenite::accept_hdr_async(client, |request: &Request, mut response: Response| {
            uri = Some(request.uri().clone());
            response
                .headers_mut()
                .insert("sec-websocket-protocol", HeaderValue::from_static("v4.channel.k8s.io"));
            Ok(response)
        });
    let mut socket = handshake.await.ok()?;
    let uri = uri?;
    let port: u16 = uri.query()?.rsplit('=').next()?.parse().ok()?;
    let message = |channel, bytes: &[u8]| Message::binary([&[channel], bytes].concat());
    for channel in [DATA, ERROR] {
        socket.send(message(channel, &port.to_le_bytes())).await.ok()?;
    }
    let mut pod = match TcpStream::connect(SocketAddr::new(pod_ip(uri.path())?, port)).await {
        Ok(pod) => pod,
        Err(error) => return socket.send(message(ERROR, error.to_string().as_bytes())).await.ok(),
    };
    pod.set_nodelay(true).ok()?;
    let mut buffer = vec![0; 32 * 1024];
    loop {
        tokio::select! {
            received = socket.next() => match received?.ok()? {
                Message::Binary(bytes) => pod.write_all(&bytes[1..]).await.ok()?,
                Message::Close(_) => return None,
                _ => {}
            },
            read = pod.read(&mut buffer) => match read.ok()? {
                0 => return socket.close(None).await.ok(),
                length => socket.send(message(DATA, &buffer[..length])).await.ok()?,
            },
        }
    }
}
