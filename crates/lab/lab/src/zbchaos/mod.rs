//! `skep zbchaos`: the commands of Zeebe's chaos tool zbchaos, for a Skep cluster.
//!
//! The argument definitions are here rather than in `command`, because legacy scripts are translated into zbchaos
//! command lines, and workers and loads are child processes with their own subcommands.
//!
//! Names, flags and output match zbchaos, with three deliberate differences: a command returns only once its effect has
//! been observed; a command that would have no effect fails; and verifications check the cluster's state, not just its
//! processes.

use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;

mod backup;
mod burn;
mod capture;
mod cluster;
mod context;
mod dataloss;
mod deploy;
mod exporting;
mod job_worker;
mod lifecycle;
mod lose;
mod models;
mod network;
mod publish;
mod region;
mod rollback;
mod run;
mod script;
mod select;
mod store;
mod stress;
mod support;
mod topology;
mod verify;
mod view;
mod worker;

#[cfg(test)]
mod tests;

use std::path::PathBuf;

use clap::{Args, Subcommand};

use crate::automation::store as steps;
use crate::kubernetes::KubernetesArgs;
use crate::target::Target;
use context::Context;

pub(crate) use publish::partition_of;
pub(crate) use run::RUN_VARIABLE;
pub(crate) use script::SCRIPTS;
pub(crate) use support::kubernetes_obstacle;

pub(crate) use worker::read as read_experiments;

/// zbchaos-compatible commands.
#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct ZbchaosArgs {
    #[command(flatten)]
    globals: Globals,

    #[command(subcommand)]
    verb: Verb,
}

const AFTER_HELP: &str = "The target is a local cluster created by `skep cluster start` (--dir), a Helm release on Kubernetes (--namespace),
or any cluster given by --address and --management. --management and --dir take precedence over --namespace, and so does
a cluster in ./skep-cluster unless --release is given. The Kubernetes options have the variables SKEP_KUBE_NAMESPACE,
SKEP_KUBE_RELEASE, SKEP_KUBE_CONFIG, SKEP_KUBE_CONTEXT and SKEP_KUBE_POD_ACCESS. --dockerImageTag is ignored.
restart and terminate need a local cluster or Kubernetes; stress, dataloss and job workers need a local cluster. On other
than local clusters, disconnect, connect and lose use the fault points of nodes started with --chaos: pass their token
(--chaos-token-file, SKEP_CHAOS_TOKEN), and with --management all their ports. SKEP_CHAOS_RUN=NAME isolates a run from others: the ids, job types,
decisions and messages of the built-in models get that suffix.
TLS and credential options, including --authServer, --clientId and --clientSecret, do not apply to a local cluster.

Examples:
  skep zbchaos topology
  skep zbchaos disconnect brokers --broker1PartitionId 1 --broker2PartitionId 3 --one-direction
  skep zbchaos connect brokers
  skep zbchaos verify readiness
  skep zbchaos --namespace staging restart broker --role LEADER --partitionId 1";

/// Options of every subcommand.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Target and output")]
struct Globals {
    /// Folder of a local cluster [default: skep-cluster]
    #[arg(long, global = true, env = "SKEP_CLUSTER_DIR", value_name = "FOLDER")]
    dir: Option<PathBuf>,

    /// Management ports of a remote cluster (host:port, comma-separated)
    #[arg(
        long,
        global = true,
        env = "SKEP_MANAGEMENT",
        value_name = "ADDRESSES",
        value_delimiter = ','
    )]
    management: Vec<String>,

    /// File with the token that remote nodes were started with (--chaos), needed to inject faults
    #[arg(
        long = "chaos-token-file",
        global = true,
        env = "SKEP_CHAOS_TOKEN_FILE",
        value_name = "FILE"
    )]
    chaos_token_file: Option<PathBuf>,

    #[arg(
        long = "chaos-token",
        global = true,
        env = "SKEP_CHAOS_TOKEN",
        value_name = "TOKEN",
        hide = true,
        hide_env_values = true
    )]
    chaos_token: Option<String>,

    /// Verbose output
    #[arg(short, long, global = true)]
    verbose: bool,

    /// Print each line as a JSON object
    #[arg(long = "jsonLogging", global = true)]
    json_logging: bool,

    /// Accepted for zbchaos compatibility: no image is deployed
    #[arg(long = "dockerImageTag", global = true, hide = true)]
    docker_image_tag: Option<String>,

    #[command(flatten)]
    kubernetes: KubernetesArgs,
}

