//! Deletions of process instances, decision evaluations and definitions, by a command or by a batch operation.

use skep_protocol::{
    BatchOperationExecutionIntent, BatchOperationType, HistoryDeletionIntent, HistoryType, Key,
    Payload,
};

use crate::batch::Batch;

pub(super) fn fold(batch: &mut Batch, key: Key, payload: &Payload) {
    match payload {
        Payload::HistoryDeletion(HistoryDeletionIntent::Deleted, value) => {
            match value.resource_type.try_into() {
                Ok(HistoryType::ProcessInstance) => _ = batch.deleted.insert(key),
                Ok(HistoryType::DecisionInstance) => batch.deleted_evaluations.push(key),
                Ok(HistoryType::ProcessDefinition | HistoryType::DecisionRequirements) => {
                    batch.deleted_definitions.push(key);
                }
                Err(_) => {}
            }
        }
        // A rejected item has an error message.
        Payload::BatchOperationExecution(BatchOperationExecutionIntent::Executed, value)
            if value.error_message.is_empty() =>
        {
            match value.batch_operation_type() {
                BatchOperationType::DeleteProcessInstance => batch.deleted.extend(&value.item_keys),
                BatchOperationType::DeleteDecisionInstance => {
                    batch.deleted_evaluations.extend(&value.item_keys)
                }
                _ => {}
            }
        }
        _ => {}
    }
}
