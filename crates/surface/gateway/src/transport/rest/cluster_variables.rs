//! Cluster variables. Each handler serves both the global route and that of a tenant.

use axum::extract::Path;
use bytes::Bytes;
use http::StatusCode;
use serde::Deserialize;
use serde_json::Value;
use skep_broker_api::read;
use skep_protocol::limits::CLUSTER_VARIABLE_NAME_CHARS_MAX;
use skep_protocol::{
    ClusterVariableIntent as Intent, ClusterVariableRecord, DEFAULT_TENANT, permission,
};
use skep_rest_model::Object;
use skep_rest_model::cluster_variables::{ClusterVariable, Creation, Update};
use skep_rest_model::search::Truncation;
use skep_transcode::value_to_msgpack;
use skep_view::Values;

use super::search::values;
use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::limits::CLUSTER_VARIABLE_METADATA_MAX;
use crate::service::query::identity::no_tenant;
use crate::service::query::state::StateEntity;
use crate::service::query::state::cluster_variables::item;
use crate::service::resource::resource;
use crate::service::{Call, Operation as Op, Scope, validate};
use crate::transport::http::{Body, OptionalBody, Query, Route, Schema, Searchable, route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    vec![
        route("POST /v2/cluster-variables/global", "Create a global variable", create)
            .returns::<ClusterVariable>(),
        route("GET /v2/cluster-variables/global/{name}", "Get a global variable", get).returns::<ClusterVariable>(),
        route("PUT /v2/cluster-variables/global/{name}", "Update a global variable", update)
            .returns::<ClusterVariable>(),
        route("DELETE /v2/cluster-variables/global/{name}", "Delete a global variable", delete),
        route("POST /v2/cluster-variables/tenants/{tenantId}", "Create a tenant's variable", create)
            .returns::<ClusterVariable>(),
        route("GET /v2/cluster-variables/tenants/{tenantId}/{name}", "Get a tenant's variable", get)
            .returns::<ClusterVariable>(),
        route("PUT /v2/cluster-variables/tenants/{tenantId}/{name}", "Update a tenant's variable", update)
            .returns::<ClusterVariable>(),
        route("DELETE /v2/cluster-variables/tenants/{tenantId}/{name}", "Delete a tenant's variable", delete),
        scoped("POST /v2/cluster-variables/search", "Search cluster variables", Op::SearchClusterVariables, search)
            .searches(Searchable::Fields(read::ClusterVariable::fields), Schema::of::<ClusterVariable>()),
    ]
}

resource!(ClusterVariable(Intent, ClusterVariableRecord));

/// The path parameters that a route has.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Target {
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

/// Creates, updates or deletes a variable, and returns it as stored.
async fn change(
    scope: &Scope,
    intent: Intent,
    record: ClusterVariableRecord,
) -> Result<read::ClusterVariable> {
    check_name(&record.name)?;
    if record.is_connector_state() {
        return Err(no_tenant(&record.tenant_id));
    }
    if intent == Intent::Create && !["", DEFAULT_TENANT].contains(&&*record.tenant_id) {
        scope.require(permission!(ClusterVariable: Create), &record.name)?;
        scope.require_tenant(&record.tenant_id).await?;
    }
    Ok(scope.change(intent, record).await?.into())
}

async fn create(
    call: Call,
    Path(target): Path<Target>,
    Body(request): Body<Creation>,
) -> Result<Json> {
    let Creation { name, value, metadata, kind } = request;
    let (call, record) = Target { name, ..target }.resolve(call)?;
    call.run(Op::CreateClusterVariable, async |scope| {
        let has_secret_references = match kind.map(|it| it.to_ascii_uppercase()).as_deref() {
            None | Some("JSON") => false,
            Some("SECRET_REFERENCE") => true,
            Some(other) => {
                return Err(validate::mismatch("the kind JSON or SECRET_REFERENCE", other));
            }
        };
        let record = ClusterVariableRecord { has_secret_references, ..record };
        let record = fill(Update { value, metadata }, record)?;
        Ok(change(&scope, Intent::Create, record).await?.json())
    })
    .await
}

async fn update(
    call: Call,
    Path(target): Path<Target>,
    Body(request): Body<Update>,
) -> Result<Json> {
    let (call, record) = target.resolve(call)?;
    call.run(Op::UpdateClusterVariable, async |scope| {
        Ok(change(&scope, Intent::Update, fill(request, record)?).await?.json())
    })
    .await
}

async fn delete(call: Call, Path(target): Path<Target>) -> Result<StatusCode> {
    let (call, record) = target.resolve(call)?;
    call.run(Op::DeleteClusterVariable, async |scope| change(&scope, Intent::Delete, record).await)
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn get(call: Call, Path(target): Path<Target>) -> Result<Json> {
    let (call, record) = target.resolve(call)?;
    call.run(Op::GetClusterVariable, async |scope| {
        scope.require(permission!(ClusterVariable: Read), &record.name)?;
        let found = scope.find_cluster_variable(&record.tenant_id, &record.name).await?;
        let missing = || format!("Expected a {}, but there is none", record.description());
        found.map(Json::from).ok_or_else(|| GatewayError::not_found(missing()))
    })
    .await
}

async fn search(
    scope: Scope,
    Query(truncation): Query<Truncation>,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let json: fn(&read::ClusterVariable) -> Json = match values(&truncation) {
        Values::Cut => |it| item(it, it.preview()),
        _ => |it| item(it, None),
    };
    Ok(scope.search_state_as(&request, json).await?.complete()?.json())
}

fn check_name(name: &str) -> Result<()> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_~@.+-".contains(it);
    // Clients would remove a name of dots from the path.
    if !["", ".", ".."].contains(&name)
        && name.len() <= CLUSTER_VARIABLE_NAME_CHARS_MAX
        && name.chars().all(is_allowed)
    {
        return Ok(());
    }
    Err(validate::mismatch(
        format!(
            "the name of a cluster variable to have 1 to {CLUSTER_VARIABLE_NAME_CHARS_MAX} ASCII letters, \
             digits and _~@.+-"
        ),
        name,
    ))
}
