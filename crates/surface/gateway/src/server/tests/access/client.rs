//! Sends the request of a table to the port that serves it.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::body::{Body, to_bytes};
use axum::response::Response;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use futures::{FutureExt, stream};
use http::Request;
use http_body_util::BodyExt;
use serde_json::{Value, json};
use skep_protocol::access::Rights;
use tonic::Status;
use tower::ServiceExt;

use super::grpc;
use super::server::{CHAOS_TOKEN, PASSWORD, Server};
use crate::limits::CHANGES_PAUSE;
use crate::testing::{documents, models};

const MANAGEMENT_PATHS: [&str; 5] = ["/actuator", "/health", "/ready", "/startup", "/metrics"];
const ADMINISTRATION_PATHS: [&str; 5] =
    ["/cluster/", "/v2/backups/", "/v2/exporting", "/v2/mode", "/v2/restore"];
const ENDLESS_METHODS: [&str; 2] = ["Gateway/StreamActivatedJobs", "Health/Watch"];
const THEN: &str = " then ";
const EVENT_STREAM: &str = "GET /console/api/changes?instances=";

#[derive(Clone, Debug)]
pub(super) enum Caller {
    Anonymous,
    Admin,
    /// `ada`, with these rights.
    User(Rights),
    ChaosToken,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Reply {
    pub(super) status: u16,
    /// A string, unless it is JSON.
    pub(super) body: Value,
    pub(super) has_read_request_body: bool,
}

/// The method, the target and the body of a request.
pub(super) fn parts(request: &str) -> [&str; 3] {
    let mut parts = request.splitn(3, ' ');
    [(); 3].map(|()| parts.next().unwrap_or_default())
}

/// Whether the administrator changes data while the request's stream is open.
pub(super) fn is_triggered_stream(request: &str) -> bool {
    request.starts_with(EVENT_STREAM) || request.contains(THEN)
}

/// `TENANT REVISION FILE...` as a form. Another revision makes a new version of each file.
fn multipart(words: &str) -> String {
    let [tenant, revision, names] = parts(words);
    let part = |name: &str, content: &str| {
        format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{content}\r\n")
    };
    let extra = [("agent.bpmn", models::AGENT), ("timers.bpmn", models::TIMERS)];
    let files = models::files().into_iter().chain(extra.map(|it| (it.0, models::model(it.1))));
    let files = files.filter(|it| names.split(' ').any(|name| name == it.0));
    let padding = " ".repeat(revision.parse().unwrap());
    let files = files.map(|(name, content)| {
        part(&format!("\"resources\"; filename=\"{name}\""), &(content + &padding))
    });
    format!("{}{}--b--\r\n", part("\"tenantId\"", tenant), files.collect::<String>())
}

/// `PART [CONTENT [METADATA]]` as a form.
fn upload(words: &str) -> String {
    let [part, content, metadata] = parts(words);
    let mut form = vec![(part, if content.is_empty() { "text" } else { content })];
    form.extend((!metadata.is_empty()).then_some(("metadata", metadata)));
    documents::form(&form)
}

impl Server {
    /// Sends a request that has to succeed.
    pub(super) async fn admin(&self, request: &str) -> Value {
        let caller = if request.contains("/chaos/") { Caller::ChaosToken } else { Caller::Admin };
        let reply = self.send(&caller, request, false).await;
        assert!(reply.status < 300, "{request}: {}", reply.body);
        reply.body
    }

    /// The reply of an endless stream is its first message. Unless `awaits_data`, it may have none.
    pub(super) async fn send(&self, caller: &Caller, request: &str, awaits_data: bool) -> Reply {
        let (request, trigger) = request.split_once(THEN).unwrap_or((request, ""));
        let (response, is_read) = self.open(caller, request).await;
        if !trigger.is_empty() {
            // It fails on a server without data.
            drop(self.open(&Caller::Admin, trigger).await);
        }
        let (status, body) = match (parts(request), response.status().as_u16()) {
            (["gRPC", method, _], _) => self.read_grpc(method, response, awaits_data).await,
            (_, 200) if request.starts_with(EVENT_STREAM) => {
                (200, Box::pin(self.read_event(request, response.into_body(), awaits_data)).await)
            }
            (_, status) => {
                let bytes = to_bytes(response.into_body(), usize::MAX).await.unwrap();
                let body = serde_json::from_slice(&bytes);
                (status, body.unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into()))
            }
        };
        Reply { status, body, has_read_request_body: is_read.load(Ordering::Relaxed) }
    }

