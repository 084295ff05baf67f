//! Network faults between two nodes, one direction each.
//!
//! A block is a route on the sending node that drops all packets to the other node, including responses to that node's
//! requests. A delay is a route through a [relay](super::wire). Each fault is verified after it is injected and after
//! it is healed, because an experiment proves nothing if its fault had no effect. Each fault also expires: a [guard]
//! process heals it when its TTL ends, even if the command that injected it was killed.

pub mod guard;
mod pair;
pub mod probe;

use std::path::Path;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use skep_env::process::Signal;
use skep_terminal::failure::Failure;

use super::faults::millis;
use super::launch;
use super::layout::NetworkPlace;
use super::network::{INTERFACE, ip_json};
use super::state::{ClusterState, Process};
use super::wire::WireSettings;
use pair::Pair;

/// Timeout for a fault or a signal to take effect. Generous, because a busy machine takes seconds to end a process.
const EFFECT_MAX: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The log of the relay processes, in the cluster's folder.
pub(super) const WIRE_LOG: &str = "wires.log";

/// A network fault, as stored in `cluster.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Fault {
    /// The sending node.
    pub from: String,
    /// The receiving node.
    pub to: String,
    /// When it expires, in milliseconds since boot.
    #[serde(default)]
    pub expires_up_ms: Option<u64>,
    /// The effect on the packets.
    #[serde(flatten)]
    pub kind: FaultKind,
}

/// The effect of a fault on one direction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "kebab-case", rename_all_fields = "camelCase")]
pub enum FaultKind {
    /// All packets are dropped.
    Block,
    /// Packets are delayed, and some are dropped.
    Delay {
        /// The delay, milliseconds.
        delay_ms: u64,
        /// Lost packets out of a thousand.
        loss_per_mille: u16,
        /// The process that holds the packets.
        process: Option<Process>,
        /// Its device in both namespaces.
        device: String,
    },
}

impl Fault {
    /// Its id. A direction has at most one fault at a time.
    pub fn id(&self) -> String {
        format!("net-{}-{}", self.from, self.to)
    }

    /// The name of its kind.
    pub fn name(&self) -> &'static str {
        match self.kind {
            FaultKind::Block => "block",
            FaultKind::Delay { .. } => "delay",
        }
    }

    /// Its remaining TTL.
    pub fn remaining_ms(&self) -> Option<u64> {
        self.expires_up_ms.map(|expires| expires.saturating_sub(guard::up_ms()))
    }

    /// The display text.
    pub fn text(&self) -> String {
        let (from, to) = (&self.from, &self.to);
        match &self.kind {
            FaultKind::Block => format!("nothing from {from} reaches {to}"),
            FaultKind::Delay { delay_ms, loss_per_mille, .. } => {
                let loss = match loss_per_mille {
                    0 => String::new(),
                    lost => format!(", {:.1} % are lost", f64::from(*lost) / 10.0),
                };
                format!("packets from {from} reach {to} {delay_ms} ms later{loss}")
            }
        }
    }
}

/// Injects a fault with a TTL, replacing any fault in this direction. Returns once a probe has confirmed the effect.
pub fn make(
    folder: &Path,
    cluster: &mut ClusterState,
    from: &str,
    to: &str,
    kind: FaultKind,
    ttl: Duration,
) -> Result<Fault, Failure> {
    let pair = Pair::of(cluster, from, to)?;
    undo(folder, cluster, from, to)?;
    // Start the guard before there is anything for it to heal.
    guard::start(folder, cluster)?;
    let expires_up_ms = guard::up_ms().saturating_add(millis(ttl));
    let (from, to) = (from.to_owned(), to.to_owned());
    let mut fault = Fault { from, to, expires_up_ms: Some(expires_up_ms), kind };
    cluster.faults.push(fault.clone());
    cluster.save(folder)?;
    match &mut fault.kind {
        FaultKind::Block => pair.block()?,
        FaultKind::Delay { delay_ms, loss_per_mille, process, device } => {
            let settings = WireSettings {
                delay: Duration::from_millis(*delay_ms),
                loss: f64::from(*loss_per_mille) / 1_000.0,
                seed: 1,
            };
            *process = Some(pair.start_relay(folder, cluster, device, settings, ttl)?);
        }
    }
    if let Some(last) = cluster.faults.last_mut() {
        *last = fault.clone();
    }
    cluster.save(folder)?;
    let is_in_force =
        || Ok(pair.is_routed_into(&fault.kind)? && pair.is_effective(cluster, &fault.kind)?);
    let verified = wait_until(&format!("{} (it does not take effect)", fault.text()), is_in_force);
    verified.inspect_err(|_| {
        // Remove a fault that has no effect, and report the original error.
        let _ = undo(folder, cluster, &fault.from, &fault.to);
    })?;
    Ok(fault)
}

