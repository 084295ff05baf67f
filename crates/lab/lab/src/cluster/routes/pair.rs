//! One direction between two nodes: its route, and probes that verify it.

use std::net::SocketAddrV4;
use std::path::Path;
use std::time::Duration;

use skep_terminal::failure::Failure;

use super::probe::{self, Outcome, Probe};
use super::{FaultKind, WIRE_LOG, end_process, wait_until};
use crate::cluster::launch;
use crate::cluster::network::{ip, ip_json};
use crate::cluster::state::{ClusterState, Process};
use crate::cluster::wire::WireSettings;

/// Probe timeout without an injected delay: loopback takes microseconds, but the machine may be busy.
const PROBE_TIMEOUT: Duration = Duration::from_millis(1_500);

pub(super) struct Pair {
    from_namespace: String,
    from_address: String,
    to_namespace: String,
    to_address: String,
    to: SocketAddrV4,
}

impl Pair {
    pub(super) fn of(cluster: &ClusterState, from: &str, to: &str) -> Result<Self, Failure> {
        let (from, to) = (cluster.node(from)?, cluster.node(to)?);
        if from.name == to.name {
            return Err(Failure::guided(
                2,
                format!(
                    "{} is both ends of the fault: a node cannot be disconnected from itself",
                    from.name
                ),
                "Name two nodes. If two leaders are on one node, move one of them first.",
            ));
        }
        let (Some(from_namespace), Some(to_namespace)) =
            (from.namespace.clone(), to.namespace.clone())
        else {
            return Err(Failure::guided(
                5,
                "the nodes of this cluster share the host network".to_owned(),
                "Network faults need a cluster that was started with --netns.",
            ));
        };
        Ok(Self {
            from_namespace,
            from_address: from.addresses.grpc.ip().to_string(),
            to_namespace,
            to_address: to.addresses.grpc.ip().to_string(),
            to: to.addresses.management,
        })
    }

    /// Starts the relay and routes the packets through it.
    pub(super) fn start_relay(
        &self,
        folder: &Path,
        cluster: &ClusterState,
        device: &str,
        settings: WireSettings,
        ttl: Duration,
    ) -> Result<Process, Failure> {
        let arguments = [
            "cluster".to_owned(),
            "wire".to_owned(),
            self.from_namespace.clone(),
            self.to_namespace.clone(),
            format!("--device={device}"),
            format!("--delay={}ms", settings.delay.as_millis()),
            format!("--loss={}", settings.loss),
            format!("--seed={}", settings.seed),
            format!("--ttl={}ms", ttl.as_millis()),
        ];
        let log_file = folder.join(WIRE_LOG);
        let command = launch::in_namespace(None, &cluster.binary, &arguments);
        let process = launch::detached(command, &log_file)?;
        let is_up = || {
            launch::check_alive(process, "the delay relay", &log_file)?;
            Ok(device_is_up(&self.from_namespace, device)
                && device_is_up(&self.to_namespace, device))
        };
        wait_until("the delay relay does not come up", is_up)
            .and_then(|()| {
                let Self { from_namespace: namespace, from_address: from, to_address: to, .. } =
                    self;
                ip(&["-n", namespace, "route", "replace", to, "dev", device, "src", from])
            })
            .inspect_err(|_| {
                // Report the original error.
                let _ = end_process(process);
            })?;
        Ok(process)
    }

    /// Adds an `unreachable` route.
    pub(super) fn block(&self) -> Result<(), Failure> {
        let (namespace, to) = (&self.from_namespace, &self.to_address);
        ip(&["-n", namespace, "route", "replace", "unreachable", to]).map(|_| ())
    }

    /// The device through which the kernel routes this direction; `None` if there is no route.
    pub(super) fn device(&self) -> Result<Option<String>, Failure> {
        let route = ip_json(&["-n", &self.from_namespace, "route", "get", &self.to_address]);
        match route {
            Ok(route) => Ok(route[0]["dev"].as_str().map(ToOwned::to_owned)),
            Err(failure) if failure.is_about("unreachable") => Ok(None),
            Err(failure) if failure.is_about("No route to host") => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Whether the routing table sends this direction into the fault.
    pub(super) fn is_routed_into(&self, kind: &FaultKind) -> Result<bool, Failure> {
        let way = self.device()?;
        Ok(match kind {
            FaultKind::Block => way.is_none(),
            FaultKind::Delay { device, .. } => way.as_deref() == Some(device),
        })
    }

    /// Whether a real probe is affected by the fault.
    pub(super) fn is_effective(
        &self,
        cluster: &ClusterState,
        kind: &FaultKind,
    ) -> Result<bool, Failure> {
        let FaultKind::Delay { delay_ms, .. } = kind else {
            return Ok(self.probe(cluster, PROBE_TIMEOUT)?.outcome == Outcome::Unreachable);
        };
        let seen = self.probe(cluster, Duration::from_millis(*delay_ms) + PROBE_TIMEOUT)?;
        Ok(seen.outcome == Outcome::Silence || seen.took_us / 1_000 >= *delay_ms)
    }

    /// Whether a real probe arrives, and gets a response if the reverse direction has no fault.
    pub(super) fn is_free(
        &self,
        cluster: &ClusterState,
        way_back_is_free: bool,
    ) -> Result<bool, Failure> {
        let seen = self.probe(cluster, PROBE_TIMEOUT)?;
        Ok(match seen.outcome {
            Outcome::Answered => true,
            Outcome::Silence => !way_back_is_free,
            Outcome::Unreachable => false,
        })
    }

    /// Connects from one node's namespace to the other node.
    fn probe(&self, cluster: &ClusterState, limit: Duration) -> Result<Probe, Failure> {
        let (to, limit) = (self.to.to_string(), format!("--limit={}ms", limit.as_millis()));
        let arguments = ["cluster".to_owned(), "probe".to_owned(), to, limit];
        probe::ask(launch::in_namespace(Some(&self.from_namespace), &cluster.binary, &arguments))
    }

    /// Removes the fault.
    pub(super) fn heal(&self, kind: &FaultKind) -> Result<(), Failure> {
        if self.is_routed_into(kind)? {
            // Without this route, packets use the veth pair again.
            ip(&["-n", &self.from_namespace, "route", "del", &self.to_address])?;
        }
        match kind {
            FaultKind::Delay { process: Some(process), .. } => end_process(*process),
            _ => Ok(()),
        }
    }
}

fn device_is_up(namespace: &str, device: &str) -> bool {
    let Ok(links) = ip_json(&["-n", namespace, "link", "show", device]) else { return false };
    let flags = links[0]["flags"].as_array();
    flags.is_some_and(|flags| flags.iter().any(|flag| flag == "UP"))
}
