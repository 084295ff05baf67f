//! The gateway's side of connectors in the same process: their access to the REST API, and the paths of their webhooks.

use std::sync::Arc;

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Extension, Router};
use http::StatusCode;
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::permission;

use crate::service::Gateway;
use crate::service::access::Principal;
use crate::transport::http::{Problem, problem};
use crate::transport::rest;

const PERMISSIONS: [Permission; 9] = [
    permission!(ProcessDefinition: ReadProcessDefinition),
    permission!(ProcessDefinition: CreateProcessInstance),
    permission!(ProcessDefinition: ReadProcessInstance),
    permission!(ProcessDefinition: UpdateProcessInstance),
    permission!(Message: Create),
    permission!(Document: Create),
    permission!(Document: Read),
    permission!(Document: Delete),
    permission!(Expression: Evaluate),
];

/// The REST API as the client `skep-connectors`, with the permissions that connectors need. No port serves this router.
pub fn api_for_connectors(gateway: &Gateway) -> Router {
    let (router, policy) = (rest::router(gateway.clone()), gateway.policy());
    if !policy.authenticates {
        return router;
    }
    let rights =
        Rights { permissions: PERMISSIONS.map(|it| (it, Ids::All)).into(), ..Rights::default() };
    let principal = Principal {
        id: "skep-connectors".to_owned(),
        is_client: true,
        own_rights: Some(Arc::new(rights)),
        ..Principal::default()
    };
    router.layer(Extension(Arc::new(principal))).with_state(())
}

/// Stands in for the webhooks while connectors are off.
pub(super) fn no_webhooks() -> Router {
    async fn respond(request: Request) -> Response {
        let detail = "This node serves no webhooks: start it with --connectors, or call the port of `skep connectors`";
        problem::write(
            Problem::of_status(StatusCode::NOT_FOUND, detail).into_response(),
            request.uri().path(),
        )
    }
    Router::new().route("/inbound/{*path}", any(respond))
}
