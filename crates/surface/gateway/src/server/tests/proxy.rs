//! The REST port behind a reverse proxy.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::wire::{exchange, statuses};
use super::*;

pub(super) async fn get(address: SocketAddr, path: &str) -> String {
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    exchange(address, request.as_bytes()).await
}

#[tokio::test]
async fn the_base_path_is_optional_in_requests_and_named_in_the_api_document() {
    let broker = Arc::new(FakeBroker::echo(1));
    let under = |listeners: Listeners| listeners.under("/skep".parse().unwrap());
    let running = start_configured(broker.gateway(), broker, under).await;
    let BoundAddresses { rest, management, .. } = running.addresses;
    for (port, path, status) in [
        (rest, "/skep/v2/topology", "200"),
        (rest, "/v2/topology", "200"),
        (rest, "/other/v2/topology", "404"),
        (management, "/skep/ready", "404"),
    ] {
        assert_eq!(statuses(&get(port, path).await), [status], "{path}");
    }
    let response = get(rest, "/skep/openapi.json").await;
    let (_, document) = response.split_once("\r\n\r\n").unwrap();
    let document: serde_json::Value = serde_json::from_str(document).unwrap();
    assert_eq!(document["servers"][0]["url"], "/skep");
    running.servers.shutdown().await;
}

#[tokio::test]
async fn the_event_stream_turns_proxy_buffering_off() {
    let (running, node) = start_real(1).await;
    let mut stream = TcpStream::connect(running.addresses.rest).await.unwrap();
    stream
        .write_all(b"GET /console/api/changes HTTP/1.1\r\nHost: localhost\r\n\r\n")
        .await
        .unwrap();
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(stream.read_u8().await.unwrap().into());
    }
    assert!(head.contains("x-accel-buffering: no\r\n"), "{head}");
    drop(stream);
    running.servers.shutdown().await;
    node.shutdown().await;
}
