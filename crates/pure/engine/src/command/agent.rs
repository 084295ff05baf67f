//! AGENT_INSTANCE CREATE and UPDATE: a worker reports what its agent does, under the lease on a job (ADR 54).

use std::collections::BTreeSet;

use prost::Message;
use skep_protocol::{
    AgentHistoryIntent, AgentHistoryRecord, AgentInstanceIntent as Intent, AgentInstanceRecord,
    AgentRole, AgentStatus, Command, Key, Payload, Rejection, RejectionType,
};

use super::rejection::{Verdict, already_exists, invalid_argument, missing_target, not_found};
use crate::context::Context;
use crate::limits::{AGENT_HISTORY_BYTES_MAX, AGENT_HISTORY_ITEMS_MAX, AGENT_PENDING_ITEMS_MAX};
use crate::state::{AgentInstance, JobState, State};

pub(super) fn report(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &AgentInstanceRecord,
) -> Verdict {
    let (state, is_new) = (&*context.state, intent == Intent::Create);
    let mut agent = if is_new { new_agent(state, command)? } else { agent(state, command, value)? };
    check_lease(state, agent.record.element_instance_key, value)?;
    let first = state.pending_history(value.job_key, 1).pop();
    let is_superseded = first.is_some_and(|it| it.lease_token != value.lease_token);
    if is_superseded {
        (agent.items, agent.pending) = (agent.items - agent.pending, 0);
    }
    check_limits(state, &agent, value, is_superseded)?;
    let mut record = agent.record;
    if is_superseded {
        context.settle_history(value.job_key, None);
    }
    if is_new {
        record.agent_instance_key = context.next_key();
    }
    if value.status() != AgentStatus::Unknown {
        record.status = value.status;
    }
    record.job_key = value.job_key;
    let key = record.agent_instance_key;
    for item in new_items(&context.state, key, value, false) {
        count(&mut record, item);
    }
    let done = if is_new { Intent::Created } else { Intent::Updated };
    context.event(key, Payload::AgentInstance(done, Box::new(record.clone())));
    let history = value.history.iter().map(|item| append(context, &record, value, item)).collect();
    let answer = AgentInstanceRecord { history, configuration: None, ..record };
    context.respond_accepted(key, Payload::AgentInstance(done, Box::new(answer)));
    Ok(())
}

fn new_agent(state: &State, command: &Command) -> Result<AgentInstance, Rejection> {
    let element_key = command.key;
    let element =
        state.element_instances.get(&element_key).ok_or_else(|| missing_target(command))?;
    let expected =
        format!("Expected to create an agent instance for element instance '{element_key}'");
    if let Some(key) = state.agents_by_element.get(&element_key) {
        return Err(already_exists(format!(
            "{expected}, but it already has the agent instance '{key}'. Update that one"
        )));
    }
    let element = &*element.record;
    let id = &element.element_id;
    let Some(agent_definition_key) = state.agent_definition_key(element.process_definition_key, id)
    else {
        return Err(invalid_argument(format!(
            "{expected}, but the element '{id}' is no agent. Add zeebe:agentDefinition to it, and deploy it again"
        )));
    };
    let record = AgentInstanceRecord {
        agent_definition_key,
        status: AgentStatus::Initializing as i32,
        element_id: id.clone(),
        element_instance_key: element_key,
        process_instance_key: element.process_instance_key,
        root_process_instance_key: state.root_process_instance_key(element.process_instance_key),
        process_definition_key: element.process_definition_key,
        bpmn_process_id: element.bpmn_process_id.clone(),
        tenant_id: element.tenant_id.clone(),
        ..AgentInstanceRecord::default()
    };
    Ok(AgentInstance { record, ..AgentInstance::default() })
}

/// The agent of an UPDATE, with the element instance that reports.
fn agent(
    state: &State,
    command: &Command,
    value: &AgentInstanceRecord,
) -> Result<AgentInstance, Rejection> {
    let key = command.key;
    let mut agent = state.agent_instances.get(&key).ok_or_else(|| missing_target(command))?;
    let (record, element_key) = (&mut agent.record, value.element_instance_key);
    let rejection = |kind, cause: String| {
        let reason = format!(
            "Expected to update agent instance '{key}' from element instance '{element_key}', but {cause}"
        );
        Err(Rejection::new(kind, reason))
    };
    let element = state.element_instances.get(&element_key);
    let Some(element) =
        element.filter(|it| it.record.process_instance_key == record.process_instance_key)
    else {
        let cause = "its process instance has no such active element instance".to_owned();
        return rejection(RejectionType::NotFound, cause);
    };
    if element.record.element_id != record.element_id {
        let cause = format!("the agent belongs to the element '{}'", record.element_id);
        return rejection(RejectionType::InvalidArgument, cause);
    }
    if let Some(other) = state.agents_by_element.get(&element_key).filter(|it| *it != key) {
        let cause = format!("that has the agent instance '{other}'");
        return rejection(RejectionType::InvalidArgument, cause);
    }
    if record.element_instance_key != element_key && state.jobs.contains(&record.job_key) {
        let cause = format!(
            "the job '{}' of another element instance still uses the agent. Create one for each",
            record.job_key
        );
        return rejection(RejectionType::InvalidArgument, cause);
    }
    record.element_instance_key = element_key;
    Ok(agent)
}

