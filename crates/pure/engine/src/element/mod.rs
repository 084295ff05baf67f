//! Behavior of elements: entering, completing, terminating.
//!
//! The lifecycle is here, shared by all; what an element does in it is in one file per kind.
#![warn(
    clippy::wildcard_enum_match_arm,
    reason = "a kind of element or event that is forgotten would wait for ever"
)]

mod activity;
mod ad_hoc;
mod ad_hoc_joins;
mod ad_hoc_tools;
mod begin;
mod business_rule_task;
mod call_activity;
mod compensation;
mod event_sub_process;
mod exclusive_gateway;
mod inclusive_gateway;
mod lifecycle;
mod listener;
mod multi_instance;
mod parallel_gateway;
mod process;
mod runaway;
mod script_task;
mod throw_event;
pub(crate) mod types;
mod user_task;

use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::{Element, ElementIndex, ElementKind};
use skep_protocol::{
    ElementType, Key, ListenerEvent, NO_KEY, Payload, ProcessInstanceIntent, ProcessInstanceRecord,
    TimerRecord,
};

use crate::buffers::{rare_list, rare_text};
use crate::context::Context;
use crate::definitions::Definition;
use crate::problem::{Outcome, Problem};
use crate::state::{ElementInstance, Lifecycle};
use crate::step::Step;

pub(crate) use begin::{Beginning, closed_between, startable, variables_for};
pub(crate) use inclusive_gateway::leading_to;
pub(crate) use listener::{event_of, work_headers};
pub(crate) use multi_instance::LOOP_COUNTER;
pub(crate) use user_task::{
    PRIORITY_MAX, check_dates, copy_attributes, date_for_clients, seen_by_listener,
};

/// An element instance together with its model.
pub(crate) struct Current {
    pub(crate) key: Key,
    pub(crate) instance: ElementInstance,
    pub(crate) definition: Arc<Definition>,
    pub(crate) index: ElementIndex,
}

impl Current {
    pub(crate) fn element(&self) -> &Element {
        self.definition.process.element(self.index)
    }

    pub(crate) fn flow_scope_key(&self) -> Key {
        self.instance.record.flow_scope_key
    }

    fn is_of(&self, element_type: ElementType) -> bool {
        self.instance.record.element_type == element_type as i32
    }

    /// Whether it is the body of a multi-instance activity: what is around its instances.
    pub(crate) fn is_body(&self) -> bool {
        self.is_of(ElementType::MultiInstanceBody)
    }

    /// Whether it is one of the instances of a multi-instance activity.
    pub(crate) fn is_one_of_many(&self) -> bool {
        self.instance.record.loop_counter > 0
    }

    /// Whether it is around one path inside an ad-hoc sub-process.
    pub(crate) fn is_ad_hoc_path(&self) -> bool {
        self.is_of(ElementType::AdHocSubProcessInnerInstance)
    }

    /// Events at its boundary. Those of a multi-instance activity are at the boundary of all its instances.
    pub(crate) fn boundary_events(&self) -> &[ElementIndex] {
        if self.is_one_of_many() || self.is_ad_hoc_path() {
            &[]
        } else {
            &self.element().boundary_events
        }
    }

    /// Event sub-processes directly inside, with their start events.
    pub(crate) fn event_sub_processes(&self) -> impl Iterator<Item = EventStart<'_>> {
        let has_inside = !self.is_body() && !self.is_ad_hoc_path();
        let scope = self.element().kind.scope().filter(|_| has_inside);
        let inside = scope.map_or(&[][..], |scope| &scope.event_sub_processes);
        inside.iter().filter_map(|index| self.event_start(*index))
    }

    /// Whether an event starts one of them.
    pub(crate) fn has_handler(&self, event_id: &str) -> bool {
        self.event_sub_processes().any(|event| *event.start.id == *event_id)
    }

    /// Whether an event that it waits for ends it, or what is in it; those of its own do.
    pub(crate) fn is_interrupted_by(&self, event_id: &str) -> bool {
        let process = &self.definition.process;
        let at_boundary = self.boundary_events().iter().map(|index| process.element(*index));
        let boundary = at_boundary.into_iter().find(|element| *element.id == *event_id);
        if let Some(ElementKind::BoundaryEvent(event)) = boundary.map(|element| &element.kind) {
            return event.interrupting;
        }
        let start = self.event_sub_processes().find(|event| *event.start.id == *event_id);
        start.is_none_or(|event| event.interrupting)
    }

    fn event_start(&self, index: ElementIndex) -> Option<EventStart<'_>> {
        let process = &self.definition.process;
        let ElementKind::EventSubProcess(event) = &process.element(index).kind else { return None };
        let start = process.element(event.start);
        Some(EventStart { sub_process: index, start, interrupting: event.interrupting })
    }
}

