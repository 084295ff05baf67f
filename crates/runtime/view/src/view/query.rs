//! Schedules the steps of a query: the first among the quick searches, and the others among the scans.

use std::sync::Arc;

use super::View;
use crate::blocking;
use crate::database::ReadLimit;
use crate::error::ViewError;
use crate::limits::{SCAN_TIME_MAX, SEARCH_TIME_MAX};
use crate::partition::Partition;
use crate::partition::query::Execution;
use crate::request::{ViewQuery, ViewRequest, ViewResponse};

/// The execution, and its response if that was its last step.
type Stepped = (Execution, Result<Option<ViewResponse>, ViewError>);

impl View {
    /// Runs a query to its end, or until the future is dropped.
    pub(super) async fn query(
        &self,
        partition: Arc<Partition>,
        request: ViewRequest,
    ) -> Result<ViewResponse, ViewError> {
        let may_scan = request.question.as_ref().is_some_and(ViewQuery::may_scan);
        let limit = ReadLimit {
            steps: self.0.hooks.steps.get().cloned(),
            ..ReadLimit::of(SEARCH_TIME_MAX)
        };
        let mut execution = partition.begin(request);
        let result = if self.is_in_memory() {
            partition.step(&mut execution, limit.clone())
        } else {
            let result;
            let slot = self.0.searches.acquire().await?;
            (execution, result) = step(&partition, execution, limit.clone(), slot).await?;
            result
        };
        match result {
            Err(ViewError::TooWide { .. }) if may_scan => execution.progress.is_slow = true,
            Ok(None) => {}
            Ok(Some(response)) => return Ok(response),
            Err(error) => return Err(error),
        }
        let scan = self.scan(&partition, execution, limit);
        let seconds = SCAN_TIME_MAX.as_secs();
        tokio::time::timeout(SCAN_TIME_MAX, scan)
            .await
            .unwrap_or(Err(ViewError::TooWide { seconds }))
    }

    /// Each step waits for its turn among the scans, and then behind the quick searches.
    async fn scan(
        &self,
        partition: &Arc<Partition>,
        mut execution: Execution,
        limit: ReadLimit,
    ) -> Result<ViewResponse, ViewError> {
        let _admitted = self.0.scans.admit()?;
        loop {
            let slots = (self.0.scans.turn().await?, self.0.searches.acquire_unhurried().await?);
            let limit = ReadLimit { time: SCAN_TIME_MAX, ..limit.clone() };
            let (next, result) = step(partition, execution, limit, slots).await?;
            if let Some(response) = result? {
                return Ok(response);
            }
            execution = next;
        }
    }
}

/// Runs one step on a blocking thread, which keeps its slots until it has stopped.
async fn step(
    partition: &Arc<Partition>,
    mut execution: Execution,
    limit: ReadLimit,
    slots: impl Send + 'static,
) -> Result<Stepped, ViewError> {
    let partition = partition.clone();
    blocking::run_cancellable(move |caller| {
        let result = partition.step(&mut execution, ReadLimit { caller: Some(caller), ..limit });
        drop(slots);
        Ok((execution, result))
    })
    .await
}
