//! Commands on process instances, their variables and their incidents.

use std::time::Duration;

use bytes::Bytes;
use skep_protocol::{
    AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord, Command,
    HistoryDeletionIntent, HistoryDeletionRecord, IncidentIntent, IncidentRecord, Key, NO_KEY,
    PartitionId, Payload, ProcessInstanceBusinessIdIntent, ProcessInstanceBusinessIdRecord,
    ProcessInstanceCreationIntent, ProcessInstanceCreationRecord, ProcessInstanceIntent,
    ProcessInstanceRecord, ProcessInstanceResultRecord, UpdateSemantics, VariableDocumentIntent,
    VariableDocumentRecord, key,
};

use super::{Accepted, span};
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{REQUEST_TIMEOUT_DEFAULT, REQUEST_TIMEOUT_MAX, RESULT_STOP_GRACE};
use crate::service::{Call, Dispatched, Operation, Scope, validate};

impl Call {
    /// Creates a process instance. Its operation reference and record are made after authorization.
    pub(crate) fn create_instance(
        self,
        creation: impl FnOnce() -> Result<(u64, ProcessInstanceCreationRecord)>,
    ) -> Dispatched {
        self.dispatch(Operation::CreateInstance, |scope| {
            let (operation_reference, record) = creation()?;
            scope.creation(operation_reference, ProcessInstanceCreationIntent::Create, record)
        })
    }
}

/// The event of [`Call::create_instance`].
pub(crate) fn created_instance(
    payload: &mut Payload,
) -> Result<&mut ProcessInstanceCreationRecord> {
    match payload {
        Payload::ProcessInstanceCreation(_, created) => Ok(created),
        _ => Err(GatewayError::unexpected_response("CREATE")),
    }
}

impl Scope {
    /// Creates a process instance and waits until it has completed.
    pub(crate) async fn create_instance_with_result(
        &self,
        operation_reference: u64,
        record: ProcessInstanceCreationRecord,
        timeout_ms: i64,
    ) -> Result<ProcessInstanceResultRecord> {
        let timeout = match u64::try_from(timeout_ms) {
            Ok(0) | Err(_) => REQUEST_TIMEOUT_DEFAULT,
            Ok(milliseconds) => Duration::from_millis(milliseconds).min(REQUEST_TIMEOUT_MAX),
        };
        let intent = ProcessInstanceCreationIntent::CreateWithAwaitingResult;
        let awaited_as = self.gateway().node().next_awaited();
        let record = ProcessInstanceCreationRecord { awaited_as, ..record };
        let result = Box::pin(self.create(operation_reference, intent, record, timeout));
        let response = self.gateway().unless_stopping(RESULT_STOP_GRACE, result).await.unwrap_or_else(|| {
            Err(GatewayError::stopping(
                "The process instance may have been created and keeps running; only its result is lost. Search \
                 for it before creating another one. A request with an operationReference is idempotent and safe to retry",
            ))
        });
        let accepted = match response {
            Err(error) if error.kind == ErrorKind::DeadlineExceeded => {
                let diagnosis = Box::pin(self.diagnose_timeout(awaited_as, timeout)).await;
                return Err(diagnosis.unwrap_or(error));
            }
            response => response?,
        };
        match accepted.payload {
            Payload::ProcessInstanceResult(_, result) => Ok(result),
            _ => Err(GatewayError::unexpected_response("CREATE_WITH_AWAITING_RESULT")),
        }
    }

    async fn create(
        &self,
        operation_reference: u64,
        intent: ProcessInstanceCreationIntent,
        record: ProcessInstanceCreationRecord,
        timeout: Duration,
    ) -> Result<Accepted> {
        let (partition, command) = self.creation(operation_reference, intent, record)?;
        match partition {
            Some(partition) => self.execute_on(partition, command, timeout).await,
            None => self.execute_anywhere(command, timeout).await,
        }
    }

    /// The validated command, and its partition unless any will do.
    fn creation(
        &self,
        operation_reference: u64,
        intent: ProcessInstanceCreationIntent,
        mut record: ProcessInstanceCreationRecord,
    ) -> Result<(Option<PartitionId>, Command)> {
        record.tenant_id = self.record_tenant();
        record.trace_context = span::trace_context();
        record.tags = validate::tags(&record.tags)?;
        validate::text("a process id", &record.bpmn_process_id)?;
        validate::texts("the name of a variable", &record.fetch_variables)?;
        validate::texts("the id of a start element", &record.start_element_ids)?;
        validate::texts(
            "the id of an element to terminate after",
            &record.terminate_after_element_ids,
        )?;
        let partition = partition_of_creation(
            operation_reference,
            &record.business_id,
            self.gateway().hash_partitions()?,
        );
        let mut command = Command::new(NO_KEY, Payload::ProcessInstanceCreation(intent, record));
        command.operation_reference = operation_reference;
        Ok((partition, command))
    }

