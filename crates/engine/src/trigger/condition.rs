//! Conditions: an event fires when its condition holds after a variable that it reads has changed.

use std::ops::ControlFlow;

use skep_bpmn::model::{ConditionalEvent, EventDefinition};
use skep_protocol::{
    ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, Key, NO_KEY, Payload,
};

use super::Place;
use crate::behavior::variables;
use crate::context::Context;
use crate::element::Current;
use crate::step::Step;

/// A condition that an element will wait for.
pub(super) struct Wait {
    pub(super) element_id: String,
    condition: String,
    scope_key: Key,
    interrupting: bool,
}

pub(super) fn wait(event: &ConditionalEvent, place: &Place<'_>) -> Wait {
    Wait {
        element_id: place.element.id.to_string(),
        condition: event.condition.text().to_owned(),
        scope_key: place.scope_key,
        interrupting: place.interrupting,
    }
}

type Subscription = (Key, ConditionalSubscriptionRecord);

impl Context<'_> {
    pub(super) fn open_conditions(&mut self, current: &Current, waits: Vec<Wait>) {
        if waits.is_empty() {
            return;
        }
        for Wait { element_id, condition, scope_key, interrupting } in waits {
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
            let key = self.next_key();
            let intent = ConditionalSubscriptionIntent::Created;
            self.event(key, Payload::ConditionalSubscription(intent, record));
        }
        // It may hold already.
        self.step(Step::CheckConditions { key: current.key, name: String::new(), created: true });
    }

    pub(super) fn close_conditions(
        &mut self,
        element_instance_key: Key,
        is_closed: &dyn Fn(&str) -> bool,
    ) {
        for (key, record) in self.conditions_around(element_instance_key) {
            if record.element_instance_key == element_instance_key
                && is_closed(&record.catch_event_id)
            {
                let intent = ConditionalSubscriptionIntent::Deleted;
                self.event(key, Payload::ConditionalSubscription(intent, record));
            }
        }
    }

    /// All conditions that the process instance of an element instance waits for.
    pub(super) fn conditions_around(&self, element_instance_key: Key) -> Vec<Subscription> {
        let mut found = Vec::new();
        if self.state.conditional_subscriptions.is_unused() {
            return found;
        }
        let instance = self
            .state
            .element_instances
            .read(&element_instance_key, |instance| instance.record.process_instance_key);
        let Some(instance) = instance else { return found };
        let (from, to) = ((instance, NO_KEY), (instance + 1, NO_KEY));
        self.state.conditional_subscriptions.scan(&from, Some(&to), &mut |(_, key), record| {
            found.push((*key, record.clone()));
            ControlFlow::Continue(())
        });
        found
    }

    /// Notes that a variable has changed; somebody may wait for that.
    pub(crate) fn variable_changed(&mut self, scope_key: Key, name: &str, created: bool) {
        if !self.state.conditional_subscriptions.is_unused() {
            let name = name.to_owned();
            self.step(Step::CheckConditions { key: scope_key, name, created });
        }
    }

    /// Fires the events whose condition holds, each at most once in a command.
    pub(crate) fn check_conditions(&mut self, changed_key: Key, name: &str, created: bool) {
        for (key, record) in self.conditions_around(changed_key) {
            let sees = if name.is_empty() {
                record.element_instance_key == changed_key
            } else {
                variables::scopes(&self.state, record.scope_key).contains(&changed_key)
            };
            if !sees || self.fired_conditions.contains(&key) {
                continue;
            }
            // An earlier one may have ended it.
            let id = (record.process_instance_key, key);
            let Ok(current) = self.current(record.element_instance_key) else { continue };
            let element = current.definition.process.find(&record.catch_event_id);
            let Some(EventDefinition::Conditional(event)) =
                element.and_then(|(_, element)| element.kind.event())
            else {
                continue;
            };
            let matters = name.is_empty()
                || (if created { event.on_create } else { event.on_update })
                    && event.condition.variables().iter().any(|one| **one == *name)
                    && (event.variable_names.is_empty()
                        || event.variable_names.iter().any(|one| **one == *name));
            if !matters
                || !self.state.conditional_subscriptions.contains(&id)
                || self.evaluate_boolean(&event.condition, record.scope_key) != Ok(true)
            {
                continue;
            }
            self.fired_conditions.insert(key);
            let (element_instance_key, event_id) =
                (record.element_instance_key, record.catch_event_id.clone());
            let intent = ConditionalSubscriptionIntent::Triggered;
            self.event(key, Payload::ConditionalSubscription(intent, record));
            self.trigger(element_instance_key, &event_id, bytes::Bytes::new());
        }
    }
}
