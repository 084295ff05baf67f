//! MESSAGE_IMPORT IMPORT: buffers a message of another cluster, once for each source key.
//!
//! The source has offered it to its subscriptions and start events, so only a subscription that opens later takes it.

use skep_protocol::limits::SOURCE_KEY_BYTES_MAX;
use skep_protocol::{
    Command, Key, MessageImportIntent, MessageImportRecord, MessageIntent, MessageRecord, NO_KEY,
    Payload, Rejection, RejectionType,
};

use super::rejection::Verdict;
use crate::context::Context;
use crate::state::TenantName;
use crate::value::document;

const EXPIRED: &str = "the message has expired, so it is left out";

pub(super) fn import(
    context: &mut Context<'_>,
    command: &Command,
    value: &MessageImportRecord,
) -> Verdict {
    let effects = context.outcome.effects.len();
    let outcome = buffer_once(context, value);
    let is_written = outcome.as_ref().is_ok_and(|(_, it)| !it.is_duplicate) && !value.is_dry_run;
    if !is_written {
        context.take_back(effects);
    }
    match outcome {
        Ok((key, imported)) => {
            let key = if value.is_dry_run { NO_KEY } else { key };
            context.respond_accepted(key, payload(imported));
        }
        Err(rejection) if value.is_dry_run => context.respond_rejected(rejection),
        Err(rejection) => {
            context.begin(command);
            return Err(rejection);
        }
    }
    Ok(())
}

fn payload(value: MessageImportRecord) -> Payload {
    Payload::MessageImport(MessageImportIntent::Imported, Box::new(value))
}

/// Returns the key of the message, and the value of the response.
fn buffer_once(
    context: &mut Context<'_>,
    value: &MessageImportRecord,
) -> Result<(Key, MessageImportRecord), Rejection> {
    let reject = |kind, reason: &str| {
        Err(Rejection::new(
            kind,
            format!("Expected to import message '{}', but {reason}", value.source_key),
        ))
    };
    let is_name = |text: &String| !text.trim().is_empty() && text.len() <= SOURCE_KEY_BYTES_MAX;
    let message = value.message.as_ref().filter(|it| document::is_valid(&it.variables));
    let Some(message) = message.filter(|_| is_name(&value.source) && is_name(&value.source_key))
    else {
        let reason = format!(
            "it needs a source and a key of 1 to {SOURCE_KEY_BYTES_MAX} bytes, and a map of variables"
        );
        return reject(RejectionType::InvalidArgument, &reason);
    };
    let mut imported = MessageImportRecord { message: None, ..value.clone() };
    let state = &context.state;
    let id = (TenantName::new(&value.tenant_id, &value.source), value.source_key.clone());
    let key = if let Some(key) = state.imported_messages.get(&id) {
        let is_same = |it: &MessageRecord| {
            (&it.name, &it.correlation_key, it.deadline_ms)
                == (&message.name, &message.correlation_key, message.deadline_ms)
        };
        let is_buffered = state.messages.read(&key, is_same);
        if is_buffered == Some(false) {
            let reason =
                "another message with this key was imported. Give each source a name of its own";
            return reject(RejectionType::AlreadyExists, reason);
        }
        // A process may have taken it in the source since.
        imported
            .correlated_process_ids
            .retain(|id| !state.message_correlations.contains(&(key, id.clone())));
        imported.is_duplicate = is_buffered.is_none() || imported.correlated_process_ids.is_empty();
        key
    } else if message.deadline_ms <= context.now_ms {
        (imported.is_duplicate, imported.warnings) = (true, vec![EXPIRED.to_owned()]);
        NO_KEY
    } else {
        let name = TenantName::new(&value.tenant_id, &message.name);
        if state.message_ids.contains(&(
            name,
            message.correlation_key.clone(),
            message.message_id.clone(),
        )) {
            let reason = "a buffered message has its id. Delete that one, if it is not the same";
            return reject(RejectionType::AlreadyExists, reason);
        }
        let time_to_live_ms = message.deadline_ms.saturating_sub(context.now_ms);
        let record = MessageRecord {
            time_to_live_ms,
            tenant_id: value.tenant_id.clone(),
            ..message.clone()
        };
        context.new_event(Payload::Message(MessageIntent::Published, record))
    };
    if !imported.is_duplicate {
        context.event(key, payload(imported.clone()));
    }
    Ok((key, imported))
}
