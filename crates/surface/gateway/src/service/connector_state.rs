//! The durable state of connector runtimes (ADR 38): owners of webhook paths, webhook problems, and encrypted tokens.
//!
//! Each is a cluster variable in a reserved scope, named by its kind and a hash. The log and backups therefore reveal
//! neither a path nor the id that a write of a token needs.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use skep_bpmn::connectors::{Usage, WEBHOOK};
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{
    ClusterVariableIntent as Intent, ClusterVariableRecord, DEFAULT_TENANT, Payload, permission,
};
use skep_rest_model::connectors::WebhookPathOwner;
use skep_transcode::value_to_msgpack;
use skep_view::entity::PROCESS_DEFINITIONS;

use super::access::reads::forbidden;
use super::authentication::digest::{base64url, sha256};
use super::command::FIRST_PARTITION;
use super::{Scope, validate};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::json::{Json, non_empty};
use crate::limits::CONNECTOR_STATE_BYTES_MAX;

const READ: Permission = permission!(ProcessDefinition: ReadProcessDefinition);
const CREATE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);

/// Why listeners get no events, by element id. An e-mail listener without a problem has an empty entry.
pub(crate) type Problems = BTreeMap<String, String>;

fn hash(text: &str) -> String {
    base64url(sha256(text.as_bytes()))
}

fn name(kind: &str, parts: &[&str]) -> String {
    format!("{kind}.{}", hash(&json!(parts).to_string()))
}

/// The hash by which runtimes name a path, which may contain a secret.
fn path_hash(path: &str) -> String {
    hash(path.trim().trim_matches('/'))
}

fn text<'a>(definition: &'a Value, field: &str) -> &'a str {
    definition[field].as_str().unwrap_or_default()
}

/// One row serves all versions of a process, so that a report replaces that of the previous version.
fn problems_name(definition: &Value) -> String {
    name("problems", &[text(definition, "tenantId"), text(definition, "processDefinitionId")])
}

/// Whether an element can have this path. Only the runtime can resolve a secret or an expression.
fn may_have_path(usage: &Usage, hash: &str) -> bool {
    let path = usage.inbound.as_ref().and_then(|it| it.properties.get("inbound.context"));
    usage.connector_type == WEBHOOK
        && path.is_some_and(|it| {
            it.trim_start().starts_with('=') || it.contains("secrets.") || path_hash(it) == hash
        })
}

impl Scope {
    /// The owner of a shared path. A path without one goes to the tenant of the `claimant`, a process definition.
    pub(crate) async fn claim_webhook_path(
        &self,
        hash: &str,
        claimant: Option<i64>,
    ) -> Result<Json> {
        self.require_any(READ)?;
        let name = name("path", &[hash]);
        let mut owner = self.stored(&name).await?;
        if let Some(key) = claimant.filter(|_| owner.is_none())
            && let Some(tenant_id) = self.claiming_tenant(key, hash).await?
        {
            owner = self.swap(&name, None, Some(tenant_id)).await?;
        }
        let is_visible = |id: &&str| self.rights().is_none_or(|it| it.has_tenant(id));
        let tenant_id = owner.as_deref().filter(is_visible).and_then(non_empty);
        Ok(Json::of(&WebhookPathOwner { has_owner: owner.is_some(), tenant_id }))
    }

    /// A claim needs a deployed webhook with the path, and a permission to deliver its events.
    async fn claiming_tenant(&self, key: i64, hash: &str) -> Result<Option<String>> {
        let (definition, usages) = match self.connector_usages(key).await {
            // It was deleted or hidden after the runtime listed it.
            Err(error) if error.kind == ErrorKind::NotFound => return Ok(None),
            other => other?,
        };
        let process_id = text(&definition, "processDefinitionId");
        if self.ids(permission!(Message: Create)) != Ids::All {
            let permitted =
                self.require(CREATE, process_id).or_else(|_| self.require(UPDATE, process_id));
            permitted.map_err(|_| forbidden(CREATE))?;
        }
        if !usages.iter().any(|it| may_have_path(it, hash)) {
            return Err(GatewayError::invalid(format!(
                "Expected process definition '{key}' to have a webhook with this path, but it has none"
            )));
        }
        Ok(Some(text(&definition, "tenantId").to_owned()))
    }

    /// Hands a shared path to a tenant, whoever has it.
    pub(crate) async fn assign_webhook_path(&self, path: &str, tenant_id: &str) -> Result<()> {
        validate::name("path", path.trim().trim_matches('/'))?;
        if path.trim().trim_start_matches('/').starts_with('@') || path.starts_with("/inbound/") {
            return Err(GatewayError::invalid(
                "Expected the path as inbound.context has it: remove /inbound/ and @TENANT/",
            ));
        }
        if tenant_id != DEFAULT_TENANT {
            self.require_tenant(tenant_id).await?;
        }
        self.set(&name("path", &[&path_hash(path)]), Some(tenant_id.to_owned())).await
    }

