//! Checks that precede routing: TLS, the right port, a trusted origin, and the connection limit.

use std::convert::Infallible;
use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use http::{HeaderMap, HeaderValue, StatusCode, Version, header};
use hyper::body::Incoming;
use opentelemetry::context::FutureExt as _;
use skep_tls::ServerTls;
use tower::{Layer, ServiceExt, service_fn};
use tower_http::cors::CorsLayer;

use super::BoundAddresses;
use super::connections::Connection;
use super::cors::CorsOrigins;
use super::drain;
use super::fast_path::FastPath;
use super::origin::OriginPolicy;
use super::tls::{is_probe, scheme};
use super::trace;
use super::tunnel;
use crate::error::{ErrorKind, GatewayError};
use crate::service::access::Peer;
use crate::transport::http::{BasePath, Problem, problem};

/// The response header that names the three ports to a client that has used the wrong one.
const PORTS_HEADER: &str = "skep-ports";

/// Every port responds to this path as to a client that has used the wrong one.
const PORTS_PATH: &str = "/skep-ports";

/// The same on all ports of a process, so that a client can tell whether two addresses lead to one node.
static PROCESS_ID: LazyLock<u64> =
    LazyLock::new(|| RandomState::new().hash_one(std::process::id()));

/// What a port is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Grpc,
    Rest,
    Management,
}

impl Purpose {
    fn name(self) -> &'static str {
        match self {
            Self::Grpc => "the gRPC port",
            Self::Rest => "the port of the REST API",
            Self::Management => "the management port",
        }
    }
}

/// The router of one port, with its checks.
pub(super) struct Endpoint {
    purpose: Purpose,
    addresses: BoundAddresses,
    pub(super) tls: Option<ServerTls>,
    cors: Option<(CorsOrigins, CorsLayer)>,
    policy: OriginPolicy,
    base_path: BasePath,
    router: Router,
    fast_path: Option<Arc<FastPath>>,
    /// On the gRPC port: the REST port.
    tunnel: Option<Arc<Endpoint>>,
    has_warned: AtomicBool,
}

impl Endpoint {
    pub(super) fn new(
        purpose: Purpose,
        addresses: BoundAddresses,
        policy: OriginPolicy,
        router: Router,
    ) -> Self {
        let (base_path, has_warned) = (BasePath::default(), AtomicBool::new(false));
        Self {
            purpose,
            addresses,
            tls: None,
            cors: None,
            policy,
            base_path,
            router,
            fast_path: None,
            tunnel: None,
            has_warned,
        }
    }

    pub(super) fn with_tls(self, tls: Option<ServerTls>) -> Self {
        Self { tls, ..self }
    }

    pub(super) fn under(self, base_path: BasePath) -> Self {
        Self { base_path, ..self }
    }

    pub(super) fn with_cors(self, origins: Option<CorsOrigins>) -> Self {
        Self { cors: origins.map(|origins| (origins.clone(), origins.layer())), ..self }
    }

    pub(super) fn with_fast_path(self, fast_path: Option<Arc<FastPath>>) -> Self {
        Self { fast_path, ..self }
    }

    pub(super) fn with_tunnel(self, rest: Arc<Self>) -> Self {
        Self { tunnel: Some(rest), ..self }
    }

