//! Connection limits per port, and eviction of idle connections.
//!
//! Every connection takes a file descriptor, and the log needs some too, so each port gets a share
//! of the process's limit. The management port has its own, so operators get through when the
//! others are full. At the limit, the connection that has been idle longest is evicted. One that
//! has served requests counts as younger, because it is probably pooled. If all are busy, the new
//! one gets an error.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::time::Duration;

use futures::task::AtomicWaker;
use parking_lot::Mutex;
use skep_env::descriptors::OpenFiles;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::limits::{
    CONNECTIONS_MAX, MANAGEMENT_CONNECTIONS_MAX, POOLED_BONUS, SHARED_WRITE_REQUESTS_MIN,
};
use crate::service::authentication::RecentToken;

/// The connections that each port may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Shares {
    pub(super) management: usize,
    /// Of gRPC, and the same of REST.
    pub(super) clients: usize,
}

impl Shares {
    /// Of what may still be opened a quarter stays for files and for other nodes.
    pub(super) fn of(files: OpenFiles) -> Self {
        let connections = files.left() / 4 * 3;
        let management = (connections / 8).clamp(2, MANAGEMENT_CONNECTIONS_MAX);
        let clients = connections.saturating_sub(management) / 2;
        Self { management, clients: clients.clamp(2, CONNECTIONS_MAX) }
    }
}

/// The open connections of a port.
#[derive(Clone)]
pub(super) struct Connections {
    open: Arc<Mutex<Open>>,
    max: usize,
    start: Instant,
}

#[derive(Default)]
struct Open {
    next: u64,
    connections: BTreeMap<u64, Arc<Connection>>,
}

/// The shared state of one connection.
pub(super) struct Connection {
    start: Instant,
    requests: AtomicU32,
    had_requests: AtomicBool,
    /// Since when it has no request, milliseconds from `start`.
    idle_since_ms: AtomicU64,
    leave: CancellationToken,
    /// A response has ended while many requests were in flight.
    expects_responses: AtomicBool,
    /// The future of [`Connection::poll_when_woken`] has to be polled, by this task.
    is_woken: AtomicBool,
    task: AtomicWaker,
    /// It exceeds the limit and only gets an error response.
    pub(super) is_over_limit: bool,
    /// The client may still be sending what nobody reads.
    pub(super) has_unread: AtomicBool,
    pub(super) recent_token: RecentToken,
}

/// A connection's slot, released on drop.
pub(super) struct Slot {
    open: Arc<Mutex<Open>>,
    number: u64,
    pub(super) connection: Arc<Connection>,
}

impl Connections {
    pub(super) fn new(max: usize) -> Self {
        Self { open: Arc::default(), max, start: Instant::now() }
    }

    /// A slot for a new connection; `None` if there is not even one for an error response.
    pub(super) fn admit(&self) -> Option<Slot> {
        let mut open = self.open.lock();
        // Evictions and error responses take a moment. A burst in that time evicts nobody else.
        if open.connections.len() >= self.max + (self.max / 4).max(1) {
            return None;
        }
        let staying = open.connections.values().filter(|it| it.stays()).count();
        let is_over_limit = staying >= self.max && !open.make_room();
        let connection = Arc::new(Connection::new(self.start, is_over_limit));
        let number = open.next;
        open.next += 1;
        open.connections.insert(number, connection.clone());
        Some(Slot { open: self.open.clone(), number, connection })
    }

    /// Ends the connection that was idle for longest.
    pub(super) fn make_room(&self) -> bool {
        self.open.lock().make_room()
    }
}

impl Open {
    fn make_room(&self) -> bool {
        let idle = self.connections.values().filter_map(|it| Some((it.idle_rank()?, it)));
        let Some((_, oldest)) = idle.min_by_key(|(rank, _)| *rank) else { return false };
        oldest.leave.cancel();
        true
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.open.lock().connections.remove(&self.number);
    }
}

impl Connection {
    fn new(start: Instant, is_over_limit: bool) -> Self {
        let connection = Self {
            start,
            requests: AtomicU32::new(0),
            had_requests: AtomicBool::new(false),
            idle_since_ms: AtomicU64::new(0),
            leave: CancellationToken::new(),
            expects_responses: AtomicBool::new(false),
            is_woken: AtomicBool::new(true),
            task: AtomicWaker::new(),
            is_over_limit,
            has_unread: AtomicBool::new(false),
            recent_token: RecentToken::default(),
        };
        connection.is_idle_from_now_on();
        connection
    }

    fn is_idle_from_now_on(&self) {
        let since_ms = u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.idle_since_ms.store(since_ms, Ordering::Relaxed);
    }

    /// Marks a request as in flight until the guard is dropped.
    pub(super) fn begin(self: &Arc<Self>) -> Busy {
        self.requests.fetch_add(1, Ordering::AcqRel);
        self.had_requests.store(true, Ordering::Relaxed);
        Busy(self.clone())
    }

    pub(super) fn is_busy(&self) -> bool {
        self.requests.load(Ordering::Acquire) > 0
    }

    pub(super) fn had_requests(&self) -> bool {
        self.had_requests.load(Ordering::Relaxed)
    }

    /// Whether it has its place for as long as it likes.
    fn stays(&self) -> bool {
        !self.is_over_limit && !self.leave.is_cancelled()
    }

    /// The eviction rank, lowest first; `None` while it is busy or already evicted.
    fn idle_rank(&self) -> Option<u64> {
        if self.is_busy() || !self.stays() {
            return None;
        }
        let bonus = if self.had_requests() { POOLED_BONUS.as_millis() as u64 } else { 0 };
        Some(self.idle_since_ms.load(Ordering::Relaxed) + bonus)
    }

