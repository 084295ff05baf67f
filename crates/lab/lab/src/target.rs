//! The cluster under test: a local one, a release on Kubernetes, or a remote one given by its addresses.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use skep_client::Client;
use skep_client::proto::TopologyResponse;
use skep_client::search_proto::SearchRequest;
use skep_rest_model::management::ReplicaState;
use skep_rest_model::management::cluster::{Cluster, ClusterChange, PlannedChange};
use skep_rest_model::search::SearchResult;
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;
use skep_terminal::{access, http};

use crate::cluster::admin::{self, Admin};
use crate::cluster::faults::remote::Remote;
use crate::cluster::faults::{Faults, Which, token};
use crate::cluster::health;
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{ClusterState, NodeState};
use crate::kubernetes::Release;
use crate::response::{parse, reworded, typed};
use crate::runner::Environment;

/// Request timeout: a node may have to query the coordinator first.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(15);

/// Timeout of a readiness probe.
const READY_TIMEOUT: Duration = Duration::from_secs(2);

/// Where the cluster runs.
#[derive(Debug, Clone)]
pub(crate) enum Target {
    /// On this machine, in this folder.
    Local(PathBuf),
    /// Anywhere, with TLS and credentials for its addresses.
    Remote(Endpoints, Box<ConnectionArgs>),
    Kubernetes(Box<Release>),
}

/// The addresses of a remote cluster. The testbench stores them in a process variable.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Endpoints {
    /// gRPC addresses of the gateways. `zbchaos` has none here, and uses that of its connection.
    pub(crate) addresses: Vec<String>,
    /// Management ports of the nodes.
    pub(crate) management: Vec<String>,
    /// File with the token of the fault points, if there are any.
    pub(crate) token_file: Option<PathBuf>,
}

impl Endpoints {
    fn connection(&self, connection: &ConnectionArgs) -> ConnectionArgs {
        self.addresses.first().map_or_else(|| connection.clone(), |it| connection.to(it))
    }

    fn ports(&self, connection: &ConnectionArgs) -> Result<Vec<Server>, Failure> {
        let connection = self.connection(connection);
        let ports = self.management.iter().map(|text| connection.management(text));
        Ok(ports.collect::<Result<Vec<_>, _>>()?.concat())
    }
}

/// The gRPC endpoints of a cluster.
#[derive(Debug, Clone)]
pub(crate) struct Gateways {
    pub(crate) addresses: Vec<String>,
    pub(crate) partitions: u32,
    /// TLS and credentials for those addresses.
    pub(crate) connection: ConnectionArgs,
    /// Whether the addresses are tunnels to pods, which take longer to connect.
    pub(crate) is_tunnelled: bool,
}

impl Gateways {
    /// The topology, from the first gateway.
    pub(crate) async fn topology(&self) -> Result<TopologyResponse, Failure> {
        let address = self.addresses.first().map_or("", String::as_str);
        Ok(self.connection.to(address).connect().await?.topology().await?)
    }
}

impl Target {
    /// The local cluster's folder; an error for other targets.
    pub(crate) fn folder(&self) -> Result<&Path, Failure> {
        match self {
            Self::Local(folder) => Ok(folder),
            Self::Remote(..) | Self::Kubernetes(_) => Err(Failure::guided(
                2,
                "this command needs a local cluster".to_owned(),
                "Start one with `skep cluster start` and name its folder with --dir.",
            )),
        }
    }

    /// The local cluster's current state.
    pub(crate) fn cluster(&self) -> Result<ClusterState, Failure> {
        admin::existing(self.folder()?)
    }

    /// Opens the local cluster for administration.
    pub(crate) fn admin(&self) -> Result<Admin, Failure> {
        Admin::open(self.folder()?)
    }

    /// The environment that directs a child `skep` to this cluster.
    pub(crate) fn environment(&self) -> Environment {
        match self {
            Self::Local(folder) => vec![("SKEP_CLUSTER_DIR", folder.into())],
            Self::Kubernetes(release) => release.environment(),
            Self::Remote(endpoints, connection) => {
                let mut environment = endpoints.connection(connection).environment();
                environment.push(("SKEP_MANAGEMENT", endpoints.management.join(",").into()));
                let token_file = endpoints.token_file.iter();
                environment.extend(token_file.map(|file| ("SKEP_CHAOS_TOKEN_FILE", file.into())));
                environment
            }
        }
    }

