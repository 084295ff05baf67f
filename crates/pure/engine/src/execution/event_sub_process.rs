//! Event sub-processes: subscribed while their flow scope is active, and activated inside it.

use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::ElementIndex;
use skep_protocol::{Key, Payload, ProcessEventIntent, ProcessEventRecord};

use crate::context::Context;
use crate::model::current::Current;
use crate::model::definitions::Definition;
use crate::state::State;

impl Context<'_> {
    /// Begins an event sub-process in the scope that waited for its event.
    pub(super) fn enter_event_sub_process(
        &mut self,
        scope_key: Key,
        definition: &Arc<Definition>,
        index: ElementIndex,
        start: ElementIndex,
        variables: Bytes,
    ) {
        let Some(scope) = self.state.element_instances.get(&scope_key) else { return };
        let around = (scope_key, &*scope.record);
        let key = self.write_activating(definition, index, around, 0, 0);
        if !variables.is_empty() {
            self.keep_start(key, definition, start, variables);
        }
        self.attempt(key, |context| context.activate(key, false));
    }

    /// Everything in an interrupted scope has ended: its event sub-process begins. `false`: nothing waits for that.
    pub(super) fn enter_waiting_event_sub_process(&mut self, scope_key: Key) -> bool {
        let trigger = self.state.pending_trigger(scope_key, |trigger| trigger.interrupts_scope);
        let Some((key, trigger)) = trigger else { return false };
        let Ok(scope) = self.current(scope_key) else { return false };
        let process = &scope.definition.process;
        let Some((start, element)) = process.find(&trigger.target_element_id) else { return false };
        let Some(index) = element.scope else { return false };
        let variables = trigger.variables.clone();
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggered, trigger));
        self.enter_event_sub_process(scope_key, &scope.definition, index, start, variables);
        true
    }

    /// Keeps with what an element instance starts until it has begun: a listener or an incident may come first.
    pub(crate) fn keep_start(
        &mut self,
        key: Key,
        definition: &Definition,
        start: ElementIndex,
        variables: Bytes,
    ) {
        let record =
            ProcessEventRecord { variables, ..start_record(&self.state, key, definition, start) };
        self.new_event(Payload::ProcessEvent(ProcessEventIntent::Triggering, record));
    }

    /// Takes it: the variables of the event.
    pub(super) fn take_start(&mut self, key: Key) -> Option<Bytes> {
        let (trigger_key, trigger) = self.state.kept_start(key)?;
        self.write_triggered(trigger_key, &trigger);
        Some(trigger.variables)
    }

    /// Removes what was kept. The caller writes its variables once more.
    pub(super) fn write_triggered(&mut self, key: Key, kept: &ProcessEventRecord) {
        let record = ProcessEventRecord {
            variables: self.budget.optional_copy(&kept.variables),
            ..kept.clone()
        };
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggered, record));
    }
}

/// Whether an interrupting event sub-process waits until everything else in its scope has ended.
pub(super) fn is_interrupted_by_event(state: &State, scope: &Current) -> bool {
    scope.instance.interrupted
        && state.pending_trigger(scope.key, |trigger| trigger.interrupts_scope).is_some()
}

pub(super) fn start_record(
    state: &State,
    key: Key,
    definition: &Definition,
    target: ElementIndex,
) -> ProcessEventRecord {
    let process_instance_key = state.instance_of(key);
    ProcessEventRecord {
        scope_key: key,
        process_instance_key,
        process_definition_key: definition.key,
        target_element_id: definition.process.element(target).id.to_string(),
        tenant_id: definition.tenant_id.clone(),
        ..ProcessEventRecord::default()
    }
}
