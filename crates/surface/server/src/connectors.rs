//! The connectors inside a server. They have threads of their own, so that their expressions never delay a request.

use std::sync::Arc;

use async_trait::async_trait;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode, header};
use bytes::Bytes;
use skep_connectors::{Connectors, Settings, Transport};
use skep_gateway::Gateway;
use skep_gateway::server::api_for_connectors;
use skep_terminal::failure::Failure;
use tokio::runtime::{Builder, Runtime};
use tower::ServiceExt;

use crate::limits::CONNECTOR_THREADS;

/// The REST API without a socket, and so without credentials or certificates.
struct InProcess {
    router: Router,
    /// The URL of the REST port, for document links.
    base: String,
}

#[async_trait]
impl Transport for InProcess {
    async fn send(
        &self,
        mut request: Request<Bytes>,
        bytes_max: usize,
    ) -> Result<Option<(StatusCode, Bytes)>, String> {
        *request.uri_mut() =
            format!("{}{}", self.base, request.uri()).parse().map_err(|_| "the path is invalid")?;
        let Ok(response) = self.router.clone().oneshot(request.map(Body::from)).await;
        let length = response
            .headers()
            .get(header::CONTENT_LENGTH)
            .and_then(|it| it.to_str().ok()?.parse().ok());
        if length > Some(bytes_max) {
            return Ok(None);
        }
        Ok(Some((
            response.status(),
            to_bytes(response.into_body(), bytes_max).await.map_err(|it| it.to_string())?,
        )))
    }
}

pub(crate) struct Embedded {
    pub(crate) connectors: Connectors,
    runtime: Option<Runtime>,
}

impl Embedded {
    pub(crate) fn start(
        settings: Settings,
        gateway: &Gateway,
        base: String,
    ) -> Result<Self, Failure> {
        let runtime = Builder::new_multi_thread()
            .worker_threads(CONNECTOR_THREADS)
            .thread_name("skep-connectors")
            .enable_all()
            .build();
        let runtime = runtime
            .map_err(|error| Failure::Local(format!("cannot start the connectors: {error}")))?;
        let entered = runtime.enter();
        let connectors = Connectors::start(
            settings,
            Arc::new(InProcess { router: api_for_connectors(gateway), base }),
        );
        drop(entered);
        gateway.report_webhooks(connectors.webhook_problems());
        Ok(Self { connectors, runtime: Some(runtime) })
    }
}

impl Drop for Embedded {
    fn drop(&mut self) {
        // The usual drop blocks, which panics inside another runtime.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
