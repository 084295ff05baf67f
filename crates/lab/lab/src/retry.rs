//! Retries with a timeout.

use std::time::{Duration, Instant};

use skep_terminal::failure::Failure;

/// The outcome of an attempt that did not fail for good.
pub(crate) enum Attempt<T> {
    Done(T),
    /// Try again, or after the timeout fail with this.
    Retry(Failure),
}

impl<T> Attempt<T> {
    /// Retries every failure but denied access.
    pub(crate) fn unless_denied(result: Result<T, Failure>) -> Result<Self, Failure> {
        match result {
            Ok(value) => Ok(Self::Done(value)),
            Err(failure) if failure.is_access_error() => Err(failure),
            Err(failure) => Ok(Self::Retry(failure)),
        }
    }
}

/// Repeats an attempt until it is done, returns an error, or times out. There is at least one attempt.
pub(crate) async fn retry<T>(
    timeout: Duration,
    interval: Duration,
    mut attempt: impl AsyncFnMut() -> Result<Attempt<T>, Failure>,
) -> Result<T, Failure> {
    let began = Instant::now();
    loop {
        match attempt().await? {
            Attempt::Done(value) => return Ok(value),
            Attempt::Retry(failure) if began.elapsed() > timeout => return Err(failure),
            Attempt::Retry(_) => tokio::time::sleep(interval).await,
        }
    }
}
