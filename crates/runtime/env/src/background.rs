//! Keeps background work from delaying requests, at the CPU and at the disk.

use std::time::Duration;

use tokio::time::Instant;

use crate::{platform, simulation};

/// Fewest bytes between two syncs: about a millisecond of an SSD, also when they are scattered.
const SYNC_BYTES_MIN: usize = 256 * 1024;

/// Most bytes between two syncs.
const SYNC_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The write rate that syncs should permit, in bytes per microsecond: a disk with slow flushes gets fewer.
const BYTES_PER_US: u128 = 100;

/// Lowers the scheduling priority of the calling thread, unless it is the only one of a simulation.
pub fn give_way() {
    if !simulation::is_active() {
        platform::lower_priority();
    }
}

/// Syncs a large write in small steps. A flush of the journal waits at the disk behind all that another file syncs at once.
#[derive(Clone, Copy, Debug, Default)]
pub struct IncrementalSync {
    unsynced_bytes: usize,
    last_sync: Duration,
}

impl IncrementalSync {
    /// Counts written bytes, and calls `sync` when a step is full.
    ///
    /// # Errors
    /// Those of `sync`. They must fail the write: the system reports a lost page only once.
    pub fn wrote<E>(
        &mut self,
        bytes: usize,
        sync: impl FnOnce() -> Result<(), E>,
    ) -> Result<(), E> {
        self.unsynced_bytes += bytes;
        let step = usize::try_from(self.last_sync.as_micros() * BYTES_PER_US).unwrap_or(usize::MAX);
        if self.unsynced_bytes >= step.clamp(SYNC_BYTES_MIN, SYNC_BYTES_MAX) {
            let started = Instant::now();
            sync()?;
            *self = Self { unsynced_bytes: 0, last_sync: started.elapsed() };
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slower_disk_syncs_larger_steps_and_its_error_fails_the_write() {
        for (ms, step) in [(1, SYNC_BYTES_MIN), (20, 2_000_000), (5_000, SYNC_BYTES_MAX)] {
            let mut file =
                IncrementalSync { unsynced_bytes: 0, last_sync: Duration::from_millis(ms) };
            assert_eq!([step - 1, 1].map(|bytes| file.wrote(bytes, || Err(()))), [Ok(()), Err(())]);
        }
    }
}
