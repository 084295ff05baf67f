//! The simulated network: connections between hosts, with faults per direction.
//!
//! It behaves as TCP does between machines: frames of a connection arrive in order, and a cut holds
//! them back until it is healed or the sender gives up. On top of that a link may be told to lose,
//! repeat and reorder single frames of living connections, which no TCP does: whoever builds on
//! frames must bear it. All that happens is planned on one agenda and carried out by one task.

mod connection;
mod endpoint;
mod link;
mod pipe;
#[cfg(test)]
mod tests;
mod wire;

pub use link::{Cut, Link};

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::life::Life;
use crate::seeds::Seeds;
use crate::trace::{Kind, Trace};
use endpoint::Endpoint;
use pipe::{Broken, Pipe};
use wire::{Dial, Side, Wire};

/// The network of a simulation. Clones are the same network.
#[derive(Clone)]
pub struct SimNetwork(Arc<Shared>);

pub(super) struct Shared {
    trace: Arc<Trace>,
    wire: Mutex<Wire>,
    /// The agenda has something earlier than before.
    earlier: Notify,
    traffic: Mutex<Traffic>,
    /// Who has dialled whom.
    dials: Mutex<BTreeSet<(u32, u32)>>,
}

/// What all hosts have sent since the simulation began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// Frames.
    pub frames: u64,
    /// Their bytes, without framing.
    pub bytes: u64,
}

/// How long data that the other side does not acknowledge keeps a connection alive; as TCP's user
/// timeout in production.
const UNACKNOWLEDGED_MAX: Duration = Duration::from_secs(3);

/// How long a connection may take; as in production.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// Bytes that a connection takes before its sender has to wait: buffers of both kernels.
const WINDOW_BYTES: usize = 4 * 1024 * 1024;

impl SimNetwork {
    pub(crate) fn new(seeds: Seeds, trace: Arc<Trace>) -> Self {
        let wire = Mutex::new(Wire::new(seeds, trace.clone()));
        Self(Arc::new(Shared {
            trace,
            wire,
            earlier: Notify::new(),
            traffic: Mutex::default(),
            dials: Mutex::default(),
        }))
    }

    /// Carries out the agenda, for as long as the simulation runs.
    pub(crate) async fn run(self) {
        loop {
            let now = Instant::now();
            let next = {
                let mut wire = self.0.wire.lock();
                let wakers = wire.carry_out(now);
                let next = wire.next();
                drop(wire);
                for waker in wakers {
                    waker.wake();
                }
                next
            };
            let earlier = self.0.earlier.notified();
            match next {
                None => earlier.await,
                Some(at) => {
                    tokio::select! {
                        biased;
                        () = earlier => {}
                        () = tokio::time::sleep_until(at) => {}
                    }
                }
            }
        }
    }

    /// The network as a life of a host sees it; `name` is what its addresses begin with.
    pub(crate) fn endpoint(&self, host: u32, name: &str, life: Arc<Life>) -> Endpoint {
        let mut wire = self.0.wire.lock();
        wire.hosts.insert(name.to_owned(), host);
        wire.begin(host, life.clone());
        drop(wire);
        Endpoint::new(self.clone(), host, name.to_owned(), life)
    }

    /// A life of a host has ended: its connections and listeners are gone, and its peers hear of it
    /// unless the power failed.
    pub(crate) fn end(&self, life: &Life) {
        let wakers = self.0.wire.lock().end(life);
        self.0.earlier.notify_one();
        wakers.into_iter().for_each(Waker::wake);
    }

    /// Cuts what goes from one host to another, until it is healed.
    pub fn cut(&self, from: u32, to: u32, how: Cut) {
        self.fault([1, u64::from(from), u64::from(to), how as u64]);
        self.0.wire.lock().link(from, to).cut = Some((how, Instant::now()));
    }

    /// Ends the cut from one host to another: what it held back is on its way.
    pub fn heal(&self, from: u32, to: u32) {
        self.fault([2, u64::from(from), u64::from(to), 0]);
        self.0.wire.lock().heal(from, to);
        self.0.earlier.notify_one();
    }

    /// Ends all cuts, and gives all links the quality of the default.
    pub fn heal_all(&self) {
        self.fault([3, 0, 0, 0]);
        self.0.wire.lock().heal_all();
        self.0.earlier.notify_one();
    }

    /// Changes the quality of the link from one host to another.
    pub fn set_link(&self, from: u32, to: u32, link: Link) {
        self.fault([4, u64::from(from), u64::from(to), link.latency_us.1]);
        self.0.wire.lock().link(from, to).quality = Some(link);
    }

    /// Changes the quality of all links that have none of their own.
    pub fn set_default(&self, link: Link) {
        self.fault([5, 0, 0, link.latency_us.1]);
        self.0.wire.lock().default = link;
    }

    /// Breaks all connections between two hosts, both ways.
    pub fn reset(&self, one: u32, other: u32) {
        self.fault([6, u64::from(one), u64::from(other), 0]);
        let wakers = self.0.wire.lock().reset(one, other);
        wakers.into_iter().for_each(Waker::wake);
    }

    /// The traffic so far.
    pub fn traffic(&self) -> Traffic {
        *self.0.traffic.lock()
    }

    /// How long a message from one host to another takes now; `None` when it does not arrive. For
    /// what goes between hosts without a connection: calls of clients.
    pub(crate) fn latency(&self, from: u32, to: u32) -> Option<Duration> {
        self.0.wire.lock().latency(from, to)
    }

    /// The pairs of hosts of which the first has dialled the second.
    pub(crate) fn dials(&self) -> BTreeSet<(u32, u32)> {
        self.0.dials.lock().clone()
    }

    /// The host that an address belongs to.
    fn host_of(&self, address: &str) -> Option<u32> {
        let name = address.rsplit_once(':').map_or(address, |(name, _)| name);
        self.0.wire.lock().hosts.get(name).copied()
    }

    fn dial(&self, from: u32, to: u32, address: &str) -> Dial {
        self.0.dials.lock().insert((from, to));
        self.0.wire.lock().dial(from, to, address)
    }

    fn send(&self, side: Side, frame: Bytes) {
        self.0.trace.add(Kind::Send, side.frame_event(&frame));
        let mut traffic = self.0.traffic.lock();
        *traffic =
            Traffic { frames: traffic.frames + 1, bytes: traffic.bytes + frame.len() as u64 };
        drop(traffic);
        self.change(|wire| wire.send(side, frame));
    }

    fn close(&self, side: Side) {
        let wakers = self.change(|wire| wire.close(side, Broken::Closed));
        wakers.into_iter().for_each(Waker::wake);
    }

    /// Changes the agenda, and wakes who carries it out when it begins earlier now.
    fn change<T>(&self, change: impl FnOnce(&mut Wire) -> T) -> T {
        let mut wire = self.0.wire.lock();
        let before = wire.next();
        let changed = change(&mut wire);
        if wire.next().is_some_and(|next| before.is_none_or(|before| next < before)) {
            self.0.earlier.notify_one();
        }
        changed
    }

    /// Polls the pipe in which an end sends.
    fn poll(
        &self,
        side: Side,
        poll: impl FnOnce(&mut Pipe) -> Poll<io::Result<()>>,
    ) -> Poll<io::Result<()>> {
        let not_connected = || Poll::Ready(Err(io::ErrorKind::NotConnected.into()));
        self.0.wire.lock().pipe(side).map_or_else(not_connected, poll)
    }

    fn fault(&self, numbers: [u64; 4]) {
        self.0.trace.add(Kind::Fault, numbers);
    }
}
