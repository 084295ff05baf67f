//! PROCESS_INSTANCE, its creation and triggers.

use std::ops::ControlFlow;

use skep_protocol::{
    AdHocSubProcessInstructionIntent, AdHocSubProcessInstructionRecord, ElementType, EventType,
    Key, NO_KEY, ProcessEventIntent, ProcessEventRecord, ProcessInstanceBusinessIdIntent,
    ProcessInstanceBusinessIdRecord, ProcessInstanceCreationIntent, ProcessInstanceCreationRecord,
    ProcessInstanceIntent, ProcessInstanceRecord, Record,
};

use super::{shared_business_id, suspension};
use crate::limits::OPERATION_REFERENCE_WINDOW_MS;
use crate::state::{Count, Creation, ElementInstance, Lifecycle, Rows, State, TenantName};

pub(crate) fn apply(
    state: &mut State,
    key: Key,
    intent: ProcessInstanceIntent,
    value: &ProcessInstanceRecord,
    now_ms: i64,
) {
    match intent {
        ProcessInstanceIntent::ElementActivating => activating(state, key, value, now_ms),
        ProcessInstanceIntent::ElementActivated => set(state, key, Lifecycle::Activated),
        ProcessInstanceIntent::ElementCompleting => set(state, key, Lifecycle::Completing),
        ProcessInstanceIntent::ElementTerminating => set(state, key, Lifecycle::Terminating),
        ProcessInstanceIntent::ElementCompleted => {
            ended(state, key, value, Lifecycle::Completing);
            if value.loop_counter > 0 {
                state.multi_instances.update(&value.flow_scope_key, |body| body.completed += 1);
            }
            if value.event_type == EventType::Terminate as i32 {
                interrupt(state, value.flow_scope_key);
            }
        }
        ProcessInstanceIntent::ElementTerminated => {
            ended(state, key, value, Lifecycle::Terminating);
        }
        ProcessInstanceIntent::SequenceFlowTaken => flow_taken(state, value),
        ProcessInstanceIntent::SequenceFlowDeleted => flow_deleted(state, value),
        ProcessInstanceIntent::ElementMigrated => migrated(state, key, value),
        ProcessInstanceIntent::Suspended => suspension::suspended(state, key),
        ProcessInstanceIntent::Resumed => suspension::resumed(state, key),
        ProcessInstanceIntent::Suspend
        | ProcessInstanceIntent::Resume
        | ProcessInstanceIntent::Cancel
        | ProcessInstanceIntent::ActivateElement
        | ProcessInstanceIntent::CompleteElement
        | ProcessInstanceIntent::TerminateElement => {}
    }
}

pub(crate) fn apply_business_id(
    state: &mut State,
    intent: ProcessInstanceBusinessIdIntent,
    value: &ProcessInstanceBusinessIdRecord,
) {
    let key = value.process_instance_key;
    match intent {
        ProcessInstanceBusinessIdIntent::Assigned => {
            state.element_instances.update(&key, |instance| {
                instance.record.business_id.clone_from(&value.business_id);
            });
            if value.first_key != NO_KEY {
                state.late_business_ids.insert(key, value.first_key);
            }
        }
        ProcessInstanceBusinessIdIntent::Shared => shared_business_id::join(state, key),
        ProcessInstanceBusinessIdIntent::Assign => {}
    }
}

fn set(state: &mut State, key: Key, next: Lifecycle) {
    state.element_instances.update(&key, |instance| {
        let follows = match next {
            Lifecycle::Activating => false,
            Lifecycle::Activated => instance.is(Lifecycle::Activating),
            Lifecycle::Completing => instance.is(Lifecycle::Activated),
            Lifecycle::Terminating => !instance.is(Lifecycle::Terminating),
        };
        assert!(
            follows,
            "element instance {key} is in state {}, which cannot transition to {next:?}",
            instance.lifecycle
        );
        instance.lifecycle = next as i32;
    });
}

/// Takes from a counter what must be in it.
fn take_from(counter: &mut u32, taken: u32, what: &str, scope_key: Key) {
    let Some(rest) = counter.checked_sub(taken) else {
        panic!("the scope {scope_key} has {counter} {what}, of which {taken} are removed")
    };
    *counter = rest;
}

