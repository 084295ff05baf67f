//! Name resolution for connections between nodes: the system's resolver behind a cache.
//!
//! `getaddrinfo` blocks for as long as the name servers take, and cannot be cancelled. Each lookup therefore has a
//! detached thread, which neither a caller's timeout nor a shutdown waits for, and a name has one lookup at a time.
//! A resolver crate would bypass NSS, and with it the names that only the system knows.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use crate::task::spawn_thread;

/// How long a result is used without a new lookup, failures included. `getaddrinfo` reports no TTL, and names are
/// resolved only while a peer is disconnected, when its address is likely to change.
const RESULT_TTL: Duration = Duration::from_secs(1);

/// How long a caller waits for a refresh before it takes the known addresses: a healthy name server is faster.
const REFRESH_WAIT: Duration = Duration::from_millis(100);

/// How long a caller waits for a name without known addresses. The lookup continues, and serves the next caller.
const LOOKUP_WAIT: Duration = Duration::from_secs(10);

/// Cached names beyond which idle ones are dropped: several for each broker of the largest cluster.
const NAMES_MAX: usize = 1_024;

/// The socket addresses of `host:port`.
///
/// # Errors
/// `NotFound` when the name does not resolve, `TimedOut` when the lookup is still running.
pub async fn resolve(address: &str) -> io::Result<Vec<SocketAddr>> {
    static SYSTEM: LazyLock<Resolver> =
        LazyLock::new(|| Resolver::new(|address| Ok(address.to_socket_addrs()?.collect())));
    SYSTEM.resolve(address).await
}

/// The host of `host:port`, if it is a name whose address can change: no IP address, and not `localhost`.
#[must_use]
pub fn host_name(address: &str) -> Option<&str> {
    let (host, _) = address.rsplit_once(':')?;
    let is_fixed = address.parse::<SocketAddr>().is_ok() || host.eq_ignore_ascii_case("localhost");
    (!is_fixed).then_some(host)
}

type Lookup = dyn Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync;

struct Resolver {
    lookup: Arc<Lookup>,
    names: Mutex<BTreeMap<String, watch::Sender<Entry>>>,
}

#[derive(Default)]
struct Entry {
    addresses: Vec<SocketAddr>,
    /// The cause of the last failure.
    error: String,
    /// When the last lookup started.
    started: Option<Instant>,
    is_running: bool,
}

impl Entry {
    fn finish(&mut self, result: io::Result<Vec<SocketAddr>>) {
        self.is_running = false;
        match result {
            Ok(addresses) => self.addresses = addresses,
            Err(error) => {
                // An outage of the name servers must not keep a cluster apart.
                if !is_temporary(&error) {
                    self.addresses.clear();
                }
                self.error = error.to_string();
            }
        }
    }
}

/// The standard library reports `EAI_AGAIN` only as text: that of glibc and macOS, or that of musl.
fn is_temporary(error: &io::Error) -> bool {
    let text = error.to_string();
    error.raw_os_error().is_some()
        || text.contains("Temporary failure")
        || text.contains("Try again")
}

impl Resolver {
    fn new(lookup: impl Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync + 'static) -> Self {
        Self { lookup: Arc::new(lookup), names: Mutex::default() }
    }

    async fn resolve(&self, address: &str) -> io::Result<Vec<SocketAddr>> {
        if let Ok(literal) = address.parse() {
            return Ok(vec![literal]);
        }
        let mut entry = self.refresh(address);
        let wait = if entry.borrow().addresses.is_empty() { LOOKUP_WAIT } else { REFRESH_WAIT };
        let _ = timeout(wait, entry.wait_for(|entry| !entry.is_running)).await.map(drop);
        let Entry { addresses, error, is_running, .. } = &*entry.borrow();
        if !addresses.is_empty() {
            return Ok(addresses.clone());
        }
        Err(if *is_running {
            io::Error::new(io::ErrorKind::TimedOut, "the name server has not responded")
        } else {
            io::Error::new(io::ErrorKind::NotFound, error.clone())
        })
    }

