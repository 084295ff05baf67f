//! The clock of a server that was started with `--virtual-time`.

use skep_rest_model::management::{Add, Clock, Pin};

use super::Management;
use crate::json::{Json, time};
use crate::transport::http::{Body, Problem};

fn response(management: &Management) -> Json {
    with_warnings(management, Vec::new())
}

fn with_warnings(management: &Management, warnings: Vec<String>) -> Json {
    let now_ms = management.node().now_ms();
    Json::of(&Clock { epoch_milli: now_ms, instant: time(now_ms), warnings })
}

pub(super) async fn now(management: Management) -> Result<Json, Problem> {
    management.gateway().virtual_clock()?;
    Ok(response(&management))
}

pub(super) async fn pin(management: Management, Body(request): Body<Pin>) -> Result<Json, Problem> {
    management.gateway().pin_clock(request.epoch_milli).await?;
    Ok(response(&management))
}

pub(super) async fn add(management: Management, Body(request): Body<Add>) -> Result<Json, Problem> {
    if request.jump {
        management.gateway().advance_clock(request.offset_milli).await?;
        return Ok(response(&management));
    }
    let warnings = management.gateway().skip_time(request.offset_milli).await?;
    Ok(with_warnings(&management, warnings))
}

pub(super) async fn reset(management: Management) -> Result<Json, Problem> {
    management.gateway().reset_clock().await?;
    Ok(response(&management))
}
