//! Creation and lifecycle of batch operations.

use skep_protocol::{
    BatchOperationCreationIntent, BatchOperationLifecycleIntent, BatchOperationRecord, Key, Payload,
};

use super::FIRST_PARTITION;
use crate::error::GatewayError;
use crate::service::Scope;

impl Scope {
    /// Creates a batch operation and returns its key.
    pub(crate) async fn create_batch(
        &self,
        operation_reference: u64,
        record: BatchOperationRecord,
    ) -> Result<Key, GatewayError> {
        let payload = Payload::BatchOperationCreation(BatchOperationCreationIntent::Create, record);
        Ok(self.execute(FIRST_PARTITION, operation_reference, payload).await?.key)
    }

    /// Cancels, suspends or resumes a batch operation.
    pub(crate) async fn change_batch(
        &self,
        key: i64,
        operation_reference: u64,
        intent: BatchOperationLifecycleIntent,
    ) -> Result<(), GatewayError> {
        let payload = |batch_operation_key| {
            let record = BatchOperationRecord { batch_operation_key, ..Default::default() };
            Payload::BatchOperationLifecycle(intent, record)
        };
        self.execute_by_key(key, operation_reference, payload).await.map(drop)
    }
}
