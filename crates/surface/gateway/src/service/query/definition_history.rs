//! Finds what a resource deletion with `deleteHistory` needs from the view.

use serde_json::{Value, json};
use skep_protocol::access::Ids;
use skep_protocol::{
    BatchOperationRecord, BatchOperationType, DEFAULT_TENANT, HistoryType, ResourceDeletionRecord,
    permission,
};
use skep_view::Entity;
use skep_view::entity::{
    DECISION_INSTANCES, DECISION_REQUIREMENTS, PROCESS_DEFINITIONS, PROCESS_INSTANCES,
};

use super::{ViewSearch, parse_row};
use crate::error::{ErrorKind, Result};
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::Scope;

impl Scope {
    /// Adds the definition's type, id and tenant, with which the engine authorizes the deletion of one that it no longer
    /// has. Unless it is a process that may still run, also adds the batch operation for its instances.
    ///
    /// The permission to delete the resource covers its history, so the caller needs none to read it.
    pub(in crate::service) async fn describe_history(
        &self,
        deletion: &mut ResourceDeletionRecord,
    ) -> Result<()> {
        let key = deletion.resource_key.cast_signed();
        let (row, kind) = match self.definition_in_tenants(&PROCESS_DEFINITIONS, key).await? {
            Some(row) => (row, HistoryType::ProcessDefinition),
            None => match self.definition_in_tenants(&DECISION_REQUIREMENTS, key).await? {
                Some(row) => (row, HistoryType::DecisionRequirements),
                None => return Ok(()),
            },
        };
        let (id, permission) = if kind == HistoryType::ProcessDefinition {
            ("processDefinitionId", permission!(Resource: DeleteProcess))
        } else {
            ("decisionRequirementsId", permission!(Resource: DeleteDrd))
        };
        deletion.resource_type = kind as i32;
        row[id].as_str().unwrap_or_default().clone_into(&mut deletion.resource_id);
        let tenant_id = row["tenantId"].as_str().filter(|it| *it != DEFAULT_TENANT);
        tenant_id.unwrap_or_default().clone_into(&mut deletion.tenant_id);
        // The engine rejects and audits it.
        if self.rights().is_some_and(|it| !it.allows(permission, &deletion.resource_id)) {
            return Ok(());
        }
        let (entity, operation_type, filter) = match kind {
            HistoryType::DecisionRequirements => (
                &DECISION_INSTANCES,
                BatchOperationType::DeleteDecisionInstance,
                json!({"decisionRequirementsKey": key.to_string()}),
            ),
            _ if row["state"] == "DELETED" => (
                &PROCESS_INSTANCES,
                BatchOperationType::DeleteProcessInstance,
                json!({"processDefinitionKey": key.to_string(), "state": {"$in": ["COMPLETED", "TERMINATED"]}}),
            ),
            _ => return Ok(()),
        };
        let scope = self.with_permission(entity.access.permission(), Ids::All);
        let search = ViewSearch::of_filter(entity, &filter)?;
        let mut item_keys = scope.some_keys_in_view(&search, OPERATION_ITEMS_MAX).await?;
        // The views delete the rest together with the definition.
        item_keys.truncate(OPERATION_ITEMS_MAX);
        let operation = BatchOperationRecord {
            batch_operation_type: operation_type as i32,
            item_keys,
            ..BatchOperationRecord::default()
        };
        deletion.batch_operation = Some(Box::new(self.with_actor(operation)));
        Ok(())
    }

    async fn definition_in_tenants(&self, entity: &Entity, key: i64) -> Result<Option<Value>> {
        match self.with_permission(entity.access.permission(), Ids::All).get(entity, key).await {
            Ok(row) => parse_row(&row),
            Err(error) if error.kind == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }
}
