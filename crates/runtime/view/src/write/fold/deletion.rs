//! HISTORY_DELETION: process instances, decision evaluations and definitions that a command deleted.

use skep_protocol::{HistoryDeletionIntent as Intent, HistoryDeletionRecord, HistoryType, Key};

use crate::batch::Batch;

pub(super) fn fold(batch: &mut Batch, key: Key, intent: Intent, value: &HistoryDeletionRecord) {
    if intent != Intent::Deleted {
        return;
    }
    match value.resource_type.try_into() {
        Ok(HistoryType::ProcessInstance) => _ = batch.deleted.insert(key),
        Ok(HistoryType::DecisionInstance) => batch.deleted_evaluations.push(key),
        Ok(HistoryType::ProcessDefinition | HistoryType::DecisionRequirements) => {
            batch.deleted_definitions.push(key);
        }
        Err(_) => {}
    }
}
