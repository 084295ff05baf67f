//! The clock of a server that was started with `--virtual-time`.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use serde::Deserialize;

use super::Management;
use crate::json::Json;
use crate::transport::http::{Body, Problem};

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Pin {
    epoch_milli: i64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Add {
    offset_milli: i64,
}

fn answer(management: &Management) -> Response {
    let now_ms = management.gateway().node().now_ms();
    let mut json = Json::object();
    json.integer("epochMilli", now_ms);
    json.string("instant", &skep_env::rfc3339(now_ms));
    json.into_response()
}

pub(super) async fn now(State(management): State<Management>) -> Result<Response, Problem> {
    management.gateway().virtual_clock()?;
    Ok(answer(&management))
}

pub(super) async fn pin(
    State(management): State<Management>,
    Body(request): Body<Pin>,
) -> Result<Response, Problem> {
    management.gateway().pin_clock(request.epoch_milli).await?;
    Ok(answer(&management))
}

pub(super) async fn add(
    State(management): State<Management>,
    Body(request): Body<Add>,
) -> Result<Response, Problem> {
    management.gateway().advance_clock(request.offset_milli).await?;
    Ok(answer(&management))
}

pub(super) async fn reset(State(management): State<Management>) -> Result<Response, Problem> {
    management.gateway().reset_clock().await?;
    Ok(answer(&management))
}
