//! Exclusive access to a local cluster: locks its folder, and starts, stops and deletes its nodes.

use std::fs::{self, TryLockError};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use skep_env::LockFile;
use skep_env::process::Signal;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::faults::token;
use super::layout::{NodeKind, free_ports};
use super::routes::{WIRE_LOG, end_wires, guard, wait_until};
use super::state::{ClusterState, Node, NodeState, Phase};
use super::{launch, network, routes};
use crate::{files, lock_file};

/// The lock file that serializes the commands on a cluster.
const LOCK: &str = "cluster.lock";

/// The state of the zbchaos commands; it is deleted with the cluster.
pub const MEMORY: &str = "zbchaos.json";

/// Locked while [`MEMORY`] changes.
pub const MEMORY_LOCK: &str = "zbchaos.lock";

/// Locked while an experiment runs.
pub const CHAOS_LOCK: &str = "chaos.lock";

/// The folder of the entries that brokers have committed, recorded separately for each run of a process.
pub const EVIDENCE: &str = "evidence";

/// Lock timeout: long enough for another command's graceful shutdown.
const LOCK_MAX: Duration = Duration::from_secs(60);

/// Poll interval of short waits.
pub const LOOK_PAUSE: Duration = Duration::from_millis(10);

/// A local cluster whose folder this process has locked.
pub struct Admin {
    /// Its folder.
    pub folder: PathBuf,
    /// The content of `cluster.json`.
    pub state: ClusterState,
    /// Held until the command is done.
    lock: LockFile,
}

/// The absolute, canonical path, which child processes need.
pub fn full_path(folder: &Path) -> Result<PathBuf, Failure> {
    let path = files::absolute(folder)?;
    // The same folder by another name has the same processes and the same network.
    Ok(path.canonicalize().unwrap_or(path))
}

/// Locks an existing folder, and waits while another command holds the lock.
pub fn lock(folder: &Path) -> Result<LockFile, Failure> {
    let path = folder.join(LOCK);
    let failed = |error| Failure::file("lock", &path, error);
    let file = lock_file::open(&path).map_err(failed)?;
    let began = Instant::now();
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(failed(error)),
            Err(TryLockError::WouldBlock) if began.elapsed() > LOCK_MAX => {
                return Err(Failure::guided(
                    5,
                    format!(
                        "another skep process holds the lock on the cluster in {}",
                        folder.display()
                    ),
                    "Wait for it, or stop it; its progress so far is saved.",
                ));
            }
            Err(TryLockError::WouldBlock) => std::thread::sleep(LOOK_PAUSE),
        }
    }
}

/// The cluster of a folder, or an error that says how to make one.
pub fn existing(folder: &Path) -> Result<ClusterState, Failure> {
    ClusterState::load(folder)?.ok_or_else(|| {
        Failure::guided(
            4,
            format!("there is no cluster in {}", folder.display()),
            "Start one with `skep cluster start`, or name its folder with --dir.",
        )
    })
}

/// The management ports of the running nodes.
pub fn management_ports(cluster: &ClusterState) -> Vec<Server> {
    let running = cluster.nodes.iter().filter(|node| node.state() == NodeState::Running);
    running.map(|node| node.addresses.management.into()).collect()
}

/// Stops a cluster and deletes its folder, including the files of experiments. A missing cluster is no error.
pub fn destroy(folder: &Path, grace: Duration) -> Result<(), Failure> {
    if ClusterState::load(folder)?.is_some() {
        let mut admin = Admin::open(folder)?;
        admin.stop_everything(grace)?;
        admin.delete_everything()?;
    }
    files::if_found(fs::remove_dir_all(folder), "remove", folder).map(drop)
}

impl Admin {
    /// Locks and loads the cluster of a folder.
    pub fn open(folder: &Path) -> Result<Self, Failure> {
        let folder = full_path(folder)?;
        // Without this the lock would make a file where no cluster is.
        existing(&folder)?;
        let lock = lock(&folder)?;
        let state = existing(&folder)?;
        let mut admin = Self::with(folder, state, lock)?;
        guard::catch_up(&admin.folder, &mut admin.state);
        Ok(admin)
    }