/// An event sub-process and what starts it.
pub(crate) struct EventStart<'a> {
    pub(crate) sub_process: ElementIndex,
    pub(crate) start: &'a Element,
    pub(crate) interrupting: bool,
}

/// What is behind the id of an ad-hoc sub-process in the id of what is around a path inside.
pub(crate) const AD_HOC_PATH: &str = "#innerInstance";

impl Context<'_> {
    /// Looks up an element instance and its model.
    pub(crate) fn current(&mut self, key: Key) -> Outcome<Current> {
        let instance = self
            .state
            .element_instances
            .get(&key)
            .ok_or_else(|| Problem::internal(format!("there is no element instance {key}")))?;
        let definition_key = instance.record.process_definition_key;
        let definition = self.definition(definition_key).ok_or_else(|| {
            Problem::internal(format!("there is no process definition {definition_key}"))
        })?;
        let id = &instance.record.element_id;
        let id = id.strip_suffix(AD_HOC_PATH).unwrap_or(id);
        let index = match definition.find(id) {
            Some((index, _)) => index,
            None if instance.record.flow_scope_key == NO_KEY => ElementIndex::PROCESS,
            None => {
                return Err(Problem::internal(format!("the model has no element '{id}'")));
            }
        };
        Ok(Current { key, instance, definition, index })
    }

    /// Runs one step.
    pub(crate) fn run(&mut self, step: Step) -> Outcome {
        if self.has_to_wait(&step) {
            self.hold(step);
            return Ok(());
        }
        match step {
            // These listeners are part of a termination, which does not overtake them.
            Step::Listened { key, event, next }
                if event == ListenerEvent::Canceling as i32
                    || event == ListenerEvent::Cancel as i32 =>
            {
                self.listened(key, event, next)
            }
            Step::Activate { key, .. }
            | Step::Complete { key, .. }
            | Step::Listened { key, .. }
            | Step::NextInstance { key, .. }
            | Step::ResumeCompletion { key }
                if self.is_overtaken(key) =>
            {
                Ok(())
            }
            Step::Enter { scope_key, mut element_id, triggered } => {
                self.enter(scope_key, &element_id, triggered);
                self.outcome.strings.give(&mut element_id);
                Ok(())
            }
            Step::Activate { key, again } => self.activate(key, again),
            Step::Complete { key, variables } => self.complete(key, variables),
            Step::ResumeCompletion { key } => self.resume_completion(key),
            Step::Trigger { key, element_id, variables } => {
                self.trigger(key, &element_id, variables);
                Ok(())
            }
            Step::Terminate { key } => {
                self.flush_outputs();
                self.terminate(key)
            }
            Step::TerminateChildren { scope_key, after } => {
                self.terminate_children(scope_key, after);
                Ok(())
            }
            Step::FinishTermination { key } => self.finish_termination(key),
            Step::Listened { key, event, next } => self.listened(key, event, next),
            Step::NextInstance { key, loop_counter } => {
                self.next_instance(key, loop_counter);
                Ok(())
            }
            Step::Subscribe { key } => {
                self.subscribe_handlers(key).map_err(|it| it.retry_with(Step::Subscribe { key }))
            }
            Step::CheckJoins { scope_key } => {
                self.check_joins(scope_key);
                Ok(())
            }
            Step::FireCondition { key, element_id } => {
                self.fire_condition(key, &element_id);
                Ok(())
            }
            Step::CheckConditions { key, name, created } => {
                self.check_conditions(key, &name, created);
                Ok(())
            }
            Step::SpreadSignal { name, variables, after, newest, starts } => {
                self.spread_signal_behind(name, &variables, after, newest, starts);
                Ok(())
            }
            Step::ReleaseHeld { instance, lane, released } => {
                self.release_held(instance, lane, released);
                Ok(())
            }
            Step::DrainBacklog { id } => {
                self.drain_backlog(&id);
                Ok(())
            }
            Step::RepeatTimer { key, element_id, due_date_ms, repetitions, counted_from_ms } => {
                let fired = TimerRecord {
                    target_element_id: element_id,
                    due_date_ms,
                    repetitions,
                    counted_from_ms,
                    ..TimerRecord::default()
                };
                self.repeat_timer(key, fired)
            }
            Step::ThrowError { key, job_key, code, message, variables } => {
                let retry = Step::ThrowError {
                    key,
                    job_key,
                    code: code.clone(),
                    message,
                    variables: variables.clone(),
                };
                self.throw_error(key, &code, variables).map_err(|problem| problem.retry_with(retry))
            }
        }
    }

    /// Whether what an element is in, or the call activity that started its process, began to end
    /// after the step was queued. The termination of the element is then among the steps to come.
    fn is_overtaken(&self, key: Key) -> bool {
        let instances = &self.state.element_instances;
        let around = instances.read(&key, |instance| {
            (instance.record.flow_scope_key, instance.record.parent_element_instance_key)
        });
        let Some((scope, caller)) = around else { return false };
        let caller_runs = || {
            caller == NO_KEY
                || instances.read(&caller, |caller| caller.is(Lifecycle::Activated)) == Some(true)
        };
        !(self.scope_runs(scope) && caller_runs())
    }

    /// Writes ELEMENT_ACTIVATING of a new element instance.
    pub(crate) fn write_activating(
        &mut self,
        definition: &Definition,
        index: ElementIndex,
        scope: (Key, &ProcessInstanceRecord),
        tokens_taken: u32,
        loop_counter: u32,
    ) -> Key {
        let element = definition.process.element(index);
        let (mut element_type, event_type) = types::of(element);
        if element.multi_instance.is_some() && loop_counter == 0 {
            element_type = ElementType::MultiInstanceBody;
        }
        let joins = element.kind.joins() && tokens_taken > 0;
        let (scope_key, scope) = scope;
        let mut record = ProcessInstanceRecord {
            bpmn_process_id: self.outcome.strings.copy(&scope.bpmn_process_id),
            version: scope.version,
            process_definition_key: scope.process_definition_key,
            process_instance_key: scope.process_instance_key,
            element_id: self.outcome.strings.copy(&element.id),
            flow_scope_key: scope_key,
            element_type: element_type as i32,
            event_type: event_type as i32,
            tenant_id: rare_text(&scope.tenant_id),
            tokens_taken,
            join_element_id: if joins { String::from(&*element.id) } else { String::new() },
            root_process_instance_key: scope.root_process_instance_key,
            loop_counter,
            ..ProcessInstanceRecord::default()
        };
        record.path = self.path_of_new(&record);
        let key = self.next_key();
        self.event_with(key, |_| {
            Payload::ProcessInstance(ProcessInstanceIntent::ElementActivating, record)
        });
        key
    }

    /// Enters an element whose event has happened already: it completes with these variables.
    pub(crate) fn enter_triggered(
        &mut self,
        definition: &Arc<Definition>,
        index: ElementIndex,
        scope_key: Key,
        variables: Bytes,
    ) {
        let Some(scope) = self.state.element_instances.get(&scope_key) else { return };
        let key = self.write_activating(definition, index, (scope_key, &scope.record), 0, 0);
        self.activated_and_completed(key, variables);
    }

    /// Writes a lifecycle event of an element instance.
    pub(crate) fn write(&mut self, current: &Current, intent: ProcessInstanceIntent) {
        let stored = &*current.instance.record;
        self.event_with(current.key, |strings| {
            let record = ProcessInstanceRecord {
                bpmn_process_id: strings.copy(&stored.bpmn_process_id),
                element_id: strings.copy(&stored.element_id),
                tenant_id: rare_text(&stored.tenant_id),
                business_id: rare_text(&stored.business_id),
                tags: rare_list(&stored.tags),
                path: stored.path.clone(),
                tokens_taken: 0,
                join_element_id: String::new(),
                ..*stored
            };
            Payload::ProcessInstance(intent, record)
        });
    }
}
