//! What clients see that speak to the wrong port, come from elsewhere, or are refused early.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::*;
use crate::limits::DISCARDED_BYTES_MAX;

/// Sends bytes and reads all until the server closes.
pub(super) async fn exchange(address: SocketAddr, request: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(request).await.unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.unwrap();
    String::from_utf8_lossy(&answer).into_owned()
}

pub(super) fn statuses(answers: &str) -> Vec<&str> {
    answers.split("HTTP/1.1 ").skip(1).map(|answer| &answer[..3]).collect()
}

fn ports(running: &Running) -> String {
    let BoundAddresses { grpc, rest, management, .. } = running.addresses;
    format!("grpc={}, rest={}, management={}", grpc.port(), rest.port(), management.port())
}

const LAST: &str = "GET /v2/topology HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

#[tokio::test]
async fn a_refusal_before_the_body_leaves_the_connection_usable() {
    let running = start(FakeBroker::echo(1)).await;
    let body = "x".repeat(100_000);
    for head in [
        "POST /v2/jobs/abc/completion",
        "POST /v2/nowhere",
        "DELETE /v2/topology",
        "POST /v2/process-instances",
        "GET /v2/license",
    ] {
        for (length, body) in [
            (format!("Content-Length: {}", body.len()), body.clone()),
            (
                "Transfer-Encoding: chunked".to_owned(),
                format!("{:x}\r\n{body}\r\n0\r\n\r\n", body.len()),
            ),
        ] {
            let request =
                format!("{head} HTTP/1.1\r\nHost: localhost\r\n{length}\r\n\r\n{body}{LAST}");
            let answers = exchange(running.addresses.rest, request.as_bytes()).await;
            assert_eq!(statuses(&answers).len(), 2, "{head} {length}: {answers}");
            assert!(answers.contains("\"brokers\""), "{head}: {answers}");
        }
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn a_body_that_is_not_sent_or_endless_ends_the_connection_with_a_word() {
    let running = start(FakeBroker::echo(1)).await;
    let huge = DISCARDED_BYTES_MAX + 1;
    for (head, body, status) in [
        // Asked for, the client would send it; refused, it need not.
        ("Content-Length: 9\r\nExpect: 100-continue".to_owned(), 0, "415"),
        ("Content-Length: 9".to_owned(), 0, "415"),
        (format!("Content-Type: application/json\r\nContent-Length: {huge}"), huge, "413"),
    ] {
        let request =
            format!("POST /v2/signals/broadcast HTTP/1.1\r\nHost: localhost\r\n{head}\r\n\r\n");
        let request = [request.into_bytes(), vec![b' '; body]].concat();
        let mut stream = TcpStream::connect(running.addresses.rest).await.unwrap();
        stream.write_all(&request).await.unwrap();
        let mut answer = vec![0; 4096];
        let length = stream.read(&mut answer).await.unwrap();
        let answer = String::from_utf8_lossy(&answer[..length]).to_ascii_lowercase();
        assert_eq!(statuses(&answer.replace("http/1.1", "HTTP/1.1")), [status], "{head}");
        assert!(answer.contains("connection: close"), "{answer}");
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn a_request_that_is_too_large_is_read_and_refused() {
    let running = start(FakeBroker::echo(1)).await;
    let length = REQUEST_BYTES_MAX + 1;
    let head = format!(
        "POST /v2/signals/broadcast HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: {length}\r\n\r\n"
    );
    let request = [head.into_bytes(), vec![b' '; length], LAST.as_bytes().to_vec()].concat();
    let answers = exchange(running.addresses.rest, &request).await;
    assert_eq!(statuses(&answers), ["413", "200"]);
    running.servers.shutdown().await;
}

#[tokio::test]
async fn http_at_the_grpc_port_is_told_the_way() {
    let running = start(FakeBroker::echo(1)).await;
    let answer = exchange(running.addresses.grpc, LAST.as_bytes()).await;
    assert_eq!(statuses(&answer), ["421"]);
    let way = format!("the REST API is at http://HOST:{}/v2", running.addresses.rest.port());
    assert!(answer.contains(&way), "{answer}");
    assert!(answer.contains(&format!("skep-ports: {}\r\n", ports(&running))), "{answer}");
    running.servers.shutdown().await;
}

#[tokio::test]
async fn the_grpc_port_serves_only_the_rest_resources_of_the_cli() {
    let running = start(FakeBroker::echo(1)).await;
    for (path, host, status) in [
        ("/rest/v2/topology", "localhost", "200"),
        ("/rest/v2/topology", "rebound.example", "403"),
        ("/rest/v2/backups/runtime", "localhost", "421"),
        ("/rest/v2/topology-x", "localhost", "421"),
        ("/rest/v2/timers/../backups/runtime", "localhost", "404"),
        ("/rest/console", "localhost", "421"),
    ] {
        let request = format!("GET {path} HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
        let response = exchange(running.addresses.grpc, request.as_bytes()).await;
        assert_eq!(statuses(&response), [status], "{path}: {response}");
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn grpc_at_the_other_ports_is_told_the_way() {
    let running = start(FakeBroker::echo(1)).await;
    let way = format!("gRPC clients connect to port {}", running.addresses.grpc.port());
    for address in [running.addresses.rest, running.addresses.management] {
        let endpoint = Endpoint::from_shared(format!("http://{address}")).unwrap();
        let mut client = Grpc::new(endpoint.connect().await.unwrap());
        client.ready().await.unwrap();
        let path = PathAndQuery::from_static("/gateway_protocol.Gateway/Topology");
        let codec = tonic_prost::ProstCodec::<_, proto::TopologyResponse>::default();
        let request = tonic::Request::new(proto::TopologyRequest {});
        let status = client.unary(request, path, codec).await.unwrap_err();
        assert_eq!(status.code(), Code::Unimplemented);
        assert!(status.message().contains(&way), "{}", status.message());
        assert_eq!(status.metadata().get("skep-ports").unwrap(), ports(&running).as_str());
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn tls_is_answered_in_plain_text() {
    let running = start(FakeBroker::echo(1)).await;
    let BoundAddresses { grpc, rest, management, .. } = running.addresses;
    for address in [grpc, rest, management] {
        let answer = exchange(address, b"\x16\x03\x01\x00\x05hello").await;
        assert_eq!(statuses(&answer), ["400"]);
        assert!(answer.contains("without TLS"), "{answer}");
    }
    running.servers.shutdown().await;
}

#[tokio::test]
async fn pages_of_other_sites_cannot_deploy() {
    let running = start(FakeBroker::echo(1)).await;
    let BoundAddresses { rest, management, .. } = running.addresses;
    for (address, path) in [(rest, "/v2/deployments"), (management, "/actuator/rebalance")] {
        for headers in [
            "Host: localhost\r\nOrigin: https://evil.example",
            "Host: localhost\r\nSec-Fetch-Site: cross-site",
            "Host: evil.example",
        ] {
            let request = format!("POST {path} HTTP/1.1\r\n{headers}\r\nConnection: close\r\n\r\n");
            let answer = exchange(address, request.as_bytes()).await;
            assert_eq!(statuses(&answer), ["403"], "{headers}");
            assert!(answer.contains("--trusted-hosts"), "{answer}");
        }
    }
    assert!(running.broker.sent.lock().is_empty() && running.broker.managed.lock().is_empty());
    running.servers.shutdown().await;
}

#[tokio::test]
async fn an_idle_connection_does_not_hold_up_a_stop() {
    let running = start(FakeBroker::echo(1)).await;
    let mut silent = TcpStream::connect(running.addresses.rest).await.unwrap();
    let mut pooled = TcpStream::connect(running.addresses.rest).await.unwrap();
    pooled.write_all(b"GET /v2/license HTTP/1.1\r\nHost: localhost\r\n\r\n").await.unwrap();
    assert!(pooled.read(&mut [0; 4096]).await.unwrap() > 0);
    running.servers.shutdown().await;
    for stream in [&mut silent, &mut pooled] {
        assert_eq!(stream.read(&mut [0; 1]).await.unwrap_or(0), 0);
    }
}