    /// Wraps a cluster whose folder is locked. Adopts the processes that a launcher started but did not record before
    /// it died.
    pub fn with(folder: PathBuf, mut state: ClusterState, lock: LockFile) -> Result<Self, Failure> {
        let lost: Vec<_> = state
            .nodes
            .iter()
            .filter(|node| node.starting)
            .map(|node| (node.name.clone(), launch::find(&state, node)))
            .collect();
        for (name, process) in lost {
            let node = state.node_mut(&name)?;
            (node.process, node.starting) = (process, false);
        }
        Ok(Self { folder, state, lock })
    }

    /// Releases the lock.
    pub fn release(self) -> (PathBuf, ClusterState) {
        drop(self.lock);
        (self.folder, self.state)
    }

    /// Writes `cluster.json`.
    pub fn save(&self) -> Result<(), Failure> {
        self.state.save(&self.folder)
    }

    /// Starts the process of a node. One that runs is left alone: `false`.
    pub fn start_node(&mut self, name: &str) -> Result<bool, Failure> {
        if self.state.node(name)?.state() != NodeState::Down {
            return Ok(false);
        }
        let node = self.state.node_mut(name)?;
        (node.process, node.starting) = (None, true);
        self.save()?;
        let process = launch::spawn(&self.state, self.state.node(name)?)?;
        let node = self.state.node_mut(name)?;
        (node.process, node.starting) = (Some(process), false);
        self.save()?;
        Ok(true)
    }

    /// Sends a signal to a node. `false` when it has no process.
    pub fn signal(&self, name: &str, signal: Signal) -> Result<bool, Failure> {
        let Some(process) = self.state.node(name)?.process else { return Ok(false) };
        process.identity().signal(signal).map_err(|error| {
            Failure::guided(
                1,
                format!("cannot send a signal to {name} (process {}): {error}", process.pid),
                "Only the user who started the cluster, or root, may do that.",
            )
        })
    }

    /// Sends SIGTERM to these nodes, and SIGKILL after `grace`. Returns those that had to be killed.
    pub fn stop_nodes(
        &mut self,
        names: &[String],
        grace: Duration,
    ) -> Result<Vec<String>, Failure> {
        for name in names {
            if !grace.is_zero() {
                self.signal(name, Signal::Terminate)?;
            }
            // A stopped process handles no signal until it is resumed.
            self.signal(name, Signal::Resume)?;
        }
        let began = Instant::now();
        while !grace.is_zero() && self.running(names)?.next().is_some() && began.elapsed() < grace {
            std::thread::sleep(LOOK_PAUSE);
        }
        let stubborn: Vec<String> = self.running(names)?.collect();
        for name in &stubborn {
            self.kill_node(name)?;
        }
        Ok(stubborn)
    }

    /// Kills a node. `false` if it has no process.
    pub fn kill_node(&self, name: &str) -> Result<bool, Failure> {
        let was_there = self.signal(name, Signal::Kill)?;
        let process = self.state.node(name)?.process;
        wait_until(&format!("{name} does not exit after SIGKILL"), || {
            Ok(process.is_none_or(|process| process.has_ended()))
        })?;
        Ok(was_there)
    }

    fn running(&self, names: &[String]) -> Result<impl Iterator<Item = String>, Failure> {
        let mut running = Vec::new();
        for name in names {
            if self.state.node(name)?.state() != NodeState::Down {
                running.push(name.clone());
            }
        }
        Ok(running.into_iter())
    }

    /// Stops every process and removes the network. Gateways stop first, so that no client sees the brokers leave.
    /// Returns the nodes that had to be killed.
    pub fn stop_everything(&mut self, grace: Duration) -> Result<Vec<String>, Failure> {
        let mut killed = self.stop_nodes(&self.state.names(NodeKind::Gateway), grace)?;
        killed.extend(self.stop_nodes(&self.state.names(NodeKind::Broker), grace)?);
        guard::end(&mut self.state)?;
        launch::helpers(&self.folder).into_iter().try_for_each(routes::end_process)?;
        if let Some(place) = &self.state.network {
            end_wires(place)?;
            network::remove(place)?;
        }
        self.state.faults.clear();
        for node in &mut self.state.nodes {
            node.process = None;
        }
        self.state.phase = Phase::Stopped;
        self.save()?;
        Ok(killed)
    }

