//! Modification and migration of a running process instance.

use skep_protocol::{
    ActivateInstruction, MappingInstruction, NO_KEY, Payload, ProcessInstanceMigrationIntent,
    ProcessInstanceMigrationRecord, ProcessInstanceModificationIntent,
    ProcessInstanceModificationRecord, TerminateInstruction, VariableInstruction,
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

/// The subject of an instruction: one element instance, or all instances of an element.
pub(crate) fn source(
    what: &str,
    element_instance_key: Option<i64>,
    element_id: String,
) -> Result<TerminateInstruction> {
    let key = element_instance_key.map_or(NO_KEY, validate::key);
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

/// A validated instruction to activate an element. Its variables are read after its id is checked.
pub(crate) fn activation(
    element_id: String,
    ancestor_key: i64,
    variables: impl IntoIterator<Item = Result<VariableInstruction>>,
) -> Result<ActivateInstruction> {
    validate::name("the id of an element to activate", &element_id)?;
    let variable_instructions = variables.into_iter().collect::<Result<_>>()?;
    Ok(ActivateInstruction {
        element_id,
        ancestor_scope_key: validate::key(ancestor_key),
        variable_instructions,
    })
}
