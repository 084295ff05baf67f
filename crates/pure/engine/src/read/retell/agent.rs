//! Agent instances and their conversations. The state has no discarded items.

use skep_protocol::{
    AgentHistoryIntent, AgentHistoryRecord, AgentInstanceIntent, AgentInstanceRecord, Key, Payload,
};

use super::Page;
use crate::state::{AgentInstance, Rows, State};

/// An agent instance, and an update for each of its element instances.
pub(super) fn tell(state: &State, key: Key, row: &AgentInstance, page: &mut Page) {
    let configuration = state.agent_configurations.get(&key);
    let created = Box::new(AgentInstanceRecord { configuration, ..row.record.clone() });
    page.event(key, row.created_ms, Payload::AgentInstance(AgentInstanceIntent::Created, created));
    for (_, element_instance_key) in state.agent_elements.under(key).keys() {
        let record = Box::new(AgentInstanceRecord { element_instance_key, ..row.record.clone() });
        page.event(
            key,
            row.updated_ms,
            Payload::AgentInstance(AgentInstanceIntent::Updated, record),
        );
    }
}

/// A history item, and its commit.
pub(super) fn tell_item(state: &State, key: Key, item: &AgentHistoryRecord, page: &mut Page) {
    page.event(key, 0, Payload::AgentHistory(AgentHistoryIntent::Created, Box::new(item.clone())));
    if !state.agent_history_pending.contains(&(item.job_key, key)) {
        let record = Box::new(item.without_content());
        page.event(key, 0, Payload::AgentHistory(AgentHistoryIntent::Committed, record));
    }
}
