//! Cluster variables: commands and searches. Only the engine's state has them.

use serde_json::{Value, json};
use skep_broker_api::read::{ClusterVariable, ClusterVariableField as Of};
use skep_protocol::limits::CLUSTER_VARIABLE_NAME_CHARS_MAX;
use skep_protocol::{
    ClusterVariableIntent, ClusterVariableRecord, DEFAULT_TENANT, EntityType, Payload, permission,
};
use skep_rest_model::cluster_variables as model;
use skep_search::{Field, FieldKind as Kind};
use skep_transcode::msgpack_to_json;
use skep_view::Values;

use super::Scope;
use super::command::FIRST_PARTITION;
use super::query::Page;
use super::query::state::{StateEntity, queried_as};
use super::validate::excerpt;
use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty};
use crate::service::validate;

const FIELDS: &[Field] = &[
    Field::new("name", Of::Name as i32, Kind::Text),
    Field::new("tenantId", Of::TenantId as i32, Kind::Text),
    Field::new("scope", Of::Scope as i32, Kind::Choice(ClusterVariableRecord::SCOPES)),
    Field::new("value", Of::Value as i32, Kind::Text),
    Field::new("isTruncated", Of::IsTruncated as i32, Kind::Boolean).only_filters(),
    Field::new("metadata", Of::Metadata as i32, Kind::Labels).only_filters(),
    Field::new("kind", Of::Kind as i32, Kind::Choice(ClusterVariableRecord::KINDS)).only_filters(),
];

impl StateEntity for ClusterVariable {
    const KEYS: usize = 2;
    const IS_REPLICATED: bool = true;

    fn fields() -> Vec<Field> {
        FIELDS.to_vec()
    }

    queried_as!(ClusterVariables);

    fn json(&self) -> Json {
        json_with(&self.record, &self.json, None)
    }
}

fn json_with(record: &ClusterVariableRecord, value: &str, is_truncated: Option<bool>) -> Json {
    let metadata = msgpack_to_json(&record.metadata).unwrap_or_else(|_| "{}".to_owned());
    Json::of(&model::ClusterVariable {
        name: record.name.as_str().into(),
        value: value.into(),
        scope: record.scope().into(),
        tenant_id: non_empty(&record.tenant_id),
        kind: record.kind().into(),
        metadata: Json::from(metadata),
        is_truncated,
    })
}

fn item(variable: &ClusterVariable, preview: Option<&str>) -> Json {
    json_with(&variable.record, preview.unwrap_or(&variable.json), Some(preview.is_some()))
}

impl Scope {
    /// Creates, updates or deletes a variable, and returns it as stored.
    pub(crate) async fn change_cluster_variable(
        &self,
        intent: ClusterVariableIntent,
        record: ClusterVariableRecord,
    ) -> Result<ClusterVariable> {
        check_name(&record.name)?;
        if record.is_connector_state() {
            return Err(no_tenant(&record.tenant_id));
        }
        let tenant_id = &*record.tenant_id;
        if intent == ClusterVariableIntent::Create && !["", DEFAULT_TENANT].contains(&tenant_id) {
            self.require(permission!(ClusterVariable: Create), &record.name)?;
            self.require_tenant(tenant_id).await?;
        }
        match self
            .execute(FIRST_PARTITION, 0, Payload::ClusterVariable(intent, record))
            .await?
            .payload
        {
            Payload::ClusterVariable(_, record) => Ok(record.into()),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }

    /// Fails unless the tenant exists.
    pub(super) async fn require_tenant(&self, id: &str) -> Result<()> {
        let exists = self.gateway().with_directory(|it| it.get(EntityType::Tenant, id).is_some());
        exists.await?.then_some(()).ok_or_else(|| no_tenant(id))
    }

    pub(crate) async fn search_cluster_variables(
        &self,
        request: Value,
        values: Values,
    ) -> Result<Page> {
        let json: fn(&ClusterVariable) -> Json = match values {
            Values::Cut => |it| item(it, it.preview()),
            _ => |it| item(it, None),
        };
        self.search_state_as(&request, json).await?.complete()
    }

    /// The JSON of the variable with the name and scope of this record.
    pub(crate) async fn cluster_variable(&self, like: &ClusterVariableRecord) -> Result<String> {
        self.require(permission!(ClusterVariable: Read), &like.name)?;
        self.find_cluster_variable(&like.tenant_id, &like.name).await?.ok_or_else(|| {
            GatewayError::not_found(format!("Expected a {}, but there is none", like.description()))
        })
    }

    /// The JSON of a variable, if it exists and the caller may read it.
    pub(super) async fn find_cluster_variable(
        &self,
        tenant_id: &str,
        name: &str,
    ) -> Result<Option<String>> {
        let tenant = match tenant_id {
            "" => json!({"$exists": false}),
            id => json!(id),
        };
        let request = json!({"filter": {"name": name, "tenantId": tenant}});
        let found = self.search_state::<ClusterVariable>(&request).await?.complete()?;
        Ok(found.items().next().map(str::to_owned))
    }
}

fn no_tenant(id: &str) -> GatewayError {
    let reason = format!("Expected a tenant '{}', but there is none: create it first", excerpt(id));
    GatewayError::not_found(reason)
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
