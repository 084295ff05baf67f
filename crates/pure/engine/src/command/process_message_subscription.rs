//! PROCESS_MESSAGE_SUBSCRIPTION commands: from the message's partition to the process instance's partition.

use skep_protocol::key::partition_of_correlation_key;
use skep_protocol::{
    Command, MessageSubscriptionIntent, NO_KEY, Payload,
    ProcessMessageSubscriptionIntent as Intent, ProcessMessageSubscriptionRecord,
};

use super::rejection::{Verdict, invalid_state, not_a_command};
use crate::behavior::message::to_message_side;
use crate::context::Context;
use crate::state::step::Step;
use crate::state::{ProcessMessageSubscription, SubscriptionState};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &ProcessMessageSubscriptionRecord,
) -> Verdict {
    let id = (value.element_instance_key, value.message_name.clone());
    let found = context
        .state
        .process_message_subscriptions
        .get(&id)
        .filter(|row| row.record.subscription_key == value.subscription_key);
    match intent {
        Intent::Create => opened(context, command, value, found),
        Intent::Correlate => correlate(context, command, value, found),
        Intent::Delete => deleted(context, command, found),
        Intent::ConfirmMigration => {
            migration_confirmed(context, command, value, found);
        }
        Intent::Acknowledge => {
            context.event(
                value.subscription_key,
                Payload::ProcessMessageSubscription(Intent::Acknowledged, without_variables(value)),
            );
        }
        _ => return Err(not_a_command(command)),
    }
    Ok(())
}

fn without_variables(value: &ProcessMessageSubscriptionRecord) -> ProcessMessageSubscriptionRecord {
    ProcessMessageSubscriptionRecord { variables: bytes::Bytes::new(), ..value.clone() }
}

fn already(context: &mut Context<'_>, command: &Command, what: &str) {
    let reason = format!("Expected a subscription that is {what}, but there is none");
    context.reject(command, invalid_state(reason));
}

fn opened(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessMessageSubscriptionRecord,
    found: Option<ProcessMessageSubscription>,
) {
    match found {
        Some(row) if row.state == SubscriptionState::Opening as i32 => context.event(
            row.record.subscription_key,
            Payload::ProcessMessageSubscription(Intent::Created, row.record.into_owned()),
        ),
        Some(_) => already(context, command, "opening"),
        None => {
            // It was closed here before the other side opened it.
            close_again(context, value);
            already(context, command, "opening");
        }
    }
}

fn migration_confirmed(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessMessageSubscriptionRecord,
    found: Option<ProcessMessageSubscription>,
) {
    let awaited = found.filter(|row| {
        row.is_migrating
            && row.state == SubscriptionState::Open as i32
            && row.record.generation == value.generation
    });
    let Some(row) = awaited else { return already(context, command, "migrating") };
    let intent = Intent::MigrationConfirmed;
    let key = row.record.subscription_key;
    context.event(key, Payload::ProcessMessageSubscription(intent, row.record.into_owned()));
}

/// Closes an orphaned subscription on the message's partition. The deletion is stored, and retried until it is
/// acknowledged.
fn close_again(context: &mut Context<'_>, value: &ProcessMessageSubscriptionRecord) {
    let id = (value.element_instance_key, value.message_name.clone());
    if !context.state.process_message_subscriptions.contains(&id) {
        let record =
            ProcessMessageSubscriptionRecord { message_key: NO_KEY, ..without_variables(value) };
        context.event(
            record.subscription_key,
            Payload::ProcessMessageSubscription(Intent::Deleting, record),
        );
    }
    context.send_to_message_side(value, MessageSubscriptionIntent::Delete);
}

fn deleted(
    context: &mut Context<'_>,
    command: &Command,
    found: Option<ProcessMessageSubscription>,
) {
    match found.filter(|row| row.state == SubscriptionState::Closing as i32) {
        Some(row) => {
            let record =
                ProcessMessageSubscriptionRecord { message_key: NO_KEY, ..row.record.into_owned() };
            context.event(
                record.subscription_key,
                Payload::ProcessMessageSubscription(Intent::Deleted, record),
            );
        }
        None => already(context, command, "closing"),
    }
}

/// A message came: the element takes it, or another subscription may.
fn correlate(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessMessageSubscriptionRecord,
    found: Option<ProcessMessageSubscription>,
) {
    let correlation = (value.element_instance_key, value.message_key);
    let known = context.state.process_message_correlations.contains(&correlation);
    #[cfg(feature = "mutation")]
    let known = known && !crate::mutation::is("correlation is applied again");
    if known {
        context.send_to_message_side(value, MessageSubscriptionIntent::Correlate);
        return already(context, command, "waiting for this message");
    }
    if found.as_ref().is_some_and(|row| row.has_taken(value.sequence)) {
        // And the message's side knows, so it was asked before that.
        return already(context, command, "waiting for this message");
    }
    let is_closed = found.as_ref().is_none_or(|row| row.state == SubscriptionState::Closing as i32);
    let open = found.filter(|row| row.state != SubscriptionState::Closing as i32);
    let taken = open.filter(|row| {
        context
            .current(value.element_instance_key)
            .is_ok_and(|current| current.takes_trigger(&context.state, &row.record.element_id))
    });
    let Some(row) = taken else {
        context.send_to_message_side(value, MessageSubscriptionIntent::Reject);
        if is_closed {
            close_again(context, value);
        }
        return already(context, command, "open");
    };
    let message_partition =
        partition_of_correlation_key(&row.record.correlation_key, context.settings.partitions);
    let record = ProcessMessageSubscriptionRecord {
        message_key: value.message_key,
        variables: bytes::Bytes::new(),
        remembered: message_partition != context.settings.partition_id,
        sequence: value.sequence,
        ..(*row.record).clone()
    };
    let answer = to_message_side(&record, MessageSubscriptionIntent::Correlate);
    context.event(
        record.subscription_key,
        Payload::ProcessMessageSubscription(Intent::Correlated, record),
    );
    let (key, element_id) = (row.record.element_instance_key, &row.record.element_id);
    let variables = value.variables.clone();
    if context.state.has_step_backlog(row.record.process_instance_key) {
        // It must not overtake the messages that a suspension has held.
        context.hold(Step::Trigger { key, element_id: element_id.clone(), variables });
    } else {
        context.trigger(key, element_id, variables);
    }
    context.send(message_partition, answer);
}
