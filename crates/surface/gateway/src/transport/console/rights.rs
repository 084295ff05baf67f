//! The caller's rights, so that the console offers only the actions that would succeed.

use serde_json::{Map, Value, json};
use skep_protocol::access::{Ids, Rights, WILDCARD};

use crate::error::GatewayError;
use crate::json::Json;
use crate::service::{Call, Operation};
use crate::transport::http::openapi::Schema::{
    self, Any, Described, List, Map as ByName, Object, Text,
};

const IDS: Schema = Described("`\"*\"` for all, or a list of ids.", &Any);

pub(super) const RIGHTS: Schema =
    Object(&[("tenants", IDS), ("groups", List(&Text)), ("permissions", ByName(&IDS))]);

fn ids_json(ids: &Ids) -> Value {
    match ids {
        Ids::None => json!([]),
        Ids::Only(ids) => json!(**ids),
        Ids::All => json!(WILDCARD),
    }
}

pub(super) async fn rights(call: Call) -> Result<Json, GatewayError> {
    call.run(Operation::GetCaller, async |scope| {
        let rights = scope.rights().cloned().unwrap_or_else(|| Rights::unrestricted().into());
        let permissions = rights.permissions.iter();
        let permissions: Map<_, _> =
            permissions.map(|(it, ids)| (it.to_string(), ids_json(ids))).collect();
        let mut json = Json::object();
        json.raw("tenants", &ids_json(&rights.tenants).to_string());
        json.raw("groups", &ids_json(&rights.groups).to_string());
        json.raw("permissions", &Value::Object(permissions).to_string());
        Ok(json)
    })
    .await
}
