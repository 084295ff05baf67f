//! Message subscriptions on the instance's side. The message's side is on the partition of the correlation key.

use std::collections::BTreeMap;

use skep_bpmn::model::MessageEvent;
use skep_protocol::key::partition_of_correlation_key;
use skep_protocol::{
    ErrorType, Feature, Key, MessageSubscriptionIntent, Payload,
    ProcessMessageSubscriptionIntent as Intent, ProcessMessageSubscriptionRecord,
};

use super::Place;
use crate::behavior::message::to_message_side;
use crate::context::Context;
use crate::limits::SUSPENDED_ELEMENTS_MAX;
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::state::SubscriptionState;
use crate::state::step::Step;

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
    pub(super) fn catch_event_of(&self, name: &str) -> Option<&str> {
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
        let name = self.feel().string(&message.name, scope_key)?;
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
            Some(expression) => self.feel().correlation_key(expression, scope_key)?,
            None => String::new(),
        };
        let interrupting = place.interrupting;
        waits.waits.push(Wait { element_id, name, correlation_key, interrupting });
        Ok(())
    }

    pub(super) fn open_messages(&mut self, current: &Current, waits: Waits) {
        for Wait { element_id, name, correlation_key, interrupting } in waits.waits {
            self.open_message(current, element_id, (name, correlation_key), interrupting);
        }
    }

    /// Opens a subscription whose name and correlation key are known.
    pub(crate) fn open_message(
        &mut self,
        current: &Current,
        element_id: String,
        (message_name, correlation_key): (String, String),
        interrupting: bool,
    ) {
        let key = self.next_key();
        let instance = &current.instance.record.process_instance_key;
        let business_id =
            self.state.element_instances.read(instance, |it| it.record.business_id.clone());
        let has_filters = self.feature_level >= Feature::MESSAGE_BUSINESS_ID.level;
        let record = ProcessMessageSubscriptionRecord {
            business_id: business_id.filter(|_| has_filters).unwrap_or_default(),
            process_instance_key: current.instance.record.process_instance_key,
            element_instance_key: current.key,
            message_name,
            correlation_key,
            bpmn_process_id: current.instance.record.bpmn_process_id.clone(),
            interrupting,
            tenant_id: current.instance.record.tenant_id.clone(),
            element_id,
            process_definition_key: current.definition.key,
            subscription_key: key,
            ..ProcessMessageSubscriptionRecord::default()
        };
        let partition =
            partition_of_correlation_key(&record.correlation_key, self.settings.partitions);
        let command = to_message_side(&record, MessageSubscriptionIntent::Create);
        self.event(key, Payload::ProcessMessageSubscription(Intent::Creating, record));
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
                current.takes_trigger(&self.state, element_id)
                    && current.is_interrupted_by(element_id),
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
        for row in self.state.message_subscriptions_of(element_instance_key) {
            if row.state == SubscriptionState::Closing as i32 || !is_closed(&row.record.element_id)
            {
                continue;
            }
            self.event(
                row.record.subscription_key,
                Payload::ProcessMessageSubscription(Intent::Deleting, (*row.record).clone()),
            );
            self.send_to_message_side(&row.record, MessageSubscriptionIntent::Delete);
        }
    }
}
