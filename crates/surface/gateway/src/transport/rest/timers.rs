//! Pending timers.

use serde_json::Value;
use skep_broker_api::read::Timer;
use skep_rest_model::OnlyReference;
use skep_rest_model::timers::{FiredTimer, TimerUpdate, UpdatedTimer};

use crate::error::Result;
use crate::json::{Json, time};
use crate::service::query::state::StateEntity;
use crate::service::{Call, Operation};
use crate::transport::http::{Body, OptionalBody, PathKey};

pub(super) async fn search(call: Call, OptionalBody(request): OptionalBody<Value>) -> Result<Json> {
    call.run(Operation::SearchTimers, async |scope| {
        Ok(scope.search_state::<Timer>(&request).await?.complete()?.json())
    })
    .await
}

pub(super) async fn get(call: Call, PathKey(key): PathKey) -> Result<Json> {
    call.run(Operation::GetTimer, async |scope| Ok(scope.timer(key).await?.json())).await
}

pub(super) async fn update(
    call: Call,
    PathKey(key): PathKey,
    Body(request): Body<TimerUpdate>,
) -> Result<Json> {
    call.run(Operation::UpdateTimer, async |scope| {
        let timer = scope.update_timer(key, &request).await?;
        let timer_key = skep_rest_model::Key(key);
        Ok(Json::of(&UpdatedTimer { timer_key, due_date: time(timer.due_date_ms) }))
    })
    .await
}

pub(super) async fn fire(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<Json> {
    call.run(Operation::FireTimer, async |scope| {
        let timer = scope.fire_timer(key, request.operation_reference.0).await?;
        let timer_key = skep_rest_model::Key(key);
        Ok(Json::of(&FiredTimer {
            timer_key,
            process_instance_key: timer.process_instance_key.into(),
        }))
    })
    .await
}
