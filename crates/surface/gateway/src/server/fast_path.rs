//! Serves the most frequent requests without the router and its middleware (ADR 49).
//!
//! It rejects nothing itself. It takes only requests that `endpoint` admits and, on a protected server, whose credentials
//! `authenticate` has already verified. The handlers authorize them as ever.

use std::sync::Arc;

use axum::body::{Body, Bytes};
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use http::Request;
use http_body_util::BodyExt;
use hyper::body::{Body as _, Incoming};
use tower::Service;

use super::authenticate::{Authentication, challenge, insert_if_unauthorized};
use super::connections::Connection;
use super::{clear_size_error, drain, gateway_service, physical_tenant};
use crate::limits::{BODY_PAUSE_MAX, REQUEST_BYTES_MAX};
use crate::proto::gateway_server::GatewayServer;
use crate::service::access::{AuthenticatedCaller, Peer};
use crate::service::authentication::Authenticator;
use crate::service::{Call, Gateway, Protocol};
use crate::transport::grpc::GrpcService;
use crate::transport::http::{Problem, problem, unreadable};
use crate::transport::rest::FrequentRoute;

/// The start of the paths of the Zeebe service.
const GATEWAY_SERVICE: &str = "/gateway_protocol.Gateway/";

/// The fast path of the gRPC and the REST port.
pub(super) struct FastPath {
    gateway: Gateway,
    grpc: GatewayServer<GrpcService>,
    /// `None` if the API is unprotected.
    authenticator: Option<Authenticator>,
}

/// What serves a request that takes the fast path, and its caller.
pub(super) struct Shortcut {
    /// `None` for a gRPC call.
    route: Option<FrequentRoute>,
    caller: Option<Arc<AuthenticatedCaller>>,
}

impl FastPath {
    pub(super) fn new(gateway: &Gateway, authentication: &Authentication) -> Self {
        Self {
            gateway: gateway.clone(),
            grpc: gateway_service(gateway.clone()),
            authenticator: authentication.authenticator().cloned(),
        }
    }

    /// `None` if the request needs the router.
    pub(super) fn shortcut(
        &self,
        request: &Request<Incoming>,
        is_grpc: bool,
        peer: &Peer,
        connection: &Connection,
    ) -> Option<Shortcut> {
        let (path, headers) = (request.uri().path(), request.headers());
        // No frequent route has a physical tenant's prefix.
        physical_tenant::check_header(headers).ok()?;
        let route = if is_grpc {
            path.strip_prefix(GATEWAY_SERVICE).map(|_| None)?
        } else {
            request.body().size_hint().exact().filter(|it| *it <= REQUEST_BYTES_MAX as u64)?;
            Some(FrequentRoute::of(request.method(), path, headers)?)
        };
        let caller = match &self.authenticator {
            Some(authenticator) => {
                let header = headers.get(http::header::AUTHORIZATION)?.as_bytes();
                Some(authenticator.verified_caller(
                    header,
                    peer.address,
                    &connection.recent_token,
                )?)
            }
            None => None,
        };
        Some(Shortcut { route, caller })
    }

    pub(super) fn respond(
        &self,
        Shortcut { route, caller }: Shortcut,
        mut request: Request<Incoming>,
        connection: &Arc<Connection>,
    ) -> BoxFuture<'static, Response> {
        let Some(route) = route else {
            if let Some(caller) = caller {
                request.extensions_mut().insert(caller);
            }
            let response = self.grpc.clone().call(request.map(tonic::body::Body::new));
            return response.map(|Ok(response)| clear_size_error(response.map(Body::new))).boxed();
        };
        let call = Call::of(&self.gateway, Protocol::Rest, caller).posted_to(route.path());
        let challenge = self.authenticator.as_ref().map(|it| challenge(it, request.headers()));
        let (version, connection) = (request.version(), connection.clone());
        // The head is freed here, while it is in the CPU's cache.
        let mut body = request.into_body();
        Box::pin(async move {
            let Some(body) = read(&mut body).await else {
                let mut response = failure(unreadable(), route, None);
                drain::close(&connection, version, &mut response);
                return response;
            };
            let mut started = match route.start(call, body) {
                Ok(started) => started,
                Err(problem) => return failure(problem, route, challenge),
            };
            started.respond().await.unwrap_or_else(|problem| failure(problem, route, challenge))
        })
    }
}

#[cold]
fn failure(problem: Problem, route: FrequentRoute, challenge: Option<&'static str>) -> Response {
    let mut response = problem::write(problem.into_response(), &route.path().to_string());
    if let Some(challenge) = challenge {
        insert_if_unauthorized(challenge, &mut response);
    }
    response
}

/// Reads a body of a known length. `None` if it is cut off or stalls.
async fn read(body: &mut Incoming) -> Option<Bytes> {
    let mut bytes = Vec::new();
    while !body.is_end_stream() {
        // A small body arrives with its head, and needs no timer.
        let frame = match body.frame().now_or_never() {
            Some(frame) => frame,
            None => Box::pin(tokio::time::timeout(BODY_PAUSE_MAX, body.frame())).await.ok()?,
        };
        let Some(frame) = frame else { break };
        let Ok(data) = frame.ok()?.into_data() else { continue };
        if bytes.is_empty() && body.is_end_stream() {
            return Some(data);
        }
        bytes.extend_from_slice(&data);
    }
    Some(bytes.into())
}
