//! Event subscriptions of elements: one file per event type evaluates, opens and closes them.
//!
//! An element waits for events of its own and for those at its boundary. All expressions are evaluated before
//! anything is opened, so that a failure opens nothing.
#![warn(
    clippy::wildcard_enum_match_arm,
    reason = "a kind of element or event that is forgotten would wait for ever"
)]

mod after_start;
pub(crate) mod condition;
mod message;
mod moved;
mod signal;
mod start_timer;
mod timer;

use skep_bpmn::model::{Element, ElementIndex, ElementKind, EventDefinition};
use skep_protocol::Key;

use crate::context::Context;
use crate::model::current::Current;
use crate::model::problem::Outcome;

pub(crate) use moved::MovedEvents;
pub(crate) use timer::{Firing, NOT_BEGUN};

/// The evaluated event subscriptions of an element, before they are opened.
#[derive(Default)]
pub(crate) struct Waits {
    messages: message::Waits,
    timers: Vec<timer::Wait>,
    signals: Vec<signal::Wait>,
    conditions: Vec<condition::Wait>,
}

/// Where an event waits.
struct Place<'a> {
    element: &'a Element,
    interrupting: bool,
    /// Over which variables it is evaluated.
    scope_key: Key,
    /// The same for names and correlation keys: at its boundary the variables of an activity are not visible to them.
    name_scope_key: Key,
}

impl Context<'_> {
    /// Evaluates an element's `own` events and those at its boundary, except those whose ids are skipped.
    pub(crate) fn evaluate_waits_except(
        &self,
        current: &Current,
        own: &[ElementIndex],
        skips: &dyn Fn(&str) -> bool,
    ) -> Outcome<Waits> {
        let mut waits = Waits::default();
        let mut evaluate = |event: &EventDefinition, place: &Place<'_>| {
            if skips(&place.element.id) {
                Ok(())
            } else {
                self.evaluate_wait(&mut waits, event, place)
            }
        };
        let process = &current.definition.process;
        let own = own.iter().map(|index| (process.element(*index), true));
        let handlers = current.event_sub_processes().map(|it| (it.start, it.interrupting));
        for (element, interrupting) in own.chain(handlers) {
            let (scope_key, name_scope_key) = (current.key, current.key);
            if let Some(event) = element.kind.event() {
                evaluate(event, &Place { element, interrupting, scope_key, name_scope_key })?;
            }
        }
        for index in current.boundary_events() {
            let element = process.element(*index);
            let ElementKind::BoundaryEvent(boundary) = &element.kind else { continue };
            let (scope_key, name_scope_key) = (current.key, current.flow_scope_key());
            let interrupting = boundary.interrupting;
            let place = Place { element, interrupting, scope_key, name_scope_key };
            evaluate(&boundary.definition, &place)?;
        }
        Ok(waits)
    }

    fn evaluate_wait(
        &self,
        waits: &mut Waits,
        event: &EventDefinition,
        place: &Place<'_>,
    ) -> Outcome {
        match event {
            EventDefinition::Message(message) => {
                self.evaluate_message(&mut waits.messages, message, place)?
            }
            EventDefinition::Timer(timer) => {
                waits.timers.extend(self.evaluate_timer(timer, place)?)
            }
            EventDefinition::Signal(signal) => {
                waits.signals.push(self.evaluate_signal(signal, place)?)
            }
            EventDefinition::Conditional(event) => {
                waits.conditions.push(self.evaluate_condition(event, place))
            }
            // No subscription: the catch event of an error is looked up when it is thrown.
            EventDefinition::Error { .. }
            | EventDefinition::Escalation { .. }
            | EventDefinition::Link { .. }
            | EventDefinition::Compensation { .. }
            | EventDefinition::None
            | EventDefinition::MessageJob(_)
            | EventDefinition::Terminate => {}
        }
        Ok(())
    }

    /// Opens what was evaluated.
    pub(crate) fn open_waits(&mut self, current: &Current, waits: Waits) {
        self.open_messages(current, waits.messages);
        self.open_timers(current, waits.timers);
        self.open_signals(current, waits.signals);
        self.open_conditions(current, waits.conditions);
    }

    /// Closes everything that an element instance waits for.
    pub(crate) fn close_waits(&mut self, element_instance_key: Key) {
        self.close_waits_of(element_instance_key, &|_| true);
    }

    /// Closes what some of its events wait for, by their ids.
    pub(crate) fn close_waits_of(
        &mut self,
        element_instance_key: Key,
        is_closed: &dyn Fn(&str) -> bool,
    ) {
        self.close_timers(element_instance_key, is_closed);
        self.close_messages(element_instance_key, is_closed);
        self.close_signals(element_instance_key, is_closed);
        self.close_conditions(element_instance_key, is_closed);
    }

    /// Evaluates and opens the subscriptions of an element: its `own` events, and those at its boundary.
    pub(crate) fn subscribe(&mut self, current: &Current, own: &[ElementIndex]) -> Outcome {
        let waits = self.evaluate_waits_except(current, own, &|_| false)?;
        self.open_waits(current, waits);
        Ok(())
    }
}
