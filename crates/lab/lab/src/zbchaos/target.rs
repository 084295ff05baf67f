//! The cluster under test: a local one, a release on Kubernetes, or any by its addresses.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use skep_rest_model::management::ReplicaState;
use skep_rest_model::management::cluster::{Cluster, ClusterChange, PlannedChange};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::server::Server;
use skep_terminal::{access, http};

use super::{Globals, Verb, support};
use crate::cluster::admin::{self, Admin};
use crate::cluster::layout::NodeKind;
use crate::cluster::state::{ClusterState, Node, NodeState};
use crate::kubernetes::Release;
use crate::response::{parse, typed};

/// The folder of the local cluster if none is named.
const FOLDER_DEFAULT: &str = "skep-cluster";

/// How long a node may take to answer: it may have to ask the coordinator first.
const PATIENCE: Duration = Duration::from_secs(15);

/// Where the cluster is.
#[derive(Debug, Clone)]
pub(super) enum Target {
    /// In a folder of this machine.
    Folder(PathBuf),
    /// Behind these management ports.
    Addresses(Vec<String>, Box<ConnectionArgs>),
    /// In a namespace.
    Kubernetes(Box<Release>),
}

impl Target {
    /// The target that the options name. Releases accepted `--namespace` and `--kubeconfig` and ignored them, so these
    /// alone select Kubernetes only where no other cluster would be reached.
    pub(super) fn select(
        globals: &Globals,
        connection: &ConnectionArgs,
        verb: &Verb,
    ) -> Result<Self, Failure> {
        let options = globals.kubernetes.or_variables(|name| std::env::var(name).ok())?;
        let is_requested = verb.needs_cluster() && !options.given().is_empty();
        if !globals.management.is_empty() {
            if is_requested {
                note!(
                    "warning: the Kubernetes options are ignored: --management or SKEP_MANAGEMENT is set"
                );
            }
            return Ok(Self::Addresses(globals.management.clone(), Box::new(connection.clone())));
        }
        let folder = admin::full_path(globals.dir.as_deref().unwrap_or(Path::new(FOLDER_DEFAULT)))?;
        if !is_requested {
            return Ok(Self::Folder(folder));
        }
        if globals.dir.is_some()
            || (!options.has_release() && ClusterState::load(&folder)?.is_some())
        {
            note!(
                "warning: the Kubernetes options are ignored for the local cluster in {}. To act on \
                 Kubernetes, give --namespace and --release without --dir or SKEP_CLUSTER_DIR.",
                folder.display()
            );
            return Ok(Self::Folder(folder));
        }
        if let Some(refusal) = support::refusal(verb) {
            return Err(refusal);
        }
        options.check_against_variables()?;
        let release = Release::find(&options, connection)?;
        Ok(Self::Kubernetes(Box::new(
            release.with_token_file(globals.chaos_token_file.as_deref())?,
        )))
    }

    /// The folder; an error for a cluster that is known by addresses only.
    pub(super) fn folder(&self) -> Result<&Path, Failure> {
        match self {
            Self::Folder(folder) => Ok(folder),
            Self::Addresses(..) | Self::Kubernetes(_) => Err(Failure::guided(
                2,
                "this command needs a local cluster".to_owned(),
                "Start one with `skep cluster start` and name its folder with --dir.",
            )),
        }
    }

    /// What is in the folder, as it is now.
    pub(super) fn cluster(&self) -> Result<ClusterState, Failure> {
        admin::existing(self.folder()?)
    }

    /// Takes the cluster into hand.
    pub(super) fn admin(&self) -> Result<Admin, Failure> {
        Admin::open(self.folder()?)
    }

    /// The management ports of the brokers that are running, or of all nodes that are known.
    pub(super) fn brokers(&self) -> Result<Vec<Server>, Failure> {
        match self {
            Self::Folder(_) => Ok(self
                .cluster()?
                .of_kind(NodeKind::Broker)
                .filter(|node| node.state() == NodeState::Running)
                .map(|node| node.addresses.management.into())
                .collect()),
            Self::Kubernetes(release) => ports_of(release, NodeKind::Broker),
            Self::Addresses(addresses, connection) => resolve(addresses, connection),
        }
    }

