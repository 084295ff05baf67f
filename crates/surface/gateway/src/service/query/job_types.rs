//! Whether any deployed process creates jobs of a type, so that a worker can warn of a typo.

use serde::Deserialize;
use serde_json::{Value, json};
use skep_bpmn::job_types::JobTypes;
use skep_broker_api::read::GlobalListener;
use skep_protocol::access::Ids;
use skep_protocol::permission;
use skep_view::entity::PROCESS_DEFINITIONS;

use super::ViewSearch;
use crate::error::{GatewayError, Result};
use crate::limits::JOB_TYPE_DEFINITIONS_MAX;
use crate::service::Scope;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Definition {
    process_definition_id: String,
}

impl Scope {
    /// Looks for a job type in the named tenants, or in all of the caller's. If it is unused, `items` has all others.
    /// The caller has to see every process, because a hidden one might use it.
    pub(crate) async fn job_type_usage(&self, job_type: &str) -> Result<Value> {
        self.require_on_all(PROCESS_DEFINITIONS.access.permission())?;
        let used = json!({"isUsed": true, "items": []});
        let listeners =
            self.with_permission(permission!(GlobalListener: ReadTaskListener), Ids::All);
        let query = json!({"filter": {"type": job_type}, "page": {"limit": 1}});
        if !listeners.search_state::<GlobalListener>(&query).await?.complete()?.rows.is_empty() {
            return Ok(used);
        }
        let mut filter = json!({"state": {"$neq": "DELETED"}});
        if !self.tenant_ids().is_empty() {
            filter["tenantId"] = json!({"$in": self.tenant_ids()});
        }
        let search = ViewSearch::of_filter(&PROCESS_DEFINITIONS, &filter)?;
        let mut keys = self.keys_in_view(&search, JOB_TYPE_DEFINITIONS_MAX).await?;
        keys.sort_unstable();
        let mut types = JobTypes::default();
        // Newest first: a type that is in use ends the search early.
        for key in keys.into_iter().rev().map(u64::cast_signed) {
            let row = self.get(&PROCESS_DEFINITIONS, key).await?;
            let id = serde_json::from_str::<Definition>(&row)
                .map_err(GatewayError::internal)?
                .process_definition_id;
            let file = self.definition_file(&PROCESS_DEFINITIONS, key).await?;
            let read = move || types.add_process(&skep_text::xml(&file).ok()?, &id);
            let read = tokio::task::spawn_blocking(read).await.map_err(GatewayError::internal)?;
            types = read.ok_or_else(|| {
                GatewayError::internal(format!("cannot read process definition {key}"))
            })?;
            if types.names.contains(job_type) {
                return Ok(used);
            }
        }
        Ok(json!({
            "isUsed": false,
            "items": types.names,
            "hasExpressions": types.has_expressions,
            "hasTenants": self.gateway().policy().has_tenants,
        }))
    }
}
