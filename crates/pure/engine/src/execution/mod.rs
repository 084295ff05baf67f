//! Runs elements: the lifecycle that all share, one file per element type, and the delivery of events.
//!
//! The files of this layer call each other, because BPMN is recursive: a scope activates its children, a call activity
//! or a signal starts a process, and the end of a process may start the next one by a message.
#![warn(
    clippy::wildcard_enum_match_arm,
    reason = "a kind of element or event that is forgotten would wait for ever"
)]

mod activity;
mod ad_hoc;
mod ad_hoc_joins;
pub(crate) mod begin;
mod business_rule_task;
mod call_activity;
mod compensation;
pub(crate) mod creation;
pub(crate) mod error;
mod event_sub_process;
pub(crate) mod flow;
mod inclusive_join;
mod lifecycle;
mod listener;
mod message;
mod message_start;
pub(crate) mod multi_instance;
mod parallel_join;
mod process;
mod script_task;
mod signal;
mod split;
mod throw_event;
mod trigger;

use std::sync::Arc;

use bytes::Bytes;
use skep_bpmn::model::ElementIndex;
use skep_protocol::{Key, ListenerEvent, TimerRecord};

use crate::context::Context;
use crate::model::definitions::Definition;
use crate::model::problem::Outcome;
use crate::state::step::Step;

impl Context<'_> {
    /// Runs one step.
    pub(crate) fn run(&mut self, step: Step) -> Outcome {
        if self.state.has_to_wait(&step) {
            self.hold(step);
            return Ok(());
        }
        match step {
            // These listeners are part of a termination, which does not overtake them.
            Step::Listened { key, event, next }
                if event == ListenerEvent::Canceling as i32
                    || event == ListenerEvent::Cancel as i32 =>
            {
                self.listened(key, event, next)?
            }
            Step::Activate { key, .. }
            | Step::Complete { key, .. }
            | Step::Listened { key, .. }
            | Step::NextInstance { key, .. }
            | Step::ResumeCompletion { key }
                if self.state.is_overtaken(key) => {}
            Step::Enter { scope_key, mut element_id, triggered } => {
                self.enter(scope_key, &element_id, triggered);
                self.outcome.strings.give(&mut element_id);
            }
            Step::Activate { key, again } => self.activate(key, again)?,
            Step::Complete { key, variables } => self.complete(key, variables)?,
            Step::ResumeCompletion { key } => self.resume_completion(key)?,
            Step::Trigger { key, element_id, variables } => {
                self.trigger(key, &element_id, variables);
            }
            Step::Terminate { key } => {
                self.flush_outputs();
                self.terminate(key)?
            }
            Step::TerminateChildren { scope_key, after } => {
                self.terminate_children(scope_key, after)
            }
            Step::FinishTermination { key } => self.finish_termination(key)?,
            Step::Listened { key, event, next } => self.listened(key, event, next)?,
            Step::NextInstance { key, loop_counter } => self.next_instance(key, loop_counter),
            Step::Subscribe { key } => {
                self.subscribe_handlers(key).map_err(|it| it.retry_with(Step::Subscribe { key }))?
            }
            Step::CheckJoins { scope_key } => self.check_joins(scope_key),
            Step::FireCondition { key, element_id } => self.fire_condition(key, &element_id),
            Step::CheckConditions { key, name, created } => {
                self.check_conditions(key, &name, created)
            }
            Step::SpreadSignal { name, variables, after, newest, starts } => {
                self.spread_signal_behind(name, &variables, after, newest, starts)
            }
            Step::ReleaseHeld { instance, lane, released } => {
                self.release_held(instance, lane, released)
            }
            Step::DrainBacklog { id } => self.drain_backlog(&id),
            Step::RepeatTimer { key, element_id, due_date_ms, repetitions, counted_from_ms } => {
                let fired = TimerRecord {
                    target_element_id: element_id,
                    due_date_ms,
                    repetitions,
                    counted_from_ms,
                    ..TimerRecord::default()
                };
                self.repeat_timer(key, fired)?
            }
            Step::ThrowError { key, job_key, code, message, variables } => {
                let retry = Step::ThrowError {
                    key,
                    job_key,
                    code: code.clone(),
                    message: message.clone(),
                    variables: variables.clone(),
                };
                self.throw_error(key, &code, &message, variables)
                    .map_err(|problem| problem.retry_with(retry))?
            }
        }
        Ok(())
    }

    /// Enters an element whose event has happened already: it completes with these variables.
    fn enter_triggered(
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
}
