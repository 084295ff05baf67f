//! REST calls, for operations that the gRPC protocol lacks. The HTTP client is `skep_terminal::http`.

use std::net::{SocketAddr, TcpStream, ToSocketAddrs};

use clap::Args;
use serde_json::Value;
use skep_client::ErrorKind;
use skep_terminal::http;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;

/// The default REST port of a gateway.
const PORT_DEFAULT: &str = "8080";

/// The default gRPC port of a gateway.
const GRPC_PORT_DEFAULT: u16 = 26_500;

/// The options of every command that uses the REST API.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Connection")]
pub(crate) struct RestArgs {
    /// REST address of the gateway [default: ZEEBE_REST_ADDRESS, else the REST port that the gateway at --address reports, else its port 8080]
    #[arg(long, env = "SKEP_REST_ADDRESS", value_name = "HOST:PORT")]
    rest_address: Option<String>,
}

impl RestArgs {
    /// Sends a request with a body of JSON; gives that of the answer, null when it has none.
    pub(crate) fn call(
        &self,
        connection: &ConnectionArgs,
        request: (&str, &str),
        body: Option<&str>,
    ) -> Result<Value, Failure> {
        let given = self.rest_address.clone().filter(|address| !address.is_empty());
        let given = given.or_else(|| {
            std::env::var("ZEEBE_REST_ADDRESS").ok().filter(|address| !address.is_empty())
        });
        let given = match given {
            None => discover(connection)?,
            given => given,
        };
        let address = address_of(given.as_deref(), &connection.address())?;
        let options = connection.options();
        let token = options.bearer_token.as_deref();
        let answer =
            http::request_as(token, resolved(&address)?, request, body, options.request_timeout);
        let Some((status, text)) = answer else {
            return Err(Failure::Unreachable(format!(
                "no response from the REST API at {address}; set its address with --rest-address"
            )));
        };
        read(status, &text)
    }
}

/// The REST address of the gateway at `--address`. Skep's gRPC port names it in its response (421) to a REST request;
/// other servers do not.
fn discover(connection: &ConnectionArgs) -> Result<Option<String>, Failure> {
    let grpc = connection.address();
    let timeout = connection.options().request_timeout;
    let resolved = grpc.trim_start_matches("http://").trim_end_matches('/').to_socket_addrs();
    let candidates: Vec<SocketAddr> = resolved.into_iter().flatten().collect();
    let is_open = |address: &&SocketAddr| TcpStream::connect_timeout(address, timeout).is_ok();
    let Some(&address) = candidates.iter().find(is_open) else {
        // Port 8080 beside an unusual gRPC port may belong to another cluster, which has the same keys.
        if candidates.iter().any(|address| address.port() != GRPC_PORT_DEFAULT) {
            return Err(Failure::Unreachable(format!("cannot connect to the gateway at {grpc}")));
        }
        return Ok(None);
    };
    let response = http::request(address, "GET", "/v2/topology", None, timeout);
    let port = response.filter(|(status, _)| *status == 421).and_then(|(_, text)| {
        let port_after = |words: &str| -> Option<u16> {
            text.split_once(words)?.1.split(|it: char| !it.is_ascii_digit()).next()?.parse().ok()
        };
        // Behind a port mapping, the server's own port numbers are of no use.
        port_after("http://HOST:").filter(|_| port_after("to port ") == Some(address.port()))
    });
    Ok(port.map(|port| SocketAddr::new(address.ip(), port).to_string()))
}

/// host:port of the given address, or the default port on the host of the gRPC address.
fn address_of(given: Option<&str>, grpc: &str) -> Result<String, Failure> {
    let Some(given) = given else {
        let host = grpc.rsplit_once(':').map_or(grpc, |(host, _)| host);
        let host = host.rsplit_once("://").map_or(host, |(_, host)| host);
        return Ok(format!("{host}:{PORT_DEFAULT}"));
    };
    if given.starts_with("https://") {
        return Err(Failure::Usage(format!(
            "{given} requires TLS, which this command does not support; use a plaintext port"
        )));
    }
    let address = given.trim_start_matches("http://").trim_end_matches('/');
    let address = address.strip_suffix("/v2").unwrap_or(address);
    let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    Ok(if has_port { address.to_owned() } else { format!("{address}:{PORT_DEFAULT}") })
}

fn resolved(address: &str) -> Result<SocketAddr, Failure> {
    let no_address = |why: &str| {
        Failure::Usage(format!("{address:?} is not an address like 127.0.0.1:8080: {why}"))
    };
    let mut found = address.to_socket_addrs().map_err(|error| no_address(&error.to_string()))?;
    found.next().ok_or_else(|| no_address("the host name does not resolve"))
}

/// The answer, or the problem that it tells.
fn read(status: u16, text: &str) -> Result<Value, Failure> {
    let json: Option<Value> = serde_json::from_str(text).ok();
    if (200..300).contains(&status) {
        return Ok(json.unwrap_or(Value::Null));
    }
    let (code, kind) = match status {
        404 => (4, ErrorKind::NotFound),
        409 => (5, ErrorKind::Conflict),
        429 => (6, ErrorKind::Exhausted),
        502..=504 => (7, ErrorKind::Unavailable),
        400..500 => (3, ErrorKind::Invalid),
        _ => (1, ErrorKind::Internal),
    };
    let detail = json.as_ref().and_then(|json| json["detail"].as_str());
    let message = detail
        .map_or_else(|| format!("the REST API responded with status {status}"), str::to_owned);
    Err(Failure::guided(code, message, kind.advice()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_is_beside_the_other_unless_it_is_named() {
        let address = |given, grpc| address_of(given, grpc).expect("an address");
        assert_eq!(address(None, "10.0.0.1:26500"), "10.0.0.1:8080");
        assert_eq!(address(None, "http://[::1]:26500"), "[::1]:8080");
        assert_eq!(address(Some("http://skep:88/v2/"), ""), "skep:88");
        assert_eq!(address(Some("skep"), ""), "skep:8080");
        assert!(address_of(Some("https://skep"), "").is_err());
    }

    #[test]
    fn a_problem_has_its_exit_code_and_words() {
        let failure = read(409, r#"{"detail": "it is completed"}"#).expect_err("a problem");
        assert_eq!((failure.exit_code(), failure.message()), (5, "it is completed"));
        assert_eq!(read(400, "").expect_err("a problem").kind(), "invalid");
        assert_eq!(read(204, "").expect("done"), Value::Null);
    }
}