    /// Recreates the network namespaces, if the cluster has any.
    pub fn make_network(&mut self) -> Result<(), Failure> {
        let Some(place) = &self.state.network else { return Ok(()) };
        let seats: Vec<_> = self.state.nodes.iter().map(Node::seat).collect();
        network::make(place, &seats)
    }

    /// Adds and starts a node, and returns its name. The cluster itself assigns replicas to a broker.
    pub fn add_node(&mut self, kind: NodeKind) -> Result<String, Failure> {
        let seat = self.state.next_seat(kind);
        let addresses = match &self.state.network {
            Some(place) => place.addresses(seat),
            // The ports of a node that is down look free.
            None => loop {
                let new = free_ports(1).map_err(Failure::Local)?.remove(0);
                if self.state.nodes.iter().all(|node| node.addresses.grpc != new.grpc) {
                    break new;
                }
            },
        };
        let place = self.state.network.clone();
        let node = Node::new(&self.folder, seat, addresses, place.as_ref());
        // A gateway discovers the brokers, so it does not join.
        let node = Node { joins: kind == NodeKind::Broker, ..node };
        let name = node.name.clone();
        if let Some(place) = &place {
            network::add(place, seat)?;
        }
        self.state.nodes.push(node);
        self.start_node(&name)?;
        Ok(name)
    }

    /// Stops a node, and deletes its data, its log and its network namespace.
    pub fn remove_node(&mut self, name: &str, grace: Duration) -> Result<(), Failure> {
        self.stop_nodes(&[name.to_owned()], grace)?;
        let node = self.state.node(name)?.clone();
        let faults = self.state.faults.clone();
        for fault in faults.iter().filter(|it| it.from == name || it.to == name) {
            routes::undo(&self.folder, &mut self.state, &fault.from, &fault.to)?;
        }
        if let Some(place) = &self.state.network {
            network::remove_node(place, node.seat())?;
        }
        delete_files(&node)?;
        self.state.nodes.retain(|other| other.name != name);
        self.save()
    }

    /// Deletes what a node has stored. The folder itself stays: it may be a mount.
    pub fn delete_data(&self, name: &str) -> Result<(), Failure> {
        match &self.state.node(name)?.data_dir {
            Some(folder) => empty(folder),
            None => Ok(()),
        }
    }

    /// Deletes everything of the cluster but what others put into its folder.
    pub fn delete_everything(self) -> Result<(), Failure> {
        for node in &self.state.nodes {
            delete_files(node)?;
        }
        let _ = fs::remove_dir_all(self.folder.join(EVIDENCE));
        let logs = [WIRE_LOG, guard::GUARD_LOG, "workers.log", "stress.log"];
        for extra in [MEMORY, MEMORY_LOCK, CHAOS_LOCK].into_iter().chain(logs) {
            let _ = fs::remove_file(self.folder.join(extra));
        }
        token::remove(&self.folder);
        ClusterState::remove(&self.folder)?;
        let _ = fs::remove_file(self.folder.join(LOCK));
        // Something else may be in it, which is not ours.
        let _ = fs::remove_dir(&self.folder);
        Ok(())
    }
}

/// Deletes the data and the log of a node.
fn delete_files(node: &Node) -> Result<(), Failure> {
    if let Some(data) = &node.data_dir {
        empty(data)?;
        // A mount stays, empty.
        let _ = fs::remove_dir(data);
    }
    let _ = fs::remove_file(&node.log_file);
    Ok(())
}

/// Deletes what is in a folder; one that is not there is empty.
fn empty(folder: &Path) -> Result<(), Failure> {
    let failed = |error| Failure::file("delete", folder, error);
    for entry in files::if_found(fs::read_dir(folder), "delete", folder)?.into_iter().flatten() {
        entry.and_then(|entry| files::remove_entry(&entry)).map_err(failed)?;
    }
    Ok(())
}
