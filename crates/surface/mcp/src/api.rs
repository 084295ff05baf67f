//! The REST API, as one client's tool call sees it.

use async_trait::async_trait;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::Request;
use axum::http::{Extensions, header};
use axum::response::Response;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;
use skep_rest_model::Problem;

use crate::audit::ToolCall;
use crate::limits::API_RESPONSE_BYTES_MAX;
use crate::raw;

/// The way to the routes of the REST port.
#[async_trait]
pub trait Transport: Send + Sync {
    /// Sends a request in the name of the client whose MCP request has the extensions `caller`. `tool` is the name for
    /// the audit log; it is empty while tools are being listed.
    async fn send(&self, caller: &Extensions, tool: &str, request: Request) -> Response;

    /// Adds a call of that client to the audit log.
    fn audit(&self, caller: &Extensions, call: ToolCall);
}

/// The failure of a tool, in the form of the REST API's errors.
pub(crate) type Failure = Box<Problem>;

/// A failure that has changed nothing.
pub(crate) fn failure(status: i64, title: &str, detail: impl Into<String>) -> Failure {
    Box::new(Problem {
        status,
        title: title.to_owned(),
        detail: detail.into(),
        may_have_been_applied: Some(false),
        ..Problem::default()
    })
}

pub(crate) fn invalid(detail: impl Into<String>) -> Failure {
    failure(400, "INVALID_ARGUMENT", detail)
}

/// The request itself may have succeeded.
fn unreadable(cause: impl std::fmt::Display) -> Failure {
    let detail = format!("The response of the REST API cannot be read: {cause}");
    Box::new(Problem { may_have_been_applied: Some(true), ..*failure(500, "INTERNAL", detail) })
}

#[derive(Clone, Copy)]
pub(crate) struct Api<'a> {
    pub(crate) transport: &'a dyn Transport,
    pub(crate) caller: &'a Extensions,
    pub(crate) tool: &'a str,
    /// The variables of the call, as the client wrote them.
    pub(crate) variables: Option<&'a RawValue>,
}

impl Api<'_> {
    /// The body of a successful response.
    pub(crate) async fn bytes(
        self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Bytes, Failure> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header(header::CONTENT_TYPE, "application/json")
            .body(body.map_or_else(Body::empty, |json| raw::request(json, self.variables).into()))
            .map_err(|error| failure(500, "INTERNAL", error.to_string()))?;
        let response = self.transport.send(self.caller, self.tool, request).await;
        let is_success = response.status().is_success();
        let body =
            to_bytes(response.into_body(), API_RESPONSE_BYTES_MAX).await.map_err(unreadable)?;
        if is_success { Ok(body) } else { Err(serde_json::from_slice(&body).map_err(unreadable)?) }
    }

    /// The JSON of a successful response; null if it has no body.
    pub(crate) async fn send<T: DeserializeOwned>(
        self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<T, Failure> {
        let body = self.bytes(method, path, body).await?;
        serde_json::from_slice(if body.is_empty() { b"null" } else { &body }).map_err(unreadable)
    }

    pub(crate) async fn get<T: DeserializeOwned>(self, path: &str) -> Result<T, Failure> {
        self.send("GET", path, None).await
    }

    pub(crate) async fn post<T: DeserializeOwned>(
        self,
        path: &str,
        body: &Value,
    ) -> Result<T, Failure> {
        self.send("POST", path, Some(body)).await
    }
}
