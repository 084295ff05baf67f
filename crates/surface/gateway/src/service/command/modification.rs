//! Modification and migration of a running process instance.

use skep_protocol::{
    Key, MappingInstruction, NO_KEY, Payload, ProcessInstanceMigrationIntent,
    ProcessInstanceMigrationRecord, ProcessInstanceModificationIntent,
    ProcessInstanceModificationRecord, TerminateInstruction,
};

use crate::error::{GatewayError, Result};
use crate::service::{Scope, validate};

impl Scope {
    /// Activates and terminates elements of a process instance.
    pub(crate) async fn modify_instance(
        &self,
        key: i64,
        operation_reference: u64,
        mut record: ProcessInstanceModificationRecord,
    ) -> Result<()> {
        let payload = |key| {
            record.process_instance_key = key;
            Payload::ProcessInstanceModification(ProcessInstanceModificationIntent::Modify, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }

    /// Migrates a process instance to another definition.
    pub(crate) async fn migrate_instance(
        &self,
        key: i64,
        operation_reference: u64,
        mut record: ProcessInstanceMigrationRecord,
    ) -> Result<()> {
        let payload = |key| {
            record.process_instance_key = key;
            Payload::ProcessInstanceMigration(ProcessInstanceMigrationIntent::Migrate, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }
}

/// The subject of an instruction: one element instance, or all instances of an element. Clients
/// send 0 or -1 for "no key".
pub(crate) fn source(
    what: &str,
    element_instance_key: Option<i64>,
    element_id: String,
) -> Result<TerminateInstruction> {
    let key = element_instance_key.and_then(|key| Key::try_from(key).ok()).unwrap_or(NO_KEY);
    let found = match (key != NO_KEY, !element_id.trim().is_empty()) {
        (true, true) => "both",
        (false, false) => "neither",
        _ => {
            validate::text("the id of an element", &element_id)?;
            return Ok(TerminateInstruction { element_instance_key: key, element_id });
        }
    };
    Err(GatewayError::invalid(format!(
        "Expected {what} to name either the key of an element instance or the id of an element, but found {found}"
    )))
}

/// A validated mapping instruction of a migration plan.
pub(crate) fn mapping(
    source_element_id: String,
    target_element_id: String,
) -> Result<MappingInstruction> {
    validate::name("the source element of a mapping", &source_element_id)?;
    validate::name("the target element of a mapping", &target_element_id)?;
    Ok(MappingInstruction { source_element_id, target_element_id })
}
