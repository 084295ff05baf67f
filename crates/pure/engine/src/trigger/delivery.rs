//! A trigger has happened to an element instance: complete it, interrupt it, or start a boundary
//! event beside it.

use bytes::Bytes;
use skep_bpmn::model::{ElementIndex, ElementKind};
use skep_protocol::{Key, NO_KEY, Payload, ProcessEventIntent, ProcessEventRecord};

use crate::context::Context;
use crate::element::Current;
use crate::state::{ElementInstance, Lifecycle};
use crate::step::Step;

impl Context<'_> {
    /// Delivers a trigger to an element instance. `false`: it does not take triggers any more.
    pub(crate) fn trigger(
        &mut self,
        element_instance_key: Key,
        target_element_id: &str,
        variables: Bytes,
    ) -> bool {
        let Ok(current) = self.current(element_instance_key) else { return false };
        if self.is_suspended_around(element_instance_key) {
            let takes = self.takes_trigger(&current, target_element_id);
            if takes {
                let element_id = target_element_id.to_owned();
                self.hold(Step::Trigger { key: element_instance_key, element_id, variables });
            }
            return takes;
        }
        self.trigger_event(&current, target_element_id, variables)
    }

    /// The same when the element instance is at hand.
    pub(super) fn trigger_event(
        &mut self,
        current: &Current,
        target_element_id: &str,
        variables: Bytes,
    ) -> bool {
        if !self.takes_trigger(current, target_element_id) {
            return false;
        }
        let Some((target, element)) = current.definition.process.find(target_element_id) else {
            return false;
        };
        if let ElementKind::BoundaryEvent(boundary) = &element.kind {
            if boundary.interrupting {
                self.trigger_interrupting(current, target_element_id, variables);
            } else {
                self.write_trigger(current, target_element_id, &variables);
                let scope_key = current.flow_scope_key();
                self.enter_triggered(&current.definition, target, scope_key, variables);
            }
            return true;
        }
        if let Some(event) =
            current.event_sub_processes().find(|it| std::ptr::eq(it.start, element))
        {
            let (index, interrupting) = (event.sub_process, event.interrupting);
            if interrupting {
                self.trigger_interrupting_inside(current, target_element_id, variables);
            } else {
                self.write_trigger(current, target_element_id, &variables);
                let definition = &current.definition;
                self.enter_event_sub_process(current.key, definition, index, target, variables);
            }
            return true;
        }
        if !current.instance.is(Lifecycle::Activated) {
            return false;
        }
        if target != current.index {
            return self.trigger_gateway(current, target, variables);
        }
        self.write_trigger(current, target_element_id, &variables);
        self.step(Step::Complete { key: current.key, variables });
        true
    }

    /// Whether an event of an element instance may still fire. One that starts an event sub-process does so only while
    /// the scope around that runs.
    pub(crate) fn takes_trigger(&self, current: &Current, target_element_id: &str) -> bool {
        let starts_inside = current.has_handler(target_element_id);
        let hears = current.instance.runs() && !current.instance.event_taken;
        // End listeners run. A trigger that a suspension held may come after its subscription was closed.
        let is_done =
            current.instance.is(Lifecycle::Completing) && current.instance.job_key != NO_KEY;
        self.takes_triggers(current) && !is_done && (!starts_inside || hears)
    }

    /// Everything in a scope ends first; the event sub-process follows when it is gone.
    fn trigger_interrupting_inside(
        &mut self,
        scope: &Current,
        target_element_id: &str,
        variables: Bytes,
    ) {
        let key = self.next_key();
        let record = ProcessEventRecord {
            interrupts_scope: true,
            ..trigger_record(scope, target_element_id, variables)
        };
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggering, record));
        let starts: Vec<_> =
            scope.event_sub_processes().map(|event| event.start.id.clone()).collect();
        self.close_waits_of(scope.key, &|id| starts.iter().any(|start| **start == *id));
        // The worker of an ad-hoc sub-process decides nothing any more.
        self.cancel_job(scope.instance.job_key);
        // Also when nothing is in it: tokens that are between two elements have to end before the event sub-process begins.
        self.step(Step::TerminateChildren { scope_key: scope.key, after: NO_KEY });
    }

    /// Whether an instance and all scopes around it still run.
    pub(crate) fn takes_triggers(&self, current: &Current) -> bool {
        !current.instance.is(Lifecycle::Terminating) && self.scope_runs(current.flow_scope_key())
    }

    /// Whether new elements may be entered in a scope. The process itself has none around it.
    pub(crate) fn scope_runs(&self, scope_key: Key) -> bool {
        let instances = &self.state.element_instances;
        scope_key == NO_KEY || instances.read(&scope_key, ElementInstance::runs) == Some(true)
    }

    /// The activity ends first; its boundary event follows when it is gone.
    pub(crate) fn trigger_interrupting(
        &mut self,
        current: &Current,
        target_element_id: &str,
        variables: Bytes,
    ) {
        let key = self.next_key();
        let record = trigger_record(current, target_element_id, variables);
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggering, record));
        self.step(Step::Terminate { key: current.key });
    }

    fn write_trigger(&mut self, current: &Current, target_element_id: &str, variables: &Bytes) {
        let key = self.next_key();
        let record =
            trigger_record(current, target_element_id, self.budget.optional_copy(variables));
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggering, record.clone()));
        self.event(key, Payload::ProcessEvent(ProcessEventIntent::Triggered, record));
    }

    /// The first event wins: the gateway completes, and the catch event behind it with it.
    fn trigger_gateway(
        &mut self,
        current: &Current,
        target: ElementIndex,
        variables: Bytes,
    ) -> bool {
        let ElementKind::EventBasedGateway { targets } = &current.element().kind else {
            return false;
        };
        if !targets.contains(&target) {
            return false;
        }
        let target_id = current.definition.process.element(target).id.to_string();
        self.write_trigger(current, &target_id, &variables);
        self.complete_event_based_gateway(current, target, variables);
        true
    }
}

fn trigger_record(
    current: &Current,
    target_element_id: &str,
    variables: Bytes,
) -> ProcessEventRecord {
    ProcessEventRecord {
        scope_key: current.key,
        process_instance_key: current.instance.record.process_instance_key,
        process_definition_key: current.definition.key,
        target_element_id: target_element_id.to_owned(),
        variables,
        interrupts_scope: false,
        scope_variables: Vec::new(),
        tenant_id: current.instance.record.tenant_id.clone(),
    }
}
