//! JSON over HTTP to a server on loopback. `skep-http` is asynchronous, and this crate has no runtime.

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;
use ureq::http::{Request, Response};

/// A keep-alive client for one port.
pub struct Http {
    agent: ureq::Agent,
    port: u16,
    authorization: Option<String>,
}

impl Http {
    /// A client of this port, with a timeout for each request.
    pub fn to(port: u16, timeout: Duration) -> Self {
        let config = ureq::Agent::config_builder()
            .proxy(None)
            .http_status_as_error(false)
            .timeout_global(Some(timeout));
        Self { agent: config.build().into(), port, authorization: None }
    }

    /// Sends this bearer token with each request.
    pub fn with_token(self, token: String) -> Self {
        Self { authorization: Some(format!("Bearer {token}")), ..self }
    }

    /// Sends these basic credentials with each request.
    pub fn with_password(self, user: &str, password: &str) -> Self {
        let encoded = BASE64_STANDARD.encode(format!("{user}:{password}"));
        Self { authorization: Some(format!("Basic {encoded}")), ..self }
    }

    /// Whether a GET of this path has the status 200.
    pub fn is_ok(&self, path: &str) -> bool {
        self.send("GET", path, "").is_ok_and(|response| response.status() == 200)
    }

    /// The body of a GET that does not return JSON.
    pub fn text(&self, path: &str) -> Result<String, String> {
        let response =
            self.send("GET", path, "").map_err(|error| format!("GET {path}: {error}"))?;
        Ok(response.into_body())
    }

    /// The JSON body of a successful GET.
    pub fn get(&self, path: &str) -> Result<Value, String> {
        self.json("GET", path, "")
    }

    /// The JSON body of a successful POST.
    pub fn post(&self, path: &str, body: &Value) -> Result<Value, String> {
        self.json("POST", path, &body.to_string())
    }

    /// The JSON body of a POST of form fields.
    pub fn post_form(&self, path: &str, fields: &[(&str, &str)]) -> Result<Value, String> {
        let failed = |error: &dyn std::fmt::Display| format!("POST {path}: {error}");
        let response = self.agent.post(self.url(path)).send_form(fields.iter().copied());
        let body =
            response.and_then(|it| it.into_body().read_to_string()).map_err(|it| failed(&it))?;
        serde_json::from_str(&body).map_err(|error| failed(&error))
    }

    /// Deploys files, given as names and texts.
    pub fn deploy(&self, files: impl Iterator<Item = (String, String)>) -> Result<(), String> {
        let parts =
            files.map(|(name, text)| (format!("name=\"resources\"; filename=\"{name}\""), text));
        self.post_parts("/v2/deployments", parts)
            .map(drop)
            .map_err(|error| format!("cannot deploy: {error}"))
    }

    /// Uploads a document, and returns its reference.
    pub fn upload(&self, content: &str, metadata: &Value) -> Result<Value, String> {
        let parts = [("metadata", metadata.to_string()), ("file", content.to_owned())];
        let parts = parts.into_iter().map(|(name, text)| (format!("name=\"{name}\""), text));
        let reference = self.post_parts("/v2/documents", parts)?;
        serde_json::from_str(&reference).map_err(|error| error.to_string())
    }

    /// The body of a successful POST of parts, given as the parameters of their disposition and their texts.
    pub fn post_parts(
        &self,
        path: &str,
        parts: impl Iterator<Item = (String, String)>,
    ) -> Result<String, String> {
        let part = |(parameters, text)| {
            format!("--=\r\nContent-Disposition: form-data; {parameters}\r\n\r\n{text}\r\n")
        };
        let body = parts.map(part).collect::<String>() + "--=--\r\n";
        let mut request =
            self.agent.post(self.url(path)).content_type("multipart/form-data; boundary=\"=\"");
        if let Some(authorization) = &self.authorization {
            request = request.header("Authorization", authorization);
        }
        let (head, mut body) = request.send(body).map_err(|error| error.to_string())?.into_parts();
        let body = body.read_to_string().map_err(|error| error.to_string())?;
        if head.status.is_success() { Ok(body) } else { Err(body) }
    }

    /// Sends a PUT without a body.
    pub fn put(&self, path: &str) -> Result<(), String> {
        self.succeed("PUT", path, "").map(drop)
    }

    /// Sends a DELETE.
    pub fn delete(&self, path: &str) -> Result<(), String> {
        self.succeed("DELETE", path, "").map(drop)
    }

    fn url(&self, path: &str) -> String {
        format!("http://127.0.0.1:{}{path}", self.port)
    }

    fn json(&self, method: &str, path: &str, body: &str) -> Result<Value, String> {
        let body = self.succeed(method, path, body)?;
        serde_json::from_str(&body).map_err(|error| format!("{method} {path}: {error}"))
    }

    /// The body of a response with a 2xx status.
    pub fn succeed(&self, method: &str, path: &str, body: &str) -> Result<String, String> {
        let response =
            self.send(method, path, body).map_err(|error| format!("{method} {path}: {error}"))?;
        if !response.status().is_success() {
            return Err(format!("{method} {path}: {}: {}", response.status(), response.body()));
        }
        Ok(response.into_body())
    }

    fn send(&self, method: &str, path: &str, body: &str) -> Result<Response<String>, ureq::Error> {
        let mut request = Request::builder().method(method).uri(self.url(path));
        if let Some(authorization) = &self.authorization {
            request = request.header("Authorization", authorization);
        }
        let request = request.header("Content-Type", "application/json").body(body)?;
        let (head, mut body) = self.agent.run(request)?.into_parts();
        Ok(Response::from_parts(head, body.read_to_string()?))
    }
}
