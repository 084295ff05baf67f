//! The commands between the two sides of a message subscription, which may be on different partitions.

use skep_protocol::key::{partition_of, partition_of_correlation_key};
use skep_protocol::{
    Command, Key, MessageRecord, MessageSubscriptionIntent, MessageSubscriptionRecord, NO_KEY,
    Payload, ProcessMessageSubscriptionIntent, ProcessMessageSubscriptionRecord,
};

use crate::context::Context;

impl Context<'_> {
    /// Sends a message to the instance of a subscription.
    pub(crate) fn correlate_to_subscription(
        &mut self,
        subscription_key: Key,
        subscription: &MessageSubscriptionRecord,
        message_key: Key,
        message: &MessageRecord,
    ) {
        let sequence =
            self.state.message_subscriptions.read(&subscription_key, |row| row.sequence + 1);
        let record = MessageSubscriptionRecord {
            message_key,
            variables: message.variables.clone(),
            sequence: sequence.unwrap_or(0),
            ..subscription.clone()
        };
        let (partition, command) =
            to_instance_side(&record, ProcessMessageSubscriptionIntent::Correlate);
        self.event(
            subscription_key,
            Payload::MessageSubscription(MessageSubscriptionIntent::Correlating, record),
        );
        self.send(partition, command);
    }

    /// Tells the instance's side what happened to its subscription.
    pub(crate) fn send_to_instance_side(
        &mut self,
        record: &MessageSubscriptionRecord,
        intent: ProcessMessageSubscriptionIntent,
    ) {
        let (partition, command) = to_instance_side(record, intent);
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
}

/// The command that tells the instance's side something, and where it goes.
pub(crate) fn to_instance_side(
    record: &MessageSubscriptionRecord,
    intent: ProcessMessageSubscriptionIntent,
) -> (u32, Command) {
    let value = ProcessMessageSubscriptionRecord {
        process_instance_key: record.process_instance_key,
        element_instance_key: record.element_instance_key,
        message_name: record.message_name.clone(),
        correlation_key: record.correlation_key.clone(),
        bpmn_process_id: record.bpmn_process_id.clone(),
        message_key: record.message_key,
        variables: record.variables.clone(),
        interrupting: record.interrupting,
        tenant_id: record.tenant_id.clone(),
        subscription_key: record.subscription_key,
        sequence: record.sequence,
        generation: record.generation,
        business_id: record.business_id.clone(),
        ..ProcessMessageSubscriptionRecord::default()
    };
    let partition = partition_of(record.process_instance_key);
    (partition, Command::new(NO_KEY, Payload::ProcessMessageSubscription(intent, value)))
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
