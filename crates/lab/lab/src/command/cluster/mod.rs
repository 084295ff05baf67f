//! The subcommands of `skep cluster` that run a local cluster and inject faults into it.

mod logs;
mod member;
mod net;
mod node;
mod start;
mod status;
mod stop;
mod wait;

use clap::Subcommand;
use skep_terminal::connection::{ConnectionArgs, FolderArgs};
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;

use crate::cluster::admin;
use crate::cluster::routes::guard;

/// The subcommands for a local cluster, which the binary flattens into `skep cluster`.
#[derive(Debug, Subcommand)]
#[allow(private_interfaces, reason = "only clap builds the variants, and only `run` reads them")]
pub enum LocalClusterCommand {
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
    #[command(after_help = "Example:\n  skep cluster kill broker-2")]
    Kill(node::NodeArgs),
    /// Freeze a node with SIGSTOP
    #[command(after_help = "Example:\n  skep cluster pause broker-0")]
    Pause(node::NodeArgs),
    /// Resume a paused node
    #[command(after_help = "Example:\n  skep cluster resume broker-0")]
    Resume(node::NodeArgs),
    /// Kill a node, delete its data and start it again
    Wipe(node::WipeArgs),
    /// Add a broker or gateway
    Add(member::AddArgs),
    /// Remove a node and delete its data
    Remove(member::RemoveArgs),
    /// Inject network partitions, latency and packet loss
    #[command(subcommand)]
    Net(net::NetCommand),
    /// Forward packets between network namespaces with a delay; started by `net delay`
    #[command(hide = true)]
    Wire(net::WireArgs),
    /// Clear network faults when they expire; started with a fault
    #[command(hide = true, after_help = "Example:\n  skep cluster guard --dir skep-cluster")]
    Guard(FolderArgs),
    /// Attempt one connection and print the outcome; used to verify faults
    #[command(hide = true)]
    Probe(net::ProbeArgs),
}

impl LocalClusterCommand {
    /// Runs the command and prints its result.
    pub fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        match self {
            Self::Start(args) => connection.reject_client_flags().and_then(|()| args.run(format)),
            Self::Status(args) => args.run(format),
            Self::Stop(args) => args.run(format),
            Self::Logs(args) => args.run(),
            Self::Restart(args) => args.run(format),
            Self::Kill(node) => node.kill(format),
            Self::Pause(node) => node.pause(format),
            Self::Resume(node) => node.resume(format),
            Self::Wipe(args) => args.run(format),
            Self::Add(args) => args.run(format),
            Self::Remove(args) => args.run(format),
            Self::Net(command) => command.run(format),
            Self::Wire(args) => args.run(),
            Self::Guard(folder) => guard::run(&admin::full_path(&folder.dir)?),
            Self::Probe(args) => args.run(),
        }
    }
}
