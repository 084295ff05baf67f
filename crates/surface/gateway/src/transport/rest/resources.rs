//! Deployment and deletion of resources.

use axum::extract::multipart::{Multipart, MultipartError, MultipartRejection};
use axum::extract::{FromRequest, Request};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use skep_protocol::{
    DecisionMetadata, DecisionRequirementsMetadata, DeploymentRecord, FormMetadata, Key, NO_KEY,
    ProcessMetadata, ResourceMetadata, ResourceRecord, tenant_or_default,
};

use crate::error::GatewayError;
use crate::json::Json;
use crate::limits::DEPLOYMENT_RESOURCES_MAX;
use crate::service::command::{WAIT_FOR, WaitFor};
use crate::service::{Call, Operation};
use crate::transport::http::{OperationReference, OptionalBody, PathKey, Problem, too_large};

pub(super) async fn deploy(call: Call, request: Request) -> Result<Json, Problem> {
    let wait_for = request.headers().get(WAIT_FOR).map(|value| value.as_bytes());
    let wait_for = WaitFor::read(wait_for)?;
    let multipart = Multipart::from_request(request, &()).await.map_err(not_multipart)?;
    let (resources, tenant_id) = read_parts(multipart).await?;
    call.for_tenants([tenant_id])
        .run(Operation::Deploy, async |scope| {
            let deployed = scope.deploy(resources, wait_for).await?;
            Ok(deployment_json(&deployed))
        })
        .await
        .map_err(Problem::from)
}

fn not_multipart(_: MultipartRejection) -> Problem {
    Problem::new(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
        "Unsupported Media Type",
        "Expected Content-Type multipart/form-data with parts named 'resources'",
    )
}

fn unreadable(error: &MultipartError) -> Problem {
    if error.status() == StatusCode::PAYLOAD_TOO_LARGE {
        return too_large();
    }
    Problem::bad_request(format!("The multipart body cannot be read: {}", error.body_text()))
}

/// The files, and the tenant that they are for.
async fn read_parts(mut multipart: Multipart) -> Result<(Vec<ResourceRecord>, String), Problem> {
    let (mut resources, mut tenant_id) = (Vec::new(), String::new());
    while let Some(field) = multipart.next_field().await.map_err(|error| unreadable(&error))? {
        match field.name() {
            Some("resources") => {
                let name = field.file_name().unwrap_or_default().to_owned();
                let content = field.bytes().await.map_err(|error| unreadable(&error))?;
                resources.push(ResourceRecord { name, content });
                if resources.len() > DEPLOYMENT_RESOURCES_MAX {
                    break;
                }
            }
            Some("tenantId") => {
                tenant_id = field.text().await.map_err(|error| unreadable(&error))?;
            }
            other => {
                let name = other.unwrap_or_default();
                return Err(Problem::bad_request(format!(
                    "Expected parts named 'resources' or 'tenantId', but found '{name}'"
                )));
            }
        }
    }
    Ok((resources, tenant_id))
}

fn deployment_json(deployed: &DeploymentRecord) -> Json {
    let mut json = Json::object();
    json.key("deploymentKey", deployed.deployment_key);
    json.string("tenantId", tenant_or_default(&deployed.tenant_id));
    let tenant_id = tenant_or_default(&deployed.tenant_id);
    let processes = deployed
        .processes
        .iter()
        .map(|process| entry("processDefinition", &process_json(process, tenant_id)));
    let decisions = deployed
        .decisions
        .iter()
        .map(|decision| entry("decisionDefinition", &decision_json(decision, tenant_id)));
    let graphs = deployed
        .decision_requirements
        .iter()
        .map(|graph| entry("decisionRequirements", &requirements_json(graph, tenant_id)));
    let forms = deployed.forms.iter().map(|form| entry("form", &form_json(form, tenant_id)));
    let others = deployed.other_resources.iter();
    let others = others.map(|it| entry("resource", &resource_json(it, tenant_id)));
    let all = processes.chain(decisions).chain(graphs).chain(forms).chain(others);
    json.list("deployments", all);
    // A Skep extension, omitted when empty for the sake of strict clients.
    if !deployed.warnings.is_empty() {
        json.strings("warnings", &deployed.warnings);
    }
    json
}