    async fn open(&self, caller: &Caller, request: &str) -> (Response, Arc<AtomicBool>) {
        let [method, target, text] = parts(request);
        let uri = target.replace('<', "%3C").replace('>', "%3E");
        let (port, (uri, body), media_type) = match (method, target.split('?').next().unwrap()) {
            ("gRPC", _) => (&self.grpc, grpc::encode(target, text), "application/grpc"),
            (_, "/v2/deployments") => {
                (&self.rest, (uri, multipart(text).into()), "multipart/form-data; boundary=b")
            }
            (_, "/v2/documents" | "/v2/documents/batch") => {
                (&self.rest, (uri, upload(text).into()), documents::FORM)
            }
            _ if MANAGEMENT_PATHS.iter().any(|it| target.starts_with(it)) => {
                *self.managed_broker.manage_answer.lock() = Ok(cluster_response(method, target));
                (&self.management, (uri, text.into()), "application/json")
            }
            _ if ADMINISTRATION_PATHS.iter().any(|it| target.starts_with(it)) => {
                *self.managed_broker.manage_answer.lock() =
                    Ok(administration_response(method, target));
                (&self.administration, (uri, text.into()), "application/json")
            }
            _ => (&self.rest, (uri, text.into()), "application/json"),
        };
        let basic =
            |name| format!("Basic {}", BASE64_STANDARD.encode(format!("{name}:{PASSWORD}")));
        let (header, value) = match caller {
            // The CSV middleware reads the body, so the login has to precede it.
            Caller::Anonymous => ("accept", "text/csv, */*".to_owned()),
            Caller::Admin => ("authorization", basic("admin")),
            Caller::User(rights) => {
                self.identity.grant("ada", rights.clone());
                ("authorization", basic("ada"))
            }
            Caller::ChaosToken => ("authorization", format!("Bearer {CHAOS_TOKEN}")),
        };
        let is_read = Arc::new(AtomicBool::new(false));
        let reads = is_read.clone();
        let body = Body::from_stream(stream::once(async move {
            reads.store(true, Ordering::Relaxed);
            io::Result::Ok(body)
        }));
        let request = Request::builder().method(method.replace("gRPC", "POST").as_str()).uri(uri);
        let request = request.header("host", "localhost");
        let request = request.header("content-type", media_type).header(header, value);
        (port.clone().oneshot(request.body(body).unwrap()).await.unwrap(), is_read)
    }

    async fn read_grpc(&self, method: &str, response: Response, awaits_data: bool) -> (u16, Value) {
        let mut status = Status::from_header_map(response.headers());
        let (mut body, mut bytes) = (response.into_body(), Vec::new());
        let is_endless = ENDLESS_METHODS.contains(&method);
        loop {
            let frame = if is_endless && !(awaits_data && bytes.is_empty()) {
                // Once the broker is idle, it has pushed every job that the stream may get.
                self.broker.quiesce().await;
                // It takes two polls to confirm a delivery.
                body.frame().now_or_never().or_else(|| body.frame().now_or_never()).flatten()
            } else {
                body.frame().await
            };
            let Some(frame) = frame else { return grpc::decode(method, status, &bytes) };
            match frame.unwrap().into_data() {
                Ok(data) => bytes.extend(data),
                Err(frame) => status = frame.trailers_ref().and_then(Status::from_header_map),
            }
        }
    }

    /// Changes the watched instance until the stream has an event, or an administrator's stream has had two.
    async fn read_event(&self, request: &str, mut stream: Body, awaits_data: bool) -> Value {
        let instance = request.strip_prefix(EVENT_STREAM).unwrap();
        let mut witness = self.open(&Caller::Admin, request).await.0.into_body();
        let change = async {
            let (mut number, mut events) = (0, 0);
            while awaits_data || events < 2 {
                number += 1;
                let body = json!({"variables": {"n": number}});
                let change = format!("PUT /v2/element-instances/{instance}/variables {body}");
                self.send(&Caller::Admin, &change, false).await;
                // A new stream misses what precedes its first poll.
                let event =
                    tokio::time::timeout(CHANGES_PAUSE, next_event(&mut witness, instance)).await;
                events += usize::from(event.is_ok());
            }
        };
        tokio::select! {
            event = next_event(&mut stream, instance) => json!({"items": [event]}),
            () = change => json!({"items": []}),
        }
    }
}

/// The next event that names the instance. An overflow has no keys, and goes to every subscriber.
async fn next_event(stream: &mut Body, instance: &str) -> String {
    loop {
        let frame = stream.frame().await.expect("an open stream").unwrap().into_data().unwrap();
        let event = String::from_utf8_lossy(&frame).into_owned();
        if event.contains(instance) {
            return event;
        }
    }
}

/// The fake broker's response. Only the backup routes parse it.
fn cluster_response(method: &str, path: &str) -> Value {
    match (method, path.starts_with("/actuator/backup"), path.matches('/').count()) {
        ("GET", true, 2) => json!([]),
        ("GET", true, _) => json!({"backupId": 1, "state": "COMPLETED", "partitions": []}),
        _ => Value::Null,
    }
}

/// The fake broker's response to a REST route of administration.
fn administration_response(method: &str, target: &str) -> Value {
    let has = |text| target.contains(text);
    match method {
        _ if has("/exporting") => json!({"state": "PAUSED"}),
        "DELETE" if has("/rebalance") => json!(false),
        _ if has("/rebalance") => json!({}),
        "DELETE" => Value::Null,
        _ if has("/restore") || has("/mode") => json!({}),
        _ if has("/1") => {
            json!({"backupId": 1, "state": "COMPLETED", "partitions": []})
        }
        "POST" if !has("/state") => json!(1),
        _ => json!([]),
    }
}
