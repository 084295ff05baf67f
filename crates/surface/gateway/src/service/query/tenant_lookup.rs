//! Which of the caller's tenants has a process instance or definition. The caller needs no permission to read it.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use skep_broker_api::read::Element;
use skep_protocol::access::Ids;
use skep_protocol::permission;
use skep_view::entity::{PROCESS_DEFINITIONS, PROCESS_INSTANCES};

use crate::error::Result;
use crate::service::Scope;

fn tenant_of(row: &str) -> Option<String> {
    Some(serde_json::from_str::<Value>(row).ok()?["tenantId"].as_str()?.to_owned())
}

impl Scope {
    /// `None` if the caller's tenants have no such instance. An ended one is found only in a view.
    pub(in crate::service) async fn tenant_of_instance(&self, key: i64) -> Result<Option<String>> {
        if key <= 0 {
            return Ok(None);
        }
        let scope =
            self.with_permission(permission!(ProcessDefinition: ReadProcessInstance), Ids::All);
        let query = json!({"filter": {"elementInstanceKey": key.to_string()}});
        let active = scope.search_state::<Element>(&query).await?.complete()?;
        Ok(match active.rows.first() {
            Some(row) => tenant_of(&row.json),
            None => scope.get(&PROCESS_INSTANCES, key).await.ok().as_deref().and_then(tenant_of),
        })
    }

    /// The caller's tenants that have deployed this process; none without a view.
    pub(in crate::service) async fn tenants_of_process(&self, id: &str) -> BTreeSet<String> {
        let scope = self.with_permission(PROCESS_DEFINITIONS.access.permission(), Ids::All);
        let filter = json!({"processDefinitionId": id, "isLatestVersion": true});
        let rows = scope.all_matching(&PROCESS_DEFINITIONS, &filter).await.unwrap_or_default();
        rows.iter().filter_map(|row| tenant_of(row)).collect()
    }
}