/// The kinds of entries in a deployment. Each entry sets one; the others are null.
const ENTRIES: [&str; 5] =
    ["processDefinition", "decisionDefinition", "decisionRequirements", "form", "resource"];

fn entry(name: &str, definition: &str) -> String {
    let mut entry = Json::object();
    for other in ENTRIES {
        if other == name { entry.raw(name, definition) } else { entry.null(other) }
    }
    entry.end()
}

fn decision_json(decision: &DecisionMetadata, tenant_id: &str) -> String {
    let mut json = Json::object();
    json.string("decisionDefinitionId", &decision.decision_id);
    json.integer("version", i64::from(decision.version));
    json.string("name", &decision.decision_name);
    json.string("tenantId", tenant_id);
    json.string("decisionRequirementsId", &decision.decision_requirements_id);
    json.key("decisionDefinitionKey", decision.decision_key);
    json.key("decisionRequirementsKey", decision.decision_requirements_key);
    json.end()
}

fn requirements_json(graph: &DecisionRequirementsMetadata, tenant_id: &str) -> String {
    let mut json = Json::object();
    json.string("decisionRequirementsId", &graph.decision_requirements_id);
    json.string("decisionRequirementsName", &graph.decision_requirements_name);
    json.integer("version", i64::from(graph.version));
    json.string("resourceName", &graph.resource_name);
    json.string("tenantId", tenant_id);
    json.key("decisionRequirementsKey", graph.decision_requirements_key);
    json.end()
}

fn form_json(form: &FormMetadata, tenant_id: &str) -> String {
    let mut json = Json::object();
    json.string("formId", &form.form_id);
    json.integer("version", i64::from(form.version));
    json.string("resourceName", &form.resource_name);
    json.string("tenantId", tenant_id);
    json.key("formKey", form.form_key);
    json.end()
}

fn resource_json(resource: &ResourceMetadata, tenant_id: &str) -> String {
    let mut json = Json::object();
    json.string("resourceId", &resource.resource_id);
    json.string("resourceName", &resource.resource_name);
    json.integer("version", i64::from(resource.version));
    json.string("tenantId", tenant_id);
    json.key("resourceKey", resource.resource_key);
    json.end()
}

fn process_json(process: &ProcessMetadata, tenant_id: &str) -> String {
    let mut json = Json::object();
    json.string("processDefinitionId", &process.bpmn_process_id);
    json.integer("processDefinitionVersion", i64::from(process.version));
    json.string("resourceName", &process.resource_name);
    json.string("tenantId", tenant_id);
    json.key("processDefinitionKey", process.process_definition_key);
    json.end()
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Deletion {
    #[serde(default)]
    operation_reference: OperationReference,
    /// Also deletes a process definition or decision requirements graph from the history, with its instances.
    delete_history: Option<bool>,
}

pub(super) async fn delete(
    call: Call,
    PathKey(resource_key): PathKey,
    OptionalBody(request): OptionalBody<Deletion>,
) -> Result<Json, GatewayError> {
    call.run(Operation::DeleteResource, async |scope| {
        let (reference, history) = (request.operation_reference.0, request.delete_history);
        let operation =
            scope.delete_resource(resource_key, reference, history.unwrap_or(false)).await?;
        let mut json = Json::object();
        json.key("resourceKey", Key::try_from(resource_key).unwrap_or(NO_KEY));
        match operation {
            Some(it) => {
                let created = super::batch_operations::created(
                    it.batch_operation_key,
                    it.batch_operation_type(),
                );
                json.raw("batchOperation", &created.end());
            }
            None => json.null("batchOperation"),
        }
        Ok(json)
    })
    .await
}
