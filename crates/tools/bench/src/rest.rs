//! A lean REST client: a pool of HTTP/1.1 connections, each with one request at a time.
//!
//! It uses hyper's connection API directly. `--connections` is a parameter of the measurement, and reqwest's pool
//! cannot cap the number of open connections.

use std::cell::{Cell, RefCell};

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use http::{HeaderMap, HeaderValue, Method, Request};
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;
use tokio::sync::Semaphore;

use super::refusal::{Refusal, is_unauthenticated};

/// Connections to one server. Must be used inside a `LocalSet`.
pub(crate) struct RestPool {
    server: Server,
    headers: HeaderMap,
    idle: RefCell<Vec<SendRequest<Full<Bytes>>>>,
    /// Bounds the open connections.
    slots: Semaphore,
    broken: RefCell<Option<String>>,
    failures_in_a_row: Cell<u32>,
}

/// Consecutive connection failures after which the server counts as down.
const FAILURES_IN_A_ROW_MAX: u32 = 100;

impl RestPool {
    /// A pool of up to `connections_max` connections.
    pub(crate) fn new(server: &Server, connections_max: usize) -> Result<Self, Failure> {
        let host = HeaderValue::try_from(server.to_string()).map_err(|_| {
            Failure::Usage(format!("{server} has characters that are invalid in an HTTP header"))
        })?;
        let mut headers = HeaderMap::new();
        headers.insert(HOST, host);
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        Ok(Self {
            server: server.clone(),
            headers,
            idle: RefCell::default(),
            slots: Semaphore::new(connections_max),
            broken: RefCell::default(),
            failures_in_a_row: Cell::new(0),
        })
    }

    /// The same for bodies of another media type than JSON.
    pub(crate) fn sending(mut self, content_type: &'static str) -> Self {
        self.headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
        self
    }

    /// Why the server counts as down, if it does.
    pub(crate) fn broken(&self) -> Option<String> {
        self.broken.borrow().clone()
    }

    /// Sends a POST, and returns the body of a successful response.
    pub(crate) async fn post(&self, path: &str, body: Bytes) -> Result<Bytes, Refusal> {
        self.send(Method::POST, path, body).await
    }

    /// The same for a GET.
    pub(crate) async fn get(&self, path: &str) -> Result<Bytes, Refusal> {
        self.send(Method::GET, path, Bytes::new()).await
    }

    async fn send(&self, method: Method, path: &str, body: Bytes) -> Result<Bytes, Refusal> {
        // The semaphore is never closed.
        let _slot = self.slots.acquire().await.map_err(Refusal::connection)?;
        let send = |authorization| {
            self.send_on_a_connection(authorization, method.clone(), path, body.clone())
        };
        let outcome = self.server.credentials().authorize(send, is_unauthenticated).await?;
        match &outcome {
            Err(refusal) if refusal.code == "CONNECTION" => {
                self.failures_in_a_row.set(self.failures_in_a_row.get() + 1);
                if self.failures_in_a_row.get() > FAILURES_IN_A_ROW_MAX {
                    *self.broken.borrow_mut() = Some(refusal.message.clone());
                }
            }
            _ => self.failures_in_a_row.set(0),
        }
        outcome
    }

    async fn send_on_a_connection(
        &self,
        authorization: Option<HeaderValue>,
        method: Method,
        path: &str,
        body: Bytes,
    ) -> Result<Bytes, Refusal> {
        let idle = self.idle.borrow_mut().pop();
        let mut connection = match idle {
            Some(connection) if !connection.is_closed() => connection,
            _ => self.open().await?,
        };
        connection.ready().await.map_err(Refusal::connection)?;
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = method;
        let uri = match self.server.path() {
            "" => path.parse::<http::Uri>(),
            prefix => format!("{prefix}{path}").parse(),
        };
        *request.uri_mut() = uri.map_err(Refusal::connection)?;
        *request.headers_mut() = self.headers.clone();
        request.headers_mut().extend(authorization.map(|value| (AUTHORIZATION, value)));
        let response = connection.send_request(request).await.map_err(Refusal::connection)?;
        let status = response.status();
        let body = response.into_body().collect().await;
        let body = body.map_err(Refusal::connection)?.to_bytes();
        self.idle.borrow_mut().push(connection);
        if status.is_success() {
            return Ok(body);
        }
        let mut refusal = Refusal::http(status);
        refusal.message = String::from_utf8_lossy(&body).into_owned();
        Err(refusal)
    }

    async fn open(&self) -> Result<SendRequest<Full<Bytes>>, Refusal> {
        let stream = self.server.connect("http/1.1").await;
        let stream = TokioIo::new(stream.map_err(|it| Refusal::connection(it.text()))?);
        let (send, connection) = http1::handshake(stream).await.map_err(Refusal::connection)?;
        tokio::task::spawn_local(async move {
            // The next request on it finds the connection closed and opens another.
            let _ = connection.await;
        });
        Ok(send)
    }
}
