//! Blocking work off the async threads, and the bounds on concurrent searches and scans.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_env::simulation;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};
use tokio::time::Instant;

use crate::error::ViewError;
use crate::limits::{
    CORES_PER_SCAN, SCAN_PAUSE_FACTOR, SCAN_PAUSE_MAX, SCANS_MAX, SEARCH_QUEUE_TIMEOUT,
    SEARCHES_QUEUED_MAX, SEARCHES_RUNNING_MAX,
};

/// Runs work on a blocking thread. A simulation has only one thread.
pub(crate) async fn run<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ViewError> + Send + 'static,
) -> Result<T, ViewError> {
    if simulation::is_active() {
        return work();
    }
    tokio::task::spawn_blocking(work).await.unwrap_or(Err(ViewError::Closed))
}

/// Like [`run`], for work that stops when the future is dropped: its argument is dead from then on.
pub(crate) async fn run_cancellable<T: Send + 'static>(
    work: impl FnOnce(Weak<()>) -> Result<T, ViewError> + Send + 'static,
) -> Result<T, ViewError> {
    let alive = Arc::new(());
    let wanted = Arc::downgrade(&alive);
    run(move || work(wanted)).await
}

/// Runs work at a low priority, on a thread of its own, because a thread cannot raise its priority again. It blocks.
pub(crate) fn at_low_priority<T: Send>(work: impl FnOnce() -> T + Send) -> Result<T, ViewError> {
    if simulation::is_active() {
        return Ok(work());
    }
    std::thread::scope(|scope| {
        let thread =
            std::thread::Builder::new().name("skep-scan".to_owned()).spawn_scoped(scope, || {
                skep_env::give_way();
                work()
            });
        thread.map_err(|_| ViewError::Overloaded)?.join().map_err(|_| ViewError::Closed)
    })
}

/// Like [`run`], without waiting for the result.
pub(crate) fn spawn(work: impl FnOnce() + Send + 'static) {
    if simulation::is_active() {
        work();
    } else {
        tokio::task::spawn_blocking(work);
    }
}

/// Admission control for the searches of a node, first come first served.
pub(crate) struct SearchSlots {
    running: Arc<Semaphore>,
    queued: Semaphore,
    /// The number of searches that have asked for a slot.
    arrivals: AtomicU64,
}

impl SearchSlots {
    pub(crate) fn new() -> Self {
        let running = Arc::new(Semaphore::new(SEARCHES_RUNNING_MAX));
        Self { running, queued: Semaphore::new(SEARCHES_QUEUED_MAX), arrivals: AtomicU64::new(0) }
    }

    /// Awaits a slice of a scan. If searches have arrived meanwhile, it also returns a pause that has to precede the next
    /// slice, so that most of them run undisturbed.
    pub(crate) async fn throttle<T>(
        &self,
        slice: impl Future<Output = T>,
    ) -> (T, Option<Duration>) {
        let (started, arrivals) = (Instant::now(), self.arrivals.load(Ordering::Relaxed));
        let result = slice.await;
        let has_arrivals = self.arrivals.load(Ordering::Relaxed) != arrivals;
        (result, has_arrivals.then(|| SCAN_PAUSE_MAX.min(started.elapsed() * SCAN_PAUSE_FACTOR)))
    }

    /// Waits for a slot for one slice of a scan, which is admitted already.
    pub(crate) async fn acquire_unhurried(&self) -> Result<OwnedSemaphorePermit, ViewError> {
        self.running.clone().acquire_owned().await.map_err(|_| ViewError::Closed)
    }

    /// Waits for a slot. The search keeps it until it has stopped.
    pub(crate) async fn acquire(&self) -> Result<OwnedSemaphorePermit, ViewError> {
        self.arrivals.fetch_add(1, Ordering::Relaxed);
        let _queued = self.queued.try_acquire().map_err(|_| ViewError::Overloaded)?;
        let slot = tokio::time::timeout(SEARCH_QUEUE_TIMEOUT, self.running.clone().acquire_owned());
        slot.await.ok().and_then(Result::ok).ok_or(ViewError::Overloaded)
    }
}

/// Admission control for the scans of a node, which take turns.
pub(crate) struct ScanSlots {
    running: Arc<Semaphore>,
    admitted: Semaphore,
}

/// A scan in progress.
pub(crate) struct AdmittedScan<'a> {
    _permit: SemaphorePermit<'a>,
}

impl Drop for AdmittedScan<'_> {
    fn drop(&mut self) {
        metrics::gauge!("skep_view_scans").decrement(1);
    }
}

impl ScanSlots {
    pub(crate) fn new() -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let at_once = (cores / CORES_PER_SCAN).clamp(1, SEARCHES_RUNNING_MAX / 2);
        Self { running: Arc::new(Semaphore::new(at_once)), admitted: Semaphore::new(SCANS_MAX) }
    }

    pub(crate) fn admit(&self) -> Result<AdmittedScan<'_>, ViewError> {
        let permit = self.admitted.try_acquire().map_err(|_| ViewError::TooManyScans)?;
        metrics::gauge!("skep_view_scans").increment(1);
        Ok(AdmittedScan { _permit: permit })
    }

    /// Waits until a scan may run its next slice.
    pub(crate) async fn turn(&self) -> Result<OwnedSemaphorePermit, ViewError> {
        self.running.clone().acquire_owned().await.map_err(|_| ViewError::Closed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_scan_pauses_only_after_a_slice_in_which_a_search_arrived() {
        let slots = SearchSlots::new();
        for (slice_ms, has_search, pause_ms) in
            [(30, false, None), (30, true, Some(60)), (30, false, None), (60_000, true, Some(200))]
        {
            let slice = async {
                if has_search {
                    drop(slots.acquire().await);
                }
                tokio::time::sleep(Duration::from_millis(slice_ms)).await;
            };
            assert_eq!(slots.throttle(slice).await.1, pause_ms.map(Duration::from_millis));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn searches_queue_for_a_slot_and_are_rejected_beyond_the_queue() {
        let slots = Arc::new(SearchSlots::new());
        let mut running = Vec::new();
        for _ in 0..SEARCHES_RUNNING_MAX {
            running.push(slots.acquire().await.unwrap());
        }
        let mut queued = tokio::task::JoinSet::new();
        for _ in 0..SEARCHES_QUEUED_MAX {
            let slots = slots.clone();
            queued.spawn(async move { slots.acquire().await });
        }
        while slots.queued.available_permits() > 0 {
            tokio::task::yield_now().await;
        }
        assert!(matches!(slots.acquire().await, Err(ViewError::Overloaded)));
        running.pop();
        let admitted = queued.join_all().await.into_iter().flatten().count();
        assert_eq!(admitted, 1, "the others time out");
    }
}
