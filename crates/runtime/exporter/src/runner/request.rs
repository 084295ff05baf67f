//! One request to the sink, and what follows from its outcome.

use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::{Run, exceeds_log_limit};
use crate::batch::{Batch, Delivery, Part};
use crate::control::Phase;
use crate::limits;
use crate::sink::{Refused, Sink, SinkError};

/// The outcome of a request.
pub(super) enum Outcome {
    /// At least one record was accepted; these were rejected.
    Accepted(Vec<Refused>),
    /// No record is known to be accepted.
    Failed(SinkError),
    /// The request was abandoned: an operator intervened, the leadership ended, or `log-limit` was exceeded.
    Interrupted,
}

impl<S: Sink> Run<S> {
    /// Sends the next part of the batch, and backs off when it does not arrive.
    pub(super) async fn send(&mut self) {
        let is_vouched_for = std::mem::take(&mut self.evidence.is_vouched);
        match self.request(None, Delivery::Stream).await {
            Outcome::Accepted(refused) => self.accepted(refused).await,
            Outcome::Failed(SinkError::Rejected(_)) if self.batch.halve() => {}
            Outcome::Failed(SinkError::Rejected(reason)) => {
                self.rejected(reason, is_vouched_for).await;
            }
            Outcome::Failed(SinkError::Overloaded(reason)) => {
                if (self.failures + 1).is_multiple_of(limits::FAILURES_BEFORE_HALF) {
                    self.batch.halve();
                }
                self.failed(&reason).await;
            }
            Outcome::Failed(SinkError::Unavailable(reason)) => self.failed(&reason).await,
            Outcome::Interrupted if self.is_over => self.failures += 1,
            Outcome::Interrupted => {}
        }
    }

    /// Sends a single record, or else the next part of the batch. The report stays current meanwhile.
    pub(super) async fn request(&mut self, single: Option<&Batch>, delivery: Delivery) -> Outcome {
        let Some(part) = single.unwrap_or(&self.batch).next(self.partition) else {
            return Outcome::Interrupted;
        };
        let phase = if self.failures > 0 { Phase::Retrying } else { Phase::Exporting };
        let mut sending = std::pin::pin!(self.sink.send(Part { delivery, ..part }));
        let result = loop {
            tokio::select! {
                biased;
                result = &mut sending => break result,
                () = self.feed.ended() => {
                    self.is_over = true;
                    let last = Duration::from_millis(limits::LAST_REQUEST_MS);
                    let Ok(result) = timeout(last, sending).await else { return Outcome::Interrupted };
                    break result;
                }
                // Whatever is wanted, it is not this request: what it has not sent is sent again.
                _ = self.wishes.changed() => return Outcome::Interrupted,
                () = sleep(Duration::from_millis(limits::REPORT_MS)) => {
                    self.status.report(phase, &*self.feed, self.batch.first());
                    if single.is_none() && exceeds_log_limit(&self.plan, &self.status, &*self.feed) {
                        return Outcome::Interrupted;
                    }
                }
            }
        };
        match result {
            Ok(mut refused) if refused.len() >= part.records.len() => {
                Outcome::Failed(SinkError::Rejected(refused.swap_remove(0).reason))
            }
            Ok(refused) => Outcome::Accepted(refused),
            Err(error) => Outcome::Failed(error),
        }
    }
}
