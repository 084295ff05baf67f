//! MESSAGE_SUBSCRIPTION commands: from the process instance's partition to the message's partition.

use skep_protocol::key::partition_of;
use skep_protocol::{
    Command, Key, MessageCorrelationRecord, MessageSubscriptionIntent as Intent,
    MessageSubscriptionRecord, NO_KEY, Payload, ProcessMessageSubscriptionIntent,
};

use super::message_correlation::{answer_correlation, reject_correlation};
use super::rejection::{Verdict, already_exists, invalid_state, not_a_command, not_found};
use crate::context::Context;
use crate::state::MessageSubscription;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &MessageSubscriptionRecord,
) -> Verdict {
    let found = find(context, value);
    match intent {
        Intent::Create => create(context, value, found)?,
        Intent::Correlate => correlated(context, command, value, found),
        Intent::Reject => rejected(context, value, found)?,
        Intent::Migrate => migrate(context, command, value, found),
        Intent::Delete => delete(context, command, value, found),
        _ => return Err(not_a_command(command)),
    }
    Ok(())
}

/// The subscription that the command means: opened by the same subscription of the instance's side.
fn find(
    context: &Context<'_>,
    value: &MessageSubscriptionRecord,
) -> Option<(Key, MessageSubscription)> {
    let id = (value.element_instance_key, value.message_name.clone());
    let key = context.state.message_subscriptions_by_element.get(&id)?;
    let row = context.state.message_subscriptions.get(&key)?;
    (row.record.subscription_key == value.subscription_key).then_some((key, row))
}

fn is_correlating(row: &MessageSubscription, message_key: Key) -> bool {
    row.correlating.iter().any(|pending| pending.message_key == message_key)
}

fn create(
    context: &mut Context<'_>,
    value: &MessageSubscriptionRecord,
    found: Option<(Key, MessageSubscription)>,
) -> Verdict {
    if found.is_some() {
        context.send_to_instance_side(value, ProcessMessageSubscriptionIntent::Create);
        return Err(already_exists(format!(
            "Expected to open a subscription for element with key '{}', but it is already open",
            value.element_instance_key
        )));
    }
    if context.state.message_subscriptions_closed.contains(&value.subscription_key) {
        return Err(invalid_state(format!(
            "Expected to open a subscription for element with key '{}', but it is already closed",
            value.element_instance_key
        )));
    }
    let key = context.new_event(Payload::MessageSubscription(Intent::Created, value.clone()));
    if !context.correlate_buffered(key, value) {
        context.send_to_instance_side(value, ProcessMessageSubscriptionIntent::Create);
    }
    Ok(())
}

/// The instance has moved to another process id.
fn migrate(
    context: &mut Context<'_>,
    command: &Command,
    value: &MessageSubscriptionRecord,
    found: Option<(Key, MessageSubscription)>,
) {
    let element = value.element_instance_key;
    // It is closed here only after the instance's side closed it, so nobody waits for a confirmation.
    let Some((key, row)) = found else {
        let reason = format!(
            "Expected to migrate the subscription of element with key '{element}', but there is none"
        );
        return context.reject(command, not_found(reason));
    };
    if value.generation > row.record.generation {
        let record = MessageSubscriptionRecord {
            bpmn_process_id: value.bpmn_process_id.clone(),
            generation: value.generation,
            ..row.record.into_owned()
        };
        context.event(key, Payload::MessageSubscription(Intent::Migrated, record));
    } else {
        let reason = format!(
            "Expected to migrate the subscription of element with key '{element}', but it is already migrated"
        );
        context.reject(command, invalid_state(reason));
    }
    context.send_to_instance_side(value, ProcessMessageSubscriptionIntent::ConfirmMigration);
}

