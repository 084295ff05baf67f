//! `cluster.json`: a cluster's nodes and their processes.
//!
//! The file is replaced atomically before and after every change, so a launcher may be killed at any time. A node is
//! recorded as starting before its process exists; if the launcher dies before recording the process id, the process is
//! found by its command line.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_broker_api::StoredNodeIdentity;
use skep_env::OsDisk;
use skep_env::process::{ProcessIdentity, ProcessState};
use skep_terminal::failure::Failure;

use super::layout::{Addresses, NetworkPlace, NodeKind, Seat};
use super::plan::PlanName;
use super::routes::Fault;
use crate::files;

/// Version of the file. Fields are only added; another version is refused.
pub const VERSION: u32 = 1;

const FILE: &str = "cluster.json";

/// The content of `cluster.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterState {
    /// The file format version.
    pub version: u32,
    /// Keeps its nodes from joining other clusters.
    pub cluster_id: String,
    /// The initial plan.
    pub plan: PlanName,
    /// The initial number of partitions.
    pub partitions: u32,
    /// The initial replication factor.
    pub replication_factor: u16,
    /// Its lifecycle phase.
    pub phase: Phase,
    /// The executable that the nodes run.
    pub binary: PathBuf,
    /// The boot id that the process ids belong to; after a reboot they are stale.
    pub boot: String,
    /// Present when each node has a network namespace of its own.
    pub network: Option<NetworkPlace>,
    /// Additional `skep serve` options for every broker.
    pub broker_options: Vec<String>,
    /// The token file for fault points; present if they are enabled.
    #[serde(default)]
    pub chaos_token: Option<PathBuf>,
    /// The folder where brokers record what they commit, for a soak to check; present if that is enabled.
    #[serde(default)]
    pub evidence: Option<PathBuf>,
    /// Its brokers and gateways.
    pub nodes: Vec<Node>,
    /// Active network faults.
    #[serde(default)]
    pub faults: Vec<Fault>,
    /// The process that heals network faults when they expire.
    #[serde(default)]
    pub guard: Option<Process>,
}

/// The lifecycle phase of a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// Starting. If no launcher is running, it was killed.
    Starting,
    /// Started.
    Started,
    /// Stopped, with its data kept.
    Stopped,
}

/// A node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Node {
    /// Its name in commands, such as `broker-0`.
    pub name: String,
    /// A broker, or a gateway.
    pub kind: NodeKind,
    /// Its number among those of its kind.
    pub id: u16,
    /// Its process, if known.
    pub process: Option<Process>,
    /// Its process is about to be spawned.
    pub starting: bool,
    /// It was added after the cluster started, and is a member only once the cluster reports so.
    #[serde(default)]
    pub joins: bool,
    /// It was force-removed, and is being added again with an empty folder.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rejoins: bool,
    /// The binary that it runs instead of the cluster's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub binary: Option<PathBuf>,
    /// Where it listens.
    #[serde(flatten)]
    pub addresses: Addresses,
    /// Its network namespace, if it has one of its own.
    pub namespace: Option<String>,
    /// Gateways have none.
    pub data_dir: Option<PathBuf>,
    /// The file for its stdout and stderr.
    pub log_file: PathBuf,
}

/// A process, identified by id and start time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Process {
    /// The process id, which may be reused after it exits.
    pub pid: u32,
    /// The start time in kernel ticks; unique together with `pid`.
    pub start_ticks: u64,
}

impl Process {
    /// The identity for sending signals.
    pub fn identity(self) -> ProcessIdentity {
        ProcessIdentity { id: self.pid, start_ticks: self.start_ticks }
    }

    /// Whether the process has exited.
    pub fn has_ended(self) -> bool {
        self.identity().state() == ProcessState::Ended
    }
}

impl From<ProcessIdentity> for Process {
    fn from(identity: ProcessIdentity) -> Self {
        Self { pid: identity.id, start_ticks: identity.start_ticks }
    }
}

/// The state of a node's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeState {
    /// Its process is running.
    Running,
    /// Its process was paused.
    Paused,
    /// It has no process.
    Down,
}

impl NodeState {
    /// The display text.
    pub fn text(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Paused => "paused",
            Self::Down => "down",
        }
    }
}

impl Node {
    /// A new node, with its paths and addresses.
    pub fn new(
        folder: &Path,
        seat: Seat,
        addresses: Addresses,
        network: Option<&NetworkPlace>,
    ) -> Self {
        let name = seat.name();
        Self {
            kind: seat.kind,
            id: seat.id,
            process: None,
            starting: false,
            joins: false,
            rejoins: false,
            binary: None,
            addresses,
            namespace: network.map(|place| place.namespace(seat)),
            data_dir: (seat.kind == NodeKind::Broker).then(|| folder.join(&name)),
            log_file: folder.join(format!("{name}.log")),
            name,
        }
    }

