//! Process instances and their variables.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_protocol::{
    Key, NO_KEY, ProcessInstanceCreationRecord, ProcessInstanceIntent, tenant_or_default,
};

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{
    Body, KeyText, Object, OnlyReference, OperationReference, OptionalBody, PathKey, document,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Creation {
    process_definition_id: Option<String>,
    process_definition_key: Option<KeyText>,
    /// With `processDefinitionId`. The default is the latest version.
    process_definition_version: Option<i32>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    tenant_id: Option<String>,
    #[serde(default)]
    operation_reference: OperationReference,
    start_instructions: Option<Vec<StartInstruction>>,
    runtime_instructions: Option<Vec<RuntimeInstruction>>,
    /// Respond only when the instance has completed.
    await_completion: Option<bool>,
    /// The variables to return with the result; empty means all.
    fetch_variables: Option<Vec<String>>,
    /// How long the gateway waits, in milliseconds. 0 selects its default.
    request_timeout: Option<i64>,
    tags: Option<Vec<String>>,
    business_id: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct StartInstruction {
    element_id: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct RuntimeInstruction {
    r#type: Option<String>,
    after_element_id: String,
}

impl RuntimeInstruction {
    /// The only instruction type.
    const TYPE: &str = "TERMINATE_PROCESS_INSTANCE";

    /// The element after which the instance terminates.
    fn end(self) -> Result<String, GatewayError> {
        match self.r#type {
            Some(other) if !other.eq_ignore_ascii_case(Self::TYPE) => {
                Err(GatewayError::invalid(format!(
                    "Expected a runtime instruction of type {}, but found '{}'",
                    Self::TYPE,
                    validate::excerpt(&other)
                )))
            }
            _ => Ok(self.after_element_id),
        }
    }
}

/// The definition to start: exactly one of id and key.
fn definition(request: &mut Creation) -> Result<(String, Key), GatewayError> {
    match (request.process_definition_id.take(), request.process_definition_key) {
        (Some(id), None) => {
            validate::name("processDefinitionId", &id)?;
            Ok((id, NO_KEY))
        }
        (None, Some(KeyText(key))) => match Key::try_from(key) {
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

fn creation(request: &mut Creation) -> Result<ProcessInstanceCreationRecord, GatewayError> {
    let (bpmn_process_id, process_definition_key) = definition(request)?;
    validate::business_id(request.business_id.as_deref())?;
    let starts = request.start_instructions.take().unwrap_or_default().into_iter();
    let ends = request.runtime_instructions.take().unwrap_or_default().into_iter();
    Ok(ProcessInstanceCreationRecord {
        bpmn_process_id,
        process_definition_key,
        version: request.process_definition_version.unwrap_or(-1),
        variables: document("variables", request.variables.as_deref())?,
        fetch_variables: request.fetch_variables.take().unwrap_or_default(),
        start_element_ids: starts.map(|start| start.element_id).collect(),
        terminate_after_element_ids: ends.map(RuntimeInstruction::end).collect::<Result<_, _>>()?,
        tags: request.tags.take().unwrap_or_default(),
        business_id: request.business_id.take().unwrap_or_default(),
        ..ProcessInstanceCreationRecord::default()
    })
}

/// The fields of CreateProcessInstanceResult.
struct Created<'a> {
    bpmn_process_id: &'a str,
    version: i64,
    tenant_id: &'a str,
    variables: &'a [u8],
    process_definition_key: Key,
    process_instance_key: Key,
    tags: &'a [String],
    business_id: &'a str,
}

impl Created<'_> {
    fn json(&self) -> Result<Json, GatewayError> {
        let mut json = Json::object();
        json.string("processDefinitionId", self.bpmn_process_id);
        json.integer("processDefinitionVersion", self.version);
        let tenant_id = tenant_or_default(self.tenant_id);
        json.string("tenantId", tenant_id);
        json.document("variables", self.variables)?;
        json.key("processDefinitionKey", self.process_definition_key);
        json.key("processInstanceKey", self.process_instance_key);
        json.strings("tags", self.tags);
        json.string_or_null("businessId", self.business_id);
        Ok(json)
    }
}

pub(super) async fn create(
    call: Call,
    Body(mut request): Body<Creation>,
) -> Result<Json, GatewayError> {
    let operation_reference = request.operation_reference.0;
    let tenant_id = request.tenant_id.take();
    if request.await_completion.unwrap_or(false) {
        return call
            .for_tenants(tenant_id)
            .run(Operation::CreateInstanceWithResult, async |scope| {
                let timeout_ms = request.request_timeout.unwrap_or(0);
                let record = creation(&mut request)?;
                let result = scope
                    .create_instance_with_result(operation_reference, record, timeout_ms)
                    .await?;
                Created {
                    bpmn_process_id: &result.bpmn_process_id,
                    version: i64::from(result.version),
                    tenant_id: &result.tenant_id,
                    variables: &result.variables,
                    process_definition_key: result.process_definition_key,
                    process_instance_key: result.process_instance_key,
                    tags: &result.tags,
                    business_id: &result.business_id,
                }
                .json()
            })
            .await;
    }
    call.for_tenants(tenant_id)
        .run(Operation::CreateInstance, async |scope| {
            let record = creation(&mut request)?;
            let created = scope.create_instance(operation_reference, record).await?;
            Created {
                bpmn_process_id: &created.bpmn_process_id,
                version: i64::from(created.version),
                tenant_id: &created.tenant_id,
                variables: &[],
                process_definition_key: created.process_definition_key,
                process_instance_key: created.process_instance_key,
                tags: &created.tags,
                business_id: &created.business_id,
            }
            .json()
        })
        .await
}

macro_rules! lifecycle {
    ($($name:ident $operation:ident $intent:ident,)*) => {$(
        pub(super) async fn $name(
            call: Call,
            PathKey(key): PathKey,
            OptionalBody(request): OptionalBody<OnlyReference>,
        ) -> Result<StatusCode, GatewayError> {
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct SetVariables {
    #[schemars(with = "Object")]
    variables: Box<RawValue>,
    /// Set the variables in this scope, instead of where they are defined.
    #[serde(default)]
    local: Option<bool>,
    #[serde(default)]
    operation_reference: OperationReference,
}

/// Deletes the history of an ended instance.
pub(super) async fn delete(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<OnlyReference>,
) -> Result<StatusCode, GatewayError> {
    let reference = request.operation_reference.0;
    call.run(Operation::DeleteInstance, async |scope| scope.delete_instance(key, reference).await)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct BusinessId {
    business_id: String,
}

/// Assigns a business id to an instance that has none.
pub(super) async fn assign_business_id(
    call: Call,
    PathKey(key): PathKey,
    Body(request): Body<BusinessId>,
) -> Result<StatusCode, GatewayError> {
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
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::SetVariables, async |scope| {
        let variables = document("variables", Some(&request.variables))?;
        let reference = request.operation_reference.0;
        let local = request.local.unwrap_or(false);
        scope.set_variables(element_instance_key, local, reference, variables).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
