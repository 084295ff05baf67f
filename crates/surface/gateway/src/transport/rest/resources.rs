//! Deployment and deletion of resources.

use axum::extract::multipart::{Multipart, MultipartError, MultipartRejection};
use axum::extract::{FromRequest, Request};
use http::StatusCode;
use serde_json::Value;
use skep_protocol::{DeploymentRecord, ResourceRecord};
use skep_rest_model::resources::{
    Deletion, DeployedDecision, DeployedDecisionRequirements, DeployedForm, DeployedProcess,
    DeployedResource, Deployment, DeploymentEntry, DeploymentForm, Form, ResourceDeletion,
    ResourceMetadata,
};
use skep_view::entity;

use super::batch_operations::created;
use super::forms;
use super::search::search;
use crate::error::Result;
use crate::json::{Json, tenant};
use crate::limits::DEPLOYMENT_RESOURCES_MAX;
use crate::service::command::{WAIT_FOR, WaitFor};
use crate::service::{Call, Operation as Op, Scope, validate};
use crate::transport::http::{
    OptionalBody, PathKey, Problem, Route, Schema, route, scoped, too_large,
};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/deployments", "Deploy BPMN, DMN, forms and other files", deploy)
            .note("Atomic: if one file is invalid, none is deployed.")
            .header(WAIT_FOR, "Respond only when every partition has it.", Schema::Choice(&["all-partitions"]))
            .multipart::<DeploymentForm>().returns::<Deployment>(),
        scoped("POST /v2/resources/{resourceKey}/deletion", "Delete a definition or file", Op::DeleteResource, delete)
            .returns::<ResourceDeletion>(),
        search("POST /v2/resources/search", "Search deployed files", Op::SearchResources, &entity::RESOURCES),
        scoped("GET /v2/resources/{resourceKey}", "Get a deployed file's metadata", Op::GetResource, forms::resource)
            .returns::<ResourceMetadata>(),
        route("GET /v2/resources/{resourceKey}/content", "Download a deployed JSON file", forms::content)
            .returns::<Value>(),
        scoped("GET /v2/resources/{resourceKey}/content/binary", "Download a deployed file", Op::GetResource, forms::binary)
            .serves("application/octet-stream"),
        scoped("GET /v2/forms/{formKey}", "Get a form", Op::GetForm, forms::get).returns::<Form>(),
    ]
}

async fn deploy(call: Call, request: Request) -> Result<Json, Problem> {
    let wait_for = request.headers().get(WAIT_FOR).map(|value| value.as_bytes());
    let wait_for = WaitFor::read(wait_for)?;
    let multipart = Multipart::from_request(request, &()).await.map_err(not_multipart)?;
    let (resources, tenant_id) = read_parts(multipart).await?;
    call.for_tenants([tenant_id])
        .run(Op::Deploy, async |scope| {
            let deployed = scope.deploy(resources, wait_for).await?;
            Ok(Json::of(&deployment(&deployed)))
        })
        .await
        .map_err(Problem::from)
}

fn not_multipart(_: MultipartRejection) -> Problem {
    Problem::of_status(
        StatusCode::UNSUPPORTED_MEDIA_TYPE,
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

fn deployment(deployed: &DeploymentRecord) -> Deployment {
    let tenant_id: String = tenant(&deployed.tenant_id);
    let processes = deployed.processes.iter().map(|it| DeploymentEntry {
        process_definition: Some(DeployedProcess {
            process_definition_id: it.bpmn_process_id.clone(),
            process_definition_version: it.version.into(),
            resource_name: it.resource_name.clone(),
            tenant_id: tenant_id.clone(),
            process_definition_key: it.process_definition_key.into(),
        }),
        ..DeploymentEntry::default()
    });
    let decisions = deployed.decisions.iter().map(|it| DeploymentEntry {
        decision_definition: Some(DeployedDecision {
            decision_definition_id: it.decision_id.clone(),
            version: it.version.into(),
            name: it.decision_name.clone(),
            tenant_id: tenant_id.clone(),
            decision_requirements_id: it.decision_requirements_id.clone(),
            decision_definition_key: it.decision_key.into(),
            decision_requirements_key: it.decision_requirements_key.into(),
        }),
        ..DeploymentEntry::default()
    });
    let graphs = deployed.decision_requirements.iter().map(|it| DeploymentEntry {
        decision_requirements: Some(DeployedDecisionRequirements {
            decision_requirements_id: it.decision_requirements_id.clone(),
            decision_requirements_name: it.decision_requirements_name.clone(),
            version: it.version.into(),
            resource_name: it.resource_name.clone(),
            tenant_id: tenant_id.clone(),
            decision_requirements_key: it.decision_requirements_key.into(),
        }),
        ..DeploymentEntry::default()
    });
    let forms = deployed.forms.iter().map(|it| DeploymentEntry {
        form: Some(DeployedForm {
            form_id: it.form_id.clone(),
            version: it.version.into(),
            resource_name: it.resource_name.clone(),
            tenant_id: tenant_id.clone(),
            form_key: it.form_key.into(),
        }),
        ..DeploymentEntry::default()
    });
    let others = deployed.other_resources.iter().map(|it| DeploymentEntry {
        resource: Some(DeployedResource {
            resource_id: it.resource_id.clone(),
            resource_name: it.resource_name.clone(),
            version: it.version.into(),
            tenant_id: tenant_id.clone(),
            resource_key: it.resource_key.into(),
        }),
        ..DeploymentEntry::default()
    });
    Deployment {
        deployment_key: deployed.deployment_key.into(),
        deployments: processes.chain(decisions).chain(graphs).chain(forms).chain(others).collect(),
        tenant_id,
        warnings: deployed.warnings.clone(),
    }
}

async fn delete(
    scope: Scope,
    PathKey(resource_key): PathKey,
    OptionalBody(request): OptionalBody<Deletion>,
) -> Result<Json> {
    let (reference, history) = (request.operation_reference.0, request.delete_history);
    let operation =
        scope.delete_resource(resource_key, reference, history.unwrap_or(false)).await?;
    Ok(Json::of(&ResourceDeletion {
        resource_key: validate::key(resource_key).into(),
        batch_operation: operation
            .map(|it| created(it.batch_operation_key, it.batch_operation_type())),
    }))
}
