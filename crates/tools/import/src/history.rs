//! Searches the target's history for earlier runs of an import. Without a readable history, none is found.

use serde_json::{Value, json};
use skep_protocol::tenant_or_default;
use skep_rest_model::Items;
use skep_rest_model::hierarchy::{DefinitionType, DefinitionVersion, VersionedResource};
use skep_terminal::failure::Failure;

use crate::cluster::{Cluster, unexpected};
use crate::models;

fn search(cluster: &Cluster, entity: &str, query: &Value) -> Result<Vec<Value>, Failure> {
    let (path, query) = (format!("/v2/{entity}/search"), query.to_string());
    let Some(body) = cluster.read_history(("POST", &path), Some(&query))? else {
        return Ok(Vec::new());
    };
    Ok(serde_json::from_slice::<Items<Value>>(&body).map_err(unexpected)?.items)
}

/// Whether an instance of this source has run in the cluster.
pub(crate) fn is_resumed(
    cluster: &Cluster,
    tenant_id: &str,
    source: &str,
) -> Result<bool, Failure> {
    let filter = json!({
        "tenantId": tenant_or_default(tenant_id), "source": source,
        "processInstanceState": {"$in": ["ACTIVE", "COMPLETED"]},
    });
    let found = search(cluster, "imported-keys", &json!({"filter": filter, "page": {"limit": 1}}))?;
    Ok(!found.is_empty())
}

/// The one of `files` from which the cluster has had this version of a process or a decision requirements graph.
pub(crate) fn deployed_file(
    cluster: &Cluster,
    tenant_id: &str,
    definition: &DefinitionVersion,
    files: &[VersionedResource],
) -> Result<Option<String>, Failure> {
    let (entity, field) = match definition.r#type {
        DefinitionType::Process => ("process-definitions", "processDefinition"),
        DefinitionType::DecisionRequirements => ("decision-requirements", "decisionRequirements"),
        DefinitionType::Decision | DefinitionType::Form | DefinitionType::Resource => {
            return Ok(None);
        }
    };
    let filter = json!({
        "tenantId": tenant_or_default(tenant_id), format!("{field}Id"): definition.id, "version": definition.version,
    });
    for item in search(cluster, entity, &json!({"filter": filter}))? {
        let key = item[format!("{field}Key")].as_str();
        let key = key.ok_or_else(|| unexpected("a definition has no key"))?;
        let body = cluster.read_history(("GET", &format!("/v2/{entity}/{key}/xml")), None)?;
        let body = body.unwrap_or_default();
        // The XML declaration may name the encoding of the original file.
        let decodings = [skep_text::xml(&body).ok(), skep_text::plain(&body).ok()];
        let is_same = |text: &String| decodings.iter().flatten().any(|it| it == text);
        if let Some(text) = files.iter().filter_map(models::text).find(is_same) {
            return Ok(Some(text));
        }
    }
    Ok(None)
}
