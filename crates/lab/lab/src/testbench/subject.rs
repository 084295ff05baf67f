//! The cluster under test: one that is made for the test in a folder of the bench, or one that somebody runs anyway and
//! that is known by its addresses or its Kubernetes namespace.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;

use super::bench::{Bench, Given};
use super::cluster;
use super::course::Environment;
use crate::cluster::faults::remote::Remote;
use crate::cluster::faults::{self, Which, token};
use crate::kubernetes::Release;
use crate::witness::Scene;

/// The variable of the processes that has an [`Existing`].
const VARIABLE: &str = "existingCluster";

/// How long a node may take to say whether it is ready.
const READY_MAX: Duration = Duration::from_secs(2);

/// A cluster that is there before the test and after it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Existing {
    /// gRPC addresses of its gateways.
    pub addresses: Vec<String>,
    /// Management ports of its nodes.
    pub management: Vec<String>,
    /// File with the token of its fault points, if it has any.
    pub token_file: Option<PathBuf>,
}

/// See the module.
#[derive(Debug, Clone)]
pub(super) enum Subject {
    Made(PathBuf),
    Existing(Existing, Box<ConnectionArgs>),
    Kubernetes(Box<Release>),
}

impl Subject {
    /// That of a job, by the id of its cluster.
    pub(super) fn of(bench: &Bench, given: &Given) -> Result<Self, String> {
        if let Some(release) = bench.release(given)? {
            return Ok(Self::Kubernetes(Box::new(release.clone())));
        }
        match existing(given)? {
            Some(existing) => {
                let connection = Box::new(bench.connection(&existing));
                Ok(Self::Existing(existing, connection))
            }
            None => Ok(Self::Made(bench.cluster(given.id("clusterId")?))),
        }
    }

    /// What commands get that are to find it, and nothing else.
    pub(super) fn environment(&self) -> Environment {
        match self {
            Self::Made(folder) => vec![("SKEP_CLUSTER_DIR", folder.into())],
            Self::Kubernetes(release) => release.environment(),
            Self::Existing(Existing { addresses, management, token_file }, connection) => {
                let address = addresses.first().map_or("", String::as_str);
                let mut environment = connection.to(address).environment();
                environment.push(("SKEP_MANAGEMENT", management.join(",").into()));
                environment.extend(
                    token_file.iter().map(|file| ("SKEP_CHAOS_TOKEN_FILE", file.clone().into())),
                );
                environment
            }
        }
    }

    /// Where clients come in.
    pub(super) async fn scene(&self) -> Result<Scene, Failure> {
        match self {
            Self::Made(folder) => Scene::of(folder),
            Self::Kubernetes(release) => Scene::of_release(release).await,
            Self::Existing(existing, connection) => {
                let partitions = existing.topology(connection).await?.partitions_count;
                Ok(Scene {
                    addresses: existing.addresses.clone(),
                    partitions: u32::try_from(partitions).unwrap_or(0),
                    connection: ConnectionArgs::clone(connection),
                    is_tunnelled: false,
                })
            }
        }
    }

    /// Whether every node takes requests; else which do not.
    pub(super) fn trouble(&self) -> Result<Option<String>, Failure> {
        let ports = match self {
            Self::Made(folder) => return cluster::trouble(folder),
            Self::Kubernetes(release) => return release.unready(),
            Self::Existing(existing, connection) => existing.ports(connection)?,
        };
        let mut unwell = Vec::new();
        for port in ports {
            if !matches!(port.request(("GET", "/ready"), None, READY_MAX)?, Some((200, _))) {
                unwell.push(format!("{port} is not ready"));
            }
        }
        Ok((!unwell.is_empty()).then(|| unwell.join(", ")))
    }

    /// Ends everything that is broken on purpose. Blocks.
    pub(super) fn clear_faults(&self) -> Result<(), Failure> {
        match self {
            Self::Made(folder) => faults::clear(folder, &Which::All).map(drop),
            Self::Kubernetes(release) => release.clear_faults(),
            Self::Existing(Existing { token_file: None, .. }, _) => Ok(()),
            Self::Existing(existing @ Existing { token_file: Some(file), .. }, connection) => {
                Remote::find(&existing.ports(connection)?, &token::read(file)?)?
                    .clear(&Which::All)
                    .map(drop)
            }
        }
    }
}

/// The cluster that a test was told to use, if any.
pub(super) fn existing(given: &Given) -> Result<Option<Existing>, String> {
    let value = given.value(VARIABLE);
    serde_json::from_value(value.clone())
        .map_err(|error| format!("the variable '{VARIABLE}' names no cluster: {error}"))
}

impl Existing {
    /// What its gateway knows.
    pub(super) async fn topology(
        &self,
        connection: &ConnectionArgs,
    ) -> Result<skep_client::proto::TopologyResponse, Failure> {
        let address = self.addresses.first().map_or("", String::as_str);
        Ok(connection.to(address).connect().await?.topology().await?)
    }

    fn ports(&self, connection: &ConnectionArgs) -> Result<Vec<Server>, Failure> {
        let connection = connection.to(self.addresses.first().map_or("", String::as_str));
        let mut ports = Vec::new();
        for text in &self.management {
            ports.extend(connection.management(text)?);
        }
        Ok(ports)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_cluster_that_is_there_is_found_by_its_addresses_alone() {
        let told = json!({ "addresses": ["a:26500"], "management": ["a:9600", "b:9600"], "tokenFile": "/t" });
        let found = existing(&Given::from(json!({ VARIABLE: told }))).unwrap().unwrap();
        let environment =
            Subject::Existing(found, Box::new(ConnectionArgs::anonymous())).environment();
        let has = |name, value: &str| environment.contains(&(name, value.into()));
        assert!(has("SKEP_ADDRESS", "a:26500") && has("SKEP_MANAGEMENT", "a:9600,b:9600"));
        assert!(has("SKEP_CHAOS_TOKEN_FILE", "/t") && has("SKEP_TOKEN", ""));
        assert_eq!(existing(&Given::from(json!({}))), Ok(None));
        let wrong = existing(&Given::from(json!({ VARIABLE: 5 }))).unwrap_err();
        assert!(wrong.contains(VARIABLE), "{wrong}");
    }
}
