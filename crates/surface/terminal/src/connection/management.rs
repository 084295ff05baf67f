//! Finds the management port of the gateway at `--address`, so that no command changes another cluster.

use super::{ConnectionArgs, GRPC_PORT_DEFAULT, HOST_DEFAULT};
use crate::failure::Failure;
use crate::http::Response;
use crate::server::Server;

const MANAGEMENT_PORT_DEFAULT: u16 = 9600;

/// Every port of a node responds to it with the headers `skep-ports` and `skep-process`.
const PROBE_PATH: &str = "/skep-ports";

impl ConnectionArgs {
    /// The nodes at `--management`. Without it, the node at `--address`, or else the local one.
    pub fn management_or_gateway(&self, given: Option<&str>) -> Result<Vec<Server>, Failure> {
        let gateway = self.gateway()?;
        let is_local = [HOST_DEFAULT, "localhost"].contains(&gateway.host());
        match given.filter(|it| !it.is_empty()) {
            Some(address) => self.management(address),
            None if !self.is_given() || is_local && gateway.port() == GRPC_PORT_DEFAULT => {
                self.management(&format!("{HOST_DEFAULT}:{MANAGEMENT_PORT_DEFAULT}"))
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
