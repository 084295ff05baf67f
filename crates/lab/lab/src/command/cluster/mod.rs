//! `skep cluster`: a whole cluster on this machine.

mod certificates;
mod change;
mod logs;
mod member;
mod net;
mod node;
mod start;
mod status;
mod stop;
mod wait;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

/// What can be done to a cluster on this machine.
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Start a local cluster, one process per node
    Start(start::StartArgs),
    /// Show the nodes, their health and their partition roles
    Status(status::StatusArgs),
    /// Stop all nodes; their data is kept for the next start
    Stop(stop::StopArgs),
    /// Print the log of a node
    Logs(logs::LogsArgs),
    /// Restart a node
    Restart(node::RestartArgs),
    /// Kill a node with SIGKILL, without a graceful shutdown
    Kill(node::KillArgs),
    /// Freeze a node with SIGSTOP
    Pause(node::PauseArgs),
    /// Resume a paused node
    Resume(node::ResumeArgs),
    /// Kill a node, delete its data and start it again
    Wipe(node::WipeArgs),
    /// Add a broker or gateway
    Add(member::AddArgs),
    /// Remove a node and delete its data
    Remove(member::RemoveArgs),
    /// Inject network partitions, latency and packet loss
    #[command(subcommand)]
    Net(net::NetCommand),
    /// Change the number of brokers, partitions or replicas of a running cluster
    Scale(change::ScaleArgs),
    /// Move each partition's leadership to its preferred broker
    Rebalance(change::RebalanceArgs),
    /// Show or cancel the pending cluster change
    Changes(change::ChangesArgs),
    /// Create or renew TLS certificates for nodes, the API and its clients
    Certificates(certificates::CertificatesArgs),
    /// Forward packets between network namespaces with a delay; started by `net delay`
    #[command(hide = true)]
    Wire(net::WireArgs),
    /// Clear network faults when they expire; started with a fault
    #[command(hide = true)]
    Guard(net::GuardArgs),
    /// Attempt one connection and print the outcome; used to verify faults
    #[command(hide = true)]
    Probe(net::ProbeArgs),
}

/// Where the cluster is.
#[derive(Debug, Clone, Args)]
pub(crate) struct FolderArgs {
    /// Folder of the local cluster
    #[arg(long, env = "SKEP_CLUSTER_DIR", value_name = "FOLDER", default_value = "skep-cluster")]
    pub(crate) dir: PathBuf,
}

impl ClusterCommand {
    /// Runs the command to its end.
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::Start(args) => args.run(format),
            Self::Status(args) => args.run(format),
            Self::Stop(args) => args.run(format),
            Self::Logs(args) => args.run(),
            Self::Restart(args) => args.run(format),
            Self::Kill(args) => args.run(format),
            Self::Pause(args) => args.run(format),
            Self::Resume(args) => args.run(format),
            Self::Wipe(args) => args.run(format),
            Self::Add(args) => args.run(format),
            Self::Remove(args) => args.run(format),
            Self::Net(command) => command.run(format),
            Self::Scale(args) => args.run(format),
            Self::Rebalance(args) => args.run(format),
            Self::Changes(args) => args.run(format),
            Self::Certificates(args) => args.run(format),
            Self::Wire(args) => args.run(),
            Self::Guard(args) => args.run(),
            Self::Probe(args) => args.run(),
        }
    }
}