fn activating(state: &mut State, key: Key, value: &ProcessInstanceRecord, now_ms: i64) {
    let instance = ElementInstance {
        record: state.element_record(value),
        lifecycle: Lifecycle::Activating as i32,
        children_active: 0,
        flows_active: 0,
        job_key: NO_KEY,
        called_instance_key: NO_KEY,
        interrupted: false,
        started_ms: now_ms,
        user_task_key: NO_KEY,
        event_taken: false,
        is_done: false,
    };
    state.element_instances.insert_new(key, instance);
    state.adjust_tokens(value, 1, if value.loop_counter > 0 { 0 } else { value.tokens_taken });
    if value.flow_scope_key != NO_KEY {
        state.index_child(key, value);
        state.element_children.insert_new((value.flow_scope_key, key), ());
        state.element_instances.update(&value.flow_scope_key, |scope| {
            assert!(scope.runs(), "{key} enters {}, which is not active", value.flow_scope_key);
            scope.children_active += 1;
            take_from(&mut scope.flows_active, value.tokens_taken, "tokens", value.flow_scope_key);
        });
        if !value.join_element_id.is_empty() {
            take_waiting(state, value.flow_scope_key, &value.join_element_id);
        }
        return;
    }
    assert!(value.process_instance_key == key, "{key} has no scope and is not a process instance");
    state.process_instances_by_definition.insert_new((value.process_definition_key, key), ());
    state.adjust_count(Count::Instances(value.process_definition_key), 1, 0);
    if value.parent_element_instance_key != NO_KEY {
        state
            .element_instances
            .update(&value.parent_element_instance_key, |caller| caller.called_instance_key = key);
    }
    if !value.business_id.is_empty() && value.parent_element_instance_key == NO_KEY {
        // An import may bring an id that is in use. Its end must not free the id of another instance.
        let id = business_id_of(value);
        if !state.business_ids.contains(&id) {
            state.business_ids.insert(id, key);
        }
    }
}

/// The gateway takes one token of each of its flows; a surplus waits for the next round.
fn take_waiting(state: &mut State, scope_key: Key, gateway_id: &str) {
    for (key, count) in waiting(state, scope_key, Some(gateway_id)) {
        if count <= 1 {
            state.flows_taken.remove(&key);
        } else {
            state.flows_taken.insert(key, count - 1);
        }
    }
}

type WaitingFlow = ((Key, String, String), u32);

fn waiting(state: &State, scope_key: Key, gateway_id: Option<&str>) -> Vec<WaitingFlow> {
    let mut rows = Vec::new();
    let from = (scope_key, gateway_id.unwrap_or_default().to_owned(), String::new());
    state.flows_taken.scan(
        &from,
        Some(&(scope_key + 1, String::new(), String::new())),
        &mut |key, count| {
            if gateway_id.is_some_and(|id| id != key.1) {
                return ControlFlow::Break(());
            }
            rows.push((key.clone(), *count));
            ControlFlow::Continue(())
        },
    );
    rows
}

fn flow_taken(state: &mut State, value: &ProcessInstanceRecord) {
    state.element_instances.update(&value.flow_scope_key, |scope| scope.flows_active += 1);
    state.adjust_tokens(value, 1, 0);
    if !value.join_element_id.is_empty() {
        let key = (value.flow_scope_key, value.join_element_id.clone(), value.element_id.clone());
        let count = state.flows_taken.get(&key).unwrap_or_default();
        state.flows_taken.insert(key, count + 1);
    }
}

/// A token that waits at a join leaves its flow.
fn flow_deleted(state: &mut State, value: &ProcessInstanceRecord) {
    let scope_key = value.flow_scope_key;
    state.adjust_tokens(value, 0, 1);
    state.element_instances.update(&scope_key, |scope| {
        take_from(&mut scope.flows_active, 1, "tokens", scope_key);
    });
    let key = (scope_key, value.join_element_id.clone(), value.element_id.clone());
    match state.flows_taken.get(&key) {
        Some(count) if count > 1 => state.flows_taken.insert(key, count - 1),
        _ => state.flows_taken.remove(&key),
    }
}

