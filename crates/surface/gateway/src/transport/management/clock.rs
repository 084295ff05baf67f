//! The clock of a server that was started with `--virtual-time`.

use axum::extract::State;
use skep_rest_model::management::{Add, Clock, Pin};

use super::Management;
use crate::json::{Json, time};
use crate::transport::http::{Body, Problem};

fn answer(management: &Management) -> Json {
    let now_ms = management.gateway().node().now_ms();
    Json::of(&Clock { epoch_milli: now_ms, instant: time(now_ms) })
}

pub(super) async fn now(State(management): State<Management>) -> Result<Json, Problem> {
    management.gateway().virtual_clock()?;
    Ok(answer(&management))
}

pub(super) async fn pin(
    State(management): State<Management>,
    Body(request): Body<Pin>,
) -> Result<Json, Problem> {
    management.gateway().pin_clock(request.epoch_milli).await?;
    Ok(answer(&management))
}

pub(super) async fn add(
    State(management): State<Management>,
    Body(request): Body<Add>,
) -> Result<Json, Problem> {
    management.gateway().advance_clock(request.offset_milli).await?;
    Ok(answer(&management))
}

pub(super) async fn reset(State(management): State<Management>) -> Result<Json, Problem> {
    management.gateway().reset_clock().await?;
    Ok(answer(&management))
}
