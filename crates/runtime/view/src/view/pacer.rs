//! The rate limit of all history transfers that a node receives.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::TRANSFER_BYTES_PER_SECOND;

/// The time at which the bytes received so far are within the rate.
#[derive(Default)]
pub(crate) struct Pacer(Mutex<Option<Instant>>);

impl Pacer {
    /// Accounts for a chunk that was requested at `requested`, and waits until the next one may be.
    pub(crate) async fn pace(&self, requested: Instant, bytes: usize) {
        let cost = Duration::from_micros(bytes as u64 * 1_000_000 / TRANSFER_BYTES_PER_SECOND);
        let until = {
            let mut until = self.0.lock();
            let start = until.map_or(requested, |it| it.max(requested));
            *until.insert(start + cost)
        };
        tokio::time::sleep_until(until).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn concurrent_transfers_share_the_rate_and_a_slow_one_does_not_wait() {
        let (pacer, began) = (Pacer::default(), Instant::now());
        let second = usize::try_from(TRANSFER_BYTES_PER_SECOND).unwrap();
        tokio::join!(pacer.pace(began, second), pacer.pace(began, 2 * second));
        assert_eq!(began.elapsed().as_secs(), 3);
        let requested = Instant::now();
        tokio::time::advance(Duration::from_secs(2)).await;
        pacer.pace(requested, second).await;
        assert_eq!(began.elapsed().as_secs(), 5);
    }
}
