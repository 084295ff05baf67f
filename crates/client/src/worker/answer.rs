//! Sends a handler's outcome to the server, through backpressure and short outages.

use std::time::Duration;

use tokio::sync::watch;

use super::JobOutcome;
use crate::limits::{WORKER_PAUSE_MAX, WORKER_PAUSE_MIN};
use crate::proto::ActivatedJob;
use crate::retry::Backoff;
use crate::{Client, Error, ErrorKind};

/// Sends the outcome, and retries with backoff until the job's timeout or until the worker is stopped. A lost outcome
/// would make the job wait for its deadline, and its work would be done again.
pub(super) async fn send(
    client: &Client,
    job: &ActivatedJob,
    outcome: &JobOutcome,
    job_timeout: Duration,
    mut stopped: watch::Receiver<bool>,
) -> Result<(), Error> {
    let first = match outcome.send(client, job).await {
        Err(error) if is_retryable(outcome, &error) => error,
        answer => return answer,
    };
    let mut may_be_applied = first.may_have_been_applied();
    let retries = async {
        let mut backoff = Backoff::new(WORKER_PAUSE_MIN, WORKER_PAUSE_MAX);
        loop {
            tokio::time::sleep(backoff.next_pause()).await;
            match outcome.send(client, job).await {
                // An earlier attempt has ended the job.
                Err(error) if may_be_applied && error.kind() == ErrorKind::NotFound => {
                    return Ok(());
                }
                Err(error) if is_retryable(outcome, &error) => {
                    may_be_applied |= error.may_have_been_applied();
                }
                answer => return answer,
            }
        }
    };
    tokio::select! {
        answer = retries => answer,
        () = tokio::time::sleep(job_timeout) => Err(first),
        _ = stopped.wait_for(|is_stopped| *is_stopped) => Err(first),
    }
}

/// A completion or a BPMN error ends the job, so it cannot be applied twice. A failure can: it would hit the job's next
/// activation. So it is retried only when it certainly was not applied.
fn is_retryable(outcome: &JobOutcome, error: &Error) -> bool {
    let ends_job = matches!(outcome, JobOutcome::Complete { .. } | JobOutcome::Error { .. });
    matches!(error.kind(), ErrorKind::Exhausted | ErrorKind::Unavailable)
        && (ends_job || !error.may_have_been_applied())
}
