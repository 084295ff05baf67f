//! A reverse proxy that puts TLS and authentication in front of the three ports of a server. It is also the identity
//! provider, at `/token`.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, Version};
use axum::response::{IntoResponse, Response};
use hyper::body::Incoming;
use hyper::client::conn::{http1, http2};
use hyper_util::rt::{TokioExecutor, TokioIo};
use parking_lot::Mutex;
use serde_json::json;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use crate::server::Server;

/// The example of RFC 7617: `Aladdin` and `open sesame`.
const BASIC: &str = "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==";

#[derive(Default)]
pub(crate) struct State {
    pub(crate) tokens_issued: usize,
    /// Tokens up to this number are rejected.
    pub(crate) tokens_revoked: usize,
    /// Paths with this prefix get 403.
    pub(crate) forbidden: Option<&'static str>,
    pub(crate) is_exposed: bool,
    /// The header `skep-ports` of every response.
    pub(crate) ports: String,
}

pub(crate) struct Proxy {
    pub(crate) grpc: u16,
    pub(crate) rest: u16,
    pub(crate) management: u16,
    pub(crate) state: Arc<Mutex<State>>,
    _runtime: tokio::runtime::Runtime,
}

impl Proxy {
    /// Writes its self-signed certificate to `ca.pem` in the server's folder.
    pub(crate) fn start(server: &Server) -> Self {
        let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        std::fs::write(server.folder().join("ca.pem"), issued.cert.pem()).unwrap();
        let key = PrivateKeyDer::Pkcs8(issued.signing_key.serialize_der().into());
        #[expect(deprecated, reason = "Skep uses ring")]
        let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![issued.cert.der().clone()], key)
            .unwrap();
        config.alpn_protocols = vec!["h2".into(), "http/1.1".into()];
        let acceptor = TlsAcceptor::from(Arc::new(config));
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let listeners =
            [(); 3].map(|()| runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap());
        let [grpc, rest, management] =
            listeners.each_ref().map(|it| it.local_addr().unwrap().port());
        let state = Arc::<Mutex<State>>::default();
        state.lock().ports = format!("grpc={grpc}, rest={rest}, management={management}");
        let upstreams = [server.grpc.parse().unwrap(), rest_address(server), server.management];
        for (listener, upstream) in listeners.into_iter().zip(upstreams) {
            let port = Port { upstream, state: state.clone() };
            runtime.spawn(Arc::new(port).serve(listener, acceptor.clone()));
        }
        Self { grpc, rest, management, state, _runtime: runtime }
    }
}

fn rest_address(server: &Server) -> SocketAddr {
    let timeout = std::time::Duration::from_secs(60);
    let grpc: SocketAddr = server.grpc.parse().unwrap();
    let (_, text) = skep_terminal::http::request(grpc, "GET", "/", None, timeout).unwrap();
    let port = text.split_once("://HOST:").unwrap().1.split('/').next().unwrap();
    SocketAddr::new(grpc.ip(), port.parse().unwrap())
}

struct Port {
    upstream: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Port {
    async fn serve(self: Arc<Self>, listener: TcpListener, acceptor: TlsAcceptor) {
        while let Ok((stream, _)) = listener.accept().await {
            let (port, acceptor) = (self.clone(), acceptor.clone());
            tokio::spawn(async move {
                let Ok(stream) = acceptor.accept(stream).await else { return };
                let service =
                    hyper::service::service_fn(move |request| port.clone().respond(request));
                let builder = hyper_util::server::conn::auto::Builder::new(TokioExecutor::new());
                let _ = builder.serve_connection(TokioIo::new(stream), service).await;
            });
        }
    }

    async fn respond(self: Arc<Self>, request: Request<Incoming>) -> hyper::Result<Response> {
        if let Some(response) = self.intercept(&request) {
            return Ok(response);
        }
        let stream = TokioIo::new(TcpStream::connect(self.upstream).await.unwrap());
        let mut response = if request.version() == Version::HTTP_2 {
            let (mut sender, connection) = http2::handshake(TokioExecutor::new(), stream).await?;
            tokio::spawn(connection);
            sender.send_request(request).await?
        } else {
            let (mut sender, connection) = http1::handshake(stream).await?;
            tokio::spawn(connection);
            sender.send_request(request).await?
        };
        response.headers_mut().insert("skep-ports", self.state.lock().ports.parse().unwrap());
        Ok(response.map(Body::new))
    }

    fn intercept(&self, request: &Request<Incoming>) -> Option<Response> {
        let (mut state, path) = (self.state.lock(), request.uri().path());
        let header = request.headers().get("authorization").map_or("", |it| it.to_str().unwrap());
        let token = header.strip_prefix("Bearer t0ken-").and_then(|it| it.parse::<usize>().ok());
        let (status, grpc_status) = match path {
            "/token" => {
                state.tokens_issued += 1;
                let token = json!({"access_token": format!("t0ken-{}", state.tokens_issued)});
                return Some(axum::Json(token).into_response());
            }
            "/console/api/session" => {
                return Some(axum::Json(json!({"exposed": state.is_exposed})).into_response());
            }
            // The requests that discover the other ports.
            "/v2/topology" | "/skep-ports" => return None,
            _ if header != BASIC && token.is_none_or(|it| it <= state.tokens_revoked) => {
                (StatusCode::UNAUTHORIZED, "16")
            }
            _ if state.forbidden.is_some_and(|it| path.starts_with(it)) => {
                (StatusCode::FORBIDDEN, "7")
            }
            _ => return None,
        };
        if request.version() != Version::HTTP_2 {
            return Some(status.into_response());
        }
        Some([("content-type", "application/grpc"), ("grpc-status", grpc_status)].into_response())
    }
}
