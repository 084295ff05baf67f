//! Cluster variables. Only the engine's state has them.

use serde_json::json;
use skep_broker_api::read::{ClusterVariable, ClusterVariableField as Of};
use skep_protocol::ClusterVariableRecord;
use skep_rest_model::cluster_variables as model;
use skep_search::{Field, FieldKind as Kind};
use skep_transcode::msgpack_to_json;

use super::{StateEntity, queried_as};
use crate::error::Result;
use crate::json::{Json, non_empty};
use crate::service::Scope;

impl StateEntity for ClusterVariable {
    const KEYS: usize = 2;
    const IS_REPLICATED: bool = true;

    fn fields() -> Vec<Field> {
        vec![
            Field::new("name", Of::Name as i32, Kind::Text),
            Field::new("tenantId", Of::TenantId as i32, Kind::Text),
            Field::new("scope", Of::Scope as i32, Kind::Choice(ClusterVariableRecord::SCOPES)),
            Field::new("value", Of::Value as i32, Kind::Text),
            Field::new("isTruncated", Of::IsTruncated as i32, Kind::Boolean).only_filters(),
            Field::new("metadata", Of::Metadata as i32, Kind::Labels).only_filters(),
            Field::new("kind", Of::Kind as i32, Kind::Choice(ClusterVariableRecord::KINDS))
                .only_filters(),
        ]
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

/// A variable in the result of a search, with the start of its value in place of a long one.
pub(crate) fn item(variable: &ClusterVariable, preview: Option<&str>) -> Json {
    json_with(&variable.record, preview.unwrap_or(&variable.json), Some(preview.is_some()))
}

impl Scope {
    /// The JSON of a variable, if it exists and the caller may read it.
    pub(crate) async fn find_cluster_variable(
        &self,
        tenant_id: &str,
        name: &str,
    ) -> Result<Option<String>> {
        let tenant = match tenant_id {
            "" => json!({"$exists": false}),
            id => json!(id),
        };
        self.find_in_state::<ClusterVariable>(json!({"name": name, "tenantId": tenant})).await
    }
}
