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

impl View {
    /// Runs a query to its end, or until the future is dropped.
    pub(super) async fn query(
        &self,
        partition: Arc<Partition>,
        request: ViewRequest,
    ) -> Result<ViewResponse, ViewError> {
        // In memory a long statement would stop the writes, which share its connection.
        let may_be_slow =
            !self.is_in_memory() && request.question.as_ref().is_some_and(ViewQuery::may_scan);
        let limit = ReadLimit {
            steps: self.0.hooks.steps.get().cloned(),
            ..ReadLimit::of(SEARCH_TIME_MAX)
        };
        let mut execution = partition.begin(request);
        let result = if self.is_in_memory() {
            partition.step(&mut execution, limit.clone())
        } else {
            let result;
            let (slot, partition, limit) =
                (self.0.searches.acquire().await?, partition.clone(), limit.clone());
            (execution, result) = blocking::run_cancellable(move |caller| {
                let _slot = slot;
                let result =
                    partition.step(&mut execution, ReadLimit { caller: Some(caller), ..limit });
                Ok((execution, result))
            })
            .await?;
            result
        };
        match result {
            Err(ViewError::TooWide { .. }) if may_be_slow => execution.progress.is_slow = true,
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

    /// Each step waits for its turn among the scans, and then behind the quick searches. Its thread keeps both
    /// slots until it has stopped.
    async fn scan(
        &self,
        partition: &Arc<Partition>,
        mut execution: Execution,
        limit: ReadLimit,
    ) -> Result<ViewResponse, ViewError> {
        let _admitted = self.0.scans.admit()?;
        loop {
            // The turn also lasts through the pause, so that no other scan fills it.
            let turn = Arc::new(self.0.scans.turn().await?);
            let slots = (turn.clone(), self.0.searches.acquire_unhurried().await?);
            let (partition, steps) = (partition.clone(), limit.steps.clone());
            let slice = blocking::run_cancellable(move |caller| {
                let (_slots, limit) =
                    (slots, ReadLimit { time: SCAN_TIME_MAX, caller: Some(caller), steps });
                let response =
                    blocking::at_low_priority(|| partition.step(&mut execution, limit))??;
                Ok((execution, response))
            });
            let (result, pause) = self.0.searches.throttle(slice).await;
            let (next, response) = result?;
            if let Some(response) = response {
                return Ok(response);
            }
            execution = next;
            if let Some(pause) = pause {
                tokio::time::sleep(pause).await;
            }
        }
    }
}
