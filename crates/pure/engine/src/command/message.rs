//! MESSAGE PUBLISH, MESSAGE DELETE and expiry.

use skep_protocol::{Command, Key, MessageIntent, MessageRecord, NO_KEY, Payload};

use super::claim::withdraw_claims;
use super::message_correlation::reject_correlation;
use super::rejection::{Verdict, already_exists, check_variables, missing_target, unknown_command};
use crate::context::Context;
use crate::limits::{MESSAGE_EXPIRY_BATCH_MAX, MESSAGE_POSTPONEMENT_MS};
use crate::state::{Rows, TenantName};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: MessageIntent,
    value: &MessageRecord,
) -> Verdict {
    match intent {
        MessageIntent::Publish => publish(context, value)?,
        MessageIntent::Delete => delete(context, command)?,
        _ => return Err(unknown_command(command)),
    }
    Ok(())
}

/// Like an early expiry, except that no backlog keeps the message. A correlation in flight has its own copy, and completes.
fn delete(context: &mut Context<'_>, command: &Command) -> Verdict {
    let key = command.key;
    let mut record = context.state.messages.get(&key).ok_or_else(|| missing_target(command))?;
    record.variables = bytes::Bytes::new();
    if !context.state.is_correlated(key) {
        reject_correlation(context, key, &record.name, &record.correlation_key, None);
    }
    context.accept(key, Payload::Message(MessageIntent::Deleted, record));
    withdraw_claims(context, key);
    Ok(())
}

fn publish(context: &mut Context<'_>, value: &MessageRecord) -> Verdict {
    check_variables(&value.variables)?;
    let name = || TenantName::new(&value.tenant_id, &value.name);
    let id = || (name(), value.correlation_key.clone(), value.message_id.clone());
    let known = !value.message_id.is_empty() && context.state.message_ids.contains(&id());
    #[cfg(feature = "mutation")]
    let known = known && !crate::mutation::is("message is published again");
    if known {
        return Err(already_exists(format!(
            "Expected to publish a new message with id '{}', but a message with that id was already published",
            value.message_id
        )));
    }
    let (key, record) = publish_message(context, value.clone());
    if context.request.is_some() {
        context.respond_accepted(key, Payload::Message(MessageIntent::Published, record.clone()));
    }
    context.correlate_message(key, &record);
    expire_at_once(context, key, record);
    Ok(())
}

/// Expires what is due, some at a time; the rest is due again at once.
pub(super) fn expire(context: &mut Context<'_>) {
    let to = (context.now_ms.saturating_add(1), NO_KEY);
    let due = context
        .state
        .message_deadlines
        .between((i64::MIN, NO_KEY), to)
        .take(MESSAGE_EXPIRY_BATCH_MAX)
        .map(|(_, key), ()| *key);
    for key in due {
        if let Some(record) = context.state.messages.get(&key) {
            write_expired(context, key, record);
        }
    }
}

/// Writes MESSAGE PUBLISHED.
pub(super) fn publish_message(
    context: &mut Context<'_>,
    value: MessageRecord,
) -> (Key, MessageRecord) {
    let deadline_ms = context.now_ms.saturating_add(value.time_to_live_ms.max(0));
    let record = MessageRecord { deadline_ms, ..value };
    let key = context.new_event(Payload::Message(MessageIntent::Published, record.clone()));
    (key, record)
}

/// A message without a time to live is not buffered.
pub(super) fn expire_at_once(context: &mut Context<'_>, key: Key, record: MessageRecord) {
    if record.time_to_live_ms <= 0 {
        write_expired(context, key, record);
    }
}

fn write_expired(context: &mut Context<'_>, key: Key, mut record: MessageRecord) {
    record.variables = bytes::Bytes::new();
    if context.state.is_in_backlog(key, &record) {
        let delay_ms =
            context.now_ms.saturating_sub(record.deadline_ms).max(MESSAGE_POSTPONEMENT_MS);
        record.deadline_ms = context.now_ms.saturating_add(delay_ms);
        return context.event(key, Payload::Message(MessageIntent::ExpiryPostponed, record));
    }
    if !record.business_id.is_empty() {
        context.release_claims(key);
    }
    if context.state.messages_postponed.contains(&key) && !context.state.is_correlated(key) {
        reject_correlation(context, key, &record.name, &record.correlation_key, None);
    }
    context.event(key, Payload::Message(MessageIntent::Expired, record));
}
