//! Reads the plans of modifications and migrations into records.

use skep_protocol::{
    ActivateInstruction, MappingInstruction, MoveInstruction, ProcessInstanceMigrationRecord,
    ProcessInstanceModificationRecord, TerminateInstruction, VariableInstruction,
};
use skep_rest_model::Key;
use skep_rest_model::modification::{
    Mapping, MigrationPlan, Modification, Move, Source, Terminate, Variables,
};

use super::extract::document;
use crate::error::{GatewayError, Result};
use crate::service::command::{mapping, source};
use crate::service::{command, validate};

fn all<T, R>(items: Option<Vec<T>>, read: impl Fn(T) -> Result<R>) -> Result<Vec<R>> {
    items.unwrap_or_default().into_iter().map(read).collect()
}

fn activation(
    element_id: String,
    ancestor: Option<Key>,
    variables: Option<Vec<Variables>>,
) -> Result<ActivateInstruction> {
    let variables = variables.into_iter().flatten().map(|it| {
        let variables = document("the variables of an instruction", Some(&it.variables))?;
        Ok(VariableInstruction { element_id: it.scope_id.unwrap_or_default(), variables })
    });
    command::activation(element_id, ancestor.unwrap_or_default().0, variables)
}

fn termination(request: Terminate) -> Result<TerminateInstruction> {
    let key = request.element_instance_key.map(|Key(key)| key);
    source("a terminate instruction", key, request.element_id.unwrap_or_default())
}

fn move_source(request: Source) -> Result<TerminateInstruction> {
    let named = match request.source_element_id {
        Some(_) => "byId",
        None => "byKey",
    };
    let given = request.source_type.as_deref().unwrap_or(named);
    if !given.eq_ignore_ascii_case(named) {
        return Err(GatewayError::invalid(format!(
            "Expected the sourceType byId with a sourceElementId, or byKey with a sourceElementInstanceKey, but \
             found '{}' with the other",
            validate::excerpt(given)
        )));
    }
    let key = request.source_element_instance_key.map(|Key(key)| key);
    source("the source of a move", key, request.source_element_id.unwrap_or_default())
}

fn move_instruction(request: Move) -> Result<MoveInstruction> {
    let (kind, key) = match request.ancestor_scope_instruction {
        Some(it) => (it.ancestor_scope_type, it.ancestor_element_instance_key),
        None => (String::new(), None),
    };
    // Inference starts at the source's own scope.
    let infers_ancestor = match kind.to_ascii_lowercase().as_str() {
        "" => false,
        "direct" if key.is_some() => false,
        "inferred" | "sourceparent" if key.is_none() => true,
        _ => {
            return Err(validate::mismatch(
                "the ancestorScopeType direct with an ancestorElementInstanceKey, or inferred or \
                 sourceParent without one",
                &kind,
            ));
        }
    };
    Ok(MoveInstruction {
        source: Some(move_source(request.source_element_instruction)?),
        target: Some(activation(request.target_element_id, key, request.variable_instructions)?),
        infers_ancestor,
    })
}

pub(crate) fn modification(request: Modification) -> Result<ProcessInstanceModificationRecord> {
    Ok(ProcessInstanceModificationRecord {
        activate_instructions: all(request.activate_instructions, |it| {
            let ancestor = it.ancestor_element_instance_key;
            activation(it.element_id, ancestor, it.variable_instructions)
        })?,
        terminate_instructions: all(request.terminate_instructions, termination)?,
        move_instructions: all(request.move_instructions, move_instruction)?,
        ..ProcessInstanceModificationRecord::default()
    })
}

pub(crate) fn migration(plan: MigrationPlan) -> Result<ProcessInstanceMigrationRecord> {
    let read = |it: Mapping| mapping(it.source_element_id, it.target_element_id);
    let mapping_instructions: Vec<MappingInstruction> = all(Some(plan.mapping_instructions), read)?;
    Ok(ProcessInstanceMigrationRecord {
        target_process_definition_key: validate::key(plan.target_process_definition_key.0),
        mapping_instructions,
        ..ProcessInstanceMigrationRecord::default()
    })
}
