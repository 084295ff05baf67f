//! Finds the management port of the gateway at `--address`, so that no command changes another cluster.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;

use super::{ConnectionArgs, GRPC_PORT_DEFAULT, GlobalConnection, HOST_DEFAULT};
use crate::failure::Failure;
use crate::http::{Advice, ApiClient, Response};
use crate::server::Server;

/// The management port of a node on this machine with the default settings.
pub const MANAGEMENT_DEFAULT: &str = "127.0.0.1:9600";

/// Every port of a node responds to it with the headers `skep-ports` and `skep-process`.
const PROBE_PATH: &str = "/skep-ports";

/// The options of a command that uses the management API.
#[derive(Debug, Args)]
pub struct ManagementArgs {
    /// Management address of any node [default: that of the node at --address, else 127.0.0.1:9600]
    #[arg(long, env = "SKEP_MANAGEMENT", value_name = "HOST:PORT")]
    pub management: Option<String>,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl ManagementArgs {
    /// A client of the nodes that the address resolves to at this moment.
    pub fn client(&self, timeout: Duration, advice: Advice) -> Result<ApiClient, Failure> {
        let nodes = self.connection.management_or_gateway(self.management.as_deref())?;
        Ok(ApiClient::management(nodes, timeout, advice))
    }
}

/// The option that names a local cluster.
#[derive(Debug, Clone, Args)]
pub struct FolderArgs {
    /// Folder of the local cluster
    #[arg(long, env = "SKEP_CLUSTER_DIR", value_name = "FOLDER", default_value = "skep-cluster")]
    pub dir: PathBuf,
}

impl ConnectionArgs {
    /// The nodes at `--management`. Without it, the node at `--address`, or else the local one.
    pub fn management_or_gateway(&self, given: Option<&str>) -> Result<Vec<Server>, Failure> {
        let gateway = self.gateway()?;
        let is_local = [HOST_DEFAULT, "localhost"].contains(&gateway.host());
        match given.filter(|it| !it.is_empty()) {
            Some(address) => self.management(address),
            None if !self.is_given() || is_local && gateway.port() == GRPC_PORT_DEFAULT => {
                self.management(MANAGEMENT_DEFAULT)
            }
            None => self.identified_management(&gateway).map(|it| vec![it]).ok_or_else(|| {
                Failure::Unreachable(format!(
                    "this command needs the management port, and that of the gateway at {gateway} was not found; set \
                     --management. Nothing was sent"
                ))
            }),
        }
    }

    /// The port that the gateway names, if the same process responds there. A port mapping may lead elsewhere.
    fn identified_management(&self, gateway: &Server) -> Option<Server> {
        let probe = |server: &Server| {
            let anonymous = server.clone().with_credentials(Default::default());
            anonymous.send(("GET", PROBE_PATH), None, self.request_timeout).ok()?.ok()
        };
        gateway.resolve().ok()?.into_iter().find_map(|node| {
            let response = probe(&node)?;
            let (_, port) = header(&response, "skep-ports")?.split_once("management=")?;
            let management = node.with_port(port.parse().ok()?);
            let process = header(&response, "skep-process")?;
            (header(&probe(&management)?, "skep-process") == Some(process)).then_some(management)
        })
    }
}

fn header<'a>(response: &'a Response, name: &str) -> Option<&'a str> {
    response.headers.get(name)?.to_str().ok()
}
