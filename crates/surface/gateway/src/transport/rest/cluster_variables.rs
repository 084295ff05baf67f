//! Cluster variables. Each handler serves both the global route and that of a tenant.

use axum::extract::Path;
use axum::response::Response;
use bytes::Bytes;
use http::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use skep_protocol::{ClusterVariableIntent as Intent, ClusterVariableRecord};
use skep_rest_model::Object;
use skep_rest_model::cluster_variables::{Creation, Update};
use skep_rest_model::search::Truncation;
use skep_transcode::value_to_msgpack;

use super::search::values;
use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::CLUSTER_VARIABLE_METADATA_MAX;
use crate::service::query::state::StateEntity;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, OptionalBody, Query, json_response};

/// The path parameters that a route has.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Target {
    tenant_id: Option<String>,
    #[serde(default)]
    name: String,
}

impl Target {
    fn resolve(self, call: Call) -> Result<(Call, ClusterVariableRecord)> {
        let call = match &self.tenant_id {
            Some(id) => validate::name("tenantId", id).map(|()| call.for_tenant_settings(id))?,
            None => call,
        };
        let (name, tenant_id) = (self.name, self.tenant_id.unwrap_or_default());
        Ok((call, ClusterVariableRecord { name, tenant_id, ..Default::default() }))
    }
}

fn fill(update: Update, record: ClusterVariableRecord) -> Result<ClusterVariableRecord> {
    if update.value.get() == "null" {
        return Err(GatewayError::invalid(
            "Expected a value, but it is null: delete the variable instead",
        ));
    }
    let is_valid = |labels: &Object| {
        labels.len() <= CLUSTER_VARIABLE_METADATA_MAX
            && labels.values().all(|it| it.is_string() || it.is_number())
    };
    let metadata = match update.metadata {
        None => Bytes::new(),
        Some(labels) if is_valid(&labels) => value_to_msgpack(&Value::Object(labels).to_string())?,
        Some(_) => {
            return Err(GatewayError::invalid(format!(
                "Expected metadata with at most {CLUSTER_VARIABLE_METADATA_MAX} entries, each a string or a number"
            )));
        }
    };
    Ok(ClusterVariableRecord { value: value_to_msgpack(update.value.get())?, metadata, ..record })
}

pub(super) async fn create(
    call: Call,
    Path(target): Path<Target>,
    Body(request): Body<Creation>,
) -> Result<Json> {
    let Creation { name, value, metadata, kind } = request;
    let (call, record) = Target { name, ..target }.resolve(call)?;
    call.run(Operation::CreateClusterVariable, async |scope| {
        let has_secret_references = match kind.map(|it| it.to_ascii_uppercase()).as_deref() {
            None | Some("JSON") => false,
            Some("SECRET_REFERENCE") => true,
            Some(other) => {
                return Err(validate::mismatch("the kind JSON or SECRET_REFERENCE", other));
            }
        };
        let record = ClusterVariableRecord { has_secret_references, ..record };
        let record = fill(Update { value, metadata }, record)?;
        Ok(scope.change_cluster_variable(Intent::Create, record).await?.json())
    })
    .await
}

pub(super) async fn update(
    call: Call,
    Path(target): Path<Target>,
    Body(request): Body<Update>,
) -> Result<Json> {
    let (call, record) = target.resolve(call)?;
    call.run(Operation::UpdateClusterVariable, async |scope| {
        Ok(scope.change_cluster_variable(Intent::Update, fill(request, record)?).await?.json())
    })
    .await
}

pub(super) async fn delete(call: Call, Path(target): Path<Target>) -> Result<StatusCode> {
    let (call, record) = target.resolve(call)?;
    call.run(Operation::DeleteClusterVariable, async |scope| {
        scope.change_cluster_variable(Intent::Delete, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn get(call: Call, Path(target): Path<Target>) -> Result<Response> {
    let (call, record) = target.resolve(call)?;
    let found = call
        .run(Operation::GetClusterVariable, async |scope| scope.cluster_variable(&record).await);
    found.await.map(json_response)
}

pub(super) async fn search(
    call: Call,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    call.run(Operation::SearchClusterVariables, async |scope| {
        Ok(scope.search_cluster_variables(request, values(&truncation)).await?.json())
    })
    .await
}
