//! Creation and lifecycle of batch operations.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationLifecycleIntent, BatchOperationRecord, Feature,
    Key, Payload,
};
use skep_view::entity::BATCH_OPERATIONS;

use super::FIRST_PARTITION;
use crate::error::Result;
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::Scope;
use crate::service::query::Selection;

impl Scope {
    /// Creates a batch operation and returns its key.
    pub(crate) async fn create_batch(
        &self,
        operation_reference: u64,
        plan: BatchOperationRecord,
        selection: Selection,
    ) -> Result<Key> {
        let plan = self.with_actor(plan);
        let level = self.gateway().node().feature_level();
        let has_pages = level.is_some_and(|it| it >= Feature::PAGED_SELECTION.level);
        // Many partitions may each have less than a page.
        if selection.remainder.is_some() || has_pages && selection.items.len() > OPERATION_ITEMS_MAX
        {
            return self.create_batch_in_pages(operation_reference, plan, selection).await;
        }
        let record = BatchOperationRecord { item_keys: selection.items, ..plan };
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
