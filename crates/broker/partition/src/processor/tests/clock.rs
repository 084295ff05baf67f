//! A clock on tokio's virtual time, so that the load of the machine does not reach a test.

use std::sync::atomic::{AtomicBool, Ordering};

use skep_env::Clock;
use tokio::time::Instant;

#[derive(Debug)]
pub(super) struct VirtualClock {
    start: Instant,
    is_saturated: AtomicBool,
}

impl VirtualClock {
    pub(super) fn new() -> Self {
        Self { start: Instant::now(), is_saturated: AtomicBool::new(false) }
    }

    /// Whether threads report that they wait for a CPU twice as long as they run.
    pub(super) fn set_saturated(&self, is_saturated: bool) {
        self.is_saturated.store(is_saturated, Ordering::Relaxed);
    }
}

impl Clock for VirtualClock {
    fn now_ms(&self) -> i64 {
        1_700_000_000_000
    }

    fn monotonic_us(&self) -> u64 {
        self.start.elapsed().as_micros().try_into().unwrap()
    }

    fn thread_wait_us(&self) -> u64 {
        if self.is_saturated.load(Ordering::Relaxed) { 2 * self.thread_us() } else { 0 }
    }
}
