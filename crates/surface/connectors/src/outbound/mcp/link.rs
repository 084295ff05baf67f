//! The HTTP requests of one MCP session. The first failure ends the session, and stays here: the SDK would log it unmasked.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use http::{HeaderValue, Method, header};
use parking_lot::Mutex;
use rmcp::model::{ClientJsonRpcMessage, ServerJsonRpcMessage};
use skep_http::{Request, Response, Streaming};
use sse_stream::{Sse, SseStream};
use tokio_util::sync::CancellationToken;

use super::mcp_error;
use crate::data::media;
use crate::data::precision::Rounded;
use crate::failure::Failure;
use crate::outbound::http::upstream;
use crate::shared::Shared;

pub(super) const EVENT_STREAM: &str = "text/event-stream";

pub(super) type Events = BoxStream<'static, Result<Sse, sse_stream::Error>>;

#[derive(Clone)]
pub(super) struct Link {
    shared: Arc<Shared>,
    /// The URL, headers and credentials.
    template: Arc<Request>,
    failure: Arc<Mutex<Option<Failure>>>,
    failed: CancellationToken,
    rounded: Arc<Mutex<Rounded>>,
    /// Its requests resume a response, so their rejection does not mean that nothing has run.
    is_resuming: bool,
}

impl Link {
    pub(super) fn new(shared: Arc<Shared>, template: Request) -> Self {
        Self {
            shared,
            template: Arc::new(template),
            failure: Arc::default(),
            failed: CancellationToken::new(),
            rounded: Arc::default(),
            is_resuming: false,
        }
    }

    pub(super) fn resuming(&self) -> Self {
        Self { is_resuming: true, ..self.clone() }
    }

    /// Runs a step of the session until it ends, a request fails, or the timeout expires.
    pub(super) async fn within<T>(
        &self,
        timeout: Duration,
        step: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let failure =
            match tokio::time::timeout(timeout, self.failed.run_until_cancelled(step)).await {
                Ok(Some(Ok(result))) => return Ok(result),
                Ok(Some(Err(failure))) => failure,
                Ok(None) | Err(_) => {
                    Failure::no_response(format!("the MCP server timed out after {timeout:?}"))
                }
            };
        Err(self.failure.lock().take().unwrap_or(failure))
    }

    /// Ends the session, and returns an error for the SDK.
    pub(super) fn fail(&self, failure: Failure) -> io::Error {
        let failure = if self.is_resuming {
            mcp_error(format!("cannot resume the response: {}", failure.message))
        } else {
            failure
        };
        self.failure.lock().get_or_insert(failure);
        self.failed.cancel();
        io::Error::other("the job has the cause")
    }

    pub(super) fn malformed(&self, cause: impl std::fmt::Display) -> io::Error {
        self.fail(mcp_error(format!("the MCP server's response is malformed: {cause}")))
    }

    /// The error code is the status, as in the REST connector.
    pub(super) fn rejected(&self, response: &Response) -> io::Error {
        let status = upstream::status_text(response.status);
        let message = format!("the MCP server responded with {status}: {}", response.text());
        let failure = Failure::retryable(response.status.as_str(), message);
        self.fail(failure.paced_by(response))
    }

    pub(super) fn request(&self, method: Method) -> Request {
        let mut request = Request::new(method, self.template.endpoint.clone());
        request.headers = self.template.headers.clone();
        let accepted = HeaderValue::from_static("application/json, text/event-stream");
        request.headers.insert(header::ACCEPT, accepted);
        request
    }

    pub(super) fn post(&self, message: &ClientJsonRpcMessage) -> io::Result<Request> {
        let mut request = self.request(Method::POST);
        request.headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        request.body = serde_json::to_vec(message)?.into();
        Ok(request)
    }

    pub(super) async fn open(&self, request: Request) -> io::Result<Streaming> {
        self.shared.egress.open(request).await.map_err(|it| self.fail(it))
    }

    /// Sends a request whose outcome does not matter.
    pub(super) async fn notify(&self, request: Request) {
        let _ = self.shared.egress.open(request).await;
    }

    pub(super) async fn buffer(&self, mut response: Streaming) -> io::Result<Response> {
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|it| self.fail(it.into()))? {
            body.extend_from_slice(&chunk);
        }
        self.rounded.lock().add(&String::from_utf8_lossy(&body));
        Ok(Response { status: response.status, headers: response.headers, body: body.into() })
    }

    /// The events of a response that has to be a stream of them.
    pub(super) async fn events(&self, response: Streaming) -> io::Result<Events> {
        if !response.status.is_success() {
            return Err(self.rejected(&self.buffer(response).await?));
        }
        if media::essence(&response.headers) != EVENT_STREAM {
            return Err(
                self.malformed("it is no event stream; check the URL and 'data.transport.type'")
            );
        }
        let chunks = futures::stream::try_unfold((self.clone(), response), next_chunk);
        let rounded = Arc::clone(&self.rounded);
        let add = move |event: &Sse| rounded.lock().add(event.data.as_deref().unwrap_or_default());
        Ok(SseStream::from_bytes_stream(chunks).inspect_ok(add).boxed())
    }

    /// The inexact numbers of the responses so far.
    pub(super) fn take_rounded(&self) -> Rounded {
        std::mem::take(&mut self.rounded.lock())
    }

    pub(super) fn parse(&self, json: &[u8]) -> io::Result<ServerJsonRpcMessage> {
        serde_json::from_slice(json).map_err(|_| self.malformed(String::from_utf8_lossy(json)))
    }
}

async fn next_chunk(
    (link, mut response): (Link, Streaming),
) -> io::Result<Option<(Bytes, (Link, Streaming))>> {
    let chunk = response.chunk().await.map_err(|it| link.fail(it.into()))?;
    Ok(chunk.map(|it| (it, (link, response))))
}
