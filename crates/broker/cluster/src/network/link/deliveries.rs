//! Job deliveries on one link that are not acknowledged yet.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use skep_partition::ActivatedJobs;

/// The unacknowledged jobs by delivery id. They are yielded when the link closes.
#[derive(Default)]
pub(crate) struct Deliveries(Mutex<State>);

#[derive(Default)]
struct State {
    last: u64,
    unacknowledged: BTreeMap<u64, ActivatedJobs>,
    closed: bool,
}

impl Deliveries {
    /// Allocates a delivery id.
    pub(crate) fn number(&self) -> u64 {
        let mut state = self.0.lock();
        state.last += 1;
        state.last
    }

    /// Holds jobs until they are acknowledged. Returns them if the link is closed.
    pub(crate) fn keep(&self, delivery: u64, jobs: ActivatedJobs) -> Result<(), ActivatedJobs> {
        let mut state = self.0.lock();
        if state.closed {
            return Err(jobs);
        }
        state.unacknowledged.insert(delivery, jobs);
        Ok(())
    }

    /// Confirms a delivery if a worker has taken it, and yields its jobs otherwise.
    pub(crate) fn settle(&self, delivery: u64, taken: bool) {
        let jobs = self.0.lock().unacknowledged.remove(&delivery);
        match jobs {
            Some(jobs) if taken => drop(jobs.confirm()),
            // Dropped outside the lock, because yielding may send on other links.
            other => drop(other),
        }
    }

    /// Yields all unacknowledged jobs, and rejects new ones.
    pub(crate) fn close(&self) {
        let mut state = self.0.lock();
        state.closed = true;
        let unacknowledged = std::mem::take(&mut state.unacknowledged);
        drop(state);
        drop(unacknowledged);
    }
}
