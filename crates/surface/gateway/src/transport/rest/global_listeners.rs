//! Global task listeners.

use axum::extract::Path;
use http::StatusCode;
use serde_json::{Value, json};
use skep_broker_api::read::GlobalListener;
use skep_protocol::{GlobalListenerIntent as Intent, GlobalListenerRecord};
use skep_rest_model::global_listeners::{Creation, GlobalTaskListener, Update};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::LISTENER_ID_CHARS_MAX;
use crate::service::query::state::StateEntity;
use crate::service::query::state::global_listeners::LISTENER_EVENTS;
use crate::service::resource::resource;
use crate::service::{Operation as Op, Scope, validate};
use crate::transport::http::{Body, OptionalBody, Route, Schema, Searchable, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        scoped("POST /v2/global-task-listeners", "Create a listener for all user tasks", Op::CreateGlobalListener, create)
            .responds_with::<GlobalTaskListener>(201),
        scoped("POST /v2/global-task-listeners/search", "Search listeners", Op::SearchGlobalListeners, search)
            .searches(Searchable::Fields(GlobalListener::fields), Schema::of::<GlobalTaskListener>()),
        scoped("GET /v2/global-task-listeners/{id}", "Get a listener", Op::GetGlobalListener, get)
            .returns::<GlobalTaskListener>(),
        scoped("PUT /v2/global-task-listeners/{id}", "Replace a listener", Op::ChangeGlobalListener, update)
            .returns::<GlobalTaskListener>(),
        scoped("DELETE /v2/global-task-listeners/{id}", "Delete a listener", Op::DeleteGlobalListener, delete),
    ]
}

resource!(GlobalListener(Intent, GlobalListenerRecord));

/// Shorthand for all event types.
const ALL_EVENTS: &str = "all";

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

async fn change(scope: &Scope, intent: Intent, record: GlobalListenerRecord) -> Result<Json> {
    Ok(GlobalListener { record: scope.change(intent, record).await? }.json())
}

async fn create(scope: Scope, Body(request): Body<Creation>) -> Result<(StatusCode, Json)> {
    check_id(&request.id)?;
    Ok((StatusCode::CREATED, change(&scope, Intent::Create, record(request)?).await?))
}

async fn update(scope: Scope, Path(id): Path<String>, Body(request): Body<Update>) -> Result<Json> {
    let Update { job_type, event_types, retries, after_non_global, priority } = request;
    let request = Creation { id, job_type, event_types, retries, after_non_global, priority };
    change(&scope, Intent::Update, record(request)?).await
}

async fn delete(scope: Scope, Path(id): Path<String>) -> Result<()> {
    let record = GlobalListenerRecord { id, ..GlobalListenerRecord::default() };
    scope.change(Intent::Delete, record).await.map(drop)
}

async fn get(scope: Scope, Path(id): Path<String>) -> Result<Json> {
    let found = scope.find_in_state::<GlobalListener>(json!({"id": {"$eq": id}})).await?;
    let missing =
        || format!("Expected a global task listener '{}', but found none", validate::excerpt(&id));
    found.map(Json::from).ok_or_else(|| GatewayError::not_found(missing()))
}

/// The event type `all` matches the listeners that listen to every event.
async fn search(scope: Scope, OptionalBody(mut request): OptionalBody<Value>) -> Result<Json> {
    if let Some(Value::Array(events)) = request.pointer_mut("/filter/eventTypes")
        && events.iter().any(|event| event == ALL_EVENTS)
    {
        *events = LISTENER_EVENTS.iter().map(|event| json!(event)).collect();
    }
    Ok(scope.search_state::<GlobalListener>(&request).await?.complete()?.json())
}
