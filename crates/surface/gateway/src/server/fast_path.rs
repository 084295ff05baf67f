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

use super::authenticate::{Authentication, add_challenge};
use super::connections::Connection;
use super::{clear_size_error, drain, gateway_service, physical_tenant};
use crate::limits::{BODY_PAUSE_MAX, REQUEST_BYTES_MAX};
use crate::proto::gateway_server::GatewayServer;
use crate::service::access::{Peer, Principal};
use crate::service::authentication::Authenticator;
use crate::service::{Call, Gateway, Protocol};
use crate::transport::grpc::GrpcService;
use crate::transport::http::{problem, unreadable};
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
    principal: Option<Arc<Principal>>,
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
        let principal = match &self.authenticator {
            Some(authenticator) => {
                let header = headers.get(http::header::AUTHORIZATION)?;
                Some(authenticator.verified(header.as_bytes(), Some(peer.address))?)
            }
            None => None,
        };
        Some(Shortcut { route, principal })
    }

    pub(super) fn respond(
        &self,
        Shortcut { route, principal }: Shortcut,
        mut request: Request<Incoming>,
        peer: &Peer,
        connection: &Arc<Connection>,
    ) -> BoxFuture<'static, Response> {
        let Some(route) = route else {
            if let Some(principal) = principal {
                request.extensions_mut().insert(principal);
                request.extensions_mut().insert(peer.clone());
            }
            let response = self.grpc.clone().call(request.map(tonic::body::Body::new));
            return response.map(|Ok(response)| clear_size_error(response.map(Body::new))).boxed();
        };
        let (request, body) = request.into_parts();
        let call = Call::of(&self.gateway, Protocol::Rest, principal, Some(peer.address));
        let call = call.at(&request.method, &request.uri);
        let (authenticator, connection) = (self.authenticator.clone(), connection.clone());
        Box::pin(async move {
            let Some(body) = read(body).await else {
                let mut response = problem::write(unreadable().into_response(), request.uri.path());
                drain::close(&connection, request.version, &mut response);
                return response;
            };
            route.respond(call, body).await.unwrap_or_else(|problem| {
                let mut response = problem::write(problem.into_response(), request.uri.path());
                if let Some(authenticator) = &authenticator {
                    add_challenge(authenticator, &request.headers, &mut response);
                }
                response
            })
        })
    }
}

/// Reads a body of a known length. `None` if it is cut off or stalls.
async fn read(mut body: Incoming) -> Option<Bytes> {
    let mut bytes = Vec::new();
    while !body.is_end_stream() {
        let Some(frame) = tokio::time::timeout(BODY_PAUSE_MAX, body.frame()).await.ok()? else {
            break;
        };
        let Ok(data) = frame.ok()?.into_data() else { continue };
        if bytes.is_empty() && body.is_end_stream() {
            return Some(data);
        }
        bytes.extend_from_slice(&data);
    }
    Some(bytes.into())
}
