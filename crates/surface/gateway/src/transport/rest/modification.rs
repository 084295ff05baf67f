//! Modification and migration of a process instance.

use http::StatusCode;
use skep_protocol::{
    ActivateInstruction, MappingInstruction, MoveInstruction, NO_KEY,
    ProcessInstanceMigrationRecord, ProcessInstanceModificationRecord, TerminateInstruction,
    VariableInstruction,
};
use skep_rest_model::Key;
use skep_rest_model::modification::{
    DryRun, Mapping, Migration, MigrationPlan, Modification, Move, Source, Terminate, Variables,
};

use crate::error::{GatewayError, Result};
use crate::service::command::{mapping, source};
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, PathKey, Query, document};

fn all<T, R>(items: Option<Vec<T>>, read: impl Fn(T) -> Result<R>) -> Result<Vec<R>> {
    items.unwrap_or_default().into_iter().map(read).collect()
}

fn activation(
    element_id: String,
    ancestor: Option<Key>,
    variables: Option<Vec<Variables>>,
) -> Result<ActivateInstruction> {
    validate::name("the id of an element to activate", &element_id)?;
    let read = |it: Variables| {
        let variables = document("the variables of an instruction", Some(&it.variables))?;
        Ok(VariableInstruction { element_id: it.scope_id.unwrap_or_default(), variables })
    };
    Ok(ActivateInstruction {
        element_id,
        ancestor_scope_key: key_in(ancestor),
        variable_instructions: all(variables, read)?,
    })
}

/// Clients send -1 for "no key".
fn key_in(key: Option<Key>) -> u64 {
    key.map_or(NO_KEY, |Key(key)| u64::try_from(key).unwrap_or(NO_KEY))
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
    let told = request.source_type.as_deref().unwrap_or(named);
    if !told.eq_ignore_ascii_case(named) {
        return Err(GatewayError::invalid(format!(
            "Expected the sourceType byId with a sourceElementId, or byKey with a sourceElementInstanceKey, but \
             found '{}' with the other",
            validate::excerpt(told)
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
    // A source's own scope is the first that is looked at when they are inferred.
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

pub(super) async fn modify(
    call: Call,
    PathKey(process_instance_key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Modification>,
) -> Result<StatusCode> {
    call.run(Operation::ModifyInstance, async |scope| {
        let record = ProcessInstanceModificationRecord {
            activate_instructions: all(request.activate_instructions, |it| {
                let ancestor = it.ancestor_element_instance_key;
                activation(it.element_id, ancestor, it.variable_instructions)
            })?,
            terminate_instructions: all(request.terminate_instructions, termination)?,
            move_instructions: all(request.move_instructions, move_instruction)?,
            dry_run: query.dry_run,
            ..ProcessInstanceModificationRecord::default()
        };
        let reference = request.operation_reference.0;
        scope.modify_instance(process_instance_key, reference, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) fn migration(plan: MigrationPlan) -> Result<ProcessInstanceMigrationRecord> {
    let read = |it: Mapping| mapping(it.source_element_id, it.target_element_id);
    let mapping_instructions: Vec<MappingInstruction> = all(Some(plan.mapping_instructions), read)?;
    Ok(ProcessInstanceMigrationRecord {
        target_process_definition_key: key_in(Some(plan.target_process_definition_key)),
        mapping_instructions,
        ..ProcessInstanceMigrationRecord::default()
    })
}

pub(super) async fn migrate(
    call: Call,
    PathKey(process_instance_key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Migration>,
) -> Result<StatusCode> {
    call.run(Operation::MigrateInstance, async |scope| {
        let plan = MigrationPlan {
            target_process_definition_key: request.target_process_definition_key,
            mapping_instructions: request.mapping_instructions,
        };
        let record = ProcessInstanceMigrationRecord { dry_run: query.dry_run, ..migration(plan)? };
        let reference = request.operation_reference.0;
        scope.migrate_instance(process_instance_key, reference, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
