//! Searches and lookups.

use axum::extract::Path;
use axum::response::Response;
use http::header;
use serde_json::Value;
use skep_broker_api::read::WaitState;
use skep_rest_model::Items;
use skep_rest_model::search::Truncation;
use skep_rest_model::statistics::WaitCount;
use skep_view::{Entity, Values, entity};

use crate::error::{ErrorKind, Result};
use crate::json::{Json, saturate};
use crate::service::query::ViewSearch;
use crate::service::{Call, Operation, Scope};
use crate::transport::http::openapi::{Schema, Searchable};
use crate::transport::http::route::{Route, route};
use crate::transport::http::{BatchKey, OptionalBody, PathKey, Query, json_response};

pub(super) async fn wait_states(
    call: Call,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchWaitStates, async |scope| {
        Ok(scope.search_state::<WaitState>(&request).await?.complete()?.json())
    })
    .await
}

async fn page(scope: &Scope, search: ViewSearch) -> Result<Json> {
    Ok(scope.search_view(&search).await?.complete()?.json())
}

/// A route that searches an entity in the view.
pub(super) fn search(
    endpoint: &'static str,
    summary: &'static str,
    operation: Operation,
    entity: &'static Entity,
) -> Route {
    let handler = move |call: Call, OptionalBody(request): OptionalBody<Value>| async move {
        let search = ViewSearch::read(entity, &request, Values::Cut);
        call.run(operation, async |scope| page(&scope, search?).await).await
    };
    listing(entity, route(endpoint, summary, handler))
}

/// Documents a route as a search of this entity.
pub(super) fn listing(entity: &'static Entity, route: Route) -> Route {
    route.searches(Searchable::Entity(entity), Schema::Row(entity, Values::Cut))
}

/// A route that gets a row of the view by its key.
pub(super) fn lookup(
    endpoint: &'static str,
    summary: &'static str,
    operation: Operation,
    entity: &'static Entity,
) -> Route {
    let handler = move |call: Call, PathKey(key): PathKey| async move {
        call.run(operation, async |scope| scope.get(entity, key).await).await.map(json_response)
    };
    route(endpoint, summary, handler).returns_row(entity)
}

/// A route that gets the XML of a definition.
pub(super) fn xml(
    endpoint: &'static str,
    summary: &'static str,
    operation: Operation,
    entity: &'static Entity,
) -> Route {
    let handler = move |call: Call, PathKey(key): PathKey| async move {
        let file =
            call.run(operation, async |scope| scope.definition_file(entity, key).await).await;
        file.map(|file| ([(header::CONTENT_TYPE, "text/xml")], file))
    };
    route(endpoint, summary, handler).serves("text/xml")
}

pub(super) async fn decision_instance(call: Call, Path(key): Path<String>) -> Result<Response> {
    call.run(Operation::GetDecisionInstance, async |scope| {
        Ok(json_response(scope.decision_instance(&key).await?))
    })
    .await
}

pub(super) async fn all_variables(
    call: Call,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let search = ViewSearch::read(&entity::VARIABLES, &request, values(&truncation));
    call.run(Operation::SearchVariables, async |scope| page(&scope, search?).await).await
}

/// Incidents of one process instance and its child instances.
pub(super) async fn incidents_of_instance(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchIncidents, async |scope| {
        let search = ViewSearch::read(&entity::INCIDENTS, &request, Values::Cut)?;
        scope.get(&entity::PROCESS_INSTANCES, key).await?;
        page(&scope, search.with_key(entity::OF_PROCESS_INSTANCE, key)).await
    })
    .await
}

/// Incidents of one element instance and its descendants.
pub(super) async fn incidents_of_element(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchIncidents, async |scope| {
        let search = ViewSearch::read(&entity::INCIDENTS, &request, Values::Cut)?;
        match scope.get(&entity::ELEMENT_INSTANCES, key).await {
            // A process instance is the element instance of its process.
            Err(error) if error.kind == ErrorKind::NotFound => scope
                .get(&entity::PROCESS_INSTANCES, key)
                .await
                .map_err(|other| if other.kind == ErrorKind::NotFound { error } else { other }),
            found => found,
        }?;
        page(&scope, search.with_key(entity::OF_ELEMENT_INSTANCE, key)).await
    })
    .await
}

/// How many instances of each element of a process instance wait.
pub(super) async fn wait_counts(call: Call, PathKey(key): PathKey) -> Result<Json> {
    call.run(Operation::CountWaitStates, async |scope| {
        let counts = scope.wait_counts(key).await?;
        let items = counts.elements.into_iter().map(|it| WaitCount {
            element_id: it.element_id,
            waiting_count: saturate(it.instances),
        });
        Ok(Json::of(&Items { items: items.collect() }))
    })
    .await
}

pub(super) async fn batch_operations(
    call: Call,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchBatches, async |scope| {
        Ok(scope.search_batches(&request).await?.json())
    })
    .await
}

pub(super) async fn batch_operation(call: Call, BatchKey(key): BatchKey) -> Result<Json> {
    call.run(Operation::GetBatch, async |scope| scope.batch(key).await).await
}

pub(super) fn values(truncation: &Truncation) -> Values {
    if truncation.truncate_values == Some(false) { Values::Whole } else { Values::Cut }
}

pub(super) async fn connectors(call: Call, PathKey(key): PathKey) -> Result<Json> {
    call.run(Operation::GetProcessDefinition, async |scope| scope.connectors(key).await).await
}

pub(super) async fn user_task_audit_log(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchUserTaskAuditLog, async |scope| {
        let search = ViewSearch::read(&entity::AUDIT_LOG, &request, Values::Cut)?;
        scope.get(&entity::USER_TASKS, key).await?;
        page(&scope, search.with_key(entity::AUDIT_OF_TASK, key)).await
    })
    .await
}

pub(super) async fn user_task_variables(
    call: Call,
    PathKey(key): PathKey,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    variables_of_task(call, key, &truncation, entity::VISIBLE_TO_TASK, &request).await
}

pub(super) async fn user_task_effective_variables(
    call: Call,
    PathKey(key): PathKey,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    variables_of_task(call, key, &truncation, entity::EFFECTIVE_FOR_TASK, &request).await
}

async fn variables_of_task(
    call: Call,
    key: i64,
    truncation: &Truncation,
    relation: &str,
    request: &Value,
) -> Result<Json> {
    call.run(Operation::SearchUserTaskVariables, async |scope| {
        // A malformed request is 400 whatever the task, and a missing task is 404, not an empty page.
        let entity = scope.task_variables(key).await;
        let read_as = entity.as_ref().map_or(&entity::TASK_VARIABLES, |it| *it);
        let search = ViewSearch::read(read_as, request, values(truncation))?;
        entity?;
        page(&scope, search.with_key(relation, key)).await
    })
    .await
}
