//! Finds the REST API of the gateway at `--address`, for operations that the gRPC protocol lacks.

use std::time::Duration;

use clap::Args;
use serde_json::Value;
use skep_client::Credentials;

use super::{ConnectionArgs, GRPC_PORT_DEFAULT, REST_PORT_DEFAULT};
use crate::failure::Failure;
use crate::http::{ApiClient, Response};
use crate::server::Server;

/// The options of every command that uses the REST API.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Connection")]
pub struct RestArgs {
    /// REST address of the gateway [default: ZEEBE_REST_ADDRESS, else through the gateway at --address]
    #[arg(long, env = "SKEP_REST_ADDRESS", value_name = "HOST:PORT")]
    rest_address: Option<String>,
}

impl RestArgs {
    /// A client of the REST API, for the resources that the gateway's gRPC port serves too.
    pub fn client(&self, connection: &ConnectionArgs) -> Result<ApiClient, Failure> {
        ApiClient::rest(&self.server(connection)?, connection.request_timeout)
    }

    /// The address that [`RestArgs::client`] sends to.
    pub fn server(&self, connection: &ConnectionArgs) -> Result<Server, Failure> {
        if self.given(connection).is_none()
            && let Some(server) = tunnel(&connection.gateway()?, connection.request_timeout)?
        {
            return Ok(server);
        }
        self.port(connection)
    }

    /// The REST port of the gateway.
    pub fn port(&self, connection: &ConnectionArgs) -> Result<Server, Failure> {
        let timeout = connection.request_timeout;
        if let Some(server) = self.find(connection, timeout)? {
            return Ok(server);
        }
        let gateway = connection.gateway()?;
        // Forgetting --tls must not redirect the command to whatever is on the default port.
        gateway.check_plaintext(timeout)?;
        // Port 8080 beside an unusual gRPC port may belong to another cluster, which has the same keys.
        if gateway.port() != GRPC_PORT_DEFAULT {
            return Err(unknown_rest_port(&gateway));
        }
        connection.rest(&format!("{}://{}:{REST_PORT_DEFAULT}", gateway.scheme(), gateway.host()))
    }

    /// A public resource of this gateway, without credentials; `None` unless it can be read.
    pub fn get_public(
        &self,
        connection: &ConnectionArgs,
        path: &str,
        timeout: Duration,
    ) -> Option<Value> {
        let server = self.find(connection, timeout).ok()??.with_credentials(Credentials::default());
        ApiClient::rest(&server, timeout).ok()?.get(path).ok()
    }

    /// The same with credentials. It guesses no port: behind a port mapping, that could be another server's.
    pub fn get_optional(
        &self,
        connection: &ConnectionArgs,
        path: &str,
        timeout: Duration,
    ) -> Option<Value> {
        let server = match self.given(connection) {
            Some(address) => connection.rest(&address).ok()?,
            None => tunnel(&connection.gateway().ok()?, timeout).ok()??,
        };
        ApiClient::rest(&server, timeout).ok()?.get(path).ok()
    }

    /// The REST API that the settings or the gateway name.
    fn find(
        &self,
        connection: &ConnectionArgs,
        timeout: Duration,
    ) -> Result<Option<Server>, Failure> {
        match self.given(connection) {
            Some(address) => connection.rest(&address).map(Some),
            None => discover(&connection.gateway()?, timeout),
        }
    }

    fn given(&self, connection: &ConnectionArgs) -> Option<String> {
        let given = self.rest_address.clone().filter(|address| !address.is_empty());
        given.or_else(|| connection.official_rest_address())
    }
}

/// The response of a gateway to a REST request on its gRPC port.
#[allow(clippy::large_enum_variant, reason = "a command has one")]
enum Probe {
    Response(Server, Response),
    /// It has closed the connection, as a server without HTTP/1.1 does.
    Closed,
    Unreachable,
}

fn probe(gateway: &Server, timeout: Duration) -> Result<Probe, Failure> {
    for node in gateway.resolve()? {
        let anonymous = node.clone().with_credentials(Credentials::default());
        match anonymous.send(("GET", "/v2/topology"), None, timeout)? {
            Ok(response) => return Ok(Probe::Response(node, response)),
            Err(error) if error.is_unsent() => {}
            Err(_) => return Ok(Probe::Closed),
        }
    }
    Ok(Probe::Unreachable)
}

/// The REST API on the gateway's gRPC port, if it says that it has one. No other server can be behind that address.
fn tunnel(gateway: &Server, timeout: Duration) -> Result<Option<Server>, Failure> {
    let Probe::Response(node, response) = probe(gateway, timeout)? else { return Ok(None) };
    let path = response.headers.get("skep-rest-path").and_then(|it| it.to_str().ok());
    Ok(path.map(|path| node.with_path(path)))
}

/// The REST port of the gateway at `--address`. Skep's gRPC port names it in its response (421) to a REST request;
/// other servers do not.
fn discover(gateway: &Server, timeout: Duration) -> Result<Option<Server>, Failure> {
    match probe(gateway, timeout)? {
        Probe::Response(node, response) => match rest_port(&response, node.port()) {
            // Its gRPC port is mapped, so its REST port probably is too.
            None if response.status == 421 => Err(unknown_rest_port(gateway)),
            port => Ok(port.map(|port| node.with_port(port))),
        },
        Probe::Unreachable if gateway.port() != GRPC_PORT_DEFAULT => {
            Err(Failure::Unreachable(format!("cannot connect to the gateway at {gateway}")))
        }
        Probe::Closed | Probe::Unreachable => Ok(None),
    }
}

fn unknown_rest_port(gateway: &Server) -> Failure {
    Failure::Unreachable(format!(
        "this command needs the REST API, and its address does not follow from {gateway}, as behind a port mapping; set \
         --rest-address. Nothing was sent"
    ))
}

/// From the header `skep-ports: grpc=N, rest=N, management=N`, or from the text of earlier releases.
fn rest_port(response: &Response, grpc_port: u16) -> Option<u16> {
    let header = response.headers.get("skep-ports").and_then(|value| value.to_str().ok());
    let body = response.text();
    let (text, grpc, rest) = match header {
        Some(header) => (header, "grpc=", "rest="),
        None => (&*body, "to port ", "http://HOST:"),
    };
    let port_after = |words: &str| -> Option<u16> {
        text.split_once(words)?.1.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
    };
    // Behind a port mapping, the server's own port numbers are of no use.
    port_after(rest).filter(|_| response.status == 421 && port_after(grpc) == Some(grpc_port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_header_names_the_rest_port_and_the_text_is_the_fallback() {
        let body = "gRPC clients connect to port 1; the REST API is at http://HOST:2/v2".into();
        let mut response =
            Response { status: 421.try_into().unwrap(), body, ..Response::default() };
        assert_eq!((rest_port(&response, 1), rest_port(&response, 9)), (Some(2), None));
        response.headers.insert("skep-ports", "grpc=1, rest=3, management=4".parse().unwrap());
        assert_eq!((rest_port(&response, 1), rest_port(&response, 9)), (Some(3), None));
    }
}