/// Heals the fault in one direction. `None` if there was none.
pub fn undo(
    folder: &Path,
    cluster: &mut ClusterState,
    from: &str,
    to: &str,
) -> Result<Option<Fault>, Failure> {
    Pair::of(cluster, from, to)?;
    let found = cluster.faults.iter().find(|fault| fault.from == from && fault.to == to).cloned();
    let Some(fault) = found else { return Ok(None) };
    Ok(undo_all(folder, cluster, &[fault])?.into_iter().next())
}

/// Heals these faults: restores all routes, then verifies that packets pass again.
pub fn undo_all(
    folder: &Path,
    cluster: &mut ClusterState,
    faults: &[Fault],
) -> Result<Vec<Fault>, Failure> {
    let mut healed = Vec::new();
    for fault in faults {
        let pair = Pair::of(cluster, &fault.from, &fault.to)?;
        pair.heal(&fault.kind)?;
        healed.push((pair, fault));
    }
    for (pair, fault) in &healed {
        let is_way_back = |other: &&Fault| other.from == fault.to && other.to == fault.from;
        let stays = |other: &Fault| !faults.contains(other);
        let way_back_is_free = !cluster.faults.iter().filter(is_way_back).any(stays);
        wait_until(&format!("{} (it cannot be undone)", fault.text()), || {
            let is_routed = pair.is_routed_into(&fault.kind)?;
            Ok(!is_routed && pair.is_free(cluster, way_back_is_free)?)
        })?;
    }
    cluster.faults.retain(|fault| !faults.contains(fault));
    cluster.save(folder)?;
    Ok(faults.to_vec())
}

/// Ends the relay processes before the namespaces are removed, including those whose launcher died before recording
/// them.
pub(super) fn end_wires(network: &NetworkPlace) -> Result<(), Failure> {
    launch::wires(network).into_iter().try_for_each(end_process)
}

/// Ends an auxiliary process of the cluster.
pub(super) fn end_process(process: Process) -> Result<(), Failure> {
    process
        .identity()
        .signal(Signal::Kill)
        .map_err(|error| Failure::Local(format!("cannot kill process {}: {error}", process.pid)))?;
    wait_until(&format!("process {} does not exit", process.pid), || Ok(process.has_ended()))
}

/// The TUN device of the relay from one node to another; at most 15 characters.
pub fn wire_device(cluster: &ClusterState, from: &str, to: &str) -> Result<String, Failure> {
    let (from, to) = (cluster.node(from)?.seat(), cluster.node(to)?.seat());
    Ok(format!("w-{}-{}", from.short_name(), to.short_name()))
}

/// Polls until the condition holds; `otherwise` describes the failure on timeout.
pub fn wait_until(
    otherwise: &str,
    mut is_done: impl FnMut() -> Result<bool, Failure>,
) -> Result<(), Failure> {
    let began = Instant::now();
    while !is_done()? {
        if began.elapsed() > EFFECT_MAX {
            return Err(Failure::Local(otherwise.to_owned()));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Whether the kernel has fault routes that `cluster.json` does not list, such as manually added ones.
pub fn unknown_routes(cluster: &ClusterState) -> Result<Vec<String>, Failure> {
    let mut unknown = Vec::new();
    for node in &cluster.nodes {
        let Some(namespace) = &node.namespace else { continue };
        let routes = ip_json(&["-n", namespace, "route", "show"])?;
        for route in routes.as_array().into_iter().flatten() {
            let destination = route["dst"].as_str().unwrap_or_default();
            let usual = route["dev"] == INTERFACE;
            let known = cluster.faults.iter().any(|fault| {
                let to = cluster.node(&fault.to).map(|node| node.addresses.grpc.ip().to_string());
                fault.from == node.name && to.is_ok_and(|to| to == destination)
            });
            if !usual && !known {
                unknown.push(format!("{}: route to {destination}", node.name));
            }
        }
    }
    Ok(unknown)
}
