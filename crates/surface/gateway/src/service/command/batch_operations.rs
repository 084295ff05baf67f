//! Creation and lifecycle of batch operations.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationLifecycleIntent, BatchOperationRecord, Key, Payload,
};
use skep_view::entity::BATCH_OPERATIONS;

use super::FIRST_PARTITION;
use crate::error::Result;
use crate::service::Scope;

impl Scope {
    /// Creates a batch operation and returns its key.
    pub(crate) async fn create_batch(
        &self,
        operation_reference: u64,
        record: BatchOperationRecord,
    ) -> Result<Key> {
        let record = self.with_actor(record);
        let payload = Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, record);
        Ok(self.execute(FIRST_PARTITION, operation_reference, payload).await?.key)
    }

    /// Makes the caller the creator of an operation.
    pub(in crate::service) fn with_actor(
        &self,
        record: BatchOperationRecord,
    ) -> BatchOperationRecord {
        let actor = self.principal().map(|it| (it.id.clone(), it.is_client));
        let (actor_id, actor_is_client) = actor.unwrap_or_default();
        BatchOperationRecord { actor_id, actor_is_client, ..record }
    }

    /// Cancels, suspends or resumes a batch operation.
    pub(crate) async fn change_batch(
        &self,
        key: i64,
        operation_reference: u64,
        intent: BatchOperationLifecycleIntent,
    ) -> Result<()> {
        // Only the view knows the tenants of an operation's items.
        if self.restriction(BATCH_OPERATIONS.access).is_some() {
            self.batch(key).await?;
        }
        let payload = |batch_operation_key| {
            let record = BatchOperationRecord { batch_operation_key, ..Default::default() };
            Payload::BatchOperationLifecycle(intent, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }
}
