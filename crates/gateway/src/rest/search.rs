//! What can be searched and read from the state of the partitions.

use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use http::header;
use serde::Deserialize;
use serde_json::Value;
use skep_broker::read::{BatchOperation, WaitState};
use skep_protocol::Caller;
use skep_view::{Values, entity};

use super::Json;
use super::body::{BatchKey, OptionalBody, PathKey, Query};
use super::by::{By, call};
use super::problem::Problem;
use crate::call::Operation;
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::Gateway;
use crate::search::{Entity, ViewSearch, Wanted};

/// A page of what a request searches.
async fn page<E: Entity>(
    gateway: &Gateway,
    operation: Operation,
    caller: &Caller,
    request: &Value,
) -> Result<Response, Problem> {
    let answer = async {
        let found = gateway.search(&Wanted::<E>::read(request)?).await?.complete()?;
        Ok(found.json(E::json).answer())
    };
    Ok(gateway.run(call(operation, caller), answer).await?)
}

macro_rules! searches {
    ($($search:ident $operation:ident: $entity:ty,)*) => {$(
        pub(super) async fn $search(
            State(gateway): State<Gateway>,
            By(caller): By,
            OptionalBody(request): OptionalBody<Value>,
        ) -> Result<Response, Problem> {
            page::<$entity>(&gateway, Operation::$operation, &caller, &request).await
        }
    )*};
}

searches! {
    wait_states SearchWaitStates: WaitState,
}

/// A page of what a request searches in the view.
async fn view_page(
    gateway: &Gateway,
    operation: Operation,
    caller: &Caller,
    search: Result<ViewSearch, GatewayError>,
) -> Result<Response, Problem> {
    let answer = async { Ok(gateway.search_view(&search?).await?.complete()?.json().answer()) };
    Ok(gateway.run(call(operation, caller), answer).await?)
}

macro_rules! view_searches {
    ($($search:ident $operation:ident: $entity:ident,)*) => {$(
        pub(super) async fn $search(
            State(gateway): State<Gateway>,
            By(caller): By,
            OptionalBody(request): OptionalBody<Value>,
        ) -> Result<Response, Problem> {
            let search = ViewSearch::read(&entity::$entity, &request, Values::Cut);
            view_page(&gateway, Operation::$operation, &caller, search).await
        }
    )*};
}

view_searches! {
    process_definitions SearchProcessDefinitions: PROCESS_DEFINITIONS,
    process_instances SearchProcessInstances: PROCESS_INSTANCES,
    element_instances SearchElementInstances: ELEMENT_INSTANCES,
    incidents SearchIncidents: INCIDENTS,
    jobs SearchJobs: JOBS,
    user_tasks SearchUserTasks: USER_TASKS,
    decision_definitions SearchDecisionDefinitions: DECISION_DEFINITIONS,
    decision_requirements SearchDecisionRequirements: DECISION_REQUIREMENTS,
    decision_instances SearchDecisionInstances: DECISION_INSTANCES,
    message_subscriptions SearchMessageSubscriptions: MESSAGE_SUBSCRIPTIONS,
    message_correlations SearchMessageSubscriptions: MESSAGE_CORRELATIONS,
    resources SearchResources: RESOURCES,
    batch_operation_items SearchBatchItems: BATCH_ITEMS,
}

macro_rules! view_gets {
    ($($get:ident $operation:ident: $entity:ident,)*) => {$(
        pub(super) async fn $get(
            State(gateway): State<Gateway>,
            By(caller): By,
            PathKey(key): PathKey,
        ) -> Result<Response, Problem> {
            let answer = async {
                Ok(Json::of(gateway.find_in_view(&entity::$entity, key).await?).answer())
            };
            Ok(gateway.run(call(Operation::$operation, &caller), answer).await?)
        }
    )*};
}

view_gets! {
    process_definition GetProcessDefinition: PROCESS_DEFINITIONS,
    process_instance GetProcessInstance: PROCESS_INSTANCES,
    element_instance GetElementInstance: ELEMENT_INSTANCES,
    variable GetVariable: VARIABLES,
    incident GetIncident: INCIDENTS,
    user_task GetUserTask: USER_TASKS,
    decision_definition GetDecisionDefinition: DECISION_DEFINITIONS,
    decision_requirements_of_key GetDecisionRequirements: DECISION_REQUIREMENTS,
}

pub(super) async fn decision_instance(
    State(gateway): State<Gateway>,
    By(caller): By,
    Path(key): Path<String>,
) -> Result<Response, Problem> {
    let answer = async { Ok(Json::of(gateway.find_decision_instance(&key).await?).answer()) };
    Ok(gateway.run(call(Operation::GetDecisionInstance, &caller), answer).await?)
}

pub(super) async fn all_variables(
    State(gateway): State<Gateway>,
    By(caller): By,
    Query(values): Query<Shown>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    let search = ViewSearch::read(&entity::VARIABLES, &request, values.values());
    view_page(&gateway, Operation::SearchVariables, &caller, search).await
}