/// The instance took the message.
fn correlated(
    context: &mut Context<'_>,
    command: &Command,
    value: &MessageSubscriptionRecord,
    found: Option<(Key, MessageSubscription)>,
) {
    let known = found.as_ref().filter(|(_, row)| is_correlating(row, value.message_key));
    if let Some((key, row)) = known {
        context.event(*key, Payload::MessageSubscription(Intent::Correlated, value.clone()));
        answer_correlation(
            context,
            value.message_key,
            MessageCorrelationRecord {
                name: value.message_name.clone(),
                correlation_key: value.correlation_key.clone(),
                message_key: value.message_key,
                process_instance_key: value.process_instance_key,
                tenant_id: value.tenant_id.clone(),
                ..MessageCorrelationRecord::default()
            },
        );
        if row.record.interrupting && !value.interrupting {
            // A migration made its event one that goes on: what came meanwhile waited for the answer.
            let goes_on =
                MessageSubscriptionRecord { interrupting: false, ..(*row.record).clone() };
            context.correlate_buffered(*key, &goes_on);
        }
        context.resume_backlog(*key, &row.record);
    } else {
        let reason = format!(
            "Expected to record a correlation of message '{}', but it is already recorded",
            value.message_key
        );
        context.reject(command, invalid_state(reason));
    }
    if partition_of(value.process_instance_key) != context.settings.partition_id {
        context.send_to_instance_side(value, ProcessMessageSubscriptionIntent::Acknowledge);
    }
}

/// The instance did not take the message: another subscription of the process may.
fn rejected(
    context: &mut Context<'_>,
    value: &MessageSubscriptionRecord,
    found: Option<(Key, MessageSubscription)>,
) -> Verdict {
    // Only once: the message may be on its way to another subscription already.
    let Some((key, row)) = found.filter(|(_, row)| is_correlating(row, value.message_key)) else {
        return Err(invalid_state(format!(
            "Expected message '{}' to be correlating to the subscription, but it is not",
            value.message_key
        )));
    };
    // A migration may have changed the process id while the message was in flight.
    let value = &MessageSubscriptionRecord {
        bpmn_process_id: row.record.bpmn_process_id.clone(),
        ..value.clone()
    };
    context.event(key, Payload::MessageSubscription(Intent::Rejected, value.clone()));
    context.resume_backlog(key, &row.record);
    let is_overdue = context.state.messages_postponed.contains(&value.message_key);
    let message = context.state.messages.get(&value.message_key).filter(|_| !is_overdue);
    let business_id = message.as_ref().map_or("", |it| &it.business_id);
    match (context.state.next_recipient(key, &row.record, business_id), message) {
        (Some((key, row)), Some(message)) => {
            context.correlate_to_subscription(key, &row.record, value.message_key, &message);
        }
        _ => reject_correlation(
            context,
            value.message_key,
            &value.message_name,
            &value.correlation_key,
            None,
        ),
    }
    Ok(())
}

fn delete(
    context: &mut Context<'_>,
    command: &Command,
    value: &MessageSubscriptionRecord,
    found: Option<(Key, MessageSubscription)>,
) {
    let is_elsewhere = partition_of(value.process_instance_key) != context.settings.partition_id;
    match found {
        Some((_, row)) if !row.correlating.is_empty() => {
            // Whether the instance took the message is not known yet. The answer to that comes with
            // another request to close, so that the message is neither lost nor taken twice.
            let reason = format!(
                "Expected to close the subscription of element with key '{}', but a message is being correlated to it",
                value.element_instance_key
            );
            return context.reject(command, invalid_state(reason));
        }
        Some((key, row)) => {
            context
                .event(key, Payload::MessageSubscription(Intent::Deleted, row.record.into_owned()));
        }
        // Closed before it was opened: the request to open it comes too late.
        None if is_elsewhere
            && !context.state.message_subscriptions_closed.contains(&value.subscription_key) =>
        {
            context.event(NO_KEY, Payload::MessageSubscription(Intent::Deleted, value.clone()));
        }
        None => {
            let reason = format!(
                "Expected to close the subscription of element with key '{}', but there is none",
                value.element_instance_key
            );
            context.reject(command, not_found(reason));
        }
    }
    context.send_to_instance_side(value, ProcessMessageSubscriptionIntent::Delete);
}
