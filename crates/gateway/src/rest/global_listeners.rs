//! Task listeners of all processes.

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use skep_broker::read::GlobalListener;
use skep_protocol::{Caller, Command, GlobalListenerIntent, GlobalListenerRecord, NO_KEY, Payload};

use super::body::{Body, OptionalBody};
use super::by::{By, call};
use super::json::Json;
use super::problem::Problem;
use crate::call::Operation;
use crate::check;
use crate::error::GatewayError;
use crate::gateway::Gateway;
use crate::limits::{LISTENER_ID_CHARS_MAX, REQUEST_TIMEOUT_DEFAULT};
use crate::search::{ALL_EVENTS, Entity, LISTENER_EVENTS, LISTENERS_PARTITION, Wanted};

/// Retries of a job when nobody says how many.
const RETRIES_DEFAULT: i32 = 3;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Creation {
    id: String,
    #[serde(rename = "type")]
    job_type: String,
    event_types: Vec<String>,
    retries: Option<i32>,
    after_non_global: Option<bool>,
    priority: Option<i32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Update {
    #[serde(rename = "type")]
    job_type: String,
    event_types: Vec<String>,
    retries: Option<i32>,
    after_non_global: Option<bool>,
    priority: Option<i32>,
}

fn record(listener: Creation) -> Result<GlobalListenerRecord, GatewayError> {
    check::name("the id of a listener", &listener.id)?;
    check::name("a job type", &listener.job_type)?;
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
                    "Expected an event type out of [{ALL_EVENTS}, {}], but found '{}'",
                    LISTENER_EVENTS.join(", ").to_lowercase(),
                    check::shown(name)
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
        priority: listener.priority.unwrap_or_default(),
        event_types,
    })
}

/// Clients cannot read a listener whose id is outside the contract. One that exists already can still be changed and deleted.
fn check_id(id: &str) -> Result<(), GatewayError> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_~@.+-".contains(it);
    if id.len() <= LISTENER_ID_CHARS_MAX && id.chars().all(is_allowed) {
        return Ok(());
    }
    Err(GatewayError::invalid(format!(
        "Expected the id of a listener to have at most {LISTENER_ID_CHARS_MAX} ASCII letters, digits and _~@.+-, but found '{}'",
        check::shown(id)
    )))
}

async fn change(
    gateway: &Gateway,
    caller: &Caller,
    intent: GlobalListenerIntent,
    record: Result<GlobalListenerRecord, GatewayError>,
) -> Result<Json, Problem> {
    let request = async {
        let payload = Payload::GlobalListener(intent, record?);
        let command = Command { caller: caller.clone(), ..Command::new(NO_KEY, payload) };
        let accepted =
            gateway.execute(LISTENERS_PARTITION, command, REQUEST_TIMEOUT_DEFAULT).await?;
        match accepted.payload {
            Payload::GlobalListener(_, record) => Ok(record),
            _ => Err(GatewayError::unexpected_answer(intent.name())),
        }
    };
    let record = gateway.run(call(Operation::ChangeGlobalListener, caller), request).await?;
    Ok(GlobalListener { record }.json())
}

pub(super) async fn create(
    State(gateway): State<Gateway>,
    By(caller): By,
    Body(request): Body<Creation>,
) -> Result<Response, Problem> {
    let record = check_id(&request.id).and_then(|()| record(request));
    let created = change(&gateway, &caller, GlobalListenerIntent::Create, record).await?;
    Ok((StatusCode::CREATED, created.answer()).into_response())
}

pub(super) async fn update(
    State(gateway): State<Gateway>,
    By(caller): By,
    Path(id): Path<String>,
    Body(request): Body<Update>,
) -> Result<Response, Problem> {
    let Update { job_type, event_types, retries, after_non_global, priority } = request;
    let request = Creation { id, job_type, event_types, retries, after_non_global, priority };
    let updated = change(&gateway, &caller, GlobalListenerIntent::Update, record(request)).await?;
    Ok(updated.answer())
}

pub(super) async fn delete(
    State(gateway): State<Gateway>,
    By(caller): By,
    Path(id): Path<String>,
) -> Result<StatusCode, Problem> {
    let record = Ok(GlobalListenerRecord { id, ..GlobalListenerRecord::default() });
    change(&gateway, &caller, GlobalListenerIntent::Delete, record).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn get(
    State(gateway): State<Gateway>,
    By(caller): By,
    Path(id): Path<String>,
) -> Result<Response, Problem> {
    let answer = async { Ok(gateway.global_listener(&id).await?.json().answer()) };
    Ok(gateway.run(call(Operation::GetGlobalListener, &caller), answer).await?)
}

pub(super) async fn search(
    State(gateway): State<Gateway>,
    By(caller): By,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    let answer = async {
        let found = gateway.search(&Wanted::listeners(&request)?).await?.complete()?;
        Ok(found.json(GlobalListener::json).answer())
    };
    Ok(gateway.run(call(Operation::SearchGlobalListeners, &caller), answer).await?)
}
