//! Deny by default on the gRPC port: every method but those of the health service needs a login.

use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use tonic::Status;

use crate::service::{Call, Gateway, Protocol};

const HEALTH_SERVICE: &str = "/grpc.health.v1.Health/";

/// Rejects anonymous requests before their messages are decoded.
pub(crate) fn require_login(services: Router, gateway: Gateway) -> Router {
    if gateway.policy().authenticates {
        services.layer(from_fn_with_state(gateway, check))
    } else {
        services
    }
}

async fn check(State(gateway): State<Gateway>, request: Request, next: Next) -> Response {
    if !request.uri().path().starts_with(HEALTH_SERVICE) {
        let call = Call::new(&gateway, Protocol::Grpc, request.extensions());
        if let Err(denied) = call.require_login().await {
            return Status::from(denied).into_http();
        }
    }
    next.run(request).await
}