    /// Its slot in the plan.
    pub fn seat(&self) -> Seat {
        Seat { kind: self.kind, id: self.id }
    }

    /// The current state of its process.
    pub fn state(&self) -> NodeState {
        match self.process.map(|process| process.identity().state()) {
            None | Some(ProcessState::Ended) => NodeState::Down,
            Some(ProcessState::Paused) => NodeState::Paused,
            Some(ProcessState::Running) => NodeState::Running,
        }
    }
}

impl ClusterState {
    /// The current number of partitions, read from the brokers' folders because the cluster may have grown.
    pub fn partitions_now(&self) -> u32 {
        let folders = self.nodes.iter().filter_map(|node| node.data_dir.as_deref());
        let known =
            folders.filter_map(|folder| StoredNodeIdentity::read(&OsDisk, folder).ok().flatten());
        known.map(|known| known.partitions).fold(self.partitions, u32::max)
    }

    /// Loads a folder's cluster; `None` if it has none.
    pub fn load(folder: &Path) -> Result<Option<Self>, Failure> {
        let path = folder.join(FILE);
        let text = files::if_found(fs::read_to_string(&path), "read", &path)?;
        let Some(text) = text else { return Ok(None) };
        let mut state = Self::parse(&text).map_err(|error| {
            Failure::guided(
                2,
                format!("{} is not a valid cluster file for this skep: {error}", path.display()),
                "Use the skep that created it, or another folder (--dir).",
            )
        })?;
        if state.boot != boot() {
            state.after_reboot();
        }
        Ok(Some(state))
    }

    fn parse(text: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct Head {
            version: u32,
        }
        let head: Head = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if head.version != VERSION {
            return Err(format!("it has version {}, this reads {VERSION}", head.version));
        }
        serde_json::from_str(text).map_err(|error| error.to_string())
    }

    /// Writes the file atomically.
    pub fn save(&self, folder: &Path) -> Result<(), Failure> {
        let path = folder.join(FILE);
        let failed = |error: std::io::Error| Failure::file("write", &path, error);
        let mut text = serde_json::to_string_pretty(self).map_err(|error| failed(error.into()))?;
        text.push('\n');
        let mut file = tempfile::NamedTempFile::new_in(folder).map_err(failed)?;
        file.write_all(text.as_bytes()).map_err(failed)?;
        file.as_file().sync_data().map_err(failed)?;
        file.persist(&path).map_err(|error| failed(error.error))?;
        Ok(())
    }

    /// Removes the file, and with it the cluster.
    pub fn remove(folder: &Path) -> Result<(), Failure> {
        let path = folder.join(FILE);
        files::if_found(fs::remove_file(&path), "delete", &path).map(drop)
    }

    /// The node with this name.
    pub fn node(&self, name: &str) -> Result<&Node, Failure> {
        let found = self.nodes.iter().find(|node| node.name == name);
        found.ok_or_else(|| {
            let names: Vec<&str> = self.nodes.iter().map(|node| node.name.as_str()).collect();
            Failure::guided(
                2,
                format!("there is no node {name} in this cluster"),
                &format!("It has {}.", names.join(", ")),
            )
        })
    }

    /// The node with this name.
    pub fn node_mut(&mut self, name: &str) -> Result<&mut Node, Failure> {
        self.node(name)?;
        let found = self.nodes.iter_mut().find(|node| node.name == name);
        found.ok_or_else(|| Failure::Local(format!("the node {name} is no longer in the cluster")))
    }

    /// The nodes of a kind.
    pub fn of_kind(&self, kind: NodeKind) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(move |node| node.kind == kind)
    }

    /// The names of the nodes of a kind.
    pub fn names(&self, kind: NodeKind) -> Vec<String> {
        self.of_kind(kind).map(|node| node.name.clone()).collect()
    }

    /// The next free slot of a kind.
    pub fn next_seat(&self, kind: NodeKind) -> Seat {
        let last = self.of_kind(kind).map(|node| node.id).max();
        Seat { kind, id: last.map_or(0, |id| id + 1) }
    }

    /// The client-facing nodes: the gateways, or the brokers if there are none.
    pub fn entrances(&self) -> Vec<&Node> {
        let gateways: Vec<&Node> = self.of_kind(NodeKind::Gateway).collect();
        if gateways.is_empty() { self.of_kind(NodeKind::Broker).collect() } else { gateways }
    }

    /// Forgets all processes, namespaces and devices: none survives a reboot.
    fn after_reboot(&mut self) {
        for node in &mut self.nodes {
            (node.process, node.starting) = (None, false);
        }
        self.faults.clear();
        self.guard = None;
        self.phase = Phase::Stopped;
        self.boot = boot();
    }
}

/// The machine's boot id.
pub fn boot() -> String {
    fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default().trim().to_owned()
}
