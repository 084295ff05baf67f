//! PROCESS_INSTANCE_IMPORT, IMPORTED_KEY, DEFINITION_HOLD and MESSAGE_IMPORT.

use skep_protocol::{
    DefinitionHoldIntent, DefinitionHoldRecord, ImportedKeyRecord, ImportedKind, Key,
    MessageImportRecord, NO_KEY, ProcessInstanceImportIntent, ProcessInstanceImportRecord,
};

use crate::state::{Import, Lifecycle, MessageLock, State, TenantName, WaitingImport};

pub(super) fn apply(
    state: &mut State,
    intent: ProcessInstanceImportIntent,
    value: &ProcessInstanceImportRecord,
) {
    let (source, root) =
        (TenantName::new(&value.tenant_id, &value.source), value.process_instance_key);
    match intent {
        ProcessInstanceImportIntent::Imported => {
            let import = Import {
                process_instance_key: root,
                started_ms: value.started_ms,
                bpmn_process_id: value.bpmn_process_id.clone(),
            };
            state.imports.insert((source.clone(), value.source_key.clone()), import);
            let waiting =
                WaitingImport { resumed_keys: value.resumed_keys.clone(), has_run: false };
            state.imports_waiting.insert_new((source, root), waiting);
            super::shared_business_id::join(state, root);
            for element_id in &value.terminate_after_element_ids {
                state.ends_behind.insert((root, element_id.clone()), ());
            }
            if !value.correlation_key.is_empty() {
                let lock = MessageLock {
                    bpmn_process_id: value.bpmn_process_id.clone(),
                    correlation_key: value.correlation_key.clone(),
                    message_key: NO_KEY,
                    tenant_id: value.tenant_id.clone(),
                };
                state.message_locks.insert(lock.id(), root);
                state.message_locks_held.insert(root, lock);
            }
        }
        ProcessInstanceImportIntent::Resumed => state.imports_waiting.remove(&(source, root)),
        ProcessInstanceImportIntent::Import | ProcessInstanceImportIntent::Resume => {}
    }
}

/// Keeps the origin of an entity, and gives it the date that it has in the source.
pub(super) fn apply_key(state: &mut State, key: Key, value: &ImportedKeyRecord) {
    if !value.source_key.is_empty() {
        state.import_origins.insert_new((value.element_instance_key, key), value.clone());
    }
    match value.kind() {
        _ if value.started_ms == 0 => {}
        ImportedKind::ProcessInstance | ImportedKind::ElementInstance => {
            state.element_instances.update(&key, |it| it.started_ms = value.started_ms);
        }
        ImportedKind::Incident => {
            state.incidents.update(&key, |it| it.created_ms = value.started_ms)
        }
        ImportedKind::Job | ImportedKind::UserTask => {}
    }
}

/// A process instance is resumed. If it is part of an import, that can no longer be repeated.
pub(super) fn note_resumption(state: &mut State, key: Key) {
    // A termination resumes an instance, too.
    let runs = |state: &State| {
        state.element_instances.read(&key, |it| it.is(Lifecycle::Terminating)) == Some(false)
    };
    if state.imports_waiting.is_unused() || !runs(state) {
        return;
    }
    let root = state.root_process_instance_key(key);
    let id = state
        .import_origins
        .read(&(root, root), |it| (TenantName::new(&it.tenant_id, &it.source), root));
    if let Some(id) = id.filter(|id| state.imports_waiting.contains(id)) {
        state.imports_waiting.update(&id, |it| {
            it.has_run = true;
            // A later suspension is not the import's.
            it.resumed_keys.retain(|waiting| *waiting != key);
        });
    }
}

/// An element instance has ended. A root that was canceled before it ever ran can be imported again.
pub(super) fn forget(state: &mut State, key: Key) {
    let Some(origin) = state.import_origins.get(&(key, key)) else { return };
    state.import_origins.remove_range(&(key, NO_KEY), &(key + 1, NO_KEY));
    if origin.kind() != ImportedKind::ProcessInstance {
        return;
    }
    let source = TenantName::new(&origin.tenant_id, &origin.source);
    let Some(waiting) = state.imports_waiting.get(&(source.clone(), key)) else { return };
    state.imports_waiting.remove(&(source.clone(), key));
    if !waiting.has_run {
        state.imports.remove(&(source, origin.source_key));
    }
}

pub(super) fn apply_hold(
    state: &mut State,
    intent: DefinitionHoldIntent,
    value: &DefinitionHoldRecord,
) {
    let key = value.process_definition_key;
    match intent {
        DefinitionHoldIntent::Updated => state.definition_holds.insert(key, value.clone()),
        DefinitionHoldIntent::Released => state.definition_holds.remove(&key),
        DefinitionHoldIntent::Release => {}
    }
}

/// The message with this key is in the buffer.
pub(super) fn apply_message(state: &mut State, key: Key, value: &MessageImportRecord) {
    let source = TenantName::new(&value.tenant_id, &value.source);
    state.imported_messages.insert((source, value.source_key.clone()), key);
    for process_id in &value.correlated_process_ids {
        state.message_correlations.insert((key, process_id.clone()), ());
    }
}
