//! Agent instances and their conversations, until their process instance ends.

use skep_protocol::{AgentHistoryRecord, AgentInstanceRecord, Key};

use super::{Rows, State};

skep_protocol::messages! {
    /// An agent instance.
    pub(crate) struct AgentInstance {
        /// Its last event, without the configuration.
        pub(crate) record: AgentInstanceRecord = 1,
        pub(crate) created_ms: i64 = 2,
        pub(crate) updated_ms: i64 = 3,
        /// Its committed and pending history items.
        pub(crate) items: u64 = 4,
        /// Their bytes.
        pub(crate) bytes: u64 = 5,
        /// The pending ones. They all belong to the last job, and to one lease on it.
        pub(crate) pending: u64 = 6,
    }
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
