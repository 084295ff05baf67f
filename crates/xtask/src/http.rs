//! JSON over HTTP to a server on loopback. `skep-http` is asynchronous, and this crate has no runtime.

use std::time::Duration;

use serde_json::Value;
use ureq::http::{Request, Response};

/// A keep-alive client for one port.
pub(crate) struct Http {
    agent: ureq::Agent,
    port: u16,
}

impl Http {
    pub(crate) fn to(port: u16, timeout: Duration) -> Self {
        let config = ureq::Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .timeout_global(Some(timeout));
        Self { agent: config.build().into(), port }
    }

    /// Whether a GET of this path has the status 200.
    pub(crate) fn is_ok(&self, path: &str) -> bool {
        self.send("GET", path, "").is_ok_and(|response| response.status() == 200)
    }

    /// The body of a GET that does not return JSON.
    pub(crate) fn text(&self, path: &str) -> Result<String, String> {
        let response =
            self.send("GET", path, "").map_err(|error| format!("GET {path}: {error}"))?;
        Ok(response.into_body())
    }

    pub(crate) fn get(&self, path: &str) -> Result<Value, String> {
        self.json("GET", path, "")
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Result<Value, String> {
        self.json("POST", path, &body.to_string())
    }

    fn json(&self, method: &str, path: &str, body: &str) -> Result<Value, String> {
        let response =
            self.send(method, path, body).map_err(|error| format!("{method} {path}: {error}"))?;
        if response.status() != 200 {
            return Err(format!("{method} {path}: {}: {}", response.status(), response.body()));
        }
        serde_json::from_str(response.body()).map_err(|error| format!("{method} {path}: {error}"))
    }

    fn send(&self, method: &str, path: &str, body: &str) -> Result<Response<String>, ureq::Error> {
        let request = Request::builder()
            .method(method)
            .uri(format!("http://127.0.0.1:{}{path}", self.port))
            .header("Content-Type", "application/json")
            .body(body)?;
        let (head, mut body) = self.agent.run(request)?.into_parts();
        Ok(Response::from_parts(head, body.read_to_string()?))
    }
}
