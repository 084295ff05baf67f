//! Tokens on sequence flows, and the completion of scopes.

use bytes::Bytes;
use skep_bpmn::Process;
use skep_bpmn::model::{FlowIndex, SequenceFlow};
use skep_protocol::{
    ElementType, EventType, Key, NO_KEY, Payload, ProcessInstanceIntent, ProcessInstanceRecord,
};

use crate::context::Context;
use crate::model::current::Current;
use crate::state::Lifecycle;
use crate::state::step::Step;
use crate::value::buffers::{StringPool, rare_text};

/// The record of a token on a sequence flow. `value` is the record of a sibling element, or of the flow scope.
pub(crate) fn token(
    process: &Process,
    flow: &SequenceFlow,
    value: &ProcessInstanceRecord,
    scope_key: Key,
) -> ProcessInstanceRecord {
    pooled_token(process, flow, value, scope_key, &mut StringPool::default())
}

#[inline(always)]
fn pooled_token(
    process: &Process,
    flow: &SequenceFlow,
    value: &ProcessInstanceRecord,
    scope_key: Key,
    strings: &mut StringPool,
) -> ProcessInstanceRecord {
    let target = process.element(flow.target);
    let joins = target.kind.joins();
    ProcessInstanceRecord {
        bpmn_process_id: strings.copy(&value.bpmn_process_id),
        version: value.version,
        process_definition_key: value.process_definition_key,
        process_instance_key: value.process_instance_key,
        element_id: strings.copy(&flow.id),
        flow_scope_key: scope_key,
        element_type: ElementType::SequenceFlow as i32,
        event_type: EventType::Unspecified as i32,
        tenant_id: rare_text(&value.tenant_id),
        join_element_id: if joins { String::from(&*target.id) } else { String::new() },
        root_process_instance_key: value.root_process_instance_key,
        ..ProcessInstanceRecord::default()
    }
}

impl Context<'_> {
    /// Takes every outgoing flow of a completed element; without one, its path ends here.
    pub(crate) fn leave(&mut self, current: &Current) {
        let outgoing = &current.element().outgoing;
        if outgoing.is_empty() {
            if self.ends_behind(current) {
                return;
            }
            self.path_ended(current.flow_scope_key());
            return;
        }
        for flow in outgoing {
            self.take_flow(current, *flow, None);
        }
    }

    /// Terminates the process instance if a runtime instruction names this element, which has completed or was
    /// terminated.
    pub(super) fn ends_behind(&mut self, current: &Current) -> bool {
        let key = current.instance.record.process_instance_key;
        let ends = !self.state.ends_behind.is_unused()
            && self.state.ends_behind.contains(&(key, current.element().id.to_string()))
            && !current.is_iteration()
            && !current.is_ad_hoc_path()
            && self.state.process_instance(key).is_some();
        if ends {
            self.respond_with_segment_result(key);
            self.step(Step::Terminate { key });
        }
        ends
    }

    /// Puts a token on a flow; its target is entered next, or when all tokens of a join are there.
    pub(super) fn take_flow(
        &mut self,
        current: &Current,
        flow: FlowIndex,
        triggered: Option<Bytes>,
    ) {
        if self.ends_behind(current) {
            return;
        }
        let process = &current.definition.process;
        let Some(flow) = process.flow(flow) else { return };
        let element_id = self.outcome.strings.copy(&process.element(flow.target).id);
        let scope_key = current.flow_scope_key();
        let key = self.next_key();
        self.event_with(key, |strings| {
            let record = pooled_token(process, flow, &current.instance.record, scope_key, strings);
            Payload::ProcessInstance(ProcessInstanceIntent::SequenceFlowTaken, record)
        });
        self.step(Step::Enter { scope_key, element_id, triggered });
    }

    /// A path inside a scope ended: the scope is done when nothing else moves in it.
    pub(super) fn path_ended(&mut self, scope_key: Key) {
        if scope_key == NO_KEY {
            return;
        }
        let Some(scope) = self.state.element_instances.get(&scope_key) else { return };
        let is_of = |element_type| scope.record.element_type == element_type as i32;
        if scope.flows_active > 0
            && let Some(definition) = self.definition(scope.record.process_definition_key)
        {
            self.queue_join_check(&definition.process, scope_key);
        }
        if scope.children_active > 0 {
            return;
        }
        if scope.is(Lifecycle::Activated) && scope.flows_active > 0 {
            if is_of(ElementType::MultiInstanceBody) {
                self.next_in_sequence(scope_key);
            }
        } else if scope.is(Lifecycle::Activated) {
            let goes_on = scope.interrupted && self.enter_waiting_event_sub_process(scope_key)
                || is_of(ElementType::AdHocSubProcess) && !self.is_ad_hoc_done(scope_key);
            if !goes_on {
                self.step(Step::Complete { key: scope_key, variables: Bytes::new() });
            }
        } else if scope.is(Lifecycle::Terminating) {
            // Tokens that wait at a join end with their scope.
            self.step(Step::FinishTermination { key: scope_key });
        }
    }
}
