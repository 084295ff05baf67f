//! TLS and client certificates on the three ports.

use std::io;

use axum::body::Body;
use axum::routing::get;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ClientConfig, RootCertStore};
use skep_tls::issue::{Request, Subject};
use skep_tls::{ClientAuth, KeyPairFiles, ServerTls, ServerTlsSettings};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::transport::{Certificate, ClientTlsConfig, Identity};

use super::wire::{exchange, statuses};
use super::*;
use crate::service::access::Peer;

const TOPOLOGY: &str = "/gateway_protocol.Gateway/Topology";
const CLIENT: Option<&str> = Some("client-worker");

struct Pki(tempfile::TempDir);

impl Pki {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let subjects = vec![
            Subject::Server(vec!["127.0.0.1".into()]),
            Subject::Client("worker".into()),
            Subject::Node("0".into()),
        ];
        Request { folder: folder.path().into(), subjects, days: 30, renews: false }
            .issue()
            .unwrap();
        Self(folder)
    }

    fn read(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.0.path().join(name)).unwrap()
    }

    fn certificate(&self, stem: &str) -> CertificateDer<'static> {
        CertificateDer::from_pem_slice(&self.read(&format!("{stem}.crt"))).unwrap()
    }

    fn server(&self, is_required: bool) -> Option<ServerTls> {
        let path = |name| self.0.path().join(name);
        let settings = ServerTlsSettings {
            key_pair: KeyPairFiles { certificate: path("server.crt"), key: path("server.key") },
            client_auth: Some(ClientAuth { ca: path("api-ca.crt"), is_required }),
        };
        Some(ServerTls::load("test", &settings).unwrap())
    }

    async fn start(&self, is_required: bool) -> Running {
        let [grpc, rest, management] = [is_required; 3].map(|it| self.server(it));
        let (broker, tls) = (Arc::new(FakeBroker::echo(1)), PerPort { grpc, rest, management });
        start_configured(broker.gateway(), broker, |listeners| listeners.with_tls(tls)).await
    }

    async fn connect(
        &self,
        address: SocketAddr,
        client: Option<&str>,
        alpn: &[&str],
    ) -> TlsStream<TcpStream> {
        let mut roots = RootCertStore::empty();
        roots.add(self.certificate("api-ca")).unwrap();
        #[expect(deprecated, reason = "Skep uses ring")]
        let builder = ClientConfig::builder().with_root_certificates(roots);
        let mut config = match client {
            None => builder.with_no_client_auth(),
            Some(stem) => {
                let key = PrivateKeyDer::from_pem_slice(&self.read(&format!("{stem}.key")));
                builder.with_client_auth_cert(vec![self.certificate(stem)], key.unwrap()).unwrap()
            }
        };
        config.alpn_protocols = alpn.iter().map(|it| it.as_bytes().to_vec()).collect();
        let stream = TcpStream::connect(address).await.unwrap();
        TlsConnector::from(Arc::new(config)).connect(address.ip().into(), stream).await.unwrap()
    }

    /// The response to a GET request over HTTP/1.1.
    async fn get(
        &self,
        address: SocketAddr,
        path: &str,
        client: Option<&str>,
    ) -> io::Result<String> {
        let mut stream = self.connect(address, client, &["http/1.1"]).await;
        stream.write_all(http1(path).as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        Ok(response)
    }

    async fn channel(&self, address: SocketAddr, has_certificate: bool) -> Channel {
        let mut tls =
            ClientTlsConfig::new().ca_certificate(Certificate::from_pem(self.read("api-ca.crt")));
        if has_certificate {
            let [certificate, key] =
                ["crt", "key"].map(|it| self.read(&format!("client-worker.{it}")));
            tls = tls.identity(Identity::from_pem(certificate, key));
        }
        let endpoint = Endpoint::from_shared(format!("https://{address}")).unwrap();
        endpoint.tls_config(tls).unwrap().connect().await.unwrap()
    }
}

fn http1(path: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
}

async fn topology(running: &Running) -> Result<proto::TopologyResponse, tonic::Status> {
    running.unary(TOPOLOGY, proto::TopologyRequest {}).await
}

