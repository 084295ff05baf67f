//! Cluster variables. Only the engine's state has them.

use serde_json::{Value, json};
use skep_broker_api::read;
use skep_broker_api::read::{
    Cell, ClusterVariable, ClusterVariableField as Of, Search, StateQuery, StateResult,
};
use skep_protocol::{ClusterVariableRecord, permission};
use skep_rest_model::cluster_variables as model;
use skep_search::{Field, FieldKind as Kind};
use skep_view::Values;

use super::StateEntity;
use crate::error::{ErrorKind, GatewayError};
use crate::json::{Json, non_empty};
use crate::service::Scope;
use crate::service::query::Page;
use crate::transcode::msgpack_to_json;

/// The only kind of variable that Skep has.
pub(crate) const KIND: &str = "JSON";

const FIELDS: &[Field] = &[
    Field::new("name", Of::Name as i32, Kind::Text),
    Field::new("tenantId", Of::TenantId as i32, Kind::Text),
    Field::new("scope", Of::Scope as i32, Kind::Choice(ClusterVariableRecord::SCOPES)),
    Field::new("value", Of::Value as i32, Kind::Text),
    Field::new("isTruncated", Of::IsTruncated as i32, Kind::Boolean).only_filters(),
    Field::new("kind", -1, Kind::Choice(&[KIND, "SECRET_REFERENCE"])).only_filters(),
];

impl StateEntity for ClusterVariable {
    const KEYS: usize = 2;
    const CONSTANTS: &'static [(&'static str, Cell<'static>)] = &[("kind", Cell::Text(KIND))];
    const IS_REPLICATED: bool = true;

    fn fields() -> Vec<Field> {
        FIELDS.to_vec()
    }

    fn partition_local() -> &'static [&'static str] {
        &[]
    }

    fn query(search: Search) -> StateQuery {
        StateQuery::ClusterVariables(search)
    }

    fn rows(result: StateResult) -> Option<read::Page<Self>> {
        match result {
            StateResult::ClusterVariables(page) => Some(page),
            _ => None,
        }
    }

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
        kind: KIND.into(),
        metadata: Json::from(metadata),
        is_truncated,
    })
}

fn item(variable: &ClusterVariable, preview: Option<&str>) -> Json {
    json_with(&variable.record, preview.unwrap_or(&variable.json), Some(preview.is_some()))
}

impl Scope {
    pub(crate) async fn search_cluster_variables(
        &self,
        mut request: Value,
        values: Values,
    ) -> Result<Page, GatewayError> {
        // Generated clients send this filter empty.
        if let Some(metadata) =
            request.pointer_mut("/filter/metadata").filter(|it| **it == json!({}))
        {
            *metadata = Value::Null;
        }
        let json: fn(&ClusterVariable) -> Json = match values {
            Values::Cut => |it| item(it, it.preview()),
            _ => |it| item(it, None),
        };
        self.search_state_as(&request, json).await?.complete()
    }

    /// The JSON of the variable with the name and scope of this record.
    pub(crate) async fn cluster_variable(
        &self,
        like: &ClusterVariableRecord,
    ) -> Result<String, GatewayError> {
        self.require(permission!(ClusterVariable: Read), &like.name)?;
        self.find_cluster_variable(&like.tenant_id, &like.name).await?.ok_or_else(|| {
            GatewayError::new(
                ErrorKind::NotFound,
                format!("Expected a {}, but there is none", like.description()),
            )
        })
    }

    /// The JSON of a variable, if it exists and the caller may read it.
    pub(in crate::service) async fn find_cluster_variable(
        &self,
        tenant_id: &str,
        name: &str,
    ) -> Result<Option<String>, GatewayError> {
        let tenant = match tenant_id {
            "" => json!({"$exists": false}),
            id => json!(id),
        };
        let request = json!({"filter": {"name": name, "tenantId": tenant}});
        let found = self.search_state::<ClusterVariable>(&request).await?.complete()?.rows.pop();
        Ok(found.map(|row| row.json))
    }
}
