//! Modification and migration of a process instance.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_protocol::{
    ActivateInstruction, Key, MappingInstruction, MoveInstruction, NO_KEY,
    ProcessInstanceMigrationRecord, ProcessInstanceModificationRecord, TerminateInstruction,
    VariableInstruction,
};

use crate::error::GatewayError;
use crate::service::command::{mapping, source};
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, KeyText, Object, OperationReference, PathKey, Query, document};

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct DryRun {
    /// Only check whether the change would be accepted. A Skep extension.
    #[serde(default)]
    dry_run: bool,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Modification {
    #[serde(default)]
    operation_reference: OperationReference,
    activate_instructions: Option<Vec<Activate>>,
    move_instructions: Option<Vec<Move>>,
    terminate_instructions: Option<Vec<Terminate>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Activate {
    element_id: String,
    ancestor_element_instance_key: Option<KeyText>,
    variable_instructions: Option<Vec<Variables>>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Variables {
    #[schemars(with = "Object")]
    variables: Box<RawValue>,
    scope_id: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Terminate {
    element_id: Option<String>,
    element_instance_key: Option<KeyText>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Move {
    source_element_instruction: Source,
    target_element_id: String,
    ancestor_scope_instruction: Option<Ancestor>,
    variable_instructions: Option<Vec<Variables>>,
}

/// One element instance by key, or all instances of an element by id.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Source {
    /// `byId` or `byKey`. It can be omitted.
    source_type: Option<String>,
    source_element_id: Option<String>,
    source_element_instance_key: Option<KeyText>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Ancestor {
    /// `direct`, `inferred` or `sourceParent`.
    ancestor_scope_type: String,
    ancestor_element_instance_key: Option<KeyText>,
}

fn all<T, R>(
    items: Option<Vec<T>>,
    read: impl Fn(T) -> Result<R, GatewayError>,
) -> Result<Vec<R>, GatewayError> {
    items.unwrap_or_default().into_iter().map(read).collect()
}

fn activation(
    element_id: String,
    ancestor: Option<KeyText>,
    variables: Option<Vec<Variables>>,
) -> Result<ActivateInstruction, GatewayError> {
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
fn key_in(key: Option<KeyText>) -> Key {
    key.map_or(NO_KEY, |KeyText(key)| Key::try_from(key).unwrap_or(NO_KEY))
}

impl Terminate {
    fn record(self) -> Result<TerminateInstruction, GatewayError> {
        let key = self.element_instance_key.map(|KeyText(key)| key);
        source("a terminate instruction", key, self.element_id.unwrap_or_default())
    }
}

impl Source {
    fn record(self) -> Result<TerminateInstruction, GatewayError> {
        let named = match self.source_element_id {
            Some(_) => "byId",
            None => "byKey",
        };
        let told = self.source_type.as_deref().unwrap_or(named);
        if !told.eq_ignore_ascii_case(named) {
            return Err(GatewayError::invalid(format!(
                "Expected the sourceType byId with a sourceElementId, or byKey with a sourceElementInstanceKey, but \
                 found '{}' with the other",
                validate::excerpt(told)
            )));
        }
        let key = self.source_element_instance_key.map(|KeyText(key)| key);
        source("the source of a move", key, self.source_element_id.unwrap_or_default())
    }
}

impl Move {
    fn record(self) -> Result<MoveInstruction, GatewayError> {
        let (kind, key) = match self.ancestor_scope_instruction {
            Some(it) => (it.ancestor_scope_type, it.ancestor_element_instance_key),
            None => (String::new(), None),
        };
        // A source's own scope is the first that is looked at when they are inferred.
        let infers_ancestor = match kind.to_ascii_lowercase().as_str() {
            "" => false,
            "direct" if key.is_some() => false,
            "inferred" | "sourceparent" if key.is_none() => true,
            _ => {
                return Err(GatewayError::invalid(format!(
                    "Expected the ancestorScopeType direct with an ancestorElementInstanceKey, or inferred or \
                     sourceParent without one, but found '{}'",
                    validate::excerpt(&kind)
                )));
            }
        };
        Ok(MoveInstruction {
            source: Some(self.source_element_instruction.record()?),
            target: Some(activation(self.target_element_id, key, self.variable_instructions)?),
            infers_ancestor,
        })
    }
}

pub(super) async fn modify(
    call: Call,
    PathKey(process_instance_key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Modification>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::ModifyInstance, async |scope| {
        let record = ProcessInstanceModificationRecord {
            activate_instructions: all(request.activate_instructions, |it| {
                let ancestor = it.ancestor_element_instance_key;
                activation(it.element_id, ancestor, it.variable_instructions)
            })?,
            terminate_instructions: all(request.terminate_instructions, Terminate::record)?,
            move_instructions: all(request.move_instructions, Move::record)?,
            dry_run: query.dry_run,
            ..ProcessInstanceModificationRecord::default()
        };
        let reference = request.operation_reference.0;
        scope.modify_instance(process_instance_key, reference, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// The target definition and the element mappings of a migration.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct MigrationPlan {
    target_process_definition_key: KeyText,
    mapping_instructions: Vec<Mapping>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Mapping {
    source_element_id: String,
    target_element_id: String,
}

impl MigrationPlan {
    pub(super) fn record(self) -> Result<ProcessInstanceMigrationRecord, GatewayError> {
        let read = |it: Mapping| mapping(it.source_element_id, it.target_element_id);
        let mapping_instructions: Vec<MappingInstruction> =
            all(Some(self.mapping_instructions), read)?;
        Ok(ProcessInstanceMigrationRecord {
            target_process_definition_key: key_in(Some(self.target_process_definition_key)),
            mapping_instructions,
            ..ProcessInstanceMigrationRecord::default()
        })
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Migration {
    target_process_definition_key: KeyText,
    mapping_instructions: Vec<Mapping>,
    #[serde(default)]
    operation_reference: OperationReference,
}

pub(super) async fn migrate(
    call: Call,
    PathKey(process_instance_key): PathKey,
    Query(query): Query<DryRun>,
    Body(request): Body<Migration>,
) -> Result<StatusCode, GatewayError> {
    call.run(Operation::MigrateInstance, async |scope| {
        let plan = MigrationPlan {
            target_process_definition_key: request.target_process_definition_key,
            mapping_instructions: request.mapping_instructions,
        };
        let record = ProcessInstanceMigrationRecord { dry_run: query.dry_run, ..plan.record()? };
        let reference = request.operation_reference.0;
        scope.migrate_instance(process_instance_key, reference, record).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
