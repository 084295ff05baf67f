//! The JSON client of the REST and management APIs: failover between addresses, and exit codes for error responses.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::Value;
use skep_client::ErrorKind;
use skep_rest_model::{KnownError, Problem};

use crate::access;
use crate::failure::Failure;
use crate::server::Server;

/// The remedy for an error response with this status.
pub type Advice = fn(u16) -> &'static str;

/// The remedy for a rejected change, unless the command has a more specific one.
pub fn usual_advice(status: u16) -> &'static str {
    if status == 503 { "Retry in a moment." } else { "Nothing was changed." }
}

/// A client that tries its addresses in order. Only a management GET fails over once it may have been received.
pub struct ApiClient {
    nodes: Vec<Server>,
    timeout: Duration,
    api: Api,
}

/// The APIs have different exit codes and error messages, which scripts rely on.
enum Api {
    /// With the address as the user has given it.
    Rest(String),
    Management(Advice),
}

impl ApiClient {
    /// A client of the REST API at each address that the server's host resolves to.
    pub fn rest(server: &Server, timeout: Duration) -> Result<Self, Failure> {
        Ok(Self { nodes: server.resolve()?, timeout, api: Api::Rest(server.to_string()) })
    }

    /// A client of these management ports.
    pub fn management(nodes: Vec<Server>, timeout: Duration, advice: Advice) -> Self {
        Self { nodes, timeout, api: Api::Management(advice) }
    }

    /// Sends a GET.
    pub fn get(&self, path: &str) -> Result<Value, Failure> {
        self.send("GET", path, None)
    }

    /// Sends a request. Returns the body of a successful response, or null if it has none.
    pub fn send(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Failure> {
        self.send_text(method, path, body.map(Value::to_string).as_deref())
    }

    /// Like [`ApiClient::send`], with a body that is already JSON text.
    pub fn send_text(
        &self,
        method: &str,
        path: &str,
        body: Option<&str>,
    ) -> Result<Value, Failure> {
        let (status, text) = self.exchange(method, path, body)?;
        self.read(status, &text)
    }

    /// Sends a GET for a resource that is not JSON.
    pub fn get_text(&self, path: &str) -> Result<String, Failure> {
        let (status, text) = self.exchange("GET", path, None)?;
        if !(200..300).contains(&status) {
            self.read(status, &text)?;
        }
        Ok(text)
    }

    fn read(&self, status: u16, text: &str) -> Result<Value, Failure> {
        match self.api {
            Api::Rest(_) => read_rest(status, text),
            Api::Management(advice) => read_answer(status, text, advice),
        }
    }

    /// The status and body of the first response that counts.
    fn exchange(
        &self,
        method: &str,
        path: &str,
        body: Option<&str>,
    ) -> Result<(u16, String), Failure> {
        let is_management = matches!(self.api, Api::Management(_));
        let mut errors = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            match node.send((method, path), body, self.timeout)? {
                Ok(response) => {
                    let (status, text) = (response.status.as_u16(), response.text());
                    access::check(status, &text)?;
                    let is_starting = status == 503 && KnownError::Starting.is_in(&text);
                    if !(is_management && is_starting && index + 1 < self.nodes.len()) {
                        return Ok((status, text.into()));
                    }
                    errors.push(KnownError::Starting.to_string());
                }
                Err(error) if error.is_unsent() || is_management && method == "GET" => {
                    errors.push(error.to_string())
                }
                Err(error) if is_management => {
                    let message =
                        format!("the request was sent, but its outcome is unknown: {error}");
                    let advice =
                        "It may have been applied: check the cluster's state before you retry.";
                    return Err(Failure::guided(7, message, advice));
                }
                Err(error) => {
                    errors.push(error.to_string());
                    break;
                }
            }
        }
        Err(Failure::Unreachable(match &self.api {
            Api::Rest(address) => format!(
                "no response from the REST API at {address}; set its address with --rest-address ({})",
                errors.pop().unwrap_or_default()
            ),
            Api::Management(_) => format!("no management port is reachable: {}", errors.join("; ")),
        }))
    }
}

/// Sends one request to these management ports.
pub fn ask(
    nodes: &[Server],
    (method, path): (&str, &str),
    body: Option<&Value>,
    timeout: Duration,
    advice: Advice,
) -> Result<Value, Failure> {
    ApiClient::management(nodes.to_vec(), timeout, advice).send(method, path, body)
}

/// The typed form of a response. `--output json` prints the response itself, which may have more fields.
pub fn typed<T: DeserializeOwned>(json: &Value) -> Result<T, Failure> {
    skep_rest_model::read(json).map_err(|error| {
        Failure::Local(format!(
            "unexpected response ({error}); use the `skep` of the server's release"
        ))
    })
}

/// The JSON of a successful management response, or the failure with the exit code for its status.
pub fn read_answer(status: u16, text: &str, advice: Advice) -> Result<Value, Failure> {
    let json: Value = serde_json::from_str(text).unwrap_or(Value::Null);
    if (200..300).contains(&status) {
        return Ok(json);
    }
    let detail = json["detail"].as_str().unwrap_or(text).to_owned();
    let code = match status {
        400 | 401 | 501 => 3,
        404 => 4,
        409 => 5,
        503 => 7,
        _ => 1,
    };
    let advice = if detail.starts_with(KnownError::NoSuchPath.phrase()) {
        "This is not the management port, which is 9600 by default."
    } else if status == 503 && KnownError::BackupStore.is_in(&detail) {
        "Make the store available to every broker, then run the command again."
    } else {
        advice(status)
    };
    Err(Failure::guided(code, detail, advice))
}

/// The same for the REST API.
fn read_rest(status: u16, text: &str) -> Result<Value, Failure> {
    let json: Value = serde_json::from_str(text).unwrap_or(Value::Null);
    let (code, kind) = match status {
        200..300 => return Ok(json),
        404 => (4, ErrorKind::NotFound),
        409 => (5, ErrorKind::Conflict),
        429 => (6, ErrorKind::Exhausted),
        502..=504 => (7, ErrorKind::Unavailable),
        400..500 => (3, ErrorKind::Invalid),
        _ => (1, ErrorKind::Internal),
    };
    let detail = typed::<Problem>(&json).ok().map(|it| it.detail).filter(|it| !it.is_empty());
    let message = detail.unwrap_or_else(|| format!("the REST API responded with status {status}"));
    let advice = if message.starts_with(KnownError::NoSuchPath.phrase()) {
        "The server may be of an older release that lacks this command, or this is not its REST port."
    } else {
        kind.advice()
    };
    Err(Failure::guided(code, message, advice))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_has_its_exit_code_and_words() {
        let failure = read_rest(409, r#"{"detail": "it is completed"}"#).expect_err("a problem");
        assert_eq!((failure.exit_code(), failure.message()), (5, "it is completed"));
        assert_eq!(read_rest(400, "").expect_err("a problem").kind(), "invalid");
        assert_eq!(read_rest(204, "").expect("done"), Value::Null);
    }
}