    pub(super) fn respond(
        self: &Arc<Self>,
        request: Request<Incoming>,
        peer: &Peer,
        connection: &Arc<Connection>,
    ) -> BoxFuture<'static, Response> {
        let trace = trace::of_creation(&request);
        let response = self.dispatch(request, peer, connection);
        match trace {
            Some(trace) => Box::pin(response.with_context(trace)),
            None => response,
        }
    }

    /// Responds by the fast path, or else by the router.
    fn dispatch(
        self: &Arc<Self>,
        mut request: Request<Incoming>,
        peer: &Peer,
        connection: &Arc<Connection>,
    ) -> BoxFuture<'static, Response> {
        let is_grpc = is_grpc(&request);
        if let Some(fast_path) = &self.fast_path
            && self.cors.is_none()
            && let Some(shortcut) = fast_path.shortcut(&request, is_grpc, peer, connection)
            && self.admit(&request, is_grpc, Some(peer), connection).is_ok()
        {
            return fast_path.respond(shortcut, request, connection);
        }
        request.extensions_mut().insert(peer.clone());
        let (this, connection) = (self.clone(), connection.clone());
        Box::pin(async move {
            let route = |request| this.route_with_cors(request, connection.clone());
            drain::respond(request.map(Body::new), &connection, route).await
        })
    }

    /// Responds to a CORS preflight, or else adds the CORS headers to the response of [`Self::route`].
    async fn route_with_cors(
        self: Arc<Self>,
        request: Request,
        connection: Arc<Connection>,
    ) -> Response {
        let Some(layer) = self.cors.as_ref().map(|(_, layer)| layer.clone()) else {
            return self.route(request, &connection).await;
        };
        let inner = service_fn(move |request: Request| {
            let (this, connection) = (self.clone(), connection.clone());
            async move { Ok::<_, Infallible>(this.route(request, &connection).await) }
        });
        // Boxed, so that the future of a request without CORS stays small.
        let response = layer.layer(inner).oneshot(request).boxed().await;
        response.unwrap_or_else(|never| match never {})
    }

    /// Logs the first TLS handshake on this port, because the client's own error says little.
    pub(super) fn warn_of_tls(&self) {
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!("TLS handshake on a plaintext port. {}", self.directions());
        }
    }

    /// Routes a request, or rejects it.
    async fn route(mut self: Arc<Self>, mut request: Request, connection: &Connection) -> Response {
        let is_grpc = is_grpc(&request);
        let mut admitted = self.admit(&request, is_grpc, request.extensions().get(), connection);
        if let (Err(Rejection::WrongPort(_)), false) = (&admitted, is_grpc)
            && let Some(uri) = tunnel::rest_uri(&request)
            && let Some(rest) = self.tunnel.clone()
        {
            *request.uri_mut() = uri;
            let peer = request.extensions().get();
            admitted = self
                .check_certificate(&request, peer)
                .and_then(|()| rest.admit(&request, false, peer, connection));
            self = rest;
        }
        if let Err(rejection) = admitted {
            let names_ports =
                matches!(rejection, Rejection::WrongPort(_) | Rejection::Plaintext(_));
            let mut response = rejection.respond(is_grpc, request.uri().path());
            if names_ports {
                self.describe(response.headers_mut());
            }
            return response;
        }
        let mut request = self.base_path.strip(request);
        if let Some(rejection) = super::physical_tenant::select(&mut request, is_grpc) {
            return rejection;
        }
        let routed = self.router.clone().oneshot(request).await;
        routed.unwrap_or_else(|never| match never {})
    }

    fn admit<B>(
        &self,
        request: &Request<B>,
        is_grpc: bool,
        peer: Option<&Peer>,
        connection: &Connection,
    ) -> Result<(), Rejection> {
        if self.tls.is_some() && !peer.is_some_and(|peer| peer.is_encrypted) {
            return Err(Rejection::Plaintext(self.directions()));
        }
        if is_grpc != (self.purpose == Purpose::Grpc)
            || (is_grpc && request.version() < Version::HTTP_2)
            || request.uri().path() == PORTS_PATH
        {
            return Err(Rejection::WrongPort(self.directions()));
        }
        self.check_certificate(request, peer)?;
        let (uri, headers) = (request.uri(), request.headers());
        let refused = match &self.cors {
            Some((origins, _)) if origins.allows(headers, request.extensions()) => {
                self.policy.host_rejection(uri, headers)
            }
            _ => self.policy.rejection(request.method(), uri, headers),
        };
        if let Some(reason) = refused {
            return Err(Rejection::Untrusted(reason));
        }
        if connection.is_over_limit {
            return Err(Rejection::Full);
        }
        Ok(())
    }

    fn check_certificate<B>(
        &self,
        request: &Request<B>,
        peer: Option<&Peer>,
    ) -> Result<(), Rejection> {
        if self.tls.as_ref().is_some_and(ServerTls::requires_certificate)
            && peer.is_none_or(|peer| peer.certificate.is_none())
            && (self.purpose == Purpose::Rest || !is_probe(request.uri().path()))
        {
            return Err(Rejection::NoCertificate);
        }
        Ok(())
    }

    /// Adds the headers by which the CLI finds the other ports.
    fn describe(&self, headers: &mut HeaderMap) {
        headers.insert(PORTS_HEADER, self.ports());
        headers.insert("skep-process", (*PROCESS_ID).into());
        // It would reject every request if only the REST port has TLS.
        if self.tunnel.as_ref().is_some_and(|rest| self.tls.is_some() || rest.tls.is_none()) {
            headers.insert("skep-rest-path", HeaderValue::from_static(tunnel::PREFIX));
        }
    }

    /// A description of the three ports, for error messages.
    pub(super) fn directions(&self) -> String {
        let BoundAddresses { grpc, rest, management, has_tls } = self.addresses;
        format!(
            "This is {} of Skep. gRPC clients connect to port {}, with HTTP/2 and {}; the REST API is at \
             {}://HOST:{}/v2, and health and metrics are at port {}{}",
            self.purpose.name(),
            grpc.port(),
            if has_tls.grpc { "TLS" } else { "without TLS" },
            scheme(has_tls.rest),
            rest.port(),
            management.port(),
            if has_tls.management { ", with TLS" } else { "" }
        )
    }

    fn ports(&self) -> HeaderValue {
        let BoundAddresses { grpc, rest, management, .. } = self.addresses;
        let (grpc, rest, management) = (grpc.port(), rest.port(), management.port());
        HeaderValue::try_from(format!("grpc={grpc}, rest={rest}, management={management}"))
            .expect("letters and digits are a valid header value")
    }
}

