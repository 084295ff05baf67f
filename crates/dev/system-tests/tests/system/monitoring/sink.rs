//! The other systems of the cluster: a webhook sink and an OTLP/HTTP collector.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::Router;
use axum::http::StatusCode;
use axum::routing::post;
use tokio::runtime::Runtime;

/// The webhook rejects records that contain this.
pub(crate) const POISON: &str = "poison-pill";

/// Serves until it is dropped.
pub(crate) struct Sink {
    pub(crate) url: String,
    is_down: Arc<AtomicBool>,
    _runtime: Runtime,
}

impl Sink {
    pub(crate) fn start(port: u16) -> Self {
        let is_down = Arc::new(AtomicBool::new(false));
        let outage = is_down.clone();
        let records =
            async move |body: String| match (outage.load(Ordering::Relaxed), body.contains(POISON))
            {
                (true, _) => StatusCode::SERVICE_UNAVAILABLE,
                (false, true) => StatusCode::UNPROCESSABLE_ENTITY,
                (false, false) => StatusCode::OK,
            };
        let router = Router::new()
            .route("/records", post(records))
            .route("/v1/traces", post(async |_: axum::body::Bytes| StatusCode::OK));
        let runtime = Runtime::new().unwrap();
        let listener =
            runtime.block_on(tokio::net::TcpListener::bind(("127.0.0.1", port))).unwrap();
        runtime.spawn(axum::serve(listener, router).into_future());
        Self { url: format!("http://127.0.0.1:{port}"), is_down, _runtime: runtime }
    }

    /// Starts or ends an outage of the webhook.
    pub(crate) fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::Relaxed);
    }
}
