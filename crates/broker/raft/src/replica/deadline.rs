//! openraft's timeouts, with an exemption for requests that bring their own.
//!
//! openraft abandons a vote request after `election_timeout_min`, which has no setting of its own. A voter whose flush
//! takes longer would never be heard. It abandons a heartbeat after the heartbeat interval, which an overloaded node misses.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll};

use futures::{Stream, StreamExt, stream};
use tokio::time::Sleep;

thread_local! {
    /// The future that was just polled is exempt from the [`Deadline`] around it.
    static IS_EXEMPT: Cell<bool> = const { Cell::new(false) };
}

/// Runs a future that has its own timeout; the enclosing [`Deadline`] does not expire meanwhile.
pub(crate) async fn exempt<F: Future>(future: F) -> F::Output {
    let mut future = pin!(future);
    poll_fn(|context| {
        let polled = future.as_mut().poll(context);
        IS_EXEMPT.set(true);
        polled
    })
    .await
}

/// Like [`exempt`], for a stream of responses, and only while a condition holds.
pub(crate) fn exempt_while<S: Stream + Unpin>(
    mut responses: S,
    is_exempt: impl Fn() -> bool,
) -> impl Stream<Item = S::Item> {
    stream::poll_fn(move |context| {
        let polled = responses.poll_next_unpin(context);
        IS_EXEMPT.set(polled.is_pending() && is_exempt());
        polled
    })
}

/// A [`Deadline`] has expired.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("timed out")]
pub(crate) struct Expired;

/// A future with a timeout.
pub(crate) struct Deadline<F> {
    future: Pin<Box<F>>,
    timer: Pin<Box<Sleep>>,
}

impl<F> Deadline<F> {
    pub(crate) fn new(timer: Sleep, future: F) -> Self {
        Self { future: Box::pin(future), timer: Box::pin(timer) }
    }
}

impl<F: Future> Future for Deadline<F> {
    type Output = Result<F::Output, Expired>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        IS_EXEMPT.set(false);
        let polled = self.future.as_mut().poll(context);
        if IS_EXEMPT.take() || polled.is_ready() {
            return polled.map(Ok);
        }
        self.timer.as_mut().poll(context).map(|()| Err(Expired))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_an_exempt_future_outlives_its_deadline() {
        let (short, long) = (Duration::from_secs(1), Duration::from_secs(2));
        let exempted = Deadline::new(sleep(short), exempt(sleep(long)));
        let ordinary = Deadline::new(sleep(short), sleep(long));
        assert_eq!(tokio::join!(exempted, ordinary), (Ok(()), Err(Expired)));
    }
}
