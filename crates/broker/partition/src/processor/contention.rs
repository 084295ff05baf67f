//! Detects that the machine's CPUs are saturated: the partition's thread waits for one longer than it runs.

use skep_env::Clock;

use crate::limits::CONTENTION_SAMPLE_US;

/// The last sample of the thread's scheduler statistics, and its result.
#[derive(Default)]
pub(super) struct CpuContention {
    sampled_at_us: u64,
    running_us: u64,
    waiting_us: u64,
    is_high: bool,
}

impl CpuContention {
    /// Whether contention was high between the last two samples. Takes a sample if one is due.
    pub(super) fn is_high(&mut self, clock: &dyn Clock, now_us: u64) -> bool {
        if now_us.saturating_sub(self.sampled_at_us) >= CONTENTION_SAMPLE_US {
            let (running_us, waiting_us) = (clock.thread_us(), clock.thread_wait_us());
            let is_high = waiting_us.saturating_sub(self.waiting_us)
                > running_us.saturating_sub(self.running_us);
            *self = Self { sampled_at_us: now_us, running_us, waiting_us, is_high };
        }
        self.is_high
    }
}