    pub(crate) async fn gateways(&self) -> Result<Gateways, Failure> {
        let (addresses, connection) = match self {
            Self::Local(_) => {
                let nodes = self.cluster()?;
                let addresses =
                    nodes.entrances().into_iter().map(|it| it.addresses.grpc.to_string());
                (addresses.collect(), ConnectionArgs::anonymous())
            }
            Self::Remote(endpoints, connection) => {
                (endpoints.addresses.clone(), (**connection).clone())
            }
            Self::Kubernetes(release) => match release.gateways()? {
                none if none.is_empty() => {
                    return Err(Failure::Unreachable(format!(
                        "no gateway of {release} is running"
                    )));
                }
                addresses => (addresses, release.connection().clone()),
            },
        };
        let is_tunnelled = matches!(self, Self::Kubernetes(_));
        let mut gateways = Gateways { addresses, partitions: 0, connection, is_tunnelled };
        gateways.partitions = if let Self::Local(_) = self {
            self.cluster()?.partitions
        } else {
            let topology = gateways.topology().await.map_err(|failure| self.explain(failure))?;
            u32::try_from(topology.partitions_count).unwrap_or(0)
        };
        Ok(gateways)
    }

    /// Names pods instead of their tunnels in an error.
    pub(crate) fn explain(&self, failure: Failure) -> Failure {
        if let Self::Kubernetes(release) = self { release.explain(failure) } else { failure }
    }

    /// Lists the nodes that fail their readiness probe; `None` if all pass.
    pub(crate) fn unready(&self) -> Result<Option<String>, Failure> {
        let mut unready = Vec::new();
        match self {
            Self::Local(_) => {
                unready.extend(self.cluster()?.nodes.iter().filter_map(health::unready))
            }
            Self::Kubernetes(release) => return release.unready(),
            Self::Remote(endpoints, connection) => {
                for port in endpoints.ports(connection)? {
                    if !matches!(
                        port.request(("GET", "/ready"), None, READY_TIMEOUT)?,
                        Some((200, _))
                    ) {
                        unready.push(format!("{port} is not ready"));
                    }
                }
            }
        }
        Ok((!unready.is_empty()).then(|| unready.join(", ")))
    }

    /// The fault driver. `token` is for fault points, if the target has no token file.
    pub(crate) fn faults(&self, token: Option<&str>) -> Result<Faults, Failure> {
        let token_file = match self {
            Self::Local(folder) => return Ok(Faults::Local(folder.clone())),
            Self::Kubernetes(release) => return release.fault_points(token).map(Faults::Remote),
            Self::Remote(endpoints, _) => endpoints.token_file.as_deref(),
        };
        let Some(token) = token_file.map(token::read).transpose()?.or(token.map(str::to_owned))
        else {
            return Err(Failure::guided(
                2,
                "injecting faults into a cluster given by addresses uses the fault points of its \
                 nodes, which need a token"
                    .to_owned(),
                "Start the nodes with --chaos and --chaos-token-file FILE, and pass the same file \
                 here, or set SKEP_CHAOS_TOKEN. For a local cluster, pass its folder with --dir.",
            ));
        };
        Remote::find(&self.brokers()?, &token).map(Faults::Remote)
    }

    /// Clears every fault. Without a token, none can have been injected into another than a local cluster.
    pub(crate) fn clear_faults(&self) -> Result<(), Failure> {
        match self {
            Self::Remote(Endpoints { token_file: None, .. }, _) => Ok(()),
            Self::Kubernetes(release) if release.token()?.is_none() => Ok(()),
            _ => self.faults(None)?.clear(&Which::All).map(drop),
        }
    }

    /// The management ports of the running brokers.
    pub(crate) fn brokers(&self) -> Result<Vec<Server>, Failure> {
        self.ports(&[NodeKind::Broker])
    }

    /// The management ports of all running nodes, gateways first.
    pub(crate) fn all(&self) -> Result<Vec<Server>, Failure> {
        self.ports(&[NodeKind::Gateway, NodeKind::Broker])
    }

    /// The kinds of a remote cluster's nodes are unknown, so all its ports are returned.
    fn ports(&self, kinds: &[NodeKind]) -> Result<Vec<Server>, Failure> {
        let mut ports = Vec::new();
        match self {
            Self::Local(_) => {
                let cluster = self.cluster()?;
                let nodes = kinds.iter().flat_map(|kind| cluster.of_kind(*kind));
                let running = nodes.filter(|node| node.state() == NodeState::Running);
                ports.extend(running.map(|node| Server::from(node.addresses.management)));
            }
            Self::Kubernetes(release) => {
                for kind in kinds {
                    ports.extend(release.management(*kind)?.into_iter().map(|(_, port)| port));
                }
            }
            Self::Remote(endpoints, connection) => {
                ports = endpoints.ports(connection)?;
                if ports.is_empty() {
                    let message =
                        "this needs the management port of a node: --management HOST:PORT";
                    return Err(Failure::Usage(message.to_owned()));
                }
            }
        }
        Ok(ports)
    }

