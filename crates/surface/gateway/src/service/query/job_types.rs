//! Whether any deployed process creates jobs of a type, so that a worker can warn of a typo.

use serde_json::json;
use skep_bpmn::job_types::JobTypes;
use skep_broker_api::read::GlobalListener;
use skep_protocol::access::Ids;
use skep_protocol::permission;
use skep_rest_model::jobs::JobTypeUsage;
use skep_rest_model::search::ProcessDefinition;
use skep_view::entity::PROCESS_DEFINITIONS;

use super::{ViewSearch, parse_row};
use crate::error::{GatewayError, Result};
use crate::limits::JOB_TYPE_DEFINITIONS_MAX;
use crate::service::Scope;

impl Scope {
    /// Looks for a job type in the named tenants, or in all of the caller's. If it is unused, `items` has all others.
    /// The caller has to see every process, because a hidden one might use it.
    pub(crate) async fn job_type_usage(&self, job_type: &str) -> Result<JobTypeUsage> {
        self.require_on_all(PROCESS_DEFINITIONS.access.permission())?;
        let used = JobTypeUsage { is_used: true, ..JobTypeUsage::default() };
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
            let id = parse_row::<ProcessDefinition>(&row)?.process_definition_id;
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
        Ok(JobTypeUsage {
            is_used: false,
            items: types.names.into_iter().collect(),
            has_expressions: Some(types.has_expressions),
            has_tenants: Some(self.gateway().policy().has_tenants),
        })
    }
}