/// Incidents of one process instance, in it and in those that it called.
pub(super) async fn incidents_of_instance(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    let instance = gateway.find_in_view(&entity::PROCESS_INSTANCES, key);
    incidents_at(&gateway, &caller, instance, entity::OF_PROCESS_INSTANCE, key, &request).await
}

/// Incidents of one element instance, and of what is inside it.
pub(super) async fn incidents_of_element(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    let element = async {
        match gateway.find_in_view(&entity::ELEMENT_INSTANCES, key).await {
            // A process instance is the element instance of its process.
            Err(error) if error.kind == ErrorKind::NotFound => gateway
                .find_in_view(&entity::PROCESS_INSTANCES, key)
                .await
                .map_err(|other| if other.kind == ErrorKind::NotFound { error } else { other }),
            found => found,
        }
    };
    incidents_at(&gateway, &caller, element, entity::OF_ELEMENT_INSTANCE, key, &request).await
}

/// The incidents with a relation to `owner`, which fails when nothing has the key.
async fn incidents_at(
    gateway: &Gateway,
    caller: &Caller,
    owner: impl Future<Output = Result<String, GatewayError>>,
    relation: &str,
    key: i64,
    request: &Value,
) -> Result<Response, Problem> {
    let answer = async {
        let search = ViewSearch::read(&entity::INCIDENTS, request, Values::Cut)?;
        owner.await?;
        let found = gateway.search_view(&search.with_key(relation, key)).await?;
        Ok(found.complete()?.json().answer())
    };
    Ok(gateway.run(call(Operation::SearchIncidents, caller), answer).await?)
}

macro_rules! view_files {
    ($($get:ident $operation:ident: $entity:ident,)*) => {$(
        pub(super) async fn $get(
            State(gateway): State<Gateway>,
            By(caller): By,
            PathKey(key): PathKey,
        ) -> Result<Response, Problem> {
            let answer = async {
                let file = gateway.definition_file(&entity::$entity, key).await?;
                Ok(([(header::CONTENT_TYPE, "text/xml")], file).into_response())
            };
            Ok(gateway.run(call(Operation::$operation, &caller), answer).await?)
        }
    )*};
}

view_files! {
    process_definition_xml GetProcessDefinition: PROCESS_DEFINITIONS,
    decision_definition_xml GetDecisionDefinition: DECISION_DEFINITIONS,
    decision_requirements_xml GetDecisionRequirements: DECISION_REQUIREMENTS,
}

/// How many instances of each element of a process instance wait.
pub(super) async fn wait_counts(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(key): PathKey,
) -> Result<Response, Problem> {
    let answer = async {
        let counts = gateway.wait_counts(key).await?;
        let items = counts.elements.iter().map(|element| {
            let mut json = Json::object();
            json.string("elementId", &element.element_id);
            json.integer("waitingCount", i64::try_from(element.instances).unwrap_or(i64::MAX));
            json.end()
        });
        let mut json = Json::object();
        json.list("items", items);
        Ok(json.answer())
    };
    Ok(gateway.run(call(Operation::CountWaitStates, &caller), answer).await?)
}

pub(super) async fn batch_operations(
    State(gateway): State<Gateway>,
    By(caller): By,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    let answer = async {
        let found = gateway.batch_operations(&Wanted::read(&request)?).await?;
        Ok(found.json(BatchOperation::json).answer())
    };
    Ok(gateway.run(call(Operation::SearchBatches, &caller), answer).await?)
}

pub(super) async fn batch_operation(
    State(gateway): State<Gateway>,
    By(caller): By,
    BatchKey(key): BatchKey,
) -> Result<Response, Problem> {
    let answer = async { Ok(gateway.batch_operation(key).await?.json().answer()) };
    Ok(gateway.run(call(Operation::GetBatch, &caller), answer).await?)
}

/// How values are shown.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Shown {
    truncate_values: Option<bool>,
}

impl Shown {
    fn values(&self) -> Values {
        if self.truncate_values == Some(false) { Values::Whole } else { Values::Cut }
    }
}

pub(super) async fn user_task_variables(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(key): PathKey,
    Query(values): Query<Shown>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    variables_of_task(&gateway, &caller, key, &values, entity::VISIBLE_TO_TASK, &request).await
}

pub(super) async fn user_task_effective_variables(
    State(gateway): State<Gateway>,
    By(caller): By,
    PathKey(key): PathKey,
    Query(values): Query<Shown>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Response, Problem> {
    variables_of_task(&gateway, &caller, key, &values, entity::EFFECTIVE_FOR_TASK, &request).await
}

async fn variables_of_task(
    gateway: &Gateway,
    caller: &Caller,
    key: i64,
    values: &Shown,
    relation: &str,
    request: &Value,
) -> Result<Response, Problem> {
    let answer = async {
        let search = ViewSearch::read(&entity::TASK_VARIABLES, request, values.values())?;
        // A task that is not there has no variables, but nobody should take that for an answer.
        gateway.find_in_view(&entity::USER_TASKS, key).await?;
        let found = gateway.search_view(&search.with_key(relation, key)).await?;
        Ok(found.complete()?.json().answer())
    };
    Ok(gateway.run(call(Operation::SearchUserTaskVariables, caller), answer).await?)
}
