//! Checks that precede routing: the right port, a trusted origin, and the connection limit.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use http::{StatusCode, Version, header};
use tower::ServiceExt;

use super::BoundAddresses;
use super::connections::Connection;
use super::origin::OriginPolicy;
use crate::error::{ErrorKind, GatewayError};
use crate::transport::http::{Problem, problem};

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
    policy: OriginPolicy,
    router: Router,
    has_warned: AtomicBool,
}

impl Endpoint {
    pub(super) fn new(
        purpose: Purpose,
        addresses: BoundAddresses,
        policy: OriginPolicy,
        router: Router,
    ) -> Self {
        Self { purpose, addresses, policy, router, has_warned: AtomicBool::new(false) }
    }

    /// Logs the first TLS handshake on this port, because the client's own error says little.
    pub(super) fn warn_of_tls(&self) {
        if !self.has_warned.swap(true, Ordering::Relaxed) {
            tracing::warn!("TLS handshake on a plaintext port. {}", self.directions());
        }
    }

    /// Routes a request, or rejects it.
    pub(super) async fn respond(
        self: Arc<Self>,
        request: Request,
        connection: &Connection,
    ) -> Response {
        let is_grpc = is_grpc(&request);
        if let Err(rejection) = self.admit(&request, is_grpc, connection) {
            return rejection.respond(is_grpc, request.uri().path());
        }
        let routed = self.router.clone().oneshot(request).await;
        routed.unwrap_or_else(|never| match never {})
    }

    fn admit(
        &self,
        request: &Request,
        is_grpc: bool,
        connection: &Connection,
    ) -> Result<(), Rejection> {
        if is_grpc != (self.purpose == Purpose::Grpc)
            || (is_grpc && request.version() < Version::HTTP_2)
        {
            return Err(Rejection::WrongPort(self.directions()));
        }
        let refused = self.policy.rejection(request.method(), request.uri(), request.headers());
        if let Some(reason) = refused {
            return Err(Rejection::Untrusted(reason));
        }
        if connection.is_over_limit {
            return Err(Rejection::Full);
        }
        Ok(())
    }

    /// A description of the three ports, for error messages.
    pub(super) fn directions(&self) -> String {
        let BoundAddresses { grpc, rest, management } = self.addresses;
        format!(
            "This is {} of Skep. gRPC clients connect to port {}, with HTTP/2 and without TLS; the REST API is at \
             http://HOST:{}/v2, and health and metrics are at port {}",
            self.purpose.name(),
            grpc.port(),
            rest.port(),
            management.port()
        )
    }
}

fn is_grpc(request: &Request) -> bool {
    let kind = request.headers().get(header::CONTENT_TYPE);
    kind.is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
}

/// Why a request is rejected.
enum Rejection {
    WrongPort(String),
    Untrusted(String),
    Full,
}

impl Rejection {
    /// The error in the client's protocol.
    fn respond(self, is_grpc: bool, path: &str) -> Response {
        let (kind, status, title, detail) = match self {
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
