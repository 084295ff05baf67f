//! The queue in front of password hashing: bounded, fair between addresses, and slow for repeated failures.
//!
//! An attempt passes three FIFO lanes. In the lane of its username and address it waits out the backoff of earlier
//! failures. The lanes of its address and of its site then let one attempt at a time ask for the hashing thread, which
//! makes them take turns. Failures never delay another username, or the same username at another address.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::Mutex as AsyncMutex;
use tokio::time::Instant;

use super::digest::Digest;
use crate::limits::{
    LOGIN_BACKOFF_MAX, LOGIN_BACKOFF_MIN, LOGIN_FAILURES_FREE, LOGIN_FAILURES_KEPT,
    LOGIN_FAILURES_TRACKED_MAX, LOGINS_QUEUED_MAX, LOGINS_QUEUED_PER_ADDRESS_MAX,
    LOGINS_QUEUED_PER_SITE_MAX, LOGINS_QUEUED_PER_USER_MAX, LOGINS_QUEUED_SHARED_MAX,
};

/// An IPv4 address, or the /64 prefix of an IPv6 address, all of which one host can use.
type Network = Option<IpAddr>;

/// An IPv4 address, or the /48 prefix of an IPv6 address, all of which one customer can use.
type Site = Option<IpAddr>;

/// The digest of a username, and where the attempt comes from.
type Source = (Digest, Network);

pub(super) struct HashQueue(Arc<Mutex<State>>);

struct State {
    queued: usize,
    sites: Lanes<Site>,
    networks: Lanes<Network>,
    sources: Lanes<Source>,
    /// Consecutive failures, and the time of the last.
    failures: LruCache<Source, (u32, Instant)>,
}

/// A FIFO lock per key, with the number of its attempts.
struct Lanes<K>(HashMap<K, (usize, Arc<AsyncMutex<()>>)>);

impl<K: Eq + Hash> Lanes<K> {
    fn length(&self, key: &K) -> usize {
        self.0.get(key).map_or(0, |(length, _)| *length)
    }

    fn enter(&mut self, key: K) -> Arc<AsyncMutex<()>> {
        let (length, lock) = self.0.entry(key).or_default();
        *length += 1;
        lock.clone()
    }

    fn leave(&mut self, key: &K) {
        match self.0.get_mut(key) {
            Some((length, _)) if *length > 1 => *length -= 1,
            _ => drop(self.0.remove(key)),
        }
    }
}

impl HashQueue {
    pub(super) fn new() -> Self {
        Self(Arc::new(Mutex::new(State {
            queued: 0,
            sites: Lanes(HashMap::new()),
            networks: Lanes(HashMap::new()),
            sources: Lanes(HashMap::new()),
            failures: LruCache::sparse(LOGIN_FAILURES_TRACKED_MAX),
        })))
    }

    /// A place in the queue; `None` if the caller's share of it is full.
    pub(super) fn admit(&self, username: Digest, address: Option<IpAddr>) -> Option<Ticket> {
        let source = (username, address.map(|it| prefix(it, 64)));
        let site = address.map(|it| prefix(it, 48));
        let mut state = self.0.lock();
        let of_network = state.networks.length(&source.1);
        let limit = if of_network == 0 { LOGINS_QUEUED_MAX } else { LOGINS_QUEUED_SHARED_MAX };
        if state.queued >= limit
            || state.sites.length(&site) >= LOGINS_QUEUED_PER_SITE_MAX
            || of_network >= LOGINS_QUEUED_PER_ADDRESS_MAX
            || state.sources.length(&source) >= LOGINS_QUEUED_PER_USER_MAX
        {
            return None;
        }
        state.queued += 1;
        Some(Ticket {
            source_lane: state.sources.enter(source),
            network_lane: state.networks.enter(source.1),
            site_lane: state.sites.enter(site),
            source,
            site,
            state: self.0.clone(),
        })
    }
}

/// The first `bits` of an IPv6 address. An IPv4 address stays whole.
fn prefix(address: IpAddr, bits: u32) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & !(u128::MAX >> bits)).into(),
        address => address,
    }
}

/// A place in the queue.
pub(super) struct Ticket {
    state: Arc<Mutex<State>>,
    source: Source,
    site: Site,
    source_lane: Arc<AsyncMutex<()>>,
    network_lane: Arc<AsyncMutex<()>>,
    site_lane: Arc<AsyncMutex<()>>,
}

