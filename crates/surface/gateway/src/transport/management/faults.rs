//! Fault injection, on a node that was started with `--chaos`. It requires the bearer token.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, StatusCode, header};
use serde::Serialize;
use skep_env::fault::{FaultPoints, FaultSpec, Refusal, RefusalKind};
use subtle::ConstantTimeEq;

use super::Management;
use super::route::{Route, Rule, route};
use crate::transport::http::{Body, Problem};

/// The fault points of this node, and the token that protects them.
pub struct Chaos {
    /// The fault points.
    pub points: Arc<FaultPoints>,
    /// What a request has to bring as its bearer token.
    pub token: String,
}

/// The routes. Every node has them, and reports it if fault injection is off.
#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("GET /actuator/chaos/faults", Rule::ChaosToken, list),
        route("POST /actuator/chaos/faults", Rule::ChaosToken, arm),
        route("DELETE /actuator/chaos/faults", Rule::ChaosToken, clear_all),
        route("GET /actuator/chaos/faults/{id}", Rule::ChaosToken, one),
        route("DELETE /actuator/chaos/faults/{id}", Rule::ChaosToken, clear),
        route("GET /actuator/chaos/points", Rule::ChaosToken, points),
    ]
}

impl Management {
    /// Whether a request's bearer token is the chaos token.
    pub(crate) fn has_chaos_token(&self, headers: &HeaderMap) -> bool {
        let given = headers.get(header::AUTHORIZATION);
        let given = given.and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        let tokens = given.zip(self.chaos());
        tokens.is_some_and(|(given, chaos)| given.as_bytes().ct_eq(chaos.token.as_bytes()).into())
    }
}

/// Middleware that checks the bearer token.
pub(super) async fn guard(management: &Management, request: Request, next: Next) -> Response {
    if management.chaos().is_none() {
        return unarmed().into_response();
    }
    if management.has_chaos_token(request.headers()) {
        return next.run(request).await;
    }
    Problem::new(
        StatusCode::UNAUTHORIZED,
        "Unauthorized",
        "Expected the header 'Authorization: Bearer TOKEN' with the token that the node was started with",
    )
    .into_response()
}

fn unarmed() -> Problem {
    Problem::new(
        StatusCode::NOT_FOUND,
        "NOT_FOUND",
        "Fault injection is disabled on this node; start it with --chaos and a token (--chaos-token-file)",
    )
}

fn chaos(management: &Management) -> Result<&Chaos, Problem> {
    management.chaos().ok_or_else(unarmed)
}

fn no_such(id: &str) -> Problem {
    let detail = format!("there is no fault {id}; it may have expired");
    Problem::new(StatusCode::NOT_FOUND, "NOT_FOUND", detail)
}

fn json(status: StatusCode, value: &impl Serialize) -> Result<Response, Problem> {
    let text = serde_json::to_string(value).map_err(|error| {
        Problem::new(StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", error.to_string())
    })?;
    Ok((status, [(header::CONTENT_TYPE, "application/json")], text).into_response())
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let (status, title) = match refusal.kind {
            RefusalKind::Invalid => (StatusCode::BAD_REQUEST, "INVALID_ARGUMENT"),
            RefusalKind::NotFound => (StatusCode::NOT_FOUND, "NOT_FOUND"),
            RefusalKind::Conflict => (StatusCode::CONFLICT, "INVALID_STATE"),
        };
        Self::new(status, title, refusal.reason)
    }
}

async fn list(State(management): State<Management>) -> Result<Response, Problem> {
    let points = &chaos(&management)?.points;
    let all = serde_json::json!({
        "node": points.own(),
        "faults": points.list(),
        "ended": points.ended(),
    });
    json(StatusCode::OK, &all)
}

async fn one(
    State(management): State<Management>,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    let faults = chaos(&management)?.points.list();
    let found = faults.iter().find(|fault| fault.id == id).ok_or_else(|| no_such(&id))?;
    json(StatusCode::OK, found)
}

async fn arm(
    State(management): State<Management>,
    Body(spec): Body<FaultSpec>,
) -> Result<Response, Problem> {
    let targets = management.gateway().node().fault_targets();
    let status = chaos(&management)?.points.arm(spec, &targets)?;
    json(StatusCode::CREATED, &status)
}

async fn clear(
    State(management): State<Management>,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    let ended = chaos(&management)?.points.clear(&id).ok_or_else(|| no_such(&id))?;
    json(StatusCode::OK, &ended)
}

async fn clear_all(State(management): State<Management>) -> Result<Response, Problem> {
    let ended = chaos(&management)?.points.clear_all();
    json(StatusCode::OK, &serde_json::json!({ "ended": ended }))
}

async fn points(State(management): State<Management>) -> Result<Response, Problem> {
    let points = &chaos(&management)?.points;
    let places = points.crash_points().iter();
    let places = places.map(|it| serde_json::json!({"name": it.name, "place": it.place}));
    let all = serde_json::json!({
        "node": points.own(),
        "points": places.collect::<Vec<_>>(),
        "commands": points.commands(),
    });
    json(StatusCode::OK, &all)
}

#[cfg(test)]
mod tests;
