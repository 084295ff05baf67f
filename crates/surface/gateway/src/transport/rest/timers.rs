//! Pending timers.

use skep_broker_api::read;
use skep_rest_model::OnlyReference;
use skep_rest_model::buffered_messages::{BufferedMessage, MessageExplanation};
use skep_rest_model::timers::{FiredTimer, Timer, TimerUpdate, UpdatedTimer};

use super::buffered_messages;
use super::search::search_state;
use crate::error::Result;
use crate::json::{Json, time};
use crate::service::query::state::StateEntity;
use crate::service::{Operation as Op, Scope};
use crate::transport::http::{Body, OptionalBody, PathKey, Route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const EXTENSION: &str = "A Skep extension.";
    vec![
        search_state::<read::Timer, Timer>("POST /v2/timers/search", "Search pending timers", Op::SearchTimers)
            .note("A Skep extension. The default order is by due date."),
        scoped("GET /v2/timers/{timerKey}", "Get a pending timer", Op::GetTimer, get).returns::<Timer>().note(EXTENSION),
        scoped("PATCH /v2/timers/{timerKey}", "Change a timer's due date", Op::UpdateTimer, update).returns::<UpdatedTimer>()
            .note("A Skep extension. Later repetitions of a cycle keep their schedule."),
        scoped("POST /v2/timers/{timerKey}/firing", "Fire a timer now", Op::FireTimer, fire).returns::<FiredTimer>()
            .note("A Skep extension. It uses up one repetition of a cycle. Responds with 409 if the instance is suspended."),
        search_state::<read::BufferedMessage, BufferedMessage>("POST /v2/buffered-messages/search",
            "Search buffered messages", Op::SearchBufferedMessages)
            .note("A Skep extension. `similarCorrelationKey` ignores case, whitespace, quotes, separators and number formats."),
        scoped("GET /v2/buffered-messages/{messageKey}", "Get a buffered message with its variables",
            Op::GetBufferedMessage, buffered_messages::get).returns::<BufferedMessage>().note(EXTENSION),
        scoped("GET /v2/buffered-messages/{messageKey}/explanation", "Explain why a message has not correlated",
            Op::ExplainMessage, buffered_messages::explain).returns::<MessageExplanation>().note(EXTENSION),
        scoped("DELETE /v2/buffered-messages/{messageKey}", "Delete a buffered message",
            Op::DeleteMessage, buffered_messages::delete)
            .note("A Skep extension. It frees the message id, and undoes no correlation."),
    ]
}

async fn get(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(scope.timer(key).await?.json())
}

async fn update(
    scope: Scope,
    PathKey(key): PathKey,
    Body(request): Body<TimerUpdate>,
) -> Result<Json> {
    let timer = scope.update_timer(key, &request).await?;
    let timer_key = skep_rest_model::Key(key);
    Ok(Json::of(&UpdatedTimer { timer_key, due_date: time(timer.due_date_ms) }))
}

async fn fire(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<Json> {
    let timer = scope.fire_timer(key, request.operation_reference.0).await?;
    let timer_key = skep_rest_model::Key(key);
    Ok(Json::of(&FiredTimer { timer_key, process_instance_key: timer.process_instance_key.into() }))
}
