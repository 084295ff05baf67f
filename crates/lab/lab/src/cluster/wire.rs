//! A delaying relay between two namespaces: reads packets from a TUN device in one, holds them, and writes them to a
//! TUN device in the other.
//!
//! `netem` does the same, but many VM kernels lack it; this needs only `/dev/net/tun`. Each direction is one process,
//! `skep cluster wire`. Its devices and their routes disappear when it exits.

use std::fs::File;
use std::io::{self, Read, Write};
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::time::{Duration, Instant};

use clap::Args;
use skep_env::task::spawn_thread;
use skep_env::tunnel::open_tunnel;
use skep_terminal::duration;
use skep_terminal::failure::Failure;

use super::network;

/// Queued packets: more than a gigabit link carries in one second at usual packet sizes. Excess packets are dropped.
const PACKETS_MAX: usize = 65_536;

/// Largest IP packet plus the device's header, bytes.
const PACKET_BYTES_MAX: usize = 65_536 + 64;

/// Length of the device's queue in the kernel, packets.
const DEVICE_QUEUE: &str = "10000";

/// How long a relay outlives its fault's TTL, so that the guard normally ends it first.
const ENDED_BY_OTHERS: Duration = Duration::from_secs(10);

/// The effect of a relay on packets.
#[derive(Debug, Clone, Copy, PartialEq, Args)]
pub struct WireSettings {
    /// Added latency
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub delay: Duration,

    /// Packet loss, 0 to 1
    #[arg(long, value_name = "SHARE", default_value_t = 0.0)]
    pub loss: f64,

    /// Random seed of the packet loss
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    pub seed: u64,
}

/// Relays packets until the process is killed.
pub fn run(
    from: &str,
    to: &str,
    device: &str,
    settings: WireSettings,
    ttl: Option<Duration>,
) -> Result<(), Failure> {
    let open = |namespace: &str| -> Result<File, Failure> {
        let opened = open_tunnel(&network::namespace_file(namespace), device).map_err(|error| {
            Failure::Local(format!("cannot create the device {device} in {namespace}: {error}"))
        })?;
        network::ip(&["-n", namespace, "link", "set", device, "up", "txqueuelen", DEVICE_QUEUE])?;
        Ok(opened)
    };
    let (near, far) = (open(from)?, open(to)?);
    let (sender, receiver) = sync_channel(PACKETS_MAX);
    let no_thread = |error| Failure::Local(format!("cannot start a thread: {error}"));
    let reader =
        spawn_thread("skep-wire", move || take(near, &sender, settings)).map_err(no_thread)?;
    if let Some(ttl) = ttl {
        // If nothing else ends this process, its exit removes its devices and the routes through them.
        let exit = move || {
            std::thread::sleep(ttl.saturating_add(ENDED_BY_OTHERS));
            std::process::exit(0);
        };
        spawn_thread("skep-wire-end", exit).map_err(no_thread)?;
    }
    give(far, &receiver);
    match reader.join() {
        Ok(Err(error)) => Err(Failure::Local(format!("the delay relay failed: {error}"))),
        _ => Ok(()),
    }
}

/// A packet and its release time.
type Held = (Instant, Vec<u8>);

fn take(mut near: File, wire: &SyncSender<Held>, settings: WireSettings) -> io::Result<()> {
    let mut losses = Losses::new(settings);
    let mut packet = vec![0; PACKET_BYTES_MAX];
    loop {
        let length = near.read(&mut packet)?;
        let due = Instant::now() + settings.delay;
        if losses.next() {
            continue;
        }
        let held = packet.get(..length).unwrap_or_default().to_vec();
        if let Err(TrySendError::Disconnected(_)) = wire.try_send((due, held)) {
            return Ok(());
        }
    }
}

fn give(mut far: File, wire: &Receiver<Held>) {
    for (due, packet) in wire {
        std::thread::sleep(due.saturating_duration_since(Instant::now()));
        // A packet that the receiver does not accept is dropped, as on a real link.
        let _ = far.write_all(&packet);
    }
}

/// Decides which packets are lost: splitmix64, the same for the same seed.
struct Losses {
    state: u64,
    below: u64,
}

impl Losses {
    fn new(settings: WireSettings) -> Self {
        // The share scaled to u64::MAX; a share of one drops all but one packet in 2^64.
        Self {
            state: settings.seed,
            below: (settings.loss.clamp(0.0, 1.0) * u64::MAX as f64) as u64,
        }
    }

    fn next(&mut self) -> bool {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.state;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) < self.below
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_have_their_share_and_their_seed() {
        let lost = |loss, seed| {
            let settings = WireSettings { delay: Duration::ZERO, loss, seed };
            let mut losses = Losses::new(settings);
            (0..10_000).map(|_| losses.next()).collect::<Vec<_>>()
        };
        let count = |losses: &[bool]| losses.iter().filter(|lost| **lost).count();
        assert_eq!(count(&lost(0.0, 1)), 0);
        assert_eq!(count(&lost(1.0, 1)), 10_000);
        let tenth = lost(0.1, 1);
        assert!((900..1_100).contains(&count(&tenth)), "{}", count(&tenth));
        assert_eq!(tenth, lost(0.1, 1));
        assert_ne!(tenth, lost(0.1, 2));
    }
}
