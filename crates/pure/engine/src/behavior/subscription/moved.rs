//! Migrates the subscriptions of an element to another definition: timers keep their due dates, and messages and signals
//! their names. Conditions are those of the new model, and are evaluated if they differ.

use std::collections::BTreeMap;

use skep_bpmn::model::EventDefinition;
use skep_protocol::{
    ConditionalSubscriptionIntent, ConditionalSubscriptionRecord, Key, MessageSubscriptionIntent,
    Payload, ProcessMessageSubscriptionIntent, ProcessMessageSubscriptionRecord,
    SignalSubscriptionIntent, SignalSubscriptionRecord, TimerIntent, TimerRecord,
};

use super::Waits;
use crate::context::Context;
use crate::model::current::Current;
use crate::state::SubscriptionState;

/// The events that an element waits for, by their ids in the old definition, with those in the new one.
pub(crate) type MovedEvents = BTreeMap<String, String>;

impl Context<'_> {
    /// An event that has a subscription and another one that would be opened for the same message: the two cannot be told
    /// apart while they are on their way to the partition of the message.
    pub(crate) fn same_message(
        &self,
        element_instance_key: Key,
        opened: &Waits,
    ) -> Option<(String, String)> {
        let open = self.state.message_subscriptions_of(element_instance_key);
        open.iter().find_map(|row| {
            let other = opened.messages.catch_event_of(&row.record.message_name)?;
            Some((row.record.element_id.clone(), other.to_owned()))
        })
    }

    /// Takes what an element waits for along to the definition that it has in `next`; the rest is closed.
    pub(crate) fn move_waits(&mut self, next: &Current, events: &MovedEvents) {
        self.close_waits_of(next.key, &|id| !events.contains_key(id));
        let definition_key = next.definition.key;
        let bpmn_process_id = &next.definition.process.id;
        for (key, timer) in self.state.timers_of(next.key) {
            let Some(id) = events.get(&timer.target_element_id) else { continue };
            let timer = TimerRecord {
                target_element_id: id.clone(),
                process_definition_key: definition_key,
                ..timer
            };
            self.event(key, Payload::Timer(TimerIntent::Migrated, timer));
        }
        for row in self.state.message_subscriptions_of(next.key) {
            let Some(id) = events.get(&row.record.element_id) else { continue };
            if row.state == SubscriptionState::Closing as i32 {
                continue;
            }
            // One that did not interrupt stays open behind an event that does: what interrupts closes it.
            let interrupting = row.record.interrupting && next.is_interrupted_by(id);
            // The message's side correlates once per process id, so it has to learn a new one.
            let changes_process = *row.record.bpmn_process_id != **bpmn_process_id;
            let record = ProcessMessageSubscriptionRecord {
                generation: row.record.generation + u64::from(changes_process),
                element_id: id.clone(),
                interrupting,
                process_definition_key: definition_key,
                bpmn_process_id: bpmn_process_id.to_string(),
                ..row.record.into_owned()
            };
            let intent = ProcessMessageSubscriptionIntent::Migrated;
            let key = record.subscription_key;
            self.event(key, Payload::ProcessMessageSubscription(intent, record.clone()));
            if changes_process {
                self.send_to_message_side(&record, MessageSubscriptionIntent::Migrate);
            }
        }
        for signal in self.state.signals_of(next.key) {
            let Some(id) = events.get(&signal.catch_event_id) else { continue };
            let key = signal.subscription_key;
            let payload =
                Payload::SignalSubscription(SignalSubscriptionIntent::Deleted, signal.clone());
            self.event(key, payload);
            self.open_signal(SignalSubscriptionRecord {
                catch_event_id: id.clone(),
                process_definition_key: definition_key,
                bpmn_process_id: bpmn_process_id.to_string(),
                ..signal
            });
        }
        self.move_conditions(next, events);
    }

    fn move_conditions(&mut self, next: &Current, events: &MovedEvents) {
        for (key, old) in self.state.conditions_of(next.key, &|_| true) {
            let Some(id) = events.get(&old.catch_event_id) else { continue };
            let element = next.definition.process.find(id);
            let Some(EventDefinition::Conditional(event)) =
                element.and_then(|(_, element)| element.kind.event())
            else {
                continue;
            };
            let record = ConditionalSubscriptionRecord {
                catch_event_id: id.clone(),
                process_definition_key: next.definition.key,
                condition: event.condition.text().to_owned(),
                interrupting: next.is_interrupted_by(id),
                ..old.clone()
            };
            let fires = record.condition != old.condition && self.holds(event, record.scope_key);
            let deleted = ConditionalSubscriptionIntent::Deleted;
            self.event(key, Payload::ConditionalSubscription(deleted, old));
            let created = ConditionalSubscriptionIntent::Created;
            self.new_event(Payload::ConditionalSubscription(created, record.clone()));
            if fires {
                self.queue_firing(record);
            }
        }
    }
}
