//! Conditional events. A condition is evaluated when its subscription is created, and once after each update of the
//! variables that it reads. The event fires in a later step, whatever has become of the variables by then.

use std::collections::BTreeMap;

use skep_bpmn::Process;
use skep_bpmn::model::{ConditionalEvent, EventDefinition};
use skep_protocol::{ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, Key, Payload};

use super::Place;
use crate::context::{Change, Context};
use crate::model::current::Current;
use crate::state::step::Step;
use crate::state::{Lifecycle, State};

/// A condition that an element will wait for.
pub(super) struct Wait {
    pub(super) element_id: String,
    condition: String,
    scope_key: Key,
    interrupting: bool,
    holds: bool,
}

fn event_of<'a>(process: &'a Process, id: &str) -> Option<&'a ConditionalEvent> {
    let EventDefinition::Conditional(event) = process.find(id)?.1.kind.event()? else {
        return None;
    };
    Some(event)
}

/// Whether a change passes the filters of an event.
fn concerns(change: &Change, event: &ConditionalEvent) -> bool {
    let names = |names: &[std::sync::Arc<str>]| names.iter().any(|name| **name == *change.name);
    (if change.created { event.on_create } else { event.on_update })
        && names(event.condition.variables())
        && (event.variable_names.is_empty() || names(&event.variable_names))
}

impl Context<'_> {
    pub(super) fn evaluate_condition(&self, event: &ConditionalEvent, place: &Place<'_>) -> Wait {
        Wait {
            element_id: place.element.id.to_string(),
            condition: event.condition.text().to_owned(),
            scope_key: place.scope_key,
            interrupting: place.interrupting,
            holds: self.holds(event, place.scope_key),
        }
    }

    pub(super) fn holds(&self, event: &ConditionalEvent, scope_key: Key) -> bool {
        self.feel().holds(&event.condition, scope_key)
    }

    pub(super) fn open_conditions(&mut self, current: &Current, waits: Vec<Wait>) {
        for Wait { element_id, condition, scope_key, interrupting, holds } in waits {
            let record = ConditionalSubscriptionRecord {
                element_instance_key: current.key,
                scope_key,
                process_instance_key: current.instance.record.process_instance_key,
                process_definition_key: current.definition.key,
                catch_event_id: element_id,
                condition,
                interrupting,
                tenant_id: current.instance.record.tenant_id.clone(),
                root_process_instance_key: current.instance.record.root_process_instance_key,
            };
            let intent = ConditionalSubscriptionIntent::Created;
            self.new_event(Payload::ConditionalSubscription(intent, record.clone()));
            if holds {
                self.queue_firing(record);
            }
        }
    }

    pub(super) fn close_conditions(
        &mut self,
        element_instance_key: Key,
        is_closed: &dyn Fn(&str) -> bool,
    ) {
        for (key, record) in self.state.conditions_of(element_instance_key, is_closed) {
            let intent = ConditionalSubscriptionIntent::Deleted;
            self.event(key, Payload::ConditionalSubscription(intent, record));
        }
    }

    /// Deletes the subscriptions of an element instance, and of all elements inside it.
    pub(crate) fn close_conditions_inside(&mut self, scope_key: Key) {
        for (key, record) in self.state.conditions_inside(scope_key, &|_| true) {
            let intent = ConditionalSubscriptionIntent::Deleted;
            self.event(key, Payload::ConditionalSubscription(intent, record));
        }
    }

    /// Notes a variable of an update. [`Self::variables_updated`] follows when all of them are written.
    #[inline]
    pub(crate) fn variable_changed(&mut self, scope_key: Key, name: &str, created: bool) {
        if !self.state.conditional_subscriptions.is_unused() {
            self.changed_variables.push(Change { scope_key, name: name.to_owned(), created });
        }
    }

    /// Evaluates each condition that an update concerns once, from outer scopes to inner ones.
    pub(crate) fn variables_updated(&mut self) {
        let changes = std::mem::take(&mut self.changed_variables);
        let Some(Ok(scope)) = changes.first().map(|change| self.current(change.scope_key)) else {
            return;
        };
        let process = &scope.definition.process;
        let mut concerned = BTreeMap::new();
        for changes in changes.chunk_by(|one, other| one.scope_key == other.scope_key) {
            let of = |id: &str| {
                let event = event_of(process, id);
                changes.iter().filter(move |change| event.is_some_and(|it| concerns(change, it)))
            };
            let Some(first) = changes.first() else { continue };
            let wanted = |id: &str| of(id).next().is_some();
            for (key, record) in self.state.conditions_inside(first.scope_key, &wanted) {
                if of(&record.catch_event_id)
                    .any(|change| sees(&self.state, record.scope_key, change))
                {
                    concerned.insert((record.element_instance_key, key), record);
                }
            }
        }
        for record in concerned.into_values() {
            let event = event_of(process, &record.catch_event_id);
            if still_waits(&self.state, record.element_instance_key)
                && event.is_some_and(|event| self.holds(event, record.scope_key))
            {
                self.queue_firing(record);
            }
        }
    }

    pub(super) fn queue_firing(&mut self, record: ConditionalSubscriptionRecord) {
        let (key, element_id) = (record.element_instance_key, record.catch_event_id);
        self.step(Step::FireCondition { key, element_id });
    }

    /// Evaluates conditions for a step that an earlier release queued. An empty name stands for all conditions of the
    /// element instance.
    pub(crate) fn check_conditions(&mut self, key: Key, name: &str, created: bool) {
        if !name.is_empty() {
            self.variable_changed(key, name, created);
            return self.variables_updated();
        }
        let Ok(current) = self.current(key) else { return };
        for (_, record) in self.state.conditions_of(key, &|_| true) {
            let event = event_of(&current.definition.process, &record.catch_event_id);
            if event.is_some_and(|event| self.holds(event, record.scope_key)) {
                self.queue_firing(record);
            }
        }
    }
}

/// The result of an element does not trigger its own events.
pub(crate) fn still_waits(state: &State, key: Key) -> bool {
    state.element_instances.read(&key, |it| it.is(Lifecycle::Completing)) == Some(false)
}

/// Whether no variable of the same name hides the changed one from a scope inside its own.
fn sees(state: &State, scope_key: Key, change: &Change) -> bool {
    let scopes = state.scopes(scope_key);
    let mut between = scopes.iter().take_while(|scope| **scope != change.scope_key);
    !between.any(|scope| state.variable(*scope, &change.name).is_some())
}
