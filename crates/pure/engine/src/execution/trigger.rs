//! Delivers an event to an element instance: completes it, interrupts it, or starts a boundary event or an event
//! sub-process.

use bytes::Bytes;
use skep_bpmn::model::{ElementIndex, ElementKind};
use skep_protocol::{
    ConditionalSubscriptionIntent, Key, NO_KEY, Payload, ProcessEventIntent, ProcessEventRecord,
};

use crate::behavior::subscription::condition::still_waits;
use crate::context::Context;
use crate::model::current::Current;
use crate::state::Lifecycle;
use crate::state::step::Step;

impl Context<'_> {
    /// Delivers a trigger to an element instance. `false`: it does not take triggers any more.
    pub(crate) fn trigger(
        &mut self,
        element_instance_key: Key,
        target_element_id: &str,
        variables: Bytes,
    ) -> bool {
        let Ok(current) = self.current(element_instance_key) else { return false };
        if self.state.is_suspended_around(element_instance_key) {
            let takes = current.takes_trigger(&self.state, target_element_id);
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
        if !current.takes_trigger(&self.state, target_element_id) {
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

    /// The activity ends first; its boundary event follows when it is gone.
    fn trigger_interrupting(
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

    /// Fires an event whose condition held, unless its element or a scope around it has been interrupted since.
    pub(super) fn fire_condition(&mut self, key: Key, event_id: &str) {
        let subscription = self.state.conditions_of(key, &|id| id == event_id).pop();
        let (Some((subscription, record)), Ok(current)) = (subscription, self.current(key)) else {
            return;
        };
        let around = self.state.scopes(current.flow_scope_key());
        if !still_waits(&self.state, key)
            || !current.takes_trigger(&self.state, event_id)
            || !around.into_iter().all(|scope| self.state.scope_runs(scope))
        {
            return;
        }
        let (queued, interrupting) = (self.steps.len(), record.interrupting);
        let intent = ConditionalSubscriptionIntent::Triggered;
        self.event(subscription, Payload::ConditionalSubscription(intent, record));
        self.trigger(key, event_id, Bytes::new());
        if interrupting {
            // The interruption overtakes what the update set in motion: the next element, and other conditions.
            self.steps.rotate_right(self.steps.len() - queued);
        }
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