    /// Starts a lookup, unless one is running or the last is recent.
    fn refresh(&self, address: &str) -> watch::Receiver<Entry> {
        let mut names = self.names.lock();
        if names.len() >= NAMES_MAX {
            names.retain(|_, entry| entry.borrow().is_running);
        }
        let entry = names.entry(address.to_owned()).or_default().clone();
        drop(names);
        let is_due = entry.send_if_modified(|entry| {
            let is_due =
                !entry.is_running && entry.started.is_none_or(|at| at.elapsed() >= RESULT_TTL);
            if is_due {
                (entry.is_running, entry.started) = (true, Some(Instant::now()));
            }
            is_due
        });
        if is_due {
            let (lookup, address, updated) =
                (self.lookup.clone(), address.to_owned(), entry.clone());
            let run = move || {
                let result = lookup(&address);
                updated.send_modify(|entry| entry.finish(result));
            };
            if let Err(error) = spawn_thread("skep-dns", run) {
                entry.send_modify(|entry| entry.finish(Err(error)));
            }
        }
        entry.subscribe()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{SyncSender, sync_channel};

    use super::*;

    const NAME: &str = "skep-0.test:1";

    /// A resolver whose lookups block until the test sends their result.
    struct Scripted {
        resolver: Resolver,
        results: SyncSender<io::Result<Vec<SocketAddr>>>,
    }

    fn at(host: u8) -> Vec<SocketAddr> {
        vec![([127, 0, 0, host], 1).into()]
    }

    impl Scripted {
        fn new() -> Self {
            let (results, received) = sync_channel(0);
            let received = Mutex::new(received);
            let lookup = move |_: &str| received.lock().recv().map_err(io::Error::other)?;
            Self { resolver: Resolver::new(lookup), results }
        }

        async fn resolve(&self) -> Result<Vec<SocketAddr>, io::ErrorKind> {
            self.resolver.resolve(NAME).await.map_err(|error| error.kind())
        }

        /// Ends the running lookup.
        async fn respond(&self, result: io::Result<Vec<SocketAddr>>) {
            let mut entry = self.resolver.names.lock()[NAME].subscribe();
            self.results.send(result).unwrap();
            entry.wait_for(|entry| !entry.is_running).await.unwrap();
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_lookup_is_shared_and_outlives_its_callers() {
        let dns = Scripted::new();
        for _ in 0..3 {
            assert_eq!(dns.resolve().await, Err(io::ErrorKind::TimedOut));
        }
        assert_eq!(Arc::strong_count(&dns.resolver.lookup), 2, "one lookup is running");
        assert_eq!(dns.resolver.resolve("127.0.0.9:1").await.unwrap(), at(9));
        dns.respond(Ok(at(1))).await;
        assert_eq!(dns.resolve().await, Ok(at(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn addresses_are_refreshed_and_survive_an_outage_but_not_their_removal() {
        let dns = Scripted::new();
        let failure = |text: &str| Err(io::Error::other(text.to_owned()));
        let mut known = Err(io::ErrorKind::TimedOut);
        for (result, expected) in [
            (Ok(at(1)), Ok(at(1))),
            (Ok(at(2)), Ok(at(2))),
            (failure("Temporary failure in name resolution"), Ok(at(2))),
            (failure("Name or service not known"), Err(io::ErrorKind::TimedOut)),
        ] {
            tokio::time::advance(RESULT_TTL).await;
            assert_eq!(dns.resolve().await, known, "during the lookup");
            dns.respond(result).await;
            known = expected;
        }
        assert_eq!(dns.resolve().await, Err(io::ErrorKind::NotFound), "the failure is cached");
    }

    #[test]
    fn only_names_can_change_their_address() {
        assert_eq!(host_name(NAME), Some("skep-0.test"));
        for fixed in ["10.0.0.1:1", "[::1]:1", "LocalHost:1", ""] {
            assert_eq!(host_name(fixed), None, "{fixed}");
        }
    }
}