    /// The management ports of all nodes that are running, gateways first.
    fn all(&self) -> Result<Vec<Server>, Failure> {
        match self {
            Self::Folder(_) => {
                let cluster = self.cluster()?;
                let gateways = cluster.of_kind(NodeKind::Gateway);
                let nodes = gateways.chain(cluster.of_kind(NodeKind::Broker));
                let running = nodes.filter(|node| node.state() == NodeState::Running);
                Ok(running.map(|node: &Node| node.addresses.management.into()).collect())
            }
            Self::Kubernetes(release) => {
                Ok([ports_of(release, NodeKind::Gateway)?, self.brokers()?].concat())
            }
            Self::Addresses(addresses, connection) => resolve(addresses, connection),
        }
    }

    /// Asks every node; those that do not answer are left out.
    pub(super) fn ask_each<T: DeserializeOwned>(&self, path: &str) -> Result<Vec<T>, Failure> {
        ask_each(&self.all()?, path)
    }

    /// The typed response to a GET.
    pub(super) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Failure> {
        typed(&self.ask("GET", path, None)?)
    }

    /// The brokers and the changes of the cluster.
    pub(super) fn status(&self) -> Result<Cluster, Failure> {
        self.get("/actuator/cluster")
    }

    /// Requests a cluster change.
    pub(super) fn change(
        &self,
        change: &ClusterChange,
        force: bool,
    ) -> Result<PlannedChange, Failure> {
        let path = if force { "/actuator/cluster?force=true" } else { "/actuator/cluster" };
        typed(&self.ask("PATCH", path, Some(&json!(change)))?)
    }

    /// Asks whichever node answers first.
    pub(super) fn ask(
        &self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Value, Failure> {
        let body = body.map(Value::to_string);
        let mut cause = String::new();
        for address in self.all()? {
            match address.send((method, path), body.as_deref(), PATIENCE)? {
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
pub(super) fn ask_each<T: DeserializeOwned>(
    nodes: &[Server],
    path: &str,
) -> Result<Vec<T>, Failure> {
    let mut responses = Vec::new();
    for node in nodes {
        responses.extend(ask_one(node, path)?.and_then(|it| parse::<T>(&it).ok()));
    }
    Ok(responses)
}

/// The body of a successful GET; `None` without one. A lack of access is an error, so that no check passes because of it.
pub(super) fn ask_one(node: &Server, path: &str) -> Result<Option<String>, Failure> {
    let Some((status, body)) = node.request(("GET", path), None, PATIENCE)? else {
        return Ok(None);
    };
    access::check(status, &body)?;
    Ok((status == 200).then_some(body))
}

/// The whole states of the replicas of a broker, by partition; nothing when it does not answer. Reading
/// one takes its partition's time.
pub(crate) fn states_of(node: &Server) -> Result<Option<Vec<(u32, ReplicaState)>>, Failure> {
    let Some(text) = ask_one(node, "/actuator/partitions/state")? else { return Ok(None) };
    let replicas = parse::<BTreeMap<String, ReplicaState>>(&text)?.into_iter();
    Ok(Some(replicas.filter_map(|(id, replica)| Some((id.parse().ok()?, replica))).collect()))
}

fn ports_of(release: &Release, kind: NodeKind) -> Result<Vec<Server>, Failure> {
    Ok(release.management(kind)?.into_iter().map(|(_, port)| port).collect())
}

fn resolve(addresses: &[String], connection: &ConnectionArgs) -> Result<Vec<Server>, Failure> {
    let mut found = Vec::new();
    for text in addresses {
        found.extend(connection.management(text)?);
    }
    if found.is_empty() {
        return Err(Failure::Usage(
            "this needs the management port of a node: --management HOST:PORT".to_owned(),
        ));
    }
    Ok(found)
}

/// What a node answered, or why it refused, with the status for those who know what it means.
fn read(status: u16, text: &str) -> Result<Value, Failure> {
    access::check(status, text)?;
    http::read_answer(status, text, |_| "Nothing was changed.").map_err(|refusal| match refusal {
        Failure::Guided { code, message, advice } => {
            Failure::Guided { code, message: format!("{message} (HTTP {status})"), advice }
        }
        other => other,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_behind_addresses_has_no_processes() {
        let at = |addresses| Target::Addresses(addresses, Box::new(ConnectionArgs::anonymous()));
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