/// An element instance is one of another definition.
fn migrated(state: &mut State, key: Key, value: &ProcessInstanceRecord) {
    let before = state.element_instances.read(&key, |instance| instance.record.clone());
    let before = before.unwrap_or_default();
    state.unindex_child(key, &before);
    state.index_child(key, value);
    let record = state.element_record(value);
    state.element_instances.update(&key, |instance| instance.record = record);
    if value.flow_scope_key != NO_KEY {
        return;
    }
    state.process_instances_by_definition.remove(&(before.process_definition_key, key));
    state.adjust_count(Count::Instances(before.process_definition_key), 0, 1);
    state.process_instances_by_definition.insert((value.process_definition_key, key), ());
    state.adjust_count(Count::Instances(value.process_definition_key), 1, 0);
    let business_id =
        (TenantName::new(&before.tenant_id, &before.bpmn_process_id), value.business_id.clone());
    if state.business_ids.get(&business_id) == Some(key) {
        state.business_ids.remove(&business_id);
        state.business_ids.insert(business_id_of(value), key);
        shared_business_id::hand_over(state, &business_id);
    } else if shared_business_id::leave(state, &business_id, key) {
        shared_business_id::take_or_queue(state, business_id_of(value), key);
    }
}

fn ended(state: &mut State, key: Key, value: &ProcessInstanceRecord, last: Lifecycle) {
    let flows = state.element_instances.take(&key, |instance| {
        assert!(instance.is(last), "element instance {key} ends in state {}", instance.lifecycle);
        assert!(
            instance.children_active == 0 && instance.called_instance_key == NO_KEY,
            "element instance {key} ends before its children"
        );
        instance.flow_tokens()
    });
    state.adjust_tokens(value, 0, 1 + flows);
    super::variable::remove_scope(state, key);
    remove_triggers(state, key);
    if !state.secret_references.is_unused() && state.secret_references.contains(&key) {
        state.secret_references.remove(&key);
    }
    if !state.import_origins.is_unused() {
        super::import::forget(state, key);
    }
    if value.element_type == ElementType::MultiInstanceBody as i32 {
        super::multi_instance::remove(state, key);
    }
    if value.element_type().is_scope() {
        for (flow, _) in waiting(state, key, None) {
            state.flows_taken.remove(&flow);
        }
    }
    if value.flow_scope_key != NO_KEY {
        state.unindex_child(key, value);
        state.element_children.remove(&(value.flow_scope_key, key));
        state.element_instances.update(&value.flow_scope_key, |scope| {
            take_from(&mut scope.children_active, 1, "children", value.flow_scope_key);
        });
        return;
    }
    state.process_instances_by_definition.remove(&(value.process_definition_key, key));
    state.adjust_count(Count::Instances(value.process_definition_key), 0, 1);
    if value.parent_element_instance_key != NO_KEY {
        state.element_instances.update(&value.parent_element_instance_key, |caller| {
            caller.called_instance_key = NO_KEY
        });
    }
    if !value.business_id.is_empty() {
        if !state.late_business_ids.is_unused() && state.late_business_ids.contains(&key) {
            state.late_business_ids.remove(&key);
        }
        let id = business_id_of(value);
        if state.business_ids.get(&id) == Some(key) {
            state.business_ids.remove(&id);
            shared_business_id::hand_over(state, &id);
        } else {
            shared_business_id::leave(state, &id, key);
        }
    }
    if !state.trace_contexts.is_unused() {
        state.trace_contexts.remove_if_there(&key);
    }
    if state.is_suspended(key) {
        suspension::forget(state, key);
    }
    if !state.ends_behind.is_unused() {
        forget_ends(state, key);
    }
    if let Some(lock) = state.message_locks_held.get(&key) {
        state.message_locks_held.remove(&key);
        state.message_locks.remove(&lock.id());
    }
}