impl Ticket {
    /// Waits for this attempt's turn, runs `verify`, and counts a `false` as a failure.
    pub(super) async fn run<E>(
        self,
        verify: impl Future<Output = Result<bool, E>>,
    ) -> Result<bool, E> {
        let _source_turn = self.source_lane.lock().await;
        let last = self.state.lock().failures.get(&self.source).copied();
        let last = last.filter(|(_, at)| at.elapsed() < LOGIN_FAILURES_KEPT);
        if let Some((failures, at)) = last {
            tokio::time::sleep_until(at + backoff(failures)).await;
        }
        let _network_turn = self.network_lane.lock().await;
        let _site_turn = self.site_lane.lock().await;
        let is_right = verify.await?;
        if is_right {
            self.state.lock().failures.pop(&self.source);
        } else {
            let failures = last.map_or(1, |(failures, _)| failures.saturating_add(1));
            self.state.lock().failures.put(self.source, (failures, Instant::now()));
        }
        Ok(is_right)
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let mut state = self.state.lock();
        state.queued -= 1;
        state.sources.leave(&self.source);
        state.networks.leave(&self.source.1);
        state.sites.leave(&self.site);
    }
}

fn backoff(failures: u32) -> Duration {
    failures.checked_sub(LOGIN_FAILURES_FREE).map_or(Duration::ZERO, |doublings| {
        LOGIN_BACKOFF_MIN.saturating_mul(2_u32.saturating_pow(doublings)).min(LOGIN_BACKOFF_MAX)
    })
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    fn admit(queue: &HashQueue, user: u8, address: &str) -> Option<Ticket> {
        queue.admit([user; 32], Some(address.parse().unwrap()))
    }

    /// The wait of an attempt on the paused clock, in milliseconds.
    async fn wait(queue: &HashQueue, user: u8, address: &str, is_right: bool) -> u128 {
        let start = Instant::now();
        admit(queue, user, address).unwrap().run(async { Ok::<_, ()>(is_right) }).await.unwrap();
        start.elapsed().as_millis()
    }

    #[tokio::test(start_paused = true)]
    async fn failures_delay_only_their_username_at_their_address() {
        let queue = HashQueue::new();
        let mut waits = Vec::new();
        for _ in 0..8 {
            waits.push(wait(&queue, 1, "2001:db8::1", false).await);
        }
        assert_eq!(waits, [0, 0, 0, 250, 500, 1000, 2000, 2000]);
        assert_eq!(wait(&queue, 2, "2001:db8::1", true).await, 0);
        assert_eq!(wait(&queue, 1, "2001:db8:1::1", true).await, 0);
        assert_eq!(wait(&queue, 1, "2001:db8::2", true).await, 2000, "the same /64");
        assert_eq!(wait(&queue, 1, "2001:db8::1", true).await, 0, "a success resets the count");
    }

    #[tokio::test]
    async fn addresses_take_turns() {
        let (queue, order) = (HashQueue::new(), AsyncMutex::new(Vec::new()));
        let sources = (0..20).map(|user| (user, "192.0.2.1")).chain([(99, "192.0.2.2")]);
        let attempts = sources.map(|(user, address)| {
            let order = &order;
            admit(&queue, user, address).unwrap().run(async move {
                let mut order = order.lock().await;
                tokio::task::yield_now().await;
                order.push(user);
                Ok::<_, ()>(false)
            })
        });
        join_all(attempts).await;
        assert_eq!(order.into_inner()[..3], [0, 99, 1]);
    }

    #[test]
    fn the_networks_of_one_ipv6_site_have_one_share() {
        let queue = HashQueue::new();
        let networks = (0..LOGINS_QUEUED_MAX).map(|it| format!("2001:db8:1:{it:x}::1"));
        let tickets: Vec<_> = networks.filter_map(|address| admit(&queue, 0, &address)).collect();
        assert_eq!(tickets.len(), LOGINS_QUEUED_PER_SITE_MAX);
        assert!(admit(&queue, 0, "2001:db8:2::1").is_some());
        drop(tickets);
        assert!(queue.0.lock().sites.0.is_empty());
    }

    #[test]
    fn a_full_share_leaves_room_for_other_users_and_addresses() {
        let queue = HashQueue::new();
        let mut tickets: Vec<_> = std::iter::from_fn(|| admit(&queue, 0, "192.0.2.0")).collect();
        assert_eq!(tickets.len(), LOGINS_QUEUED_PER_USER_MAX);
        tickets.extend((1..=255).filter_map(|user| admit(&queue, user, "192.0.2.0")));
        assert_eq!(tickets.len(), LOGINS_QUEUED_PER_ADDRESS_MAX);
        for host in 1..100 {
            let address = format!("192.0.2.{host}");
            tickets.extend((0..=255).filter_map(|user| admit(&queue, user, &address)));
        }
        assert!(tickets.len() < LOGINS_QUEUED_SHARED_MAX + 100);
        assert!(admit(&queue, 0, "198.51.100.1").is_some());
        drop(tickets);
        let state = queue.0.lock();
        assert!(state.queued == 0 && state.networks.0.is_empty() && state.sources.0.is_empty());
    }
}