/// The subcommands.
#[derive(Debug, Subcommand)]
enum Verb {
    /// Print the names of the brokers
    #[command(after_help = "Example:\n  skep zbchaos brokers")]
    Brokers,
    /// Print the role and health of every replica
    #[command(after_help = "Example:\n  skep zbchaos topology")]
    Topology,
    /// Inject a network partition between nodes
    #[command(subcommand)]
    Disconnect(network::DisconnectCommand),
    /// Heal network partitions
    #[command(subcommand)]
    Connect(network::ConnectCommand),
    /// Drop or delay messages of one kind between two leaders
    Lose(lose::LoseArgs),
    /// Shut a node down gracefully and restart it
    #[command(subcommand)]
    Restart(lifecycle::RestartCommand),
    /// Kill a node and restart it
    #[command(subcommand)]
    Terminate(lifecycle::TerminateCommand),
    /// Stress the CPU, memory or disk of a node's machine
    #[command(subcommand)]
    Stress(stress::StressCommand),
    /// Delete a broker's data and recover it
    #[command(subcommand)]
    Dataloss(dataloss::DatalossCommand),
    /// Pause and resume exporters, or configure one for experiments
    #[command(subcommand)]
    Exporting(exporting::ExportingCommand),
    /// Verify the steady state of the cluster
    #[command(subcommand)]
    Verify(verify::VerifyCommand),
    /// Deploy models, or start job workers
    #[command(subcommand)]
    Deploy(deploy::DeployCommand),
    /// Publish a message to a partition
    Publish(publish::PublishArgs),
    /// Take backups and restore them
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    /// Show and scale the cluster topology
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// Capture the cluster's status as a baseline for `verify unchanged` and `verify duplicates`
    #[command(
        after_help = "Examples:\n  skep zbchaos capture\n  skep zbchaos capture && skep zbchaos verify unchanged"
    )]
    Capture,
    /// Run a job worker for the chaos experiment processes
    Worker(worker::WorkerArgs),
    /// Run the equivalent of a legacy zeebe-chaos shell script
    Script(script::ScriptArgs),
    /// Print the version
    #[command(after_help = "Example:\n  skep zbchaos version")]
    Version,
    /// Complete jobs until stopped; started by `deploy worker`
    #[command(hide = true)]
    Work(job_worker::WorkArgs),
    /// Stress the CPU, memory or disk; started by `stress`
    #[command(hide = true)]
    Burn(burn::BurnArgs),
}

impl ZbchaosArgs {
    /// Runs a zbchaos command.
    ///
    /// # Errors
    /// When it fails or has no effect, or a verification does not hold.
    pub async fn run(self, connection: &ConnectionArgs) -> Result<(), Failure> {
        let target = context::select_target(&self.globals, connection, &self.verb)?;
        let context = Context::new(self.globals, connection.clone(), target);
        let mut ignored = match context.target {
            Target::Kubernetes(_) => Vec::new(),
            _ => context.globals.kubernetes.given(),
        };
        ignored.extend(context.globals.docker_image_tag.as_ref().map(|_| "--dockerImageTag"));
        if !ignored.is_empty() {
            context.debug(&format!("Ignored Kubernetes options: {}.", ignored.join(", ")))?;
        }
        if self.verb.needs_cluster() && context.has_folder() {
            // Fail early instead of waiting for a cluster that does not exist.
            context.target.cluster()?;
        }
        let outcome = Box::pin(self.verb.run(&context)).await;
        let outcome = outcome.map_err(|failure| context.target.explain(failure));
        steps::record_outcome(&outcome);
        outcome
    }
}

impl Verb {
    fn needs_cluster(&self) -> bool {
        !matches!(self, Self::Version | Self::Burn(_))
    }

    async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Brokers => topology::brokers(context).await,
            Self::Topology => topology::topology(context).await,
            Self::Disconnect(command) => command.run(context).await,
            Self::Connect(command) => command.run(context),
            Self::Lose(args) => args.run(context).await,
            Self::Restart(command) => command.run(context).await,
            Self::Terminate(command) => command.run(context).await,
            Self::Stress(command) => command.run(context).await,
            Self::Dataloss(command) => command.run(context).await,
            Self::Exporting(command) => command.run(context).await,
            Self::Verify(command) => command.run(context).await,
            Self::Deploy(command) => command.run(context).await,
            Self::Publish(args) => args.run(context).await,
            Self::Backup(command) => command.run(context).await,
            Self::Cluster(command) => command.run(context).await,
            Self::Capture => capture::run(context).await,
            Self::Worker(args) => args.run(context).await,
            Self::Script(args) => args.run(context).await,
            Self::Version => topology::version(context),
            Self::Work(args) => args.run(context).await,
            Self::Burn(args) => args.run(),
        }
    }
}
