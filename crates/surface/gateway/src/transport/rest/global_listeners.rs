//! Global task listeners.

use axum::extract::Path;
use axum::response::Response;
use http::StatusCode;
use serde_json::Value;
use skep_protocol::{GlobalListenerIntent, GlobalListenerRecord};
use skep_rest_model::global_listeners::{Creation, Update};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::LISTENER_ID_CHARS_MAX;
use crate::service::global_listeners::{ALL_EVENTS, LISTENER_EVENTS};
use crate::service::query::state::StateEntity;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, OptionalBody, json_response};

/// The default number of job retries.
const RETRIES_DEFAULT: i32 = 3;

/// The documented default priority.
const PRIORITY_DEFAULT: i32 = 50;

fn record(listener: Creation) -> Result<GlobalListenerRecord> {
    validate::name("the id of a listener", &listener.id)?;
    validate::name("a job type", &listener.job_type)?;
    let mut event_types = Vec::new();
    for name in &listener.event_types {
        let event = LISTENER_EVENTS.iter().find(|event| event.eq_ignore_ascii_case(name));
        match event {
            Some(event) => event_types.push((*event).to_owned()),
            None if name.eq_ignore_ascii_case(ALL_EVENTS) => {
                event_types.extend(LISTENER_EVENTS.iter().map(|event| (*event).to_owned()));
            }
            None => {
                return Err(GatewayError::invalid(format!(
                    "Expected one of the event types [{ALL_EVENTS}, {}], but found '{}'",
                    LISTENER_EVENTS.join(", ").to_lowercase(),
                    validate::excerpt(name)
                )));
            }
        }
    }
    event_types.sort();
    event_types.dedup();
    Ok(GlobalListenerRecord {
        id: listener.id,
        job_type: listener.job_type,
        retries: listener.retries.unwrap_or(RETRIES_DEFAULT),
        after_non_global: listener.after_non_global.unwrap_or_default(),
        priority: listener.priority.unwrap_or(PRIORITY_DEFAULT),
        event_types,
    })
}

/// Clients cannot read a listener whose id is outside the contract. One that exists already can still be changed and deleted.
fn check_id(id: &str) -> Result<()> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_~@.+-".contains(it);
    if id.len() <= LISTENER_ID_CHARS_MAX && id.chars().all(is_allowed) {
        return Ok(());
    }
    Err(validate::mismatch(
        format!(
            "the id of a listener to have at most {LISTENER_ID_CHARS_MAX} ASCII letters, digits and \
         _~@.+-"
        ),
        id,
    ))
}

async fn change(
    call: Call,
    intent: GlobalListenerIntent,
    record: Result<GlobalListenerRecord>,
) -> Result<Json> {
    let operation = match intent {
        GlobalListenerIntent::Create => Operation::CreateGlobalListener,
        GlobalListenerIntent::Delete => Operation::DeleteGlobalListener,
        _ => Operation::ChangeGlobalListener,
    };
    call.run(operation, async |scope| {
        Ok(scope.change_global_listener(intent, record?).await?.json())
    })
    .await
}

pub(super) async fn create(
    call: Call,
    Body(request): Body<Creation>,
) -> Result<(StatusCode, Json)> {
    let record = check_id(&request.id).and_then(|()| record(request));
    let created = change(call, GlobalListenerIntent::Create, record).await?;
    Ok((StatusCode::CREATED, created))
}

pub(super) async fn update(
    call: Call,
    Path(id): Path<String>,
    Body(request): Body<Update>,
) -> Result<Json> {
    let Update { job_type, event_types, retries, after_non_global, priority } = request;
    let request = Creation { id, job_type, event_types, retries, after_non_global, priority };
    change(call, GlobalListenerIntent::Update, record(request)).await
}

pub(super) async fn delete(call: Call, Path(id): Path<String>) -> Result<StatusCode> {
    let record = Ok(GlobalListenerRecord { id, ..GlobalListenerRecord::default() });
    change(call, GlobalListenerIntent::Delete, record).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn get(call: Call, Path(id): Path<String>) -> Result<Response> {
    let listener =
        call.run(Operation::GetGlobalListener, async |scope| scope.global_listener(&id).await);
    listener.await.map(json_response)
}

pub(super) async fn search(call: Call, OptionalBody(request): OptionalBody<Value>) -> Result<Json> {
    call.run(Operation::SearchGlobalListeners, async |scope| {
        Ok(scope.search_global_listeners(&request).await?.json())
    })
    .await
}
