//! Agent instances and their conversations, until their process instance ends.

use skep_protocol::{AgentHistoryRecord, AgentInstanceRecord, Key};

use super::{Rows, State};

/// An agent instance.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct AgentInstance {
    /// Its last event, without the configuration.
    #[prost(message, required, tag = "1")]
    pub(crate) record: AgentInstanceRecord,
    #[prost(int64, tag = "2")]
    pub(crate) created_ms: i64,
    #[prost(int64, tag = "3")]
    pub(crate) updated_ms: i64,
    /// Its committed and pending history items.
    #[prost(uint64, tag = "4")]
    pub(crate) items: u64,
    /// Their bytes.
    #[prost(uint64, tag = "5")]
    pub(crate) bytes: u64,
    /// The pending ones. They all belong to the last job, and to one lease on it.
    #[prost(uint64, tag = "6")]
    pub(crate) pending: u64,
}

impl State {
    /// The oldest pending history items of a job, at most so many, without their content.
    pub(crate) fn pending_history(
        &self,
        job_key: Key,
        count_max: usize,
    ) -> Vec<AgentHistoryRecord> {
        self.agent_history_pending.under(job_key).take(count_max).map(|_, item| item.clone())
    }

    /// The agent definition of an element in a process definition.
    pub(crate) fn agent_definition_key(
        &self,
        definition_key: Key,
        element_id: &str,
    ) -> Option<Key> {
        self.processes.read(&definition_key, |process| {
            let agent = process.agent_definitions.iter().find(|it| it.element_id == element_id)?;
            Some(agent.agent_definition_key)
        })?
    }
}
