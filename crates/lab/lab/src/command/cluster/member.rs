//! `skep cluster add` and `remove`: change the nodes of a running local cluster.

use std::time::{Duration, Instant};

use clap::Args;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use skep_client::AccessProblem;
use skep_rest_model::management::cluster::{Cluster, Operation};
use skep_terminal::connection::GlobalConnection;
use skep_terminal::duration;
use skep_terminal::failure::Failure;
use skep_terminal::http::{self, usual_advice};
use skep_terminal::output::Format;
use skep_terminal::server::Server;

use super::FolderArgs;
use crate::cluster::admin::{self, Admin};
use crate::cluster::health::{self, Health};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{ClusterState, Node, NodeState};
use crate::response::typed;

/// How long a new node may take to respond.
const START_TIMEOUT: Duration = Duration::from_secs(30);

/// Poll interval of its health.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Timeout of a management request: a node may forward it to the coordinator.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep cluster add && skep cluster scale --brokers 4\n  skep cluster add gateway"
)]
pub(crate) struct AddArgs {
    /// Kind of node
    #[arg(value_enum, default_value_t = NodeKind::Broker)]
    kind: NodeKind,

    #[command(flatten)]
    folder: FolderArgs,
}

impl AddArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut admin = Admin::open(&self.folder.dir)?;
        let kind = self.kind;
        if kind == NodeKind::Broker && admin.state.nodes.len() == 1 {
            return Err(Failure::guided(
                5,
                "a single-node cluster has no cluster port, so no broker can join it".to_owned(),
                "Start a cluster that can be scaled with `skep cluster start --plan production-s --dir FOLDER`.",
            ));
        }
        let name = admin.add_node(kind)?;
        let (_, state) = admin.release();
        let node = state.node(&name)?;
        let began = Instant::now();
        // A joining broker is not ready until it has replicas, so a response is enough.
        while health::health(node) == Health::Silent {
            if began.elapsed() > START_TIMEOUT {
                return Err(Failure::guided(
                    7,
                    format!("{name} does not respond"),
                    &format!(
                        "See `skep cluster logs {name}`; `skep cluster remove {name}` removes it."
                    ),
                ));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        let count = state.of_kind(kind).count();
        let next = match kind {
            NodeKind::Broker => format!(
                " It has no replicas yet; assign some with `skep cluster scale --brokers {count}`."
            ),
            NodeKind::Gateway => String::new(),
        };
        format.done(&format!("{name} is up.{next}"), &json!({"node": node}))
    }
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  skep cluster scale --brokers 3 && skep cluster remove broker-3\n  skep cluster remove gateway-1"
)]
pub(crate) struct RemoveArgs {
    /// Node name, as shown by `skep cluster status`
    #[arg(value_name = "NODE")]
    node: String,

    #[command(flatten)]
    folder: FolderArgs,

    /// Time for a graceful shutdown, after which the node is killed
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = duration::parse)]
    grace: Duration,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl RemoveArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let mut admin = Admin::open(&self.folder.dir)?;
        let node = admin.state.node(&self.node)?;
        if node.kind == NodeKind::Broker {
            if !node.joins {
                return Err(Failure::guided(
                    2,
                    format!("{} is one of the cluster's initial peers", node.name),
                    "Only nodes that were added can be removed; `skep cluster stop --wipe` deletes \
                     the whole cluster.",
                ));
            }
            check_has_no_replicas(&admin.state, node, &self.connection)?;
        }
        admin.remove_node(&self.node, self.grace)?;
        format.done(&format!("Removed {}.", self.node), &json!({"node": self.node}))
    }
}

/// What `GET /actuator/cluster` assigns to the brokers. No field has a default: a missing one must not read as "no replicas".
#[derive(Deserialize)]
struct Assignment {
    brokers: Vec<AssignedBroker>,
}

#[derive(Deserialize)]
struct AssignedBroker {
    id: u32,
    partitions: Vec<IgnoredAny>,
}

/// Queries the coordinator. A node's topology would not do: it lags behind a change, and omits brokers that are down.
fn check_has_no_replicas(
    cluster: &ClusterState,
    node: &Node,
    connection: &GlobalConnection,
) -> Result<(), Failure> {
    let (name, id) = (&node.name, u32::from(node.id));
    if cluster.nodes.iter().all(|it| it.state() != NodeState::Running) {
        let cause = format!("no node is running, so {name} may still have replicas");
        return Err(Failure::guided(7, cause, "Run `skep cluster start` first."));
    }
    let configuration = configuration(cluster, connection)?;
    let involves_it = |it: &Operation| it.broker_id == Some(id);
    if let Some(change) = typed::<Cluster>(&configuration)?.pending_change
        && change.remaining().iter().any(involves_it)
    {
        let cause = format!("{name} is part of cluster change {}, which is in progress", change.id);
        let remedy = "Wait for it, or cancel it with `skep cluster changes --cancel`.";
        return Err(Failure::guided(5, cause, remedy));
    }
    let Assignment { brokers } = typed(&configuration)?;
    if brokers.iter().any(|it| it.id == id && !it.partitions.is_empty()) {
        let others = cluster.of_kind(NodeKind::Broker).count().saturating_sub(1);
        let remedy = format!(
            "Move them to the other brokers first: `skep cluster scale --brokers {others}`."
        );
        return Err(Failure::guided(5, format!("{name} still has replicas"), &remedy));
    }
    Ok(())
}

/// The configuration of a local cluster, from its coordinator. Credentials may be meant for another cluster, so they are
/// sent only if this one requires some.
fn configuration(cluster: &ClusterState, connection: &GlobalConnection) -> Result<Value, Failure> {
    let get = |nodes: &[Server]| {
        http::ask(nodes, ("GET", "/actuator/cluster"), None, REQUEST_TIMEOUT, usual_advice)
    };
    let nodes = admin::management_ports(cluster);
    match get(&nodes) {
        Err(failure) if failure.is(AccessProblem::Unauthenticated) => {
            let with_credentials = |node| connection.http(&format!("http://{node}"));
            get(&nodes.iter().map(with_credentials).collect::<Result<Vec<_>, _>>()?)
        }
        response => response,
    }
}
