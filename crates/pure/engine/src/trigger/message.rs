//! Waiting for messages, on the instance's side. The message's side is in the partition of the correlation key.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use skep_bpmn::model::MessageEvent;
use skep_protocol::{
    Command, ErrorType, Feature, Key, MessageSubscriptionIntent, MessageSubscriptionRecord, NO_KEY,
    Payload, ProcessMessageSubscriptionIntent, ProcessMessageSubscriptionRecord,
    key::partition_of_correlation_key,
};

use super::Place;
use crate::context::Context;
use crate::element::Current;
use crate::limits::SUSPENDED_ELEMENTS_MAX;
use crate::problem::{Outcome, Problem};
use crate::state::{ProcessMessageSubscription, SubscriptionState};
use crate::step::Step;

/// The messages that an element will wait for.
#[derive(Default)]
pub(super) struct Waits {
    waits: Vec<Wait>,
    /// Message name to the event that waits for it.
    elements_by_name: BTreeMap<String, String>,
}

struct Wait {
    element_id: String,
    name: String,
    correlation_key: String,
    interrupting: bool,
}

impl Waits {
    /// The event that will wait for a message.
    pub(super) fn who_waits_for(&self, name: &str) -> Option<&str> {
        self.waits.iter().find(|wait| wait.name == name).map(|wait| &*wait.element_id)
    }
}

impl Context<'_> {
    pub(super) fn evaluate_message(
        &self,
        waits: &mut Waits,
        message: &MessageEvent,
        place: &Place<'_>,
    ) -> Outcome {
        let scope_key = place.name_scope_key;
        let name = self.evaluate_string(&message.name, scope_key)?;
        let element_id = place.element.id.to_string();
        if let Some(other) = waits.elements_by_name.get(&name) {
            // The model only tells static names apart.
            return Err(Problem::new(
                ErrorType::ExtractValueError,
                format!(
                    "Expected the messages of one element to have different names, but '{other}' and \
                     '{element_id}' both wait for '{name}'. Change the variables that the names come from."
                ),
            )
            .at_scope(scope_key));
        }
        waits.elements_by_name.insert(name.clone(), element_id.clone());
        let correlation_key = match &message.correlation_key {
            Some(expression) => self.evaluate_correlation_key(expression, scope_key)?,
            None => String::new(),
        };
        let interrupting = place.interrupting;
        waits.waits.push(Wait { element_id, name, correlation_key, interrupting });
        Ok(())
    }

    pub(super) fn open_messages(&mut self, current: &Current, waits: Waits) {
        for wait in waits.waits {
            self.open_message_subscription(current, wait);
        }
    }

    /// Opens a subscription whose name and correlation key are known.
    pub(crate) fn open_message(
        &mut self,
        current: &Current,
        element_id: String,
        (name, correlation_key): (String, String),
        interrupting: bool,
    ) {
        let wait = Wait { element_id, name, correlation_key, interrupting };
        self.open_message_subscription(current, wait);
    }

    fn open_message_subscription(&mut self, current: &Current, wait: Wait) {
        let key = self.next_key();
        let instance = &current.instance.record.process_instance_key;
        let business_id =
            self.state.element_instances.read(instance, |it| it.record.business_id.clone());
        let has_filters = self.feature_level >= Feature::MESSAGE_BUSINESS_ID.level;
        let record = ProcessMessageSubscriptionRecord {
            business_id: business_id.filter(|_| has_filters).unwrap_or_default(),
            process_instance_key: current.instance.record.process_instance_key,
            element_instance_key: current.key,
            message_name: wait.name,
            correlation_key: wait.correlation_key,
            bpmn_process_id: current.instance.record.bpmn_process_id.clone(),
            interrupting: wait.interrupting,
            tenant_id: current.instance.record.tenant_id.clone(),
            element_id: wait.element_id,
            process_definition_key: current.definition.key,
            subscription_key: key,
            ..ProcessMessageSubscriptionRecord::default()
        };
        let partition =
            partition_of_correlation_key(&record.correlation_key, self.settings.partitions);
        let command = to_message_side(&record, MessageSubscriptionIntent::Create);
        self.event(
            key,
            Payload::ProcessMessageSubscription(ProcessMessageSubscriptionIntent::Creating, record),
        );
        self.send(partition, command);
    }

    /// Tells the partition of the correlation key what the instance's side wants or did.
    pub(crate) fn send_to_message_side(
        &mut self,
        record: &ProcessMessageSubscriptionRecord,
        intent: MessageSubscriptionIntent,
    ) {
        let partition =
            partition_of_correlation_key(&record.correlation_key, self.settings.partitions);
        let command = to_message_side(record, intent);
        self.send(partition, command);
    }

    /// Closes the subscriptions that a step of a suspended instance will close when it runs. They would otherwise
    /// consume messages that the instance can no longer take, and that a later event may need.
    pub(crate) fn close_overtaken_messages(&mut self, step: &Step) {
        let Ok(current) = self.current(step.key()) else { return };
        let starts_inside =
            |id: &str| current.event_sub_processes().any(|event| *event.start.id == *id);
        let (ends, keeps_boundary) = if let Step::Trigger { element_id, .. } = step {
            (
                self.takes_trigger(&current, element_id) && current.is_interrupted_by(element_id),
                starts_inside(element_id),
            )
        } else {
            // A scope may not be ready to complete.
            (
                matches!(step, Step::Complete { .. })
                    && !current.instance.record.element_type().is_scope(),
                false,
            )
        };
        if !ends {
            return;
        }
        for key in self.state.elements_inside(current.key, SUSPENDED_ELEMENTS_MAX) {
            self.close_messages(key, &|id| {
                key != current.key || !keeps_boundary || starts_inside(id)
            });
        }
    }

    pub(super) fn close_messages(
        &mut self,
        element_instance_key: Key,
        is_closed: &dyn Fn(&str) -> bool,
    ) {
        for row in self.message_subscriptions_of(element_instance_key) {
            if row.state == SubscriptionState::Closing as i32 || !is_closed(&row.record.element_id)
            {
                continue;
            }
            self.event(
                row.record.subscription_key,
                Payload::ProcessMessageSubscription(
                    ProcessMessageSubscriptionIntent::Deleting,
                    (*row.record).clone(),
                ),
            );
            self.send_to_message_side(&row.record, MessageSubscriptionIntent::Delete);
        }
    }

    pub(crate) fn message_subscriptions_of(
        &self,
        element_instance_key: Key,
    ) -> Vec<ProcessMessageSubscription> {
        let mut rows = Vec::new();
        self.state.process_message_subscriptions.scan(
            &(element_instance_key, String::new()),
            Some(&(element_instance_key + 1, String::new())),
            &mut |_, row| {
                rows.push(row.clone());
                ControlFlow::Continue(())
            },
        );
        rows
    }
}

/// The command that tells the message's side something.
pub(crate) fn to_message_side(
    record: &ProcessMessageSubscriptionRecord,
    intent: MessageSubscriptionIntent,
) -> Command {
    let value = MessageSubscriptionRecord {
        process_instance_key: record.process_instance_key,
        element_instance_key: record.element_instance_key,
        message_name: record.message_name.clone(),
        correlation_key: record.correlation_key.clone(),
        bpmn_process_id: record.bpmn_process_id.clone(),
        message_key: record.message_key,
        interrupting: record.interrupting,
        tenant_id: record.tenant_id.clone(),
        subscription_key: record.subscription_key,
        generation: record.generation,
        business_id: record.business_id.clone(),
        ..MessageSubscriptionRecord::default()
    };
    Command::new(NO_KEY, Payload::MessageSubscription(intent, value))
}