fn check_lease(
    state: &State,
    element_key: Key,
    value: &AgentInstanceRecord,
) -> Result<(), Rejection> {
    let job_key = value.job_key;
    let lease = state.jobs.read(&job_key, |job| {
        let is_open = !job.is(JobState::Failed) && !job.is(JobState::ErrorThrown);
        (is_open && job.record.element_instance_key == element_key)
            .then(|| job.record.lease_token.clone())
    });
    let cause = match lease.flatten() {
        None => "it has no such active job",
        Some(lease) if lease.is_empty() => "the job has no lease. Activate it with withLease",
        Some(lease) if lease != value.lease_token => {
            "the lease token is stale: another worker may hold the lease"
        }
        Some(_) => return Ok(()),
    };
    Err(not_found(format!(
        "Expected a report from the holder of job '{job_key}' of element instance '{element_key}', but {cause}"
    )))
}

/// The items of a command that are no duplicates, in their order. `without_pending`: pending ones will be discarded.
fn new_items<'a>(
    state: &State,
    agent_key: Key,
    value: &'a AgentInstanceRecord,
    without_pending: bool,
) -> Vec<&'a AgentHistoryRecord> {
    let mut seen = BTreeSet::new();
    let is_new = |item: &&'a AgentHistoryRecord| {
        let known = state.agent_history_ids.get(&(agent_key, item.history_item_id.clone()));
        let is_pending = |key| state.agent_history_pending.contains(&(value.job_key, key));
        known.is_none_or(|key| without_pending && is_pending(key))
            && seen.insert(item.history_item_id.as_str())
    };
    value.history.iter().filter(is_new).collect()
}

fn check_limits(
    state: &State,
    agent: &AgentInstance,
    value: &AgentInstanceRecord,
    is_superseded: bool,
) -> Result<(), Rejection> {
    let items = new_items(state, agent.record.agent_instance_key, value, is_superseded);
    let count = items.len() as u64;
    let bytes: u64 = items.iter().map(|item| item.encoded_len() as u64).sum();
    let limits = [
        (
            agent.items + count,
            AGENT_HISTORY_ITEMS_MAX,
            "history items",
            "Create a new agent instance",
        ),
        (
            agent.bytes + bytes,
            AGENT_HISTORY_BYTES_MAX,
            "bytes of history",
            "Report large content as documents",
        ),
        (
            agent.pending + count,
            AGENT_PENDING_ITEMS_MAX,
            "pending history items",
            "Complete the job",
        ),
    ];
    match limits.into_iter().find(|(used, limit, ..)| count > 0 && used > limit) {
        None => Ok(()),
        Some((used, limit, what, remedy)) => Err(invalid_argument(format!(
            "Expected an agent instance to have at most {limit} {what}, but it would have {used}. {remedy}"
        ))),
    }
}

/// Adds an accepted item to the metrics and settings of its agent. A later discard does not undo that.
fn count(record: &mut AgentInstanceRecord, item: &AgentHistoryRecord) {
    if let Some(usage) = item.usage {
        record.usage = Some(record.usage.unwrap_or_default().plus(usage));
    }
    if item.role() == AgentRole::Assistant {
        record.model_calls = record.model_calls.saturating_add(1);
        record.tool_calls = record.tool_calls.saturating_add(item.tool_call_count);
    }
    if let Some(change) = &item.configuration {
        record.configuration.get_or_insert_default().update(change);
    }
}

/// Writes an item unless it is a duplicate, and returns its entry in the response.
fn append(
    context: &mut Context<'_>,
    agent: &AgentInstanceRecord,
    value: &AgentInstanceRecord,
    item: &AgentHistoryRecord,
) -> AgentHistoryRecord {
    let id = (agent.agent_instance_key, item.history_item_id.clone());
    let known = context.state.agent_history_ids.get(&id);
    let history_item_key = known.unwrap_or_else(|| context.next_key());
    if known.is_none() {
        let record = AgentHistoryRecord {
            history_item_key,
            agent_instance_key: agent.agent_instance_key,
            element_instance_key: agent.element_instance_key,
            job_key: value.job_key,
            lease_token: value.lease_token.clone(),
            process_instance_key: agent.process_instance_key,
            bpmn_process_id: agent.bpmn_process_id.clone(),
            tenant_id: agent.tenant_id.clone(),
            ..item.clone()
        };
        let payload = Payload::AgentHistory(AgentHistoryIntent::Created, Box::new(record));
        context.event(history_item_key, payload);
    }
    AgentHistoryRecord {
        history_item_key,
        history_item_id: id.1,
        is_duplicate: known.is_some(),
        ..AgentHistoryRecord::default()
    }
}
