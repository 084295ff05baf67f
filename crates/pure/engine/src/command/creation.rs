//! PROCESS_INSTANCE_CREATION CREATE, with and without awaiting the result.

use std::sync::Arc;

use skep_bpmn::model::{Binding, ElementIndex};
use skep_protocol::{
    Command, Feature, Key, NO_KEY, Payload, ProcessInstanceCreationIntent as Intent,
    ProcessInstanceCreationRecord, Rejection, fnv,
};

use super::rejection::{
    Verdict, already_exists, entries_of, invalid_argument, invalid_state, not_found,
};
use crate::context::{AwaitedResult, Context};
use crate::execution::creation::NewInstance;
use crate::model::definitions::Definition;
use crate::model::navigation::{closed_between, startable, way};
use crate::model::start_events::none_start;
use crate::state::{DefinitionKind, TenantName};

pub(super) fn create(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &ProcessInstanceCreationRecord,
) -> Verdict {
    let definition = find_definition(context, value)?;
    let fingerprint = if command.operation_reference == 0 { 0 } else { fingerprint(value) };
    let before = created_before(context, &definition, fingerprint);
    #[cfg(feature = "mutation")]
    let before = before.filter(|_| !crate::mutation::is("creation is made again"));
    if let Some(created) = before {
        let reason = format!(
            "Expected to create a process instance for operation reference '{}', but this reference already \
             created instance '{}'",
            command.operation_reference, created.process_instance_key
        );
        // The result of an ended instance is not stored, so it cannot be awaited.
        let is_awaited = intent == Intent::CreateWithAwaitingResult;
        if !is_awaited || context.state.element_instances.contains(&created.process_instance_key) {
            answer(context, intent, value, created);
        }
        return Err(already_exists(reason));
    }
    let begins_at = check(context, &definition, value)?;
    let variables = entries_of(&value.variables)?;
    let process_instance_key = context.next_key();
    let mut created = created_record(value, &definition, process_instance_key);
    created.request_fingerprint = fingerprint;
    if definition.process.propagates_trace && context.feature_level >= Feature::TRACE_CONTEXT.level
    {
        created.trace_context.clone_from(&value.trace_context);
    }
    context.event(
        process_instance_key,
        Payload::ProcessInstanceCreation(Intent::Created, created.clone()),
    );
    answer(context, intent, value, created);
    let new = NewInstance {
        variables,
        business_id: value.business_id.clone(),
        tags: value.tags.clone(),
        begins_at,
        ..NewInstance::default()
    };
    context.create_instance(process_instance_key, &definition, new);
    Ok(())
}

/// By id and version or tag, by id, or by key; the id has priority.
fn find_definition(
    context: &mut Context<'_>,
    value: &ProcessInstanceCreationRecord,
) -> Result<Arc<Definition>, Rejection> {
    let id = &value.bpmn_process_id;
    let (name, version) =
        (|| TenantName::new(&value.tenant_id, id), u32::try_from(value.version).ok());
    let key = value.process_definition_key;
    let tag = &value.version_tag;
    let found = if !id.is_empty() {
        let key = match version {
            _ if !tag.is_empty() => {
                let binding = Binding::VersionTag(tag.as_str().into());
                context.state.bound_version(DefinitionKind::Process, &name(), &binding, NO_KEY)
            }
            Some(version) => context.state.process_versions.get(&(name(), version)),
            None => context.state.latest_definition_key(&name()),
        };
        key.and_then(|key| context.definition(key))
    } else if key != NO_KEY {
        context.deployed_definition(&value.tenant_id, key)
    } else {
        let reason = "Expected at least a bpmnProcessId or a key greater than -1, but none given";
        return Err(invalid_argument(reason));
    };
    found.ok_or_else(|| {
        let wanted = match version {
            _ if id.is_empty() => format!("key '{key}'"),
            _ if !tag.is_empty() => format!("process ID '{id}' and version tag '{tag}'"),
            Some(version) => format!("process ID '{id}' and version '{version}'"),
            None => format!("process ID '{id}'"),
        };
        not_found(format!("Expected to find process definition with {wanted}, but none found"))
    })
}

