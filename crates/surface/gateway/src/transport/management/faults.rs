//! Fault injection, on a node that was started with `--chaos`. It requires the bearer token.

use std::sync::Arc;

use axum::extract::{Path, Request};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use http::{HeaderMap, StatusCode, header};
use skep_env::fault::{FaultPoints, FaultSpec, Refusal, RefusalKind};
use skep_rest_model::KnownError;
use skep_rest_model::management::faults::{ClearedFaults, CrashPoint, FaultTargets, Faults};
use subtle::ConstantTimeEq;

use super::Management;
use super::route::{Route, Rule, route};
use crate::json::Json;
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
    Problem::of_status(StatusCode::UNAUTHORIZED,
        "Expected the header 'Authorization: Bearer TOKEN' with the token that the node was started with",
    )
    .into_response()
}

fn unarmed() -> Problem {
    Problem::not_found(format!(
        "{} on this node; start it with --chaos and a token (--chaos-token-file)",
        KnownError::FaultsDisabled
    ))
}

fn chaos(management: &Management) -> Result<&Chaos, Problem> {
    management.chaos().ok_or_else(unarmed)
}

fn no_such(id: &str) -> Problem {
    Problem::not_found(format!("there is no fault {id}; it may have expired"))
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

async fn list(management: Management) -> Result<Json, Problem> {
    let points = &chaos(&management)?.points;
    let node = Some(points.own().to_owned());
    Ok(Json::of(&Faults { node, faults: points.list(), ended: points.ended() }))
}

async fn one(management: Management, Path(id): Path<String>) -> Result<Json, Problem> {
    let faults = chaos(&management)?.points.list();
    faults.iter().find(|fault| fault.id == id).map(Json::of).ok_or_else(|| no_such(&id))
}

async fn arm(
    management: Management,
    Body(spec): Body<FaultSpec>,
) -> Result<(StatusCode, Json), Problem> {
    let targets = management.node().fault_targets();
    Ok((StatusCode::CREATED, Json::of(&chaos(&management)?.points.arm(spec, &targets)?)))
}

async fn clear(management: Management, Path(id): Path<String>) -> Result<Json, Problem> {
    Ok(Json::of(&chaos(&management)?.points.clear(&id).ok_or_else(|| no_such(&id))?))
}

async fn clear_all(management: Management) -> Result<Json, Problem> {
    Ok(Json::of(&ClearedFaults { ended: chaos(&management)?.points.clear_all() }))
}

async fn points(management: Management) -> Result<Json, Problem> {
    let points = &chaos(&management)?.points;
    let places = points.crash_points().iter();
    let places = places.map(|it| CrashPoint { name: it.name.into(), place: it.place.into() });
    Ok(Json::of(&FaultTargets {
        node: points.own().to_owned(),
        points: places.collect(),
        commands: points.commands().iter().map(|&name| name.into()).collect(),
    }))
}

#[cfg(test)]
mod tests;