fn is_grpc<B>(request: &Request<B>) -> bool {
    let kind = request.headers().get(header::CONTENT_TYPE);
    kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
}

/// Why a request is rejected.
enum Rejection {
    Plaintext(String),
    WrongPort(String),
    NoCertificate,
    Untrusted(String),
    Full,
}

impl Rejection {
    /// The error in the client's protocol.
    fn respond(self, is_grpc: bool, path: &str) -> Response {
        let (kind, status, title, detail) = match self {
            Self::Plaintext(directions) => (
                ErrorKind::Unimplemented,
                StatusCode::BAD_REQUEST,
                "Bad Request",
                format!("This port requires TLS: use https:// or a TLS channel. {directions}"),
            ),
            Self::NoCertificate => (
                ErrorKind::Unauthenticated,
                StatusCode::UNAUTHORIZED,
                "UNAUTHORIZED",
                "This port requires a client certificate, but none was presented. Configure the client with a \
                 certificate of a CA that the server trusts (--tls-client-ca)"
                    .to_owned(),
            ),
            Self::WrongPort(directions) => (
                ErrorKind::Unimplemented,
                StatusCode::MISDIRECTED_REQUEST,
                "Misdirected Request",
                directions,
            ),
            Self::Untrusted(reason) => {
                (ErrorKind::Forbidden, StatusCode::FORBIDDEN, "FORBIDDEN", reason)
            }
            Self::Full => (
                ErrorKind::ResourceExhausted,
                StatusCode::SERVICE_UNAVAILABLE,
                "RESOURCE_EXHAUSTED",
                "The connection limit is reached; the request was not applied. Retry with backoff, reuse \
                 connections, or raise the server's open file limit (ulimit -n)"
                    .to_owned(),
            ),
        };
        if is_grpc {
            let status = tonic::Status::from(GatewayError::new(kind, detail));
            return status.into_http::<Body>();
        }
        let problem =
            Problem { may_have_been_applied: false, ..Problem::new(status, title, detail) };
        problem::write(problem.into_response(), path)
    }
}
