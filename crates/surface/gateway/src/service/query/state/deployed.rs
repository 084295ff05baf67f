//! Forms and other deployed resources, which every partition has.

use serde::Deserialize;
use skep_broker_api::read::{FormId, StateQuery, StateResult};
use skep_protocol::access::Ids;
use skep_protocol::{
    DeployedResourceRecord, FormRecord, Key, NO_KEY, key::partition_of, permission,
};
use skep_rest_model::resources::{Form, ResourceMetadata};
use skep_view::entity::{PROCESS_DEFINITIONS, USER_TASKS};

use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty, tenant};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::Scope;
use crate::service::command::FIRST_PARTITION;
use crate::service::query::{not_found, parse_row};

const GONE: &str = "it may have been deleted";

/// What a task refers to.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Task {
    form_key: Option<String>,
    process_definition_key: skep_rest_model::Key,
    element_id: String,
}

impl Scope {
    async fn task(&self, key: i64) -> Result<Task> {
        parse_row(&self.get(&USER_TASKS, key).await?)
    }

    /// The documentation of a user task's element. The right to read the task includes it.
    pub(crate) async fn user_task_documentation(&self, key: i64) -> Result<String> {
        let task = self.task(key).await?;
        let scope =
            self.with_permission(permission!(ProcessDefinition: ReadProcessDefinition), Ids::All);
        let file =
            scope.definition_file(&PROCESS_DEFINITIONS, task.process_definition_key.0).await?;
        let text = tokio::task::spawn_blocking(move || {
            let xml = skep_text::xml(&file).map_err(GatewayError::internal)?;
            Ok(skep_bpmn::documentation(&xml, &task.element_id))
        });
        text.await.map_err(GatewayError::internal)?
    }

    /// The form with this key.
    pub(crate) async fn form(&self, key: i64) -> Result<FormRecord> {
        let (_, key) = self.gateway().locate(key)?;
        self.form_of(key, key).await
    }

    /// The latest version of a form in the request's tenant, if it is deployed.
    pub(crate) async fn latest_form(&self, form_id: String) -> Result<Option<FormRecord>> {
        let query = StateQuery::LatestForm(FormId { tenant_id: self.record_tenant(), form_id });
        match self.read_state(FIRST_PARTITION, query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::Form(form) => Ok(Some(form).filter(|it| it.form_key != NO_KEY)),
            _ => Err(GatewayError::unexpected_response("a query for a form")),
        }
    }

    /// The form of a user task, if it has a deployed one.
    pub(crate) async fn user_task_form(&self, user_task_key: i64) -> Result<Option<FormRecord>> {
        let (_, near) = self.gateway().locate(user_task_key)?;
        let task = self.task(user_task_key).await?;
        let form_key = task.form_key.and_then(|key| key.parse().ok());
        match form_key {
            None => Ok(None),
            Some(form_key) => {
                // The right to read the task includes its form.
                let scope = self.with_permission(permission!(Resource: Read), Ids::All);
                Ok(Some(scope.form_of(near, form_key).await?))
            }
        }
    }

    /// Reads a form from the partition of the key `near`.
    async fn form_of(&self, near: Key, key: Key) -> Result<FormRecord> {
        let query = StateQuery::Form(key);
        match self.read_state(partition_of(near), query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::Form(form) if form.form_key == key => Ok(form),
            StateResult::Form(_) => Err(not_found("a form", key, GONE)),
            _ => Err(GatewayError::unexpected_response("a query for a form")),
        }
    }

    /// The form of the start event of a process, if it has one.
    pub(crate) async fn start_form(&self, key: i64) -> Result<Option<FormRecord>> {
        let (partition, key) = self.gateway().locate(key)?;
        let query = StateQuery::StartForm(key);
        // The right to start a process includes its start form.
        let read = permission!(ProcessDefinition: ReadProcessDefinition);
        let ids =
            match (self.ids(read), self.ids(permission!(ProcessDefinition: CreateProcessInstance)))
            {
                (Ids::Only(one), Ids::Only(other)) => one.union(&other).cloned().collect(),
                (Ids::All, _) | (_, Ids::All) => Ids::All,
                (Ids::None, ids) | (ids, Ids::None) => ids,
            };
        let scope = self.with_permission(read, ids);
        let result = scope.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await?;
        let StateResult::StartForm(found) = result else {
            return Err(GatewayError::unexpected_response("a query for a start form"));
        };
        if found.process_definition_key != key {
            return Err(not_found("a process definition", key, GONE));
        }
        if found.form.is_none() && !found.form_id.is_empty() {
            return Err(GatewayError::not_found(format!(
                "Expected the form '{}' of the start event of process definition '{key}', but it is not \
                     deployed; deploy it",
                found.form_id
            )));
        }
        Ok(found.form)
    }

    /// The file with this key that is neither process, decision nor form.
    pub(crate) async fn resource(&self, key: i64) -> Result<DeployedResourceRecord> {
        let (partition, key) = self.gateway().locate(key)?;
        let query = StateQuery::Resource(key);
        match self.read_state(partition, query, REQUEST_TIMEOUT_DEFAULT).await? {
            StateResult::Resource(resource) if resource.resource_key == key => Ok(resource),
            StateResult::Resource(_) => {
                let gone = "it may have been deleted, or be a process, a decision or a form, which have their own endpoints";
                Err(not_found("a resource", key, gone))
            }
            _ => Err(GatewayError::unexpected_response("a query for a resource")),
        }
    }
}

/// A form in a response.
pub(crate) fn form_json(form: &FormRecord) -> Json {
    // Decoded as its deployment did, so without a byte order mark.
    let schema = skep_text::plain(&form.resource)
        .unwrap_or_else(|_| String::from_utf8_lossy(&form.resource));
    Json::of(&Form {
        tenant_id: tenant(&form.tenant_id),
        form_id: form.form_id.clone(),
        schema: schema.into_owned(),
        version: form.version.into(),
        form_key: form.form_key.into(),
    })
}

/// A resource in a response.
pub(crate) fn resource_json(resource: &DeployedResourceRecord) -> Json {
    Json::of(&ResourceMetadata {
        resource_name: resource.resource_name.clone(),
        version: resource.version.into(),
        version_tag: non_empty(&resource.version_tag),
        resource_id: resource.resource_id.clone(),
        tenant_id: tenant(&resource.tenant_id),
        resource_key: resource.resource_key.into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_is_served_without_its_encoding() {
        let schema = r#"{"id":"geprüft"}"#;
        let marked = format!("\u{feff}{schema}");
        let utf_16 = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for file in [marked.into_bytes(), utf_16] {
            let form = FormRecord { resource: file.into(), ..FormRecord::default() };
            let json: serde_json::Value =
                serde_json::from_str(&form_json(&form).into_string()).unwrap();
            assert_eq!(json["schema"], schema);
        }
    }
}
