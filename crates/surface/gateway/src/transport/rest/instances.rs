//! Process instances.

use bytes::Bytes;
use serde_json::Value;
use skep_protocol::{Key, NO_KEY, ProcessInstanceCreationRecord, ProcessInstanceIntent as Intent};
use skep_rest_model::conditionals::ConditionalEvaluation;
use skep_rest_model::instances::{
    BusinessId, CallHierarchyEntry, CreatedProcessInstance, Creation, RuntimeInstruction,
    SequenceFlow,
};
use skep_rest_model::search::Truncation;
use skep_rest_model::statistics::{ElementCount, WaitCount};
use skep_rest_model::{Items, OnlyReference};
use skep_view::entity;

use super::search::{listing, lookup, page, search, values};
use super::{conditionals, modification, statistics};
use crate::error::{GatewayError, Result};
use crate::json::{Json, MessagePack, non_empty, saturate, tenant};
use crate::service::command::created_instance;
use crate::service::query::ViewSearch;
use crate::service::{Call, Dispatched, Operation as Op, Scope, validate};
use crate::transport::http::route::CSV_VARIABLE;
use crate::transport::http::{Body, OptionalBody, PathKey, Query, Route, route, scoped, variables};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/process-instances", "Start a process instance", create)
            .note("Set either `processDefinitionId` or `processDefinitionKey`. A retry with the same \
                   `operationReference` does not start a second instance.")
            .returns::<CreatedProcessInstance>(),
        route("POST /v2/conditionals/evaluation", "Trigger conditional start events", conditionals::evaluate)
            .returns::<ConditionalEvaluation>(),
        search("POST /v2/process-instances/search", "Search process instances",
            Op::SearchProcessInstances, &entity::PROCESS_INSTANCES).parameter(CSV_VARIABLE),
        lookup("GET /v2/process-instances/{processInstanceKey}", "Get a process instance",
            Op::GetProcessInstance, &entity::PROCESS_INSTANCES),
        change("POST /v2/process-instances/{processInstanceKey}/cancellation", "Cancel an instance",
            Op::CancelInstance, Intent::Cancel),
        change("POST /v2/process-instances/{processInstanceKey}/suspension", "Suspend an instance",
            Op::SuspendInstance, Intent::Suspend),
        change("POST /v2/process-instances/{processInstanceKey}/resumption", "Resume an instance",
            Op::ResumeInstance, Intent::Resume),
        scoped("POST /v2/process-instances/{processInstanceKey}/deletion", "Delete the history of an ended instance",
            Op::DeleteInstance, delete),
        scoped("POST /v2/process-instances/{processInstanceKey}/business-id-assignment", "Assign a business id",
            Op::AssignBusinessId, assign_business_id),
        scoped("POST /v2/process-instances/{processInstanceKey}/modification", "Activate, move or terminate elements",
            Op::ModifyInstance, modification::modify),
        scoped("POST /v2/process-instances/{processInstanceKey}/migration", "Migrate to another definition",
            Op::MigrateInstance, modification::migrate),
        scoped("GET /v2/process-instances/{processInstanceKey}/call-hierarchy", "List an instance and its ancestors",
            Op::GetProcessInstance, call_hierarchy).returns::<Vec<CallHierarchyEntry>>(),
        scoped("GET /v2/process-instances/{processInstanceKey}/sequence-flows", "List the sequence flows taken",
            Op::GetProcessInstance, sequence_flows).returns::<Items<SequenceFlow>>(),
        scoped("GET /v2/process-instances/{processInstanceKey}/statistics/element-instances",
            "Count element instances by state", Op::ReadStatistics, statistics::elements_of_instance)
            .returns::<Items<ElementCount>>(),
        scoped("GET /v2/process-instances/{processInstanceKey}/statistics/wait-states",
            "Count waiting element instances", Op::CountWaitStates, wait_counts).returns::<Items<WaitCount>>(),
        listing(&entity::INSTANCE_STEPS, scoped("POST /v2/process-instances/{processInstanceKey}/steps/search",
            "Search an instance's steps and variable changes", Op::SearchInstanceSteps, steps))
            .note("A Skep extension. Only processes with variable history have steps."),
        lookup("GET /v2/process-instances/{processInstanceKey}/steps/coverage", "Check whether any steps are missing",
            Op::GetProcessInstance, &entity::STEP_COVERAGE).note("A Skep extension."),
    ]
}

/// The only type of runtime instruction.
const TERMINATE: &str = "TERMINATE_PROCESS_INSTANCE";

/// The element after which the instance terminates.
fn last_element(instruction: RuntimeInstruction) -> Result<String> {
    match instruction.r#type {
        Some(other) if !other.eq_ignore_ascii_case(TERMINATE) => {
            Err(validate::mismatch(format!("a runtime instruction of type {TERMINATE}"), &other))
        }
        _ => Ok(instruction.after_element_id),
    }
}

/// The definition to start: exactly one of id and key.
fn definition(request: &mut Creation) -> Result<(String, Key)> {
    match (request.process_definition_id.take(), request.process_definition_key.map(|key| key.0)) {
        (Some(id), None) => {
            validate::name("processDefinitionId", &id)?;
            Ok((id, NO_KEY))
        }
        (None, Some(key)) => match Key::try_from(key) {
            Ok(key) if key != NO_KEY => Ok((String::new(), key)),
            _ => Err(GatewayError::invalid(format!(
                "Expected a processDefinitionKey of at least 1, but it was {key}"
            ))),
        },
        (Some(_), Some(_)) => Err(GatewayError::invalid(
            "Only one of [processDefinitionId, processDefinitionKey] is allowed",
        )),
        (None, None) => Err(GatewayError::invalid(
            "At least one of [processDefinitionId, processDefinitionKey] is required",
        )),
    }
}

