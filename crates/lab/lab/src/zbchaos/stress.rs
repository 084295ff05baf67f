//! `zbchaos stress`: generates load on a node's machine for a limited time.

use std::time::Duration;

use clap::{ArgAction, Args, Subcommand};
use skep_terminal::failure::Failure;

use super::context::Context;
use super::select::BrokerChoice;
use crate::cluster::launch;
use crate::cluster::routes::wait_until;

/// Longest stress, seconds.
const SECONDS_MAX: u64 = 3_600;

/// Threads that use memory, the same as in zbchaos.
const MEMORY_THREADS: u32 = 2;

/// Threads that write.
const IO_THREADS: u32 = 8;

/// Threads per CPU.
const THREADS_PER_PROCESSOR: usize = 4;

/// The process's log, in the cluster's folder.
const LOG: &str = "stress.log";

/// The resources to stress.
#[derive(Debug, Args)]
struct KindArgs {
    /// Stress the CPU
    #[arg(
        long,
        default_value_t = true,
        num_args = 0..=1,
        default_missing_value = "true",
        require_equals = true,
        action = ArgAction::Set
    )]
    cpu: bool,

    /// Stress memory
    #[arg(long)]
    memory: bool,

    /// Stress the node's data disk
    #[arg(long)]
    io: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum StressCommand {
    /// Stress a broker
    Broker(BrokerArgs),
    /// Stress the first gateway
    Gateway(GatewayArgs),
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep zbchaos stress broker --cpu --role LEADER --partitionId 3\n  skep zbchaos stress broker --cpu=false --io --timeout 10"
)]
pub(super) struct BrokerArgs {
    #[command(flatten)]
    kind: KindArgs,

    /// Duration in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = 30,
        value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX)
    )]
    timeout: u64,

    #[command(flatten)]
    broker: BrokerChoice,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos stress gateway --cpu")]
pub(super) struct GatewayArgs {
    #[command(flatten)]
    kind: KindArgs,
}

impl StressCommand {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (node, kind, seconds) = match self {
            Self::Broker(args) => (args.broker.node(context).await?, args.kind, args.timeout),
            Self::Gateway(args) => {
                let cluster = context.target.cluster()?;
                let node = cluster.entrances().first().map(|node| node.name.clone());
                (node.unwrap_or_default(), args.kind, 30)
            }
        };
        put(context, &node, &kind, seconds)
    }
}

/// Starts the load and verifies that it is running.
fn put(context: &Context, node: &str, kind: &KindArgs, seconds: u64) -> Result<(), Failure> {
    let cluster = context.target.cluster()?;
    let folder = context.target.folder()?;
    let own = cluster.node(node)?.data_dir.clone().unwrap_or_else(|| folder.to_path_buf());
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let cpu = if kind.cpu { processors * THREADS_PER_PROCESSOR } else { 0 };
    let memory = if kind.memory { MEMORY_THREADS } else { 0 };
    let io = if kind.io { IO_THREADS } else { 0 };
    if cpu == 0 && memory == 0 && io == 0 {
        return Err(Failure::Usage(
            "choose a resource to stress: --cpu, --memory or --io".to_owned(),
        ));
    }
    let arguments = [
        "zbchaos".to_owned(),
        "burn".to_owned(),
        format!("--dir={}", folder.display()),
        format!("--cpu={cpu}"),
        format!("--memory={memory}"),
        format!("--io={io}"),
        format!("--folder={}", own.display()),
        format!("--seconds={seconds}"),
    ];
    let log_file = folder.join(LOG);
    let command = launch::in_namespace(None, &launch::own_binary()?, &arguments);
    let process = launch::detached(command, &log_file)?;
    let threads = cpu + (memory + io) as usize;
    wait_until("the stress process does not start", || {
        launch::check_alive(process, "the stress process", &log_file)?;
        let tasks = std::fs::read_dir(format!("/proc/{}/task", process.pid));
        Ok(tasks.is_ok_and(|tasks| tasks.count() > threads))
    })?;
    context.debug(&format!(
        "{threads} threads for {:?}, process {}",
        Duration::from_secs(seconds),
        process.pid
    ))?;
    context.info(&format!("Put stress on {node}"))
}
