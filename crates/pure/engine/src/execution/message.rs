//! Correlating messages on the message's side.

use std::collections::BTreeSet;

use skep_protocol::{
    Key, MessageRecord, MessageStartEventSubscriptionIntent as Intent,
    MessageStartEventSubscriptionRecord, NO_KEY, Payload,
};

use super::creation::NewInstance;
use crate::context::Context;
use crate::model::start_events::start_messages;
use crate::state::start_events::RunningInstance;
use crate::state::{MessageLock, TenantName};

/// The result of correlating a message.
#[derive(Default)]
pub(crate) struct Correlated {
    /// Subscriptions that it is on its way to.
    pub(crate) subscriptions: usize,
    /// The first instance that it started.
    pub(crate) started_instance_key: Option<Key>,
    /// It starts an instance if another partition grants its business id.
    pub(crate) has_claims: bool,
    /// An instance because of which it did not start another: it has the same correlation key or business id.
    pub(crate) running: Option<RunningInstance>,
}

impl Context<'_> {
    /// Offers a new message to open subscriptions, then to start events. Once per process id.
    pub(crate) fn correlate_message(&mut self, key: Key, message: &MessageRecord) -> Correlated {
        let mut processes = BTreeSet::new();
        let name = TenantName::new(&message.tenant_id, &message.name);
        let mut correlated = Correlated::default();
        let (correlation_key, business_id) = (&message.correlation_key, &message.business_id);
        for subscription_key in self.state.message_recipients(name, correlation_key, business_id) {
            let Some(row) = self.state.message_subscriptions.get(&subscription_key) else {
                continue;
            };
            processes.insert(row.record.bpmn_process_id.clone());
            self.correlate_or_queue(subscription_key, &row, key, message);
            correlated.subscriptions += 1;
        }
        self.correlate_to_start_events(key, message, processes, &mut correlated);
        correlated
    }

    fn correlate_to_start_events(
        &mut self,
        message_key: Key,
        message: &MessageRecord,
        mut processes: BTreeSet<String>,
        correlated: &mut Correlated,
    ) {
        let name = TenantName::new(&message.tenant_id, &message.name);
        for subscription in self.state.start_subscriptions(&name, NO_KEY..Key::MAX) {
            if processes.contains(&subscription.bpmn_process_id) {
                continue;
            }
            match self.state.running_instance(&subscription, &message.correlation_key) {
                Some(running) => drop(correlated.running.get_or_insert(running)),
                None if self.needs_claim(&message.business_id) => {
                    self.claim_business_id(&subscription, message_key, message);
                    correlated.has_claims = true;
                }
                None if let Some(key) = self.business_id_holder(&subscription, message) => {
                    self.block_message(&subscription, message_key, message);
                    let (bpmn_process_id, shares) = (subscription.bpmn_process_id, "business id");
                    correlated.running.get_or_insert(RunningInstance {
                        key,
                        bpmn_process_id,
                        shares,
                    });
                }
                None => {
                    let started = self.start_by_message(&subscription, message_key, message);
                    correlated.started_instance_key = correlated.started_instance_key.or(started);
                    processes.extend(started.map(|_| subscription.bpmn_process_id));
                }
            }
        }
    }

    /// Starts an instance; no other with the same correlation key may run.
    pub(crate) fn start_by_message(
        &mut self,
        subscription: &MessageStartEventSubscriptionRecord,
        message_key: Key,
        message: &MessageRecord,
    ) -> Option<Key> {
        let definition = self.definition(subscription.process_definition_key)?;
        let (start, _) = definition.process.find(&subscription.start_event_id)?;
        let process_instance_key = self.next_key();
        let record = MessageStartEventSubscriptionRecord {
            correlation_key: message.correlation_key.clone(),
            business_id: message.business_id.clone(),
            message_key,
            process_instance_key,
            variables: message.variables.clone(),
            ..subscription.clone()
        };
        self.event(
            process_instance_key,
            Payload::MessageStartEventSubscription(Intent::Correlated, record),
        );
        let start = Some((start, message.variables.clone()));
        self.create_instance(
            process_instance_key,
            &definition,
            NewInstance {
                start,
                business_id: message.business_id.clone(),
                ..NewInstance::default()
            },
        );
        Some(process_instance_key)
    }

    /// The instance that held the lock of a correlation key ended: the next buffered message for it
    /// starts the next instance. Messages from before the one that took the lock did not wait for it: they
    /// were published before the start event was deployed.
    pub(crate) fn start_next_by_message(&mut self, lock: &MessageLock) {
        let MessageLock { bpmn_process_id, correlation_key, message_key, tenant_id } = lock;
        if self.state.is_tenant_deleted(tenant_id) {
            return;
        }
        let process = TenantName::new(tenant_id, bpmn_process_id);
        let Some(definition_key) = self.state.latest_definition_key(&process) else { return };
        let Some(definition) = self.definition(definition_key) else { return };
        let mut oldest: Option<(Key, MessageRecord, MessageStartEventSubscriptionRecord)> = None;
        for (_, name) in start_messages(&definition.process) {
            let name = definition.name(&name);
            let Some(subscription) = self
                .state
                .start_subscriptions(&name, definition_key..definition_key + 1)
                .into_iter()
                .next()
            else {
                continue;
            };
            let buffer = (&name, correlation_key.as_str(), None);
            let plain =
                self.state.oldest_message(buffer, bpmn_process_id, *message_key, self.now_ms);
            let with_id = self.oldest_with_free_business_id(&subscription, lock);
            if let Some((key, message)) =
                plain.into_iter().chain(with_id).min_by_key(|(key, _)| *key)
                && oldest.as_ref().is_none_or(|(other, ..)| key < *other)
            {
                oldest = Some((key, message, subscription));
            }
        }
        let Some((key, message, subscription)) = oldest else { return };
        if self.needs_claim(&message.business_id) {
            self.claim_business_id(&subscription, key, &message);
        } else {
            self.start_by_message(&subscription, key, &message);
        }
    }
}
