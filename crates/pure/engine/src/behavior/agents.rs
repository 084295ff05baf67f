//! The lifecycle of agent instances: their job ends, or their process instance ends or migrates (ADR 54).

use skep_protocol::{
    AgentHistoryIntent, AgentInstanceIntent, AgentInstanceRecord, AgentStatus, Key,
    MappingInstruction, Payload,
};

use crate::context::Context;
use crate::model::definitions::Definition;
use crate::state::Rows;

impl Context<'_> {
    /// Commits the pending history items that a job got under this lease, and discards all its others.
    pub(crate) fn settle_history(&mut self, job_key: Key, completed_lease: Option<&str>) {
        if self.state.agent_history_pending.is_unused() {
            return;
        }
        for item in self.state.pending_history(job_key, usize::MAX) {
            let intent = if completed_lease == Some(item.lease_token.as_str()) {
                AgentHistoryIntent::Committed
            } else {
                AgentHistoryIntent::Discarded
            };
            self.event(item.history_item_key, Payload::AgentHistory(intent, Box::new(item)));
        }
    }

    /// Completes the agents of a process instance that ends. `false`: there are more than one slice may write.
    pub(crate) fn complete_agents(&mut self, process_instance_key: Key) -> bool {
        if self.state.agents_by_process_instance.is_unused() {
            return true;
        }
        while let Some((_, key)) =
            self.state.agents_by_process_instance.under(process_instance_key).first_key()
        {
            let mut record = self.state.agent_instances.expect(&key).record;
            record.set_status(AgentStatus::Completed);
            self.event(
                key,
                Payload::AgentInstance(AgentInstanceIntent::Completed, Box::new(record)),
            );
            if self.is_slice_spent() {
                return false;
            }
        }
        true
    }

    /// Moves the agents of a process instance to its new definition. One whose element is no agent there keeps its
    /// agent definition.
    pub(crate) fn migrate_agents(
        &mut self,
        process_instance_key: Key,
        target: &Definition,
        mapping: &[MappingInstruction],
    ) {
        for (_, key) in self.state.agents_by_process_instance.under(process_instance_key).keys() {
            let old = self.state.agent_instances.expect(&key).record;
            let mapped = mapping.iter().find(|it| it.source_element_id == old.element_id);
            let element_id = mapped.map_or(&old.element_id, |it| &it.target_element_id).clone();
            let definition = self.state.agent_definition_key(target.key, &element_id);
            let record = AgentInstanceRecord {
                agent_definition_key: definition.unwrap_or(old.agent_definition_key),
                element_id,
                process_definition_key: target.key,
                bpmn_process_id: target.process.id.to_string(),
                ..old
            };
            self.event(
                key,
                Payload::AgentInstance(AgentInstanceIntent::Migrated, Box::new(record)),
            );
        }
    }
}
