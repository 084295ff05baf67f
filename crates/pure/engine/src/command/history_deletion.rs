//! HISTORY_DELETION DELETE: deletes an ended process instance or a decision evaluation. The state has neither, so the
//! event is only for the view and exporters.

use skep_protocol::{
    Command, HistoryDeletionIntent, HistoryDeletionRecord, Key, Payload, RejectionType,
    key::counter_of,
};

use super::definition_history;
use crate::context::Context;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: HistoryDeletionIntent,
    value: &HistoryDeletionRecord,
) {
    if intent == HistoryDeletionIntent::Confirm {
        definition_history::receive_confirmation(context, command, value);
    } else if value.is_of_definition() {
        definition_history::receive_deletion(context, command, value);
    } else {
        delete(context, command, value);
    }
}

fn delete(context: &mut Context<'_>, command: &Command, value: &HistoryDeletionRecord) {
    let key = command.key;
    if let Some(reason) = still_runs(context, key) {
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    if counter_of(key) > context.state.meta.key_counter {
        let reason = format!(
            "Expected to delete process instance '{key}', but no such process instance was found"
        );
        return context.reject(command, RejectionType::NotFound, reason);
    }
    let record = HistoryDeletionRecord {
        resource_key: key,
        resource_type: value.resource_type,
        // The state has nothing of an ended instance: the gateway found the tenant in its history.
        tenant_id: value.tenant_id.clone(),
        ..HistoryDeletionRecord::default()
    };
    let payload = Payload::HistoryDeletion(HistoryDeletionIntent::Deleted, record);
    context.event(key, payload.clone());
    context.respond_accepted(key, payload);
}

/// Why the past of an instance cannot be deleted: it is not over.
pub(super) fn still_runs(context: &Context<'_>, key: Key) -> Option<String> {
    context.state.element_instances.contains(&key).then(|| {
        let cause = context.termination_status(key);
        let cause = cause.as_deref().unwrap_or("it is active: cancel it first");
        format!("Expected to delete process instance '{key}', but {cause}")
    })
}