/// The key of an instance in `business_ids`.
fn business_id_of(value: &ProcessInstanceRecord) -> (TenantName, String) {
    (TenantName::new(&value.tenant_id, &value.bpmn_process_id), value.business_id.clone())
}

fn forget_ends(state: &mut State, key: Key) {
    state.ends_behind.remove_range(&(key, String::new()), &(key + 1, String::new()));
}

/// No token inside the scope goes on.
pub(super) fn interrupt(state: &mut State, scope_key: Key) {
    if let Some(scope) = state.element_instances.get(&scope_key) {
        state.adjust_tokens(&scope.record, 0, scope.flow_tokens());
    }
    state.element_instances.update(&scope_key, |scope| {
        scope.interrupted = true;
        scope.flows_active = 0;
    });
    for (flow, _) in waiting(state, scope_key, None) {
        state.flows_taken.remove(&flow);
    }
}

fn remove_triggers(state: &mut State, scope_key: Key) {
    state.event_triggers.remove_range(&(scope_key, 0), &(scope_key + 1, 0));
}

pub(crate) fn apply_trigger(
    state: &mut State,
    key: Key,
    intent: ProcessEventIntent,
    value: &ProcessEventRecord,
) {
    match intent {
        ProcessEventIntent::Triggering => {
            state.event_triggers.insert_new((value.scope_key, key), value.clone());
            if value.interrupts_scope {
                interrupt(state, value.scope_key);
                state.element_instances.update(&value.scope_key, |scope| scope.event_taken = true);
            }
        }
        // One that interrupted its element went with it.
        ProcessEventIntent::Triggered => {
            state.event_triggers.remove_if_there(&(value.scope_key, key));
            if value.interrupts_scope {
                // All that was in it has ended: the event sub-process may enter.
                state.element_instances.update(&value.scope_key, |scope| scope.interrupted = false);
            }
        }
    }
}

pub(crate) fn apply_instruction(
    state: &mut State,
    intent: AdHocSubProcessInstructionIntent,
    value: &AdHocSubProcessInstructionRecord,
) {
    if intent != AdHocSubProcessInstructionIntent::Completed {
        return;
    }
    let key = value.ad_hoc_sub_process_instance_key;
    state.element_instances.update(&key, |instance| instance.is_done = true);
    if value.cancel_remaining_instances {
        interrupt(state, key);
    }
}

pub(crate) fn apply_creation(
    state: &mut State,
    intent: ProcessInstanceCreationIntent,
    value: &ProcessInstanceCreationRecord,
    record: &Record,
) {
    if intent != ProcessInstanceCreationIntent::Created {
        return;
    }
    for element_id in &value.terminate_after_element_ids {
        state.ends_behind.insert((value.process_instance_key, element_id.clone()), ());
    }
    if let Some(trace) = value.trace_context.as_deref() {
        state.trace_contexts.insert(value.process_instance_key, trace.clone());
    }
    if record.operation_reference == 0 {
        return;
    }
    let id =
        (record.operation_reference, TenantName::new(&value.tenant_id, &value.bpmn_process_id));
    let creation = Creation {
        process_instance_key: value.process_instance_key,
        process_definition_key: value.process_definition_key,
        version: u32::try_from(value.version).unwrap_or_default(),
        fingerprint: value.request_fingerprint,
    };
    state.creations.insert(id.clone(), creation);
    let end_ms = record.timestamp_ms.saturating_add(OPERATION_REFERENCE_WINDOW_MS);
    state.creation_expiries.insert((end_ms, id.0, id.1), ());
    forget_old_creations(state, record.timestamp_ms);
}

/// Creations that one creation forgets at most: more than it adds, so that the table drains.
const CREATIONS_FORGOTTEN_MAX: usize = 4;

fn forget_old_creations(state: &mut State, now_ms: i64) {
    let old = state
        .creation_expiries
        .between((i64::MIN, 0, TenantName::default()), (now_ms, 0, TenantName::default()))
        .take(CREATIONS_FORGOTTEN_MAX)
        .keys();
    for key in old {
        state.creation_expiries.remove(&key);
        // A reference that was used twice has two ends.
        state.creations.remove_if_there(&(key.1, key.2));
    }
}
