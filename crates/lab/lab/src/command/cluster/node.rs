//! The commands for one node: `restart`, `kill`, `pause`, `resume` and `wipe`.

use std::time::Duration;

use clap::Args;
use serde_json::json;
use skep_env::process::{ProcessState, Signal};
use skep_terminal::duration;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

use super::FolderArgs;
use super::wait::{self, Restarted};
use crate::cluster::admin::Admin;
use crate::cluster::routes::wait_until;
use crate::cluster::state::NodeState;

/// One node of one cluster.
#[derive(Debug, Args)]
pub(crate) struct NodeArgs {
    /// Node name, as shown by `skep cluster status`
    #[arg(value_name = "NODE")]
    node: String,

    #[command(flatten)]
    folder: FolderArgs,
}

impl NodeArgs {
    pub(super) fn kill(&self, format: Format) -> Result<(), Failure> {
        let admin = self.open()?;
        let did = admin.kill_node(&self.node)?;
        let now = if did { "was killed" } else { "was already down" };
        let next = format!("{now}; `skep cluster restart {}` starts it again", self.node);
        self.done(format, did, &next)
    }

    pub(super) fn pause(&self, format: Format) -> Result<(), Failure> {
        let admin = self.open()?;
        let did = admin.state.node(&self.node)?.state() == NodeState::Running;
        send(&admin, &self.node, Signal::Pause, ProcessState::Paused)?;
        let now = if did { "is paused" } else { "was already paused" };
        let next = format!("{now}; `skep cluster resume {}` resumes it", self.node);
        self.done(format, did, &next)
    }

    pub(super) fn resume(&self, format: Format) -> Result<(), Failure> {
        let admin = self.open()?;
        let did = admin.state.node(&self.node)?.state() == NodeState::Paused;
        send(&admin, &self.node, Signal::Resume, ProcessState::Running)?;
        self.done(format, did, if did { "was resumed" } else { "was not paused" })
    }

    fn open(&self) -> Result<Admin, Failure> {
        let admin = Admin::open(&self.folder.dir)?;
        admin.state.node(&self.node)?;
        Ok(admin)
    }

    fn done(&self, format: Format, did: bool, sentence: &str) -> Result<(), Failure> {
        format.done(
            &format!("{} {sentence}.", self.node),
            &json!({"node": self.node, "changed": did, "message": sentence}),
        )
    }
}

/// How long to wait until everything serves again.
#[derive(Debug, Args)]
pub(crate) struct WaitArgs {
    /// Seconds to wait until the cluster is ready; 0 does not wait
    #[arg(long, value_name = "SECONDS", default_value_t = 60)]
    wait: u64,
}

impl WaitArgs {
    /// Releases the cluster's lock, waits for the node, and describes the outcome.
    fn after(&self, admin: Admin, restarted: Restarted<'_>) -> Result<String, Failure> {
        let (folder, _) = admin.release();
        if self.wait == 0 {
            return Ok(String::new());
        }
        let ready = wait::until_ready(&folder, Some(restarted), Duration::from_secs(self.wait))?;
        Ok(format!("; {ready}"))
    }
}

#[derive(Debug, Args)]
#[command(
    after_help = "Other nodes that are down or paused are not waited for. If so many brokers are down that partitions\nmay lack a quorum, the command returns as soon as the node responds.\nExit code 7: the node exited again, or the cluster was not ready in time.\n\nExamples:\n  skep cluster restart broker-0\n  skep cluster restart gateway-1 --kill --wait 0"
)]
pub(crate) struct RestartArgs {
    #[command(flatten)]
    node: NodeArgs,

    /// Time for a graceful shutdown, after which the node is killed
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    grace: Duration,

    /// Kill the node instead of shutting it down gracefully
    #[arg(long, conflicts_with = "grace")]
    kill: bool,

    /// Run the node with this executable from now on, to rehearse an upgrade or a rollback
    #[arg(long, value_name = "FILE")]
    binary: Option<std::path::PathBuf>,

    #[command(flatten)]
    wait: WaitArgs,
}

impl RestartArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut admin = self.node.open()?;
        if let Some(binary) = &self.binary {
            let binary = binary.canonicalize().map_err(|it| Failure::file("find", binary, it))?;
            admin.state.node_mut(&self.node.node)?.binary = Some(binary);
        }
        let grace = if self.kill { Duration::ZERO } else { self.grace };
        let killed = admin.stop_nodes(std::slice::from_ref(&self.node.node), grace)?;
        admin.start_node(&self.node.node)?;
        let how = if killed.is_empty() { "was restarted" } else { "was killed and restarted" };
        let waited =
            self.wait.after(admin, Restarted { name: &self.node.node, is_wiped: false })?;
        self.node.done(format, true, &format!("{how}{waited}"))
    }
}

/// Sends a signal and waits until it has its effect.
fn send(admin: &Admin, node: &str, signal: Signal, effect: ProcessState) -> Result<(), Failure> {
    let process = admin.state.node(node)?.process;
    let sent = admin.signal(node, signal)?;
    let Some(process) = process.filter(|_| sent) else {
        return Err(Failure::guided(
            5,
            format!("{node} is down"),
            &format!("Start it with `skep cluster restart {node}`."),
        ));
    };
    wait_until(&format!("{node} does not react to the signal"), || {
        match process.identity().state() {
            ProcessState::Ended => Err(Failure::Local(format!("{node} has exited"))),
            state => Ok(state == effect),
        }
    })
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep cluster wipe broker-1")]
pub(crate) struct WipeArgs {
    #[command(flatten)]
    node: NodeArgs,

    #[command(flatten)]
    wait: WaitArgs,
}

impl WipeArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut admin = self.node.open()?;
        if admin.state.node(&self.node.node)?.data_dir.is_none() {
            return Err(Failure::guided(
                2,
                format!("{} has no data", self.node.node),
                "Gateways are stateless; name a broker.",
            ));
        }
        admin.kill_node(&self.node.node)?;
        admin.delete_data(&self.node.node)?;
        admin.start_node(&self.node.node)?;
        let waited = self.wait.after(admin, Restarted { name: &self.node.node, is_wiped: true })?;
        self.node.done(format, true, &format!("was wiped and restarted{waited}"))
    }
}
