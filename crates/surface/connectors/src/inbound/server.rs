//! The routes under `/inbound/`: limits, routing, and the headers of every response.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use http::{HeaderValue, StatusCode, header};
use skep_bpmn::connectors::{EMAIL_INBOUND, WEBHOOK};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::discovery::{self, Discovery};
use super::listener::routes::{Route, Routes};
use super::owners::Owners;
use super::webhook::{self, Delivery, KeySets, Rejection};
use super::{email, publication};
use crate::limits::{
    WEBHOOK_BUFFER_BYTES, WEBHOOK_BYTES_MAX, WEBHOOK_SMALL_BYTES, WEBHOOK_TIMEOUT,
};
use crate::shared::Shared;

struct Server {
    shared: Arc<Shared>,
    key_sets: KeySets,
    discovery: Arc<Discovery>,
    owners: Owners,
    buffer: Semaphore,
    runtime: Handle,
}

/// Given the key of a process definition: why its webhooks get no events, by element id.
pub type WebhookProblems =
    Arc<dyn Fn(i64) -> BoxFuture<'static, BTreeMap<String, String>> + Send + Sync>;

/// The routes, their status, and the task that they need.
pub(crate) fn start(shared: Arc<Shared>) -> (Router, WebhookProblems, impl Future<Output = ()>) {
    let server = Arc::new(Server {
        key_sets: KeySets::new(shared.clone()),
        shared,
        discovery: Arc::default(),
        owners: Owners::default(),
        buffer: Semaphore::new(WEBHOOK_BUFFER_BYTES),
        runtime: Handle::current(),
    });
    let router = Router::new().route("/inbound/{*path}", any(respond)).with_state(server.clone());
    // Weak, because the gateway keeps it, and the server has the gateway's router.
    let weak = Arc::downgrade(&server);
    let problems: WebhookProblems = Arc::new(move |key: i64| {
        let server = weak.upgrade();
        async move {
            let Some(server) = server else { return BTreeMap::new() };
            server.discovery.problems(&server.shared, &key.to_string()).await
        }
        .boxed()
    });
    (router, problems, async move {
        let Server { shared, discovery, owners, .. } = &*server;
        tokio::join!(
            discovery.run(shared),
            discovery::announce(&shared.api, WEBHOOK),
            discovery::announce(&shared.api, EMAIL_INBOUND),
            email::run(shared.clone(), discovery.clone()),
            publication::run(shared, discovery, owners)
        );
    })
}

async fn respond(
    State(server): State<Arc<Server>>,
    Path(path): Path<String>,
    request: Request,
) -> Response {
    // Expressions over large events must not delay the gateway's threads.
    let task = server.runtime.clone().spawn(async move { server.receive(&path, request).await });
    let aborted = |_| Err(Rejection { may_have_been_applied: true, ..Rejection::unavailable() });
    let mut response = task.await.unwrap_or_else(aborted).into_response();
    // A model chooses the response, and the console may share its origin.
    let headers = response.headers_mut();
    for name in [
        "set-cookie",
        "clear-site-data",
        "service-worker-allowed",
        "strict-transport-security",
        "alt-svc",
        "nel",
    ] {
        headers.remove(name);
    }
    headers
        .insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static("sandbox allow-forms"));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    metrics::counter!("skep_connector_webhooks_total", "status" => response.status().as_str().to_owned()).increment(1);
    response
}

impl Server {
    async fn receive(&self, path: &str, request: Request) -> Result<Response, Rejection> {
        let not_found = || {
            Rejection::new(
                StatusCode::NOT_FOUND,
                "No deployed process has a webhook with this path",
            )
        };
        let check = self.discovery.check().await.ok_or_else(Rejection::unavailable)?;
        let route =
            self.route(&check.routes, path.trim_matches('/')).await?.ok_or_else(not_found)?;
        let (head, body) = request.into_parts();
        let body = tokio::time::timeout(WEBHOOK_TIMEOUT, self.read(body)).await;
        let (body, _share) = body.map_err(|_| {
            Rejection::new(StatusCode::REQUEST_TIMEOUT, "The body did not arrive in time")
        })??;
        let _slot = route.requests.try_acquire().map_err(|_| too_many())?;
        let listeners = route.listeners(&self.shared.api).await.map_err(|error| {
            tracing::warn!(%error, "webhooks cannot search message subscriptions");
            Rejection::unavailable()
        })?;
        webhook::deliver(&self.shared, &self.key_sets, &listeners, &Delivery { head, body })
            .await
            .unwrap_or_else(|| Err(not_found()))
    }

    /// The route of `@TENANT/CONTEXT`, or that of the tenant which owns `CONTEXT`.
    async fn route<'a>(
        &self,
        routes: &'a Routes,
        path: &str,
    ) -> Result<Option<&'a Route>, Rejection> {
        let Some(claimant) = routes.claimants.get(path) else { return Ok(routes.get(path)) };
        let owner = self.owners.resolve(&self.shared.state, path, claimant.as_ref()).await;
        let owner = owner.map_err(|error| {
            tracing::warn!(%error, "webhooks cannot read the owner of a path");
            Rejection::unavailable()
        })?;
        if owner.tenant_id.is_none() && !owner.is_stored && claimant.is_none() {
            let detail = "Several tenants have this path, and none owns it; post to /inbound/@TENANT/CONTEXT, or have an \
                          operator assign it with POST /v2/connectors/webhook-paths/assignment";
            return Err(Rejection::new(StatusCode::NOT_FOUND, detail));
        }
        Ok(owner.tenant_id.and_then(|it| routes.of_tenant(&it, path)))
    }

    /// The body, and its share of the buffer.
    async fn read(&self, body: Body) -> Result<(Bytes, SemaphorePermit<'_>), Rejection> {
        let check = |bytes: u64| {
            let detail = || format!("Expected a body of at most {WEBHOOK_BYTES_MAX} bytes");
            (bytes <= WEBHOOK_BYTES_MAX as u64)
                .then_some(())
                .ok_or_else(|| Rejection::new(StatusCode::PAYLOAD_TOO_LARGE, detail()))
        };
        check(hyper::body::Body::size_hint(&body).lower())?;
        let reserve =
            |bytes: usize| self.buffer.try_acquire_many(bytes as u32).map_err(|_| too_many());
        let (mut chunks, mut bytes, mut share) = (body.into_data_stream(), Vec::new(), reserve(0)?);
        while let Some(chunk) = chunks.next().await {
            let chunk = chunk
                .map_err(|_| Rejection::new(StatusCode::BAD_REQUEST, "The body cannot be read"))?;
            bytes.extend_from_slice(&chunk);
            check(bytes.len() as u64)?;
            if bytes.len() > WEBHOOK_SMALL_BYTES {
                share.merge(reserve(chunk.len())?);
            }
        }
        Ok((bytes.into(), share))
    }
}

fn too_many() -> Rejection {
    Rejection::new(
        StatusCode::TOO_MANY_REQUESTS,
        "Too many requests are in flight; retry with backoff",
    )
}
