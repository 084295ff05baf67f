//! Modifications and migrations as records.

use skep_protocol::{
    MoveInstruction, NO_KEY, ProcessInstanceMigrationRecord, ProcessInstanceModificationRecord,
    VariableInstruction,
};
use tonic::Request;

use crate::error::{GatewayError, Result};
use crate::proto;
use crate::proto::modify_process_instance_request as contract;
use crate::service::command::{activation, mapping, source};
use crate::service::validate;

/// The metadata entry that requests a dry run. A Skep extension.
const DRY_RUN: &str = "skep-dry-run";

/// Whether the request only checks that the change would be accepted.
pub(super) fn is_dry_run<T>(request: &Request<T>) -> Result<bool> {
    match request.metadata().get(DRY_RUN).map(|value| value.as_bytes()) {
        None | Some(b"false") => Ok(false),
        Some(b"true") => Ok(true),
        Some(value) => Err(GatewayError::invalid(format!(
            "Expected the metadata entry '{DRY_RUN}' to be 'true' or 'false', but it is '{}'",
            String::from_utf8_lossy(value)
        ))),
    }
}

pub(super) fn modification(
    request: proto::ModifyProcessInstanceRequest,
    dry_run: bool,
) -> Result<ProcessInstanceModificationRecord> {
    let activate = |it: contract::ActivateInstruction| {
        let instructions = it.variable_instructions.into_iter().map(variables);
        activation(it.element_id, it.ancestor_element_instance_key, instructions)
    };
    let terminate = |it: contract::TerminateInstruction| {
        source("a terminate instruction", Some(it.element_instance_key), it.element_id)
    };
    Ok(ProcessInstanceModificationRecord {
        activate_instructions: all(request.activate_instructions, activate)?,
        terminate_instructions: all(request.terminate_instructions, terminate)?,
        move_instructions: all(request.move_instructions, movement)?,
        dry_run,
        ..ProcessInstanceModificationRecord::default()
    })
}

fn all<T, R>(items: Vec<T>, read: impl Fn(T) -> Result<R>) -> Result<Vec<R>> {
    items.into_iter().map(read).collect()
}

fn variables(it: contract::VariableInstruction) -> Result<VariableInstruction> {
    let variables = validate::document("the variables of an instruction", &it.variables)?;
    Ok(VariableInstruction { element_id: it.scope_id, variables })
}

fn movement(it: contract::MoveInstruction) -> Result<MoveInstruction> {
    let ancestor = it.ancestor_element_instance_key;
    // Inference starts at the source's own scope.
    let infers_ancestor = it.infer_ancestor_scope_from_source_hierarchy
        || it.use_source_parent_key_as_ancestor_scope_key;
    if infers_ancestor && validate::key(ancestor) != NO_KEY {
        return Err(GatewayError::invalid(
            "Expected a move instruction to name its ancestor or to infer it, but it does both",
        ));
    }
    let source =
        source("a move instruction", Some(it.source_element_instance_key), it.source_element_id)?;
    let instructions = it.variable_instructions.into_iter().map(variables);
    let target = activation(it.target_element_id, ancestor, instructions)?;
    Ok(MoveInstruction { source: Some(source), target: Some(target), infers_ancestor })
}

pub(super) fn migration(
    plan: Option<proto::migrate_process_instance_request::MigrationPlan>,
    dry_run: bool,
) -> Result<ProcessInstanceMigrationRecord> {
    let Some(plan) = plan else {
        return Err(GatewayError::invalid("Expected a migration plan, but found none"));
    };
    Ok(ProcessInstanceMigrationRecord {
        target_process_definition_key: validate::key(plan.target_process_definition_key),
        mapping_instructions: all(plan.mapping_instructions, |it| {
            mapping(it.source_element_id, it.target_element_id)
        })?,
        dry_run,
        ..ProcessInstanceMigrationRecord::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistyped_dry_run_is_rejected() {
        let mut request = Request::new(());
        assert_eq!(is_dry_run(&request), Ok(false));
        request.metadata_mut().insert(DRY_RUN, "true".parse().unwrap());
        assert_eq!(is_dry_run(&request), Ok(true));
        request.metadata_mut().insert(DRY_RUN, "yes".parse().unwrap());
        assert!(is_dry_run(&request).is_err());
    }
}
