//! Conditions: an event fires when its condition holds after a variable that it reads has changed.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use skep_bpmn::model::{ConditionalEvent, ElementKind, EventDefinition};
use skep_feel::Expression;
use skep_protocol::{
    ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, Key, NO_KEY, Payload,
};

use super::Place;
use crate::behavior::variables;
use crate::context::Context;
use crate::element::Current;
use crate::step::{Queued, Step};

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

/// A subscription whose condition has to be evaluated.
struct Affected {
    key: Key,
    record: ConditionalSubscriptionRecord,
    condition: Expression,
    /// Its element instance and the scopes around that.
    scopes: Vec<Key>,
    /// It starts an event sub-process, which is further inside than the boundary events of the same scope.
    starts_inside: bool,
}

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

    /// Fires the events whose condition holds, from outer scopes to inner ones, each at most once in a command. The
    /// changes of one variable document count together.
    pub(crate) fn check_conditions(&mut self, changed_key: Key, name: String, created: bool) {
        let mut checks = vec![Step::CheckConditions { key: changed_key, name, created }];
        checks.extend(self.take_condition_checks(changed_key).into_iter().map(|it| it.step));
        let mut affected: Vec<Affected> = self
            .conditions_around(changed_key)
            .into_iter()
            .filter_map(|subscription| self.affected(subscription, &checks))
            .collect();
        affected.sort_by_key(|it| (it.scopes.len(), it.starts_inside, it.record.interrupting));
        let mut interrupted = BTreeSet::new();
        for Affected { key, record, condition, scopes, .. } in affected {
            // An earlier one may have ended it.
            if scopes.iter().any(|scope| interrupted.contains(scope))
                || !self
                    .state
                    .conditional_subscriptions
                    .contains(&(record.process_instance_key, key))
                || self.evaluate_boolean(&condition, record.scope_key) != Ok(true)
            {
                continue;
            }
            self.fired_conditions.insert(key);
            let (element_instance_key, event_id, interrupts) =
                (record.element_instance_key, record.catch_event_id.clone(), record.interrupting);
            let intent = ConditionalSubscriptionIntent::Triggered;
            self.event(key, Payload::ConditionalSubscription(intent, record));
            if self.trigger(element_instance_key, &event_id, bytes::Bytes::new()) && interrupts {
                interrupted.insert(element_instance_key);
            }
        }
    }

    /// Takes the checks of a process instance that are next in the queue.
    pub(crate) fn take_condition_checks(&mut self, element_instance_key: Key) -> Vec<Queued> {
        let instances = &self.state.element_instances;
        let instance_of = |key: &Key| instances.read(key, |it| it.record.process_instance_key);
        let Some(instance) = instance_of(&element_instance_key) else { return Vec::new() };
        let belongs = |queued: &&Queued| {
            matches!(
                &queued.step,
                Step::CheckConditions { key, .. } if instance_of(key).is_none_or(|it| it == instance)
            )
        };
        let count = self.steps.iter().take_while(belongs).count();
        self.steps.drain(..count).collect()
    }

    /// The subscription, if one of the checks concerns it.
    fn affected(&mut self, (key, record): Subscription, checks: &[Step]) -> Option<Affected> {
        if self.fired_conditions.contains(&key) {
            return None;
        }
        let current = self.current(record.element_instance_key).ok()?;
        let (_, element) = current.definition.process.find(&record.catch_event_id)?;
        let Some(EventDefinition::Conditional(event)) = element.kind.event() else { return None };
        // A migrated subscription keeps the condition that it was opened with.
        let (condition, names) = if event.condition.text() == record.condition {
            (event.condition.clone(), &event.variable_names[..])
        } else {
            (Expression::parse(&record.condition).ok()?, &[][..])
        };
        let scopes = variables::scopes(&self.state, record.scope_key);
        let concerns = |check: &Step| {
            let Step::CheckConditions { key, name, created } = check else { return false };
            if name.is_empty() {
                return *key == record.element_instance_key;
            }
            let has_it = |scope: &&Key| self.state.variables.contains(&(**scope, name.clone()));
            (if *created { event.on_create } else { event.on_update })
                && condition.variables().iter().any(|one| **one == **name)
                && (names.is_empty() || names.iter().any(|one| **one == **name))
                // A variable of an inner scope hides the one that changed.
                && scopes.iter().find(has_it) == Some(key)
        };
        let starts_inside = matches!(element.kind, ElementKind::StartEvent(_));
        let is_affected = checks.iter().any(concerns);
        is_affected.then_some(Affected { key, record, condition, scopes, starts_inside })
    }
}