    /// Whether a response has ended since the last call, and more are likely to follow at once.
    pub(super) fn take_expects_responses(&self) -> bool {
        self.expects_responses.swap(false, Ordering::Relaxed)
    }

    /// Polls `future` only when it was woken itself, and not for every request. The flag for that is in memory that each
    /// request touches anyway, so a connection can have only one such future.
    pub(super) async fn poll_when_woken(self: &Arc<Self>, future: impl Future<Output = ()>) {
        let (mut future, waker) = (Box::pin(future), Waker::from(self.clone()));
        poll_fn(|context| {
            self.task.register(context.waker());
            if self.is_woken.swap(false, Ordering::AcqRel) {
                future.as_mut().poll(&mut Context::from_waker(&waker))
            } else {
                Poll::Pending
            }
        })
        .await;
    }

    /// Resolves when the connection is evicted.
    pub(super) async fn evicted(&self) {
        self.leave.cancelled().await;
    }

    /// Resolves when it was without a request for `patience`, or for `first` when it never had one.
    pub(super) async fn is_idle_for(&self, first: Duration, timeout: Duration) {
        loop {
            let timeout = if self.had_requests() { timeout } else { first };
            let since = Duration::from_millis(self.idle_since_ms.load(Ordering::Relaxed));
            let due = self.start + since + timeout;
            if Instant::now() < due {
                tokio::time::sleep_until(due).await;
            } else if self.is_busy() {
                tokio::time::sleep(timeout).await;
            } else {
                return;
            }
        }
    }
}

impl Wake for Connection {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Release);
        self.task.wake();
    }
}

/// The guard of an in-flight request.
pub(super) struct Busy(Arc<Connection>);

impl Drop for Busy {
    fn drop(&mut self) {
        self.0.is_idle_from_now_on();
        if self.0.requests.fetch_sub(1, Ordering::AcqRel) >= SHARED_WRITE_REQUESTS_MIN {
            self.0.expects_responses.store(true, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_port_has_a_share_and_files_have_the_rest() {
        for (limit, open) in [(64, 33), (256, 40), (1_024, 40), (524_288, 60)] {
            let files = OpenFiles { limit, open };
            let Shares { management, clients } = Shares::of(files);
            assert!(management >= 2 && clients >= 8, "{limit}");
            // Also with those that leave or are turned away.
            assert!((management + 2 * clients) * 5 / 4 < files.left(), "{limit}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_one_that_was_idle_for_longest_goes_first() {
        let connections = Connections::new(3);
        let second = Duration::from_secs(1);
        let mut places = Vec::new();
        for _ in 0..3 {
            places.push(connections.admit().unwrap());
            tokio::time::advance(second).await;
        }
        // The oldest has served, the second is busy.
        drop(places[0].connection.begin());
        let _busy = places[1].connection.begin();
        let newcomer = connections.admit().unwrap();
        assert!(!newcomer.connection.is_over_limit);
        assert!(places[2].connection.leave.is_cancelled());
        assert!(!places[0].connection.leave.is_cancelled());
    }

    #[tokio::test]
    async fn a_crowd_that_asks_nothing_pushes_nobody_out_who_did() {
        let connections = Connections::new(4);
        let client = connections.admit().unwrap();
        drop(client.connection.begin());
        let crowd: Vec<_> = (0..100).filter_map(|_| connections.admit()).collect();
        assert_eq!(crowd.len(), 4, "one of them waits for the place of another one");
        assert!(client.connection.stays());
    }

    #[tokio::test]
    async fn when_all_are_busy_the_newcomer_hears_so() {
        let connections = Connections::new(2);
        let places = [(); 2].map(|()| connections.admit().unwrap());
        let busy = places.each_ref().map(|slot| slot.connection.begin());
        let told = connections.admit().unwrap();
        assert!(told.connection.is_over_limit);
        drop((busy, told));
        assert!(!connections.admit().unwrap().connection.is_over_limit);
    }

    #[tokio::test]
    async fn a_future_is_polled_again_only_after_its_own_wake_up() {
        let connection = Connections::new(1).admit().unwrap().connection.clone();
        let (mut evicted, polls) = (Box::pin(connection.evicted()), AtomicU32::new(0));
        let counted = poll_fn(|context| {
            polls.fetch_add(1, Ordering::Relaxed);
            evicted.as_mut().poll(context)
        });
        let mut end = Box::pin(connection.poll_when_woken(counted));
        for _ in 0..3 {
            assert!(end.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
        assert_eq!(polls.load(Ordering::Relaxed), 1);
        connection.leave.cancel();
        end.await;
    }

    #[tokio::test]
    async fn only_a_crowded_connection_expects_more_responses() {
        let connection = Connections::new(1).admit().unwrap().connection.clone();
        let mut busy: Vec<_> = (0..SHARED_WRITE_REQUESTS_MIN).map(|_| connection.begin()).collect();
        busy.pop();
        assert!(connection.take_expects_responses());
        busy.clear();
        assert!(!connection.take_expects_responses());
    }

    #[tokio::test(start_paused = true)]
    async fn idleness_begins_anew_after_each_request() {
        let connection = Connections::new(1).admit().unwrap().connection.clone();
        let (first, timeout) = (Duration::from_secs(5), Duration::from_secs(60));
        let start = Instant::now();
        connection.is_idle_for(first, timeout).await;
        assert_eq!(start.elapsed().as_secs(), 5);
        drop(connection.begin());
        let start = Instant::now();
        connection.is_idle_for(first, timeout).await;
        assert_eq!(start.elapsed().as_secs(), 60);
    }
}