    /// The typed response to a GET.
    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        typed(&self.request("GET", path, None)?)
    }

    /// The brokers and the changes of the cluster.
    pub(crate) fn status(&self) -> Result<Cluster, Failure> {
        self.get("/actuator/cluster")
    }

    /// Requests a cluster change.
    pub(crate) fn change(
        &self,
        change: &ClusterChange,
        force: bool,
    ) -> Result<PlannedChange, Failure> {
        let path = if force { "/actuator/cluster?force=true" } else { "/actuator/cluster" };
        typed(&self.request("PATCH", path, Some(&json!(change)))?)
    }

    /// Sends a request to the first node that responds.
    pub(crate) fn request(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, Failure> {
        let body = body.map(Value::to_string);
        let mut cause = String::new();
        for address in self.all()? {
            match address.send((method, path), body.as_deref(), TIMEOUT)? {
                Ok(response) => return read(response.status.as_u16(), &response.text()),
                Err(error) => cause = format!(": {error}"),
            }
        }
        Err(Failure::Unreachable(format!(
            "no node of the cluster responds on its management port{cause}"
        )))
    }
}

/// The JSON responses of these nodes; those that do not respond are left out.
pub(crate) fn get_each<T: DeserializeOwned>(
    nodes: &[Server],
    path: &str,
) -> Result<Vec<T>, Failure> {
    let mut responses = Vec::new();
    for node in nodes {
        responses.extend(get_body(node, path)?.and_then(|it| parse::<T>(&it).ok()));
    }
    Ok(responses)
}

/// The body of a successful GET; `None` without one. A lack of access is an error, so that no check passes because of it.
pub(crate) fn get_body(node: &Server, path: &str) -> Result<Option<String>, Failure> {
    let Some((status, body)) = node.request(("GET", path), None, TIMEOUT)? else {
        return Ok(None);
    };
    access::check(status, &body)?;
    Ok((status == 200).then_some(body))
}

/// A broker's full replica states by partition, if it responds. Reading a state blocks its partition.
pub(crate) fn states_of(node: &Server) -> Result<Option<Vec<(u32, ReplicaState)>>, Failure> {
    let Some(text) = get_body(node, "/actuator/partitions/state")? else { return Ok(None) };
    let replicas = parse::<BTreeMap<String, ReplicaState>>(&text)?.into_iter();
    Ok(Some(replicas.filter_map(|(id, replica)| Some((id.parse().ok()?, replica))).collect()))
}

/// Parses a node's response, or returns its error with the HTTP status.
fn read(status: u16, text: &str) -> Result<Value, Failure> {
    access::check(status, text)?;
    http::read_answer(status, text, |_| "Nothing was changed.")
        .map_err(|refusal| reworded(refusal, |message| format!("{message} (HTTP {status})")))
}

/// Searches the history through a gateway.
pub(crate) async fn search<T>(
    client: &Client,
    entity: &str,
    query: &Value,
) -> Result<Vec<T>, Failure>
where
    SearchResult<T>: DeserializeOwned,
{
    let request = SearchRequest {
        entity: entity.to_owned(),
        query: query.to_string(),
        history: true,
        ..SearchRequest::default()
    };
    Ok(parse::<SearchResult<T>>(&client.search(request).await?.answer)?.items)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_behind_addresses_has_no_processes() {
        let at = |management| {
            let endpoints = Endpoints { management, ..Endpoints::default() };
            Target::Remote(endpoints, Box::new(ConnectionArgs::anonymous()))
        };
        let target = at(vec!["127.0.0.1:9600".to_owned()]);
        assert_eq!(target.admin().map(|_| ()).unwrap_err().exit_code(), 2);
        assert_eq!(target.brokers().unwrap().len(), 1);
        assert!(at(vec!["nonsense".to_owned()]).brokers().is_err());
        assert!(at(vec![]).brokers().is_err());
    }

    #[test]
    fn refusals_keep_their_reason() {
        let codes = [400, 404, 409, 503, 500]
            .map(|status| read(status, r#"{"detail":"because"}"#).unwrap_err().exit_code());
        assert_eq!(codes, [3, 4, 5, 7, 1]);
        assert_eq!(read(202, "").unwrap(), Value::Null);
    }
}
