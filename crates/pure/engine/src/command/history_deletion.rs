//! HISTORY_DELETION DELETE: deletes an ended process instance or a decision evaluation. The state has neither, so the
//! event is only for the view and exporters.

use skep_protocol::key::counter_of;
use skep_protocol::{Command, HistoryDeletionIntent, HistoryDeletionRecord, Key, Payload};

use super::rejection::{Verdict, invalid_state, missing_target};
use crate::behavior::definition_history;
use crate::context::Context;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: HistoryDeletionIntent,
    value: &HistoryDeletionRecord,
) -> Verdict {
    if intent == HistoryDeletionIntent::Confirm {
        definition_history::receive_confirmation(context, command, value);
    } else if value.is_of_definition() {
        definition_history::receive_deletion(context, command, value);
    } else {
        delete(context, command, value)?;
    }
    Ok(())
}

fn delete(context: &mut Context<'_>, command: &Command, value: &HistoryDeletionRecord) -> Verdict {
    let key = command.key;
    if let Some(reason) = still_runs(context, key) {
        return Err(invalid_state(reason));
    }
    if counter_of(key) > context.state.meta.key_counter {
        return Err(missing_target(command));
    }
    let record = HistoryDeletionRecord {
        resource_key: key,
        resource_type: value.resource_type,
        // The state has nothing of an ended instance: the gateway found the tenant in its history.
        tenant_id: value.tenant_id.clone(),
        ..HistoryDeletionRecord::default()
    };
    let payload = Payload::HistoryDeletion(HistoryDeletionIntent::Deleted, record);
    context.accept(key, payload);
    Ok(())
}

/// Why the past of an instance cannot be deleted: it is not over.
pub(super) fn still_runs(context: &Context<'_>, key: Key) -> Option<String> {
    context.state.element_instances.contains(&key).then(|| {
        let cause = context.state.termination_status(key);
        let cause = cause.as_deref().unwrap_or("it is active: cancel it first");
        format!("Expected to delete process instance '{key}', but {cause}")
    })
}