/// The version tag, which goes only with an id and without a version.
fn version_tag(request: &mut Creation, has_id: bool) -> Result<String> {
    let Some(tag) = request.process_definition_version_tag.take() else { return Ok(String::new()) };
    validate::name("processDefinitionVersionTag", &tag)?;
    if !has_id || request.process_definition_version.is_some_and(|version| version != -1) {
        return Err(GatewayError::invalid(
            "Expected processDefinitionVersionTag with processDefinitionId, and without processDefinitionKey or \
             processDefinitionVersion",
        ));
    }
    Ok(tag)
}

fn creation(
    request: &mut Creation,
    transcoded: Option<Bytes>,
) -> Result<ProcessInstanceCreationRecord> {
    let (bpmn_process_id, process_definition_key) = definition(request)?;
    validate::business_id(request.business_id.as_deref())?;
    let starts = request.start_instructions.take().unwrap_or_default().into_iter();
    let ends = request.runtime_instructions.take().unwrap_or_default().into_iter();
    Ok(ProcessInstanceCreationRecord {
        version_tag: version_tag(request, !bpmn_process_id.is_empty())?,
        bpmn_process_id,
        process_definition_key,
        version: request.process_definition_version.unwrap_or(-1),
        variables: variables(transcoded, request.variables.as_deref())?,
        fetch_variables: request.fetch_variables.take().unwrap_or_default(),
        start_element_ids: starts.map(|start| start.element_id).collect(),
        terminate_after_element_ids: ends.map(last_element).collect::<Result<_, _>>()?,
        tags: request.tags.take().unwrap_or_default(),
        business_id: request.business_id.take().unwrap_or_default(),
        ..ProcessInstanceCreationRecord::default()
    })
}

async fn create(call: Call, Body(request): Body<Creation>) -> Result<Json> {
    if request.await_completion.unwrap_or(false) {
        return Box::pin(create_with_result(call, request, None)).await;
    }
    created(&mut dispatch_creation(call, request, None)).await
}

pub(super) async fn create_with_result(
    call: Call,
    mut request: Creation,
    transcoded: Option<Bytes>,
) -> Result<Json> {
    let operation_reference = request.operation_reference.0;
    let tenant_id = request.tenant_id.take();
    call.for_tenants(tenant_id)
        .run(Op::CreateInstanceWithResult, async |scope| {
            let timeout_ms = request.request_timeout.unwrap_or(0);
            let record = creation(&mut request, transcoded)?;
            let result =
                scope.create_instance_with_result(operation_reference, record, timeout_ms).await?;
            Json::transcoding(&CreatedProcessInstance {
                process_definition_id: result.bpmn_process_id.as_str().into(),
                process_definition_version: result.version.into(),
                tenant_id: tenant(&result.tenant_id),
                variables: MessagePack(&result.variables),
                process_definition_key: result.process_definition_key.into(),
                process_instance_key: result.process_instance_key.into(),
                tags: result.tags.as_slice().into(),
                business_id: non_empty(&result.business_id),
            })
        })
        .await
}

pub(super) fn dispatch_creation(
    call: Call,
    mut request: Creation,
    transcoded: Option<Bytes>,
) -> Dispatched {
    let operation_reference = request.operation_reference.0;
    call.for_tenants(request.tenant_id.take())
        .create_instance(|| Ok((operation_reference, creation(&mut request, transcoded)?)))
}

/// The response to [`dispatch_creation`].
pub(super) async fn created(dispatched: &mut Dispatched) -> Result<Json> {
    dispatched
        .respond(|_, _, event| {
            let created = &*created_instance(event)?;
            Json::transcoding(&CreatedProcessInstance {
                process_definition_id: created.bpmn_process_id.as_str().into(),
                process_definition_version: created.version.into(),
                tenant_id: tenant(&created.tenant_id),
                variables: MessagePack(&[]),
                process_definition_key: created.process_definition_key.into(),
                process_instance_key: created.process_instance_key.into(),
                tags: created.tags.as_slice().into(),
                business_id: non_empty(&created.business_id),
            })
        })
        .await
}

/// A route that cancels, suspends or resumes an instance.
fn change(endpoint: &'static str, summary: &'static str, operation: Op, intent: Intent) -> Route {
    let handler = move |scope: Scope, PathKey(key): PathKey, body: OptionalBody<OnlyReference>| async move {
        scope.change_instance(key, body.0.operation_reference.0, intent).await
    };
    scoped(endpoint, summary, operation, handler)
}

/// Deletes the history of an ended instance.
async fn delete(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<()> {
    scope.delete_instance(key, request.operation_reference.0).await
}

/// Assigns a business id to an instance that has none.
async fn assign_business_id(
    scope: Scope,
    PathKey(key): PathKey,
    Body(request): Body<BusinessId>,
) -> Result<()> {
    scope.assign_business_id(key, request.business_id).await
}

/// How many instances of each element of a process instance wait.
async fn wait_counts(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    let counts = scope.wait_counts(key).await?;
    let items = counts
        .elements
        .into_iter()
        .map(|it| WaitCount { element_id: it.element_id, waiting_count: saturate(it.instances) });
    Ok(Json::of(&Items { items: items.collect() }))
}

async fn sequence_flows(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(Json::of(&Items { items: scope.sequence_flows(key).await? }))
}

async fn call_hierarchy(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    Ok(Json::of(&scope.call_hierarchy(key).await?))
}

async fn steps(
    scope: Scope,
    PathKey(key): PathKey,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let search = ViewSearch::read(&entity::INSTANCE_STEPS, &request, values(&truncation))?;
    scope.get(&entity::PROCESS_INSTANCES, key).await?;
    page(&scope, search.with_key(entity::STEP_OF_INSTANCE, key)).await
}