    /// Cancels, suspends or resumes a process instance.
    pub(crate) async fn change_instance(
        &self,
        key: i64,
        operation_reference: u64,
        intent: ProcessInstanceIntent,
    ) -> Result<()> {
        let payload = |process_instance_key| {
            let record = ProcessInstanceRecord { process_instance_key, ..Default::default() };
            Payload::ProcessInstance(intent, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }

    /// Deletes the history of an instance that has ended.
    pub(crate) async fn delete_instance(&self, key: i64, operation_reference: u64) -> Result<()> {
        // Only the view knows ended instances. The command is sent regardless: another replica may still have it.
        let found = self.get(&skep_view::entity::PROCESS_INSTANCES, key).await;
        // The engine cannot authorize the deletion of an instance that it no longer has.
        if self.restriction(skep_view::entity::PROCESS_INSTANCES.access).is_some()
            && let Err(mut error) = found.clone()
        {
            if error.kind == ErrorKind::NotFound {
                error.message = format!(
                    "Expected to delete process instance '{key}', but no such process instance was found"
                );
            }
            return Err(error);
        }
        let tenant_id = found.as_deref().ok().and_then(tenant_of_row).unwrap_or_default();
        let record = HistoryDeletionRecord { tenant_id, ..HistoryDeletionRecord::default() };
        let payload = |_| Payload::HistoryDeletion(HistoryDeletionIntent::Delete, record);
        self.execute_by_key(key, operation_reference, payload).await?;
        match found {
            Err(error) if error.kind == ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }

    /// Assigns a business id to an instance that has none.
    pub(crate) async fn assign_business_id(&self, key: i64, business_id: String) -> Result<()> {
        validate::business_id(Some(&business_id))?;
        let record = ProcessInstanceBusinessIdRecord { business_id, ..Default::default() };
        let intent = ProcessInstanceBusinessIdIntent::Assign;
        let payload = |_| Payload::ProcessInstanceBusinessId(intent, record);
        self.execute_by_key(key, 0, payload).await.map(drop)
    }

    /// Activates elements of an ad-hoc sub-process.
    pub(crate) async fn activate_ad_hoc_elements(
        &self,
        key: i64,
        mut record: AdHocSubProcessInstructionRecord,
    ) -> Result<()> {
        let payload = |key| {
            record.ad_hoc_sub_process_instance_key = key;
            Payload::AdHocSubProcessInstruction(AdHocSubProcessInstructionIntent::Activate, record)
        };
        self.execute_by_key(key, 0, payload).await.map(drop)
    }

    /// Sets variables locally, or in the scopes that define them. Returns the key of the event.
    pub(crate) async fn set_variables(
        &self,
        element_instance_key: i64,
        local: bool,
        operation_reference: u64,
        variables: Bytes,
    ) -> Result<Key> {
        let update_semantics =
            if local { UpdateSemantics::Local } else { UpdateSemantics::Propagate } as i32;
        let payload = |scope_key| {
            let record = VariableDocumentRecord {
                scope_key,
                update_semantics,
                variables,
                ..Default::default()
            };
            Payload::VariableDocument(VariableDocumentIntent::Update, record)
        };
        Ok(self.execute_by_key(element_instance_key, operation_reference, payload).await?.key)
    }

    /// Sets the variables and resolves the incident, atomically.
    pub(crate) async fn resolve_incident(
        &self,
        key: i64,
        operation_reference: u64,
        variables: Bytes,
    ) -> Result<()> {
        let record = IncidentRecord { variables, ..IncidentRecord::default() };
        let payload = |_| Payload::Incident(IncidentIntent::Resolve, record);
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }
}

/// The tenant of a row of the view, unless it is the default one.
pub(super) fn tenant_of_row(json: &str) -> Option<String> {
    let row: serde_json::Value = serde_json::from_str(json).ok()?;
    row.get("tenantId")?
        .as_str()
        .filter(|id| *id != skep_protocol::DEFAULT_TENANT)
        .map(str::to_owned)
}

/// The partition for an idempotent creation, so that a retry reaches the partition of the first
/// attempt: by business id, else by operation reference. `None`: any partition.
fn partition_of_creation(
    operation_reference: u64,
    business_id: &str,
    partitions: u32,
) -> Option<PartitionId> {
    if !business_id.is_empty() {
        return Some(key::partition_of_correlation_key(business_id, partitions));
    }
    if operation_reference == 0 {
        return None;
    }
    // References are often consecutive or share their low bits; multiplying by an odd constant
    // and taking the high half spreads both.
    let mixed = operation_reference.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
    u32::try_from(mixed % u64::from(partitions.max(1)) + 1).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_names_its_tenant_as_records_do() {
        assert_eq!(tenant_of_row(r#"{"tenantId":"red"}"#).as_deref(), Some("red"));
        assert_eq!(tenant_of_row(r#"{"tenantId":"<default>"}"#), None);
    }

    #[test]
    fn idempotent_creations_have_a_fixed_partition() {
        assert_eq!(partition_of_creation(0, "", 3), None);
        for reference in 1..200 {
            let chosen = partition_of_creation(reference, "", 3);
            assert_eq!(chosen, partition_of_creation(reference, "", 3));
            assert!(chosen.is_some_and(|partition| (1..=3).contains(&partition)));
        }
        let partitions: std::collections::BTreeSet<_> =
            (1..50).map(|reference| partition_of_creation(reference * 1_000, "", 3)).collect();
        assert_eq!(partitions.len(), 3);
        assert_eq!(partition_of_creation(5, "order-1", 3), partition_of_creation(0, "order-1", 3));
    }
}