#[tokio::test]
async fn every_port_speaks_both_http_versions_and_takes_large_headers() {
    let pki = Pki::new();
    let mut running = pki.start(false).await;
    let BoundAddresses { grpc, rest, management, .. } = running.addresses;
    let large = "x".repeat(64 * 1024);
    for (address, path, status) in
        [(rest, "/v2/topology", 200), (management, "/startup", 200), (grpc, "/", 421)]
    {
        // A handshake that never ends delays no other client.
        let mut stalled = TcpStream::connect(address).await.unwrap();
        stalled.write_all(b"\x16\x03").await.unwrap();
        for alpn in [&["h2", "http/1.1"][..], &[]] {
            let stream = TokioIo::new(pki.connect(address, None, alpn).await);
            let handshake = hyper::client::conn::http2::handshake(TokioExecutor::new(), stream);
            let (mut sender, connection) = handshake.await.unwrap();
            tokio::spawn(connection);
            let request = http::Request::get(format!("https://localhost{path}"));
            let request = request.header("x-large", &large).body(Body::empty()).unwrap();
            assert_eq!(sender.send_request(request).await.unwrap().status(), status);
        }
        let with_header = format!("{path} HTTP/1.1\r\nX-Large: {large}\r\nX-Rest:");
        let response = pki.get(address, &with_header, None).await.unwrap();
        assert_eq!(statuses(&response), [status.to_string()]);
    }
    running.channel = pki.channel(grpc, false).await;
    topology(&running).await.unwrap();
    running.servers.shutdown().await;
}

#[tokio::test]
async fn plaintext_on_a_tls_port_is_told_to_use_tls() {
    let running = Pki::new().start(false).await;
    let BoundAddresses { grpc, rest, management, .. } = running.addresses;
    for address in [grpc, rest, management] {
        let response = exchange(address, http1("/health").as_bytes()).await;
        assert_eq!(statuses(&response), ["400"]);
        for part in ["requires TLS", "HTTP/2 and TLS", "https://HOST:", "skep-ports: grpc="] {
            assert!(response.contains(part), "{response}");
        }
    }
    let status = topology(&running).await.unwrap_err();
    assert!(status.message().contains("This port requires TLS"), "{status}");
    running.servers.shutdown().await;
}

#[tokio::test]
async fn only_probes_work_without_a_required_certificate() {
    let pki = Pki::new();
    let mut running = pki.start(true).await;
    let BoundAddresses { grpc, rest, management, .. } = running.addresses;
    for (address, path, client, status) in [
        (rest, "/v2/topology", CLIENT, "200"),
        (rest, "/v2/topology", None, "401"),
        (management, "/metrics", CLIENT, "200"),
        (management, "/metrics", None, "401"),
        (management, "/actuator/health/startup", None, "200"),
    ] {
        assert_eq!(statuses(&pki.get(address, path, client).await.unwrap()), [status], "{path}");
    }
    // Of another CA, and without the usage clientAuth.
    for other in ["node-0", "server"] {
        assert!(pki.get(rest, "/v2/topology", Some(other)).await.is_err(), "{other}");
    }
    running.channel = pki.channel(grpc, false).await;
    assert_eq!(topology(&running).await.unwrap_err().code(), Code::Unauthenticated);
    let check = tonic_health::pb::HealthCheckRequest::default();
    let _: tonic_health::pb::HealthCheckResponse =
        running.unary("/grpc.health.v1.Health/Check", check).await.unwrap();
    running.channel = pki.channel(grpc, true).await;
    topology(&running).await.unwrap();
    running.servers.shutdown().await;
}

#[tokio::test]
async fn every_request_carries_its_peer() {
    let pki = Pki::new();
    let expected = pki.certificate("client-worker");
    let describe = move |request: axum::extract::Request| {
        let peer: &Peer = request.extensions().get().unwrap();
        let certificate = peer.certificate.as_ref().map(|it| it[..] == expected[..]);
        std::future::ready(format!("{} {} {certificate:?}", peer.address, peer.is_encrypted))
    };
    let stop = CancellationToken::new();
    let serve = async |tls| {
        let listener = free_port().await;
        let at = listener.local_addr().unwrap();
        let addresses =
            BoundAddresses { grpc: at, rest: at, management: at, has_tls: PerPort::default() };
        let policy = OriginPolicy { trusted: TrustedHosts::default(), checks_host: true };
        let router = Router::new().route("/", get(describe.clone()));
        let port = endpoint::Endpoint::new(Purpose::Rest, addresses, policy, router).with_tls(tls);
        tokio::spawn(accept::accept(listener, port, Connections::new(8), stop.clone()));
        at
    };
    let (plain, encrypted) = (serve(None).await, serve(pki.server(false)).await);
    for (response, expected) in [
        (exchange(plain, http1("/").as_bytes()).await, "127.0.0.1 false None"),
        (pki.get(encrypted, "/", None).await.unwrap(), "127.0.0.1 true None"),
        (pki.get(encrypted, "/", CLIENT).await.unwrap(), "127.0.0.1 true Some(true)"),
    ] {
        assert!(response.ends_with(expected), "{response}");
    }
    stop.cancel();
}
