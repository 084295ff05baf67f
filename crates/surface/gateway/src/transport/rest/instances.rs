//! Process instances and their variables.

use bytes::Bytes;
use http::StatusCode;
use skep_protocol::{Key, NO_KEY, ProcessInstanceCreationRecord, ProcessInstanceIntent};
use skep_rest_model::OnlyReference;
use skep_rest_model::instances::{
    BusinessId, CreatedProcessInstance, Creation, RuntimeInstruction, SetVariables,
};

use crate::error::{GatewayError, Result};
use crate::json::{Json, MessagePack, non_empty, tenant};
use crate::service::command::created_instance;
use crate::service::{Call, Dispatched, Operation, validate};
use crate::transport::http::{Body, OptionalBody, PathKey, document, variables};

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

pub(super) async fn create(call: Call, Body(request): Body<Creation>) -> Result<Json> {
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
        .run(Operation::CreateInstanceWithResult, async |scope| {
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

macro_rules! lifecycle {
    ($($name:ident $operation:ident $intent:ident,)*) => {$(
        pub(super) async fn $name(
            call: Call,
            PathKey(key): PathKey,
            OptionalBody(request): OptionalBody<OnlyReference>,
        ) -> Result<StatusCode> {
            let (reference, intent) = (request.operation_reference.0, ProcessInstanceIntent::$intent);
            call.run(Operation::$operation, async |scope| {
                scope.change_instance(key, reference, intent).await
            })
            .await?;
            Ok(StatusCode::NO_CONTENT)
        }
    )*};
}

lifecycle! {
    cancel CancelInstance Cancel,
    suspend SuspendInstance Suspend,
    resume ResumeInstance Resume,
}

/// Deletes the history of an ended instance.
pub(super) async fn delete(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<StatusCode> {
    let reference = request.operation_reference.0;
    call.run(Operation::DeleteInstance, async |scope| scope.delete_instance(key, reference).await)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Assigns a business id to an instance that has none.
pub(super) async fn assign_business_id(
    call: Call,
    PathKey(key): PathKey,
    Body(request): Body<BusinessId>,
) -> Result<StatusCode> {
    call.run(Operation::AssignBusinessId, async |scope| {
        scope.assign_business_id(key, request.business_id).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn set_variables(
    call: Call,
    PathKey(element_instance_key): PathKey,
    Body(request): Body<SetVariables>,
) -> Result<StatusCode> {
    call.run(Operation::SetVariables, async |scope| {
        let variables = document("variables", Some(&request.variables))?;
        let reference = request.operation_reference.0;
        let local = request.local.unwrap_or(false);
        scope.set_variables(element_instance_key, local, reference, variables).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