fn check(
    context: &Context<'_>,
    definition: &Definition,
    value: &ProcessInstanceCreationRecord,
) -> Result<Vec<ElementIndex>, Rejection> {
    let begins_at = begins_at(definition, value)?;
    if begins_at.is_empty() && none_start(definition).is_none() {
        let reason = "Expected to create instance of process with none start event, but there is no such event";
        return Err(invalid_state(reason));
    }
    if !value.business_id.is_empty() && context.are_business_ids_unique() {
        let id = (definition.id(), value.business_id.clone());
        if let Some(key) = context.state.business_ids.get(&id) {
            let mut reason = format!(
                "Expected to create a process instance with business id '{}', but the active instance '{key}' \
                 already has it",
                value.business_id
            );
            if context.business_id_uniqueness == Some(false) {
                let cause = Feature::SHARED_BUSINESS_ID.unavailable_at(context.feature_level);
                reason = format!("{reason}; {}", cause.unwrap_or_default());
            }
            return Err(already_exists(reason));
        }
    }
    Ok(begins_at)
}

/// The elements that the instance begins at in place of its start event. Those it ends behind have to exist, too.
fn begins_at(
    definition: &Definition,
    value: &ProcessInstanceCreationRecord,
) -> Result<Vec<ElementIndex>, Rejection> {
    let process = &definition.process;
    let refused = |reason: String| {
        invalid_argument(format!(
            "Expected to create instance of process at given elements, but {reason}"
        ))
    };
    for id in &value.terminate_after_element_ids {
        if process.find(id).is_none() {
            return Err(refused(format!("the process has no element '{id}' to terminate after")));
        }
    }
    let mut begins_at = Vec::new();
    for id in &value.start_element_ids {
        let index = startable(process, id).map_err(refused)?;
        let way = way(process, ElementIndex::PROCESS, index);
        if let Some(reason) = closed_between(process, &way) {
            return Err(refused(format!("'{id}' cannot be reached: {reason}")));
        }
        begins_at.push(index);
    }
    Ok(begins_at)
}

fn created_record(
    value: &ProcessInstanceCreationRecord,
    definition: &Definition,
    process_instance_key: Key,
) -> ProcessInstanceCreationRecord {
    ProcessInstanceCreationRecord {
        bpmn_process_id: String::from(&*definition.process.id),
        version: i32::try_from(definition.version).unwrap_or(i32::MAX),
        process_definition_key: definition.key,
        process_instance_key,
        tags: value.tags.clone(),
        business_id: value.business_id.clone(),
        start_element_ids: value.start_element_ids.clone(),
        terminate_after_element_ids: value.terminate_after_element_ids.clone(),
        tenant_id: definition.tenant_id.clone(),
        ..ProcessInstanceCreationRecord::default()
    }
}

/// A retry of a creation that was done already: same operation reference, same request
/// (docs/adr: idempotent creation).
fn created_before(
    context: &Context<'_>,
    definition: &Definition,
    fingerprint: u64,
) -> Option<ProcessInstanceCreationRecord> {
    if context.operation_reference == 0 {
        return None;
    }
    let id = (context.operation_reference, definition.id());
    let creation =
        context.state.creations.get(&id).filter(|creation| creation.fingerprint == fingerprint)?;
    Some(ProcessInstanceCreationRecord {
        bpmn_process_id: String::from(&*definition.process.id),
        version: i32::try_from(creation.version).unwrap_or(i32::MAX),
        process_definition_key: creation.process_definition_key,
        process_instance_key: creation.process_instance_key,
        tenant_id: definition.tenant_id.clone(),
        ..ProcessInstanceCreationRecord::default()
    })
}

/// Answers at once, or remembers who awaits the result of an instance that still runs.
fn answer(
    context: &mut Context<'_>,
    intent: Intent,
    value: &ProcessInstanceCreationRecord,
    created: ProcessInstanceCreationRecord,
) {
    let key = created.process_instance_key;
    if intent == Intent::CreateWithAwaitingResult
        && let Some(request) = context.request.take()
    {
        let awaited = AwaitedResult {
            request,
            fetch_variables: value.fetch_variables.clone(),
            awaited_as: value.awaited_as,
        };
        context.waiting.await_result(key, awaited);
        return;
    }
    context.respond_accepted(key, Payload::ProcessInstanceCreation(Intent::Created, created));
}

/// FNV-1a over what makes a request: a retry is byte for byte the same.
fn fingerprint(value: &ProcessInstanceCreationRecord) -> u64 {
    let mut hash = fnv::EMPTY;
    let mut add = |bytes: &[u8]| hash = fnv::add(fnv::add(hash, bytes), &[0xff]);
    add(value.bpmn_process_id.as_bytes());
    add(&value.version.to_le_bytes());
    add(&value.process_definition_key.to_le_bytes());
    add(&value.variables);
    add(value.business_id.as_bytes());
    for id in value.start_element_ids.iter().chain(&value.terminate_after_element_ids) {
        add(id.as_bytes());
    }
    // Fingerprints without a tag are stored by earlier releases.
    if !value.version_tag.is_empty() {
        add(value.version_tag.as_bytes());
    }
    hash
}
