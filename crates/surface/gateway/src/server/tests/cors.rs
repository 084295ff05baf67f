//! Requests from pages of other origins.

use super::wire::{exchange, statuses};
use super::*;

async fn start_allowing(origin: &str) -> Running {
    let broker = Arc::new(FakeBroker::echo(1));
    let origins = CorsOrigins::new([origin]).ok();
    start_configured(broker.gateway(), broker, |listeners| listeners.with_cors(origins)).await
}

async fn send(address: SocketAddr, method: &str, origin: &str, headers: &str) -> String {
    let request = format!(
        "{method} /v2/nowhere HTTP/1.1\r\nHost: localhost\r\nOrigin: {origin}\r\n{headers}Connection: close\r\n\r\n"
    );
    exchange(address, request.as_bytes()).await
}

const APP: &str = "https://app.example";
const PREFLIGHT: &str =
    "Access-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: authorization\r\n";

#[tokio::test]
async fn a_listed_origin_may_call_the_rest_port_with_credentials() {
    let running = start_allowing(APP).await;
    let BoundAddresses { rest, management, .. } = running.addresses;
    let preflight = send(rest, "OPTIONS", APP, PREFLIGHT).await;
    let call = send(rest, "POST", APP, "Cookie: a=b\r\n").await;
    assert_eq!((statuses(&preflight), statuses(&call)), (vec!["200"], vec!["404"]));
    assert!(preflight.contains("access-control-allow-headers: authorization"), "{preflight}");
    for response in [preflight, call] {
        assert!(response.contains("allow-origin: https://app.example\r\n"), "{response}");
        assert!(response.contains("allow-credentials: true"), "{response}");
    }
    for (address, origin) in [(rest, "http://app.example"), (management, APP)] {
        let response = send(address, "POST", origin, "").await;
        assert!(statuses(&response) == ["403"] && !response.contains("allow-origin"), "{response}");
    }
    assert_eq!(statuses(&send(rest, "POST", APP, "Host: other.example\r\n").await), ["403"]);
    running.servers.shutdown().await;
}

#[tokio::test]
async fn the_wildcard_excludes_credentials_that_a_browser_adds() {
    let running = start_allowing("*").await;
    for (method, headers, status) in [
        ("OPTIONS", PREFLIGHT, "200"),
        ("POST", "", "404"),
        ("POST", "Authorization: Bearer token\r\n", "404"),
        ("POST", "Authorization: Basic YTpi\r\n", "403"),
        ("POST", "Cookie: a=b\r\n", "403"),
    ] {
        let response = send(running.addresses.rest, method, APP, headers).await;
        assert_eq!(statuses(&response), [status], "{headers}");
        assert!(response.contains("allow-origin: *") && !response.contains("allow-credentials"));
    }
    running.servers.shutdown().await;
}
