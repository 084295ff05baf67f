//! USER_TASK.

use skep_protocol::{
    GlobalListenerRecord, Key, NO_KEY, UserTaskIntent, UserTaskRecord, VariableDocumentIntent,
    VariableDocumentRecord,
};

use crate::state::{Rows, State, UserTask, UserTaskState};

pub(crate) fn apply(state: &mut State, key: Key, intent: UserTaskIntent, value: &UserTaskRecord) {
    let (next, listened) = match intent {
        UserTaskIntent::Creating => {
            let task = UserTask {
                record: value.clone(),
                state: UserTaskState::Creating as i32,
                next: Some(value.clone()),
                global_listeners: asked(state, "CREATING"),
                document: None,
                document_key: NO_KEY,
            };
            state.user_tasks.insert_new(key, task);
            state
                .element_instances
                .update(&value.element_instance_key, |instance| instance.user_task_key = key);
            return;
        }
        UserTaskIntent::Assigning => (UserTaskState::Assigning, "ASSIGNING"),
        UserTaskIntent::Claiming => (UserTaskState::Claiming, "ASSIGNING"),
        UserTaskIntent::Updating => (UserTaskState::Updating, "UPDATING"),
        UserTaskIntent::Completing => (UserTaskState::Completing, "COMPLETING"),
        UserTaskIntent::Canceling => (UserTaskState::Canceling, "CANCELING"),
        UserTaskIntent::Migrated => {
            state.user_tasks.update(&key, |task| {
                task.record = value.clone();
                if let Some(next) = &mut task.next {
                    next.element_id.clone_from(&value.element_id);
                    next.bpmn_process_id.clone_from(&value.bpmn_process_id);
                    next.process_definition_version = value.process_definition_version;
                    next.process_definition_key = value.process_definition_key;
                }
            });
            return;
        }
        UserTaskIntent::Created | UserTaskIntent::Assigned | UserTaskIntent::Updated => {
            state.user_tasks.update(&key, |task| {
                task.record = value.clone();
                task.state = UserTaskState::Created as i32;
                task.next = None;
            });
            return;
        }
        UserTaskIntent::CompletionDenied
        | UserTaskIntent::AssignmentDenied
        | UserTaskIntent::UpdateDenied => {
            state.user_tasks.update(&key, |task| {
                task.state = UserTaskState::Created as i32;
                task.next = None;
            });
            return;
        }
        UserTaskIntent::Corrected => {
            state.user_tasks.update(&key, |task| task.next = Some(value.clone()));
            return;
        }
        UserTaskIntent::Completed | UserTaskIntent::Canceled => {
            state.user_tasks.remove(&key);
            state
                .element_instances
                .update(&value.element_instance_key, |instance| instance.user_task_key = NO_KEY);
            return;
        }
        UserTaskIntent::Complete
        | UserTaskIntent::Assign
        | UserTaskIntent::Claim
        | UserTaskIntent::Update => return,
    };
    let global_listeners = asked(state, listened);
    state.user_tasks.update(&key, |task| {
        task.state = next as i32;
        task.next = Some(value.clone());
        task.global_listeners = global_listeners;
    });
}

/// Variables are about to be set on a user task, or are.
pub(crate) fn apply_document(
    state: &mut State,
    key: Key,
    intent: VariableDocumentIntent,
    value: &VariableDocumentRecord,
) {
    let (document, document_key) = match intent {
        VariableDocumentIntent::Updating => (Some(value.clone()), key),
        VariableDocumentIntent::Updated | VariableDocumentIntent::UpdateDenied => (None, NO_KEY),
        VariableDocumentIntent::Update => return,
    };
    let task = state.element_instances.read(&value.scope_key, |instance| instance.user_task_key);
    let task = task.unwrap_or_default();
    let changes = |task: &UserTask| task.document != document;
    if task != NO_KEY && state.user_tasks.read(&task, changes) == Some(true) {
        state.user_tasks.update(&task, |task| {
            task.document = document;
            task.document_key = document_key;
        });
    }
}

/// The listeners of all processes that hear of an event, in their order. Changes of them do not matter to a change of a
/// task that has begun.
fn asked(state: &State, event: &str) -> Vec<GlobalListenerRecord> {
    let mut listeners = Vec::new();
    if state.global_listeners.is_unused() {
        return listeners;
    }
    state.global_listeners.whole().for_each(|_, listener| {
        if listener.event_types.iter().any(|name| name == event) {
            listeners.push(listener.clone());
        }
    });
    listeners.sort_by_key(|listener| (listener.after_non_global, -i64::from(listener.priority)));
    listeners
}
