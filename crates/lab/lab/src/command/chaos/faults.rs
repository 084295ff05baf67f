//! `skep chaos faults`: faults of both back-ends as one list.

mod spec;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_env::fault::FaultKind;
use skep_rest_model::management::faults::FaultTargets;
use skep_terminal::connection::GlobalConnection;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use spec::SpecArgs;

use crate::cluster::faults::node::NodePort;
use crate::cluster::faults::{self, ClusterFault, Faults, Which, node};
use crate::command::release::ReleaseArgs;
use crate::response::typed;
use crate::target::Target;

/// What can be done with faults.
#[derive(Debug, Subcommand)]
pub(crate) enum FaultsCommand {
    /// List the active faults
    #[command(
        after_help = "Examples:\n  skep chaos faults list\n  skep --output json chaos faults list"
    )]
    List(TargetArgs),
    /// Inject a fault; returns when it is active
    Add(Box<AddArgs>),
    /// Clear faults; returns when they are inactive
    Clear(ClearArgs),
    /// List the crash points, and the commands that a fault can target
    #[command(after_help = "Example:\n  skep chaos faults points")]
    Points(TargetArgs),
}

impl FaultsCommand {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        match self {
            Self::List(target) => list(&target, format),
            Self::Add(args) => args.run(format),
            Self::Clear(args) => args.run(format),
            Self::Points(target) => points(&target, format),
        }
    }
}

/// Where the faults are: a cluster on this machine, a release on Kubernetes, or one node anywhere.
#[derive(Debug, Args)]
pub(crate) struct TargetArgs {
    /// Folder of the local cluster
    #[arg(
        long,
        env = "SKEP_CLUSTER_DIR",
        value_name = "FOLDER",
        default_value = "skep-cluster",
        conflicts_with = "namespace"
    )]
    dir: PathBuf,

    /// Management address of a node started with --chaos, instead of --dir; requires its token in
    /// SKEP_CHAOS_TOKEN
    #[arg(long, value_name = "ADDRESS", conflicts_with = "namespace")]
    management: Option<String>,

    #[arg(
        long,
        env = "SKEP_CHAOS_TOKEN",
        value_name = "TOKEN",
        hide = true,
        hide_env_values = true
    )]
    chaos_token: Option<String>,

    #[command(flatten)]
    connection: GlobalConnection,

    #[command(flatten)]
    release: ReleaseArgs,
}

impl TargetArgs {
    /// Calls `act` with the fault driver of the release, if one is named, or else of the local cluster.
    fn with_faults<T>(
        &self,
        act: impl FnOnce(&Faults) -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let release = self.release.find(&self.connection)?.map(Box::new);
        let target = release.map_or_else(|| Target::Local(self.dir.clone()), Target::Kubernetes);
        act(&target.faults(self.chaos_token.as_deref())?).map_err(|failure| target.explain(failure))
    }

    /// The single node to address, unless the target is a local cluster.
    fn port(&self) -> Result<Option<NodePort>, Failure> {
        let (Some(text), false) = (&self.management, self.release.is_given()) else {
            return Ok(None);
        };
        let address = self.connection.management(text)?.into_iter().next().ok_or_else(|| {
            Failure::Usage(format!("{text:?} is not an address like 127.0.0.1:9600"))
        })?;
        let token = self.chaos_token.clone().ok_or_else(|| {
            Failure::Usage(
                "set SKEP_CHAOS_TOKEN to the token that the node was started with".to_owned(),
            )
        })?;
        Ok(Some(NodePort { name: address.to_string(), address, token, process: None }))
    }
}

fn list(target: &TargetArgs, format: Format) -> Result<(), Failure> {
    let faults = match target.port()? {
        Some(port) => node::list(&port)?,
        None => target.with_faults(Faults::list)?,
    };
    if faults.is_empty() && format == Format::Table {
        return format.done("No fault is active.", &Value::Null);
    }
    show(format, &faults)
}

fn show(format: Format, faults: &[ClusterFault]) -> Result<(), Failure> {
    let rows: Vec<Value> = faults.iter().map(|fault| json!(fault)).collect();
    format.list(&["id", "backend", "node", "text", "remainingMs", "hits"], &rows)
}

#[derive(Debug, Args)]
#[command(after_help = ADD_HELP)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    spec: SpecArgs,

    #[command(flatten)]
    target: TargetArgs,
}

const ADD_HELP: &str = "\
block partitions the network between nodes. It uses network namespaces if the cluster was started with
--netns, and fault points otherwise. All other faults use fault points, which require --chaos.