    /// Replaces what a runtime has reported about the webhooks of a process.
    pub(crate) async fn report_webhook_problems(
        &self,
        key: i64,
        problems: &Problems,
    ) -> Result<()> {
        self.require_any(UPDATE)?;
        let definition = self.get(&PROCESS_DEFINITIONS, key).await?;
        let definition: Value = serde_json::from_str(&definition).unwrap_or_default();
        if self.require(UPDATE, text(&definition, "processDefinitionId")).is_err() {
            return Err(forbidden(UPDATE));
        }
        let report = json!([text(&definition, "processDefinitionKey"), problems]);
        self.set(&problems_name(&definition), (!problems.is_empty()).then(|| report.to_string()))
            .await
    }

    /// The last report on a definition that the caller has read; `None` if there is none on it or on a later version.
    pub(super) async fn reported_webhook_problems(
        &self,
        definition: &Value,
    ) -> Result<Option<Problems>> {
        let report = self.stored(&problems_name(definition)).await?.unwrap_or_default();
        let (key, problems): (String, Problems) = serde_json::from_str(&report).unwrap_or_default();
        let own = text(definition, "processDefinitionKey");
        let is_replaced = key.parse::<i64>().ok() > own.parse::<i64>().ok();
        Ok(if key == own { Some(problems) } else { is_replaced.then(Problems::new) })
    }

    /// Compare-and-swap of an encrypted token of the request's tenant. Its `id` is a capability.
    pub(crate) async fn swap_connector_token(
        &self,
        process_id: &str,
        id: &str,
        expected: Option<String>,
        value: Option<String>,
    ) -> Result<Option<String>> {
        self.require(UPDATE, process_id)?;
        validate::name("id", id)?;
        let name = name("token", &[&self.record_tenant(), id]);
        match self.stored(&name).await? {
            current if current != expected || current == value => Ok(current),
            current => self.swap(&name, current, value).await,
        }
    }

    fn require_any(&self, permission: Permission) -> Result<()> {
        (self.ids(permission) != Ids::None).then_some(()).ok_or_else(|| forbidden(permission))
    }

    async fn stored(&self, name: &str) -> Result<Option<String>> {
        let scope = self.for_connector_state();
        let row = scope.find_cluster_variable(ClusterVariableRecord::CONNECTOR_SCOPE, name).await?;
        // The field `value` is the JSON of the stored string.
        let decode = |json: &str| {
            let row: Value = serde_json::from_str(json)?;
            serde_json::from_str::<String>(text(&row, "value"))
        };
        let value = row.map(|it| decode(&it)).transpose();
        value.map_err(|_| GatewayError::unexpected_response("a query of connector state"))
    }

    async fn set(&self, name: &str, value: Option<String>) -> Result<()> {
        let current = self.stored(name).await?;
        if current == value || self.swap(name, current, value.clone()).await? == value {
            return Ok(());
        }
        let reason = "Another request has changed it at the same time; retry";
        Err(GatewayError::unavailable(reason))
    }

    /// Writes `value` if `expected` is stored, and returns what is stored afterwards.
    async fn swap(
        &self,
        name: &str,
        expected: Option<String>,
        value: Option<String>,
    ) -> Result<Option<String>> {
        if value.as_ref().is_some_and(|it| it.len() > CONNECTOR_STATE_BYTES_MAX) {
            let reason = format!("Expected a value of at most {CONNECTOR_STATE_BYTES_MAX} bytes");
            return Err(GatewayError::invalid(reason));
        }
        let intent = match (&expected, &value) {
            (None, _) => Intent::Create,
            (_, None) => Intent::Delete,
            _ => Intent::Update,
        };
        let encode =
            |it: Option<&str>| it.map(|it| value_to_msgpack(&json!(it).to_string())).transpose();
        let record = ClusterVariableRecord {
            name: name.to_owned(),
            tenant_id: ClusterVariableRecord::CONNECTOR_SCOPE.to_owned(),
            value: encode(value.as_deref())?.unwrap_or_default(),
            expected_value: encode(expected.as_deref())?,
            ..Default::default()
        };
        let payload = Payload::ClusterVariable(intent, record);
        match self.for_connector_state().execute(FIRST_PARTITION, 0, payload).await {
            Ok(_) => Ok(value),
            Err(error) => match error.kind {
                ErrorKind::AlreadyExists | ErrorKind::NotFound => self.stored(name).await,
                // The feature level is too low.
                ErrorKind::InvalidState => {
                    Err(GatewayError::new(ErrorKind::Unimplemented, error.message))
                }
                _ => Err(error),
            },
        }
    }
}
