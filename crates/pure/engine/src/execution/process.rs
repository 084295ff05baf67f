//! The end of a process instance: its result, its caller, and what it has locked.

use bytes::Bytes;
use skep_bpmn::model::ElementKind;
use skep_protocol::{
    Key, ListenerEvent, NO_KEY, Payload, ProcessInstanceIntent, ProcessInstanceResultIntent,
    ProcessInstanceResultRecord,
};

use crate::context::{Context, RequestId};
use crate::model::current::Current;
use crate::state::step::Step;
use crate::state::{Lifecycle, MessageLock};

impl Context<'_> {
    /// The last path ended: answer who awaits the result, complete the caller.
    pub(super) fn complete_process(&mut self, current: &Current) {
        let key = current.key;
        if !self.forget_compensable(current) || !self.complete_agents(key) {
            return self.step(Step::after_listeners(key, ListenerEvent::End));
        }
        let awaited = self.waiting.take_result(key);
        let parent = current.instance.record.parent_element_instance_key;
        let for_parent =
            if parent == NO_KEY { Bytes::new() } else { self.variables_for_caller(parent, key) };
        let result = awaited.map(|awaited| {
            let variables = self.state.visible_variables(key, &awaited.fetch_variables);
            (awaited.request, result_record(current, variables))
        });
        let lock = self.state.message_locks_held.get(&key);
        self.write(current, ProcessInstanceIntent::ElementCompleted);
        if let Some((request, record)) = result {
            self.respond_with_result(request, record);
        }
        if parent != NO_KEY {
            self.step(Step::Complete { key: parent, variables: for_parent });
        }
        self.release_process(current, lock);
    }

    /// A runtime instruction ends the instance: a client that awaits it gets the variables as they are.
    pub(super) fn respond_with_segment_result(&mut self, key: Key) {
        let Ok(root) = self.current(key) else { return };
        let Some(awaited) = self.waiting.take_result(key) else { return };
        let variables = self.state.visible_variables(key, &awaited.fetch_variables);
        self.respond_with_result(awaited.request, result_record(&root, variables));
    }

    fn respond_with_result(&mut self, request: RequestId, record: ProcessInstanceResultRecord) {
        let key = record.process_instance_key;
        let payload =
            Payload::ProcessInstanceResult(ProcessInstanceResultIntent::Completed, record);
        self.event(key, payload.clone());
        self.accept_request(request, key, payload);
    }

    /// The child's root variables, if the call activity looks at them at all.
    fn variables_for_caller(&mut self, caller_key: Key, key: Key) -> Bytes {
        let Ok(caller) = self.current(caller_key) else { return Bytes::new() };
        let element = caller.element();
        if let ElementKind::CallActivity(call) = &element.kind
            && (call.propagate_all_child_variables || !element.outputs.is_empty())
        {
            return self.state.visible_variables(key, &[]);
        }
        Bytes::new()
    }

    /// Finishes terminating a process instance. Its call activity may be terminating too.
    pub(super) fn finish_process_termination(&mut self, current: &Current) {
        if !self.forget_compensable(current) || !self.complete_agents(current.key) {
            return self.step(Step::FinishTermination { key: current.key });
        }
        self.attempt(current.key, |context| context.terminate_behind_listeners(current, 0));
    }

    /// Everything inside a terminating process instance has ended, and its cancel listeners are done.
    pub(super) fn end_terminated_process(&mut self, current: &Current) {
        self.waiting.take_result(current.key);
        let parent = current.instance.record.parent_element_instance_key;
        let lock = self.state.message_locks_held.get(&current.key);
        self.resume_step_backlog(current.key);
        self.write(current, ProcessInstanceIntent::ElementTerminated);
        let caller = self.state.element_instances.get(&parent);
        if caller.is_some_and(|caller| caller.is(Lifecycle::Terminating)) {
            self.step(Step::FinishTermination { key: parent });
        }
        self.release_process(current, lock);
    }

    /// Releases what an ended instance has held: its deleted definition, its business id and its correlation key.
    fn release_process(&mut self, ended: &Current, lock: Option<MessageLock>) {
        self.forget_drained_definition(ended.definition.key);
        self.release_claims(ended.key);
        if let Some(lock) = lock {
            self.start_next_by_message(&lock);
        }
        self.start_blocked_message(&ended.instance.record);
    }
}

fn result_record(current: &Current, variables: Bytes) -> ProcessInstanceResultRecord {
    let value = &current.instance.record;
    ProcessInstanceResultRecord {
        bpmn_process_id: value.bpmn_process_id.clone(),
        version: value.version,
        process_definition_key: value.process_definition_key,
        process_instance_key: value.process_instance_key,
        variables,
        tenant_id: value.tenant_id.clone(),
        tags: value.tags.clone(),
        business_id: value.business_id.clone(),
    }
}