Examples:
  skep chaos faults add block --from broker-0 --to broker-2
  skep chaos faults add drop --from broker-2 --to broker-0 --message acknowledgement --count 2
  skep chaos faults add delay --from broker-0 --to any --message append --delay 200ms --jitter 50ms
  skep chaos faults add duplicate --from broker-0 --to broker-1 --name DEPLOYMENT.DISTRIBUTE
  skep chaos faults add reorder --from broker-0 --to broker-1 --probability 0.1 --seed 7
  skep chaos faults add corrupt --from broker-1 --to broker-2 --count 1
  skep chaos faults add disk-full --node broker-0 --room-bytes 65536 --ttl 30s
  skep chaos faults add slow-fsync --node broker-0 --delay 100ms
  skep chaos faults add disk-error --node broker-0 --operation sync
  skep chaos faults add clock --node broker-0 --offset-ms -60000
  skep chaos faults add pause --node broker-0 --ttl 5s
  skep chaos faults add crash --node broker-0 --point journal.appended --skip 10";

impl AddArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        let Self { spec: args, target } = self;
        let port = target.port()?;
        if args.is_block() {
            if port.is_some() {
                return Err(Failure::Usage(
                    "block requires a local cluster (--dir); for a single node, use the drop fault"
                        .to_owned(),
                ));
            }
            let blocked = target.with_faults(|faults| {
                let (from, to) = args.ends()?;
                faults.block(&from, &to, args.both, args.ttl)
            })?;
            return show(format, &blocked);
        }
        let spec = args.read()?;
        if target.release.is_given() {
            refuse_signal(spec.fault)?;
        }
        let added = match port {
            Some(port) => node::add(&port, &spec)?,
            None => target.with_faults(|faults| faults.add(args.node.as_deref(), &spec))?,
        };
        show(format, &[added])
    }
}

/// These faults signal the node's own process, and the kernel discards SIGSTOP and SIGKILL that PID 1 sends to itself.
fn refuse_signal(fault: FaultKind) -> Result<(), Failure> {
    if !matches!(fault, FaultKind::Pause | FaultKind::Crash) {
        return Ok(());
    }
    Err(Failure::guided(
        2,
        format!(
            "{} is not available on Kubernetes: the node is PID 1 of its container",
            fault.name()
        ),
        "Nothing was armed. Use `skep zbchaos terminate` or `skep zbchaos disconnect`.",
    ))
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep chaos faults clear drop-1\n  skep chaos faults clear --from broker-0 --to broker-2\n  skep chaos faults clear --all"
)]
pub(crate) struct ClearArgs {
    /// Fault ID, as shown by `skep chaos faults list`
    #[arg(value_name = "ID", required_unless_present_any = ["all", "from"])]
    id: Option<String>,

    /// Clear all faults
    #[arg(long, conflicts_with = "id")]
    all: bool,

    /// Clear the faults between these nodes and those of --to
    #[arg(long, value_name = "NODES", requires = "to", conflicts_with_all = ["id", "all"])]
    from: Option<String>,

    /// The other side of --from; both directions are cleared
    #[arg(long, value_name = "NODES", requires = "from")]
    to: Option<String>,

    #[command(flatten)]
    target: TargetArgs,
}

impl ClearArgs {
    fn run(self, format: Format) -> Result<(), Failure> {
        let which = match (&self.id, &self.from, &self.to) {
            (Some(id), ..) => Which::Id(id.clone()),
            (None, Some(from), Some(to)) => Which::Between(faults::names(from), faults::names(to)),
            _ => Which::All,
        };
        let ended = match self.target.port()? {
            Some(port) => {
                let is_selected =
                    |it: &ClusterFault| which == Which::All || which == Which::Id(it.id.clone());
                node::clear_all(&port, node::list(&port)?.into_iter().filter(is_selected))?
            }
            None => self.target.with_faults(|faults| faults.clear(&which))?,
        };
        let lines = ended.iter().map(|fault| match fault.hits {
            Some(hits) => format!("Cleared: {} ({}, {hits} hits)", fault.text, fault.node),
            None => format!("Cleared: {}", fault.text),
        });
        let text = lines.collect::<Vec<_>>().join("\n");
        let text = if text.is_empty() { "No matching fault is active.".to_owned() } else { text };
        format.done(&text, &json!({"ended": ended}))
    }
}

fn points(target: &TargetArgs, format: Format) -> Result<(), Failure> {
    let all = match target.port()? {
        Some(port) => Some(node::points(&port)?),
        // The first node is a broker, which has all fault points.
        None => target.with_faults(|it| it.ports()?.first().map(node::points).transpose())?,
    };
    let Some(all) = all else {
        return Err(Failure::guided(
            5,
            "no running node of this cluster has fault points".to_owned(),
            "Run `skep cluster stop`, then `skep cluster start --chaos`; the data is kept.",
        ));
    };
    if format == Format::Json {
        return format.done("", &all);
    }
    let FaultTargets { points, commands, .. } = typed(&all)?;
    format.list(&["name", "place"], &points.iter().map(|it| json!(it)).collect::<Vec<_>>())?;
    format.done(&format!("\nCommands for --name:\n  {}", commands.join("\n  ")), &Value::Null)
}
