//! Element instances with their variables, message subscriptions, jobs and user tasks.

use std::ops::ControlFlow;

use skep_protocol::{
    ElementType, JobBatchIntent, JobBatchRecord, JobIntent, Key, NO_KEY, Payload,
    ProcessInstanceBusinessIdIntent, ProcessInstanceBusinessIdRecord, ProcessInstanceIntent,
    ProcessInstanceRecord, ProcessMessageSubscriptionIntent, UserTaskIntent, VariableIntent,
    VariableRecord,
};

use super::Page;
use crate::state::{
    ElementInstance, Job, JobState, Rows, State, SubscriptionState, UserTask, UserTaskState,
};

/// An element instance with its variables.
pub(super) fn tell(state: &State, key: Key, row: &ElementInstance, page: &mut Page) {
    let mut value = (*row.record).clone();
    if value.root_process_instance_key == NO_KEY && value.parent_process_instance_key != NO_KEY {
        // It is of a version that did not note it.
        value.root_process_instance_key =
            state.root_process_instance_key(value.process_instance_key);
    }
    let is_suspended = value.element_type() == ElementType::Process && state.is_suspended(key);
    let activating = ProcessInstanceIntent::ElementActivating;
    page.event(key, row.started_ms, Payload::ProcessInstance(activating, value.clone()));
    if let Some(first_key) = state.late_business_ids.get(&key) {
        let record = ProcessInstanceBusinessIdRecord {
            process_instance_key: key,
            business_id: value.business_id.clone(),
            tenant_id: value.tenant_id.clone(),
            first_key,
        };
        let assigned = ProcessInstanceBusinessIdIntent::Assigned;
        page.event(key, row.started_ms, Payload::ProcessInstanceBusinessId(assigned, record));
    }
    tell_variables(state, key, &value, page, row.started_ms);
    tell_messages(state, key, page, row.started_ms);
    if is_suspended {
        page.event(key, 0, Payload::ProcessInstance(ProcessInstanceIntent::Suspended, value));
    }
    super::import::tell(state, key, page);
}

fn tell_variables(
    state: &State,
    scope_key: Key,
    scope: &ProcessInstanceRecord,
    page: &mut Page,
    since_ms: i64,
) {
    state.variables.scan_scope(scope_key, |name, variable| {
        let value = VariableRecord {
            name: name.to_string(),
            value: variable.value.clone(),
            scope_key,
            process_instance_key: scope.process_instance_key,
            process_definition_key: scope.process_definition_key,
            root_process_instance_key: scope.root_process_instance_key,
            bpmn_process_id: scope.bpmn_process_id.clone(),
            tenant_id: scope.tenant_id.clone(),
        };
        page.event(variable.key, since_ms, Payload::Variable(VariableIntent::Created, value));
        ControlFlow::Continue(())
    });
}

/// The messages that an element instance waits for.
fn tell_messages(state: &State, key: Key, page: &mut Page, since_ms: i64) {
    if state.process_message_subscriptions.is_unused() {
        return;
    }
    state.process_message_subscriptions.under(key).for_each(|_, row| {
        if row.state != SubscriptionState::Closing as i32 {
            let creating = ProcessMessageSubscriptionIntent::Creating;
            let payload = Payload::ProcessMessageSubscription(creating, (*row.record).clone());
            page.event(row.record.subscription_key, since_ms, payload);
        }
    });
}

/// When an element instance began.
fn since(state: &State, element_instance_key: Key) -> i64 {
    state.element_instances.read(&element_instance_key, |it| it.started_ms).unwrap_or_default()
}

/// Emits the events of a job: its creation, and its activation or failure.
pub(super) fn tell_job(state: &State, key: Key, row: &Job, page: &mut Page) {
    let value = &row.record;
    let since_ms = since(state, value.element_instance_key);
    page.event(key, since_ms, Payload::Job(JobIntent::Created, value.clone()));
    if row.is(JobState::Activated) {
        let activation = JobBatchRecord {
            job_type: value.job_type.clone(),
            worker: value.worker.clone(),
            deadline_ms: value.deadline_ms,
            job_keys: vec![key],
            ..JobBatchRecord::default()
        };
        let activated = Payload::JobBatch(JobBatchIntent::Activated, activation);
        page.event(NO_KEY, since_ms, activated);
    } else if row.is(JobState::ErrorThrown) {
        page.event(key, since_ms, Payload::Job(JobIntent::ErrorThrown, value.clone()));
    } else if row.is(JobState::Failed) && !value.error_message.is_empty() {
        // One that waits for its incident without having failed has no message.
        page.event(key, since_ms, Payload::Job(JobIntent::Failed, value.clone()));
    }
}

/// A user task, and the change that its listeners are asked about.
pub(super) fn tell_task(state: &State, key: Key, row: &UserTask, page: &mut Page) {
    let since_ms = since(state, row.record.element_instance_key);
    let mut tell = |intent, value| {
        page.event(key, since_ms, Payload::UserTask(intent, Box::new(value)));
    };
    tell(UserTaskIntent::Creating, row.record.clone());
    if row.is(UserTaskState::Creating) {
        return;
    }
    tell(UserTaskIntent::Created, row.record.clone());
    let changes = [
        (UserTaskState::Assigning, UserTaskIntent::Assigning),
        (UserTaskState::Claiming, UserTaskIntent::Claiming),
        (UserTaskState::Updating, UserTaskIntent::Updating),
        (UserTaskState::Completing, UserTaskIntent::Completing),
        (UserTaskState::Canceling, UserTaskIntent::Canceling),
    ];
    if let Some((_, change)) = changes.into_iter().find(|(state, _)| row.is(*state)) {
        tell(change, row.next.clone().unwrap_or_else(|| row.record.clone()));
    }
}
