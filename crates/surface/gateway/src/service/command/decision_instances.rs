//! Deletion of decision instances.

use skep_protocol::{HistoryDeletionIntent, HistoryDeletionRecord, HistoryType, Payload};

use super::instances::tenant_of_row;
use crate::error::Result;
use crate::service::Scope;

impl Scope {
    /// Deletes all decision instances of an evaluation from the history.
    pub(crate) async fn delete_decision_evaluation(
        &self,
        key: i64,
        operation_reference: u64,
    ) -> Result<()> {
        let row = self.deletable_evaluation(key).await?;
        let payload = |resource_key| {
            let record = HistoryDeletionRecord {
                resource_key,
                resource_type: HistoryType::DecisionInstance as i32,
                tenant_id: tenant_of_row(&row).unwrap_or_default(),
                ..HistoryDeletionRecord::default()
            };
            Payload::HistoryDeletion(HistoryDeletionIntent::Delete, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }
}
