//! AGENT_INSTANCE and AGENT_HISTORY.

use prost::Message;
use skep_protocol::{
    AgentHistoryIntent, AgentHistoryRecord, AgentInstanceIntent as Intent, AgentInstanceRecord, Key,
};

use crate::state::{AgentInstance, Rows, State};

pub(crate) fn apply(
    state: &mut State,
    key: Key,
    intent: Intent,
    value: &AgentInstanceRecord,
    now_ms: i64,
) {
    match intent {
        Intent::Created => {
            let row = AgentInstance { created_ms: now_ms, ..AgentInstance::default() };
            state.agent_instances.insert_new(key, row);
            state.agents_by_process_instance.insert_new((value.process_instance_key, key), ());
            update(state, key, value, now_ms);
        }
        Intent::Updated | Intent::Migrated => {
            update(state, key, value, now_ms);
        }
        Intent::Completed => remove(state, key, value),
        Intent::Create | Intent::Update => {}
    }
}

fn update(state: &mut State, key: Key, value: &AgentInstanceRecord, now_ms: i64) {
    let mut record = value.clone();
    if let Some(change) = record.configuration.take() {
        let mut configuration = state.agent_configurations.get(&key).unwrap_or_default();
        configuration.update(&change);
        state.agent_configurations.insert(key, configuration);
    }
    if !state.agents_by_element.contains(&value.element_instance_key) {
        state.agents_by_element.insert(value.element_instance_key, key);
        state.agent_elements.insert((key, value.element_instance_key), ());
    }
    state.agent_instances.update(&key, |row| (row.record, row.updated_ms) = (record, now_ms));
}

fn remove(state: &mut State, key: Key, value: &AgentInstanceRecord) {
    state.agent_instances.remove(&key);
    state.agent_configurations.remove_if_there(&key);
    state.agents_by_process_instance.remove(&(value.process_instance_key, key));
    for (_, element) in state.agent_elements.under(key).keys() {
        state.agent_elements.remove(&(key, element));
        state.agents_by_element.remove(&element);
    }
    let items = state.agent_history_ids.under(key).map(|id, item| (id.clone(), *item));
    for (id, item) in items {
        state.agent_history_ids.remove(&id);
        state.agent_history.remove(&item);
    }
}

pub(crate) fn apply_history(
    state: &mut State,
    key: Key,
    intent: AgentHistoryIntent,
    value: &AgentHistoryRecord,
) {
    let agent = value.agent_instance_key;
    let id = (agent, value.history_item_id.clone());
    match intent {
        AgentHistoryIntent::Created => {
            state.agent_history.insert_new(key, value.clone());
            state.agent_history_ids.insert(id, key);
            state.agent_history_pending.insert_new((value.job_key, key), value.without_content());
            state.agent_instances.update(&agent, |row| {
                row.items += 1;
                row.pending += 1;
                row.bytes += value.encoded_len() as u64;
            });
        }
        AgentHistoryIntent::Committed => {
            state.agent_history_pending.remove(&(value.job_key, key));
            state.agent_instances.update(&agent, |row| row.pending -= 1);
        }
        AgentHistoryIntent::Discarded => {
            let bytes = state.agent_history.take(&key, AgentHistoryRecord::encoded_len);
            state.agent_history_ids.remove(&id);
            state.agent_history_pending.remove(&(value.job_key, key));
            state.agent_instances.update(&agent, |row| {
                row.items -= 1;
                row.pending -= 1;
                row.bytes -= bytes as u64;
            });
        }
    }
}
