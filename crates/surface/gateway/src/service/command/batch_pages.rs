//! Creates a batch operation whose items do not fit one command (ADR 43).
//!
//! Nothing is executed before START, so a request that fails or is dropped changes no item. Each page is read after the
//! previous one was committed, so the views have written that by then: they set the pace.

use std::time::Duration;

use skep_protocol::{BatchOperationCreationIntent as Intent, BatchOperationRecord, Key, Payload};
use tokio::time::{Instant, sleep};

use super::FIRST_PARTITION;
use crate::error::{ErrorKind, GatewayError, Result};
use crate::limits::{SELECTION_PAGE_KEYS, SELECTION_RETRY_PAUSE, SELECTION_RETRY_TIME};
use crate::service::Scope;
use crate::service::query::Selection;

impl Scope {
    /// Returns the operation's key when all its items are committed.
    pub(super) async fn create_batch_in_pages(
        &self,
        reference: u64,
        plan: BatchOperationRecord,
        selection: Selection,
    ) -> Result<Key> {
        let create = BatchOperationRecord { is_selecting: true, ..plan.clone() };
        let key = self.send_creation(reference, Intent::Create, create).await?;
        // Admission control goes by the type.
        let operation = BatchOperationRecord {
            batch_operation_key: key,
            batch_operation_type: plan.batch_operation_type,
            ..BatchOperationRecord::default()
        };
        let total_items = match self.append_all(reference, &operation, selection).await {
            Ok(count) => u32::try_from(count).unwrap_or(u32::MAX),
            Err(error) => {
                // If this fails too, the engine cancels the operation at its deadline.
                let _ = self.send_creation(reference, Intent::Abort, operation).await;
                let outcome = "changes no item, so you may send the request again";
                return Err(failure(key, outcome, &error));
            }
        };
        // The audit entry describes the plan.
        let start = BatchOperationRecord { batch_operation_key: key, total_items, ..plan };
        self.retrying(|| self.send_creation(reference, Intent::Start, start.clone()))
            .await
            .map_err(|error| failure(key, "may not have started, so check its state", &error))
    }

    /// Returns the number of items.
    async fn append_all(
        &self,
        reference: u64,
        operation: &BatchOperationRecord,
        mut selection: Selection,
    ) -> Result<usize> {
        let mut count = 0;
        loop {
            count += selection.items.len();
            // An empty page still renews the deadline.
            let empty = selection.items.is_empty().then_some(&[][..]);
            for page in selection.items.chunks(SELECTION_PAGE_KEYS).chain(empty) {
                let page =
                    || BatchOperationRecord { item_keys: page.to_vec(), ..operation.clone() };
                self.retrying(|| self.send_creation(reference, Intent::Append, page())).await?;
            }
            let Some(remainder) = selection.remainder else { return Ok(count) };
            selection = self.retrying(|| remainder.next()).await?;
        }
    }

    async fn send_creation(
        &self,
        reference: u64,
        intent: Intent,
        record: BatchOperationRecord,
    ) -> Result<Key> {
        let payload = Payload::BatchOperationCreation(intent, record);
        Ok(self.execute(FIRST_PARTITION, reference, payload).await?.key)
    }

    /// Repeats an idempotent step during a leader change or backpressure, unless this server is stopping.
    async fn retrying<T, F: Future<Output = Result<T>>>(&self, step: impl Fn() -> F) -> Result<T> {
        use ErrorKind::{DeadlineExceeded, ResourceExhausted, Unavailable};
        let deadline = Instant::now() + SELECTION_RETRY_TIME;
        loop {
            let error = match step().await {
                Ok(value) => return Ok(value),
                Err(error) => error,
            };
            let pause = sleep(SELECTION_RETRY_PAUSE);
            if !matches!(error.kind, Unavailable | ResourceExhausted | DeadlineExceeded)
                || Instant::now() >= deadline
                || self.gateway().unless_stopping(Duration::ZERO, pause).await.is_none()
            {
                return Err(error);
            }
        }
    }
}

fn failure(key: Key, outcome: &str, cause: &GatewayError) -> GatewayError {
    let message = format!(
        "The selection of batch operation '{key}' was interrupted. The operation {outcome}. Cause: {cause}"
    );
    GatewayError::new(cause.kind, message)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::testing::{FakeBroker, accepted, refused, scope};

    /// Creates an operation of two pages on a broker that fails some commands, by their number. Returns those that were
    /// sent, with the number of their items.
    async fn create(fails: fn(usize) -> Option<ErrorKind>) -> (Result<Key>, Vec<(Intent, usize)>) {
        let count = AtomicUsize::new(0);
        let broker = Arc::new(FakeBroker::new(1, move |partition, command| {
            match fails(count.fetch_add(1, Ordering::Relaxed)) {
                Some(kind) => Err(refused(kind, false)),
                None => Ok(accepted(partition, command.payload.clone())),
            }
        }));
        let (scope, plan) = (scope(&broker.gateway()), BatchOperationRecord::default());
        let result = scope.create_batch_in_pages(0, plan, vec![1, 2, 3, 4].into()).await;
        let describe = |(_, command): &(_, skep_protocol::Command)| match &command.payload {
            Payload::BatchOperationCreation(intent, it) => (*intent, it.item_keys.len()),
            other => panic!("{other:?}"),
        };
        let sent = broker.sent.lock().iter().map(describe).collect();
        (result, sent)
    }

    #[tokio::test(start_paused = true)]
    async fn a_page_and_the_start_are_repeated_after_a_leader_change() {
        use Intent::*;
        let (result, sent) =
            create(|n| [2, 4].contains(&n).then_some(ErrorKind::Unavailable)).await;
        assert!(result.is_ok());
        assert_eq!(
            sent,
            [(Create, 0), (Append, 3), (Append, 1), (Append, 1), (Start, 0), (Start, 0)]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_selection_that_lacks_a_page_is_aborted() {
        let lasting: fn(usize) -> _ = |n| (n >= 2).then_some(ErrorKind::Unavailable);
        for fails in [lasting, |n| (n == 2).then_some(ErrorKind::Internal)] {
            let (result, sent) = create(fails).await;
            assert!(result.unwrap_err().message.contains("changes no item"));
            assert_eq!(sent.last(), Some(&(Intent::Abort, 0)));
            assert!(!sent.contains(&(Intent::Start, 0)));
        }
    }
}
