//! The management port, which answers probes before the node has started.
//!
//! A recovery, or the wait for a DNS record, can outlast a liveness probe. The port therefore accepts connections from
//! the beginning, and its routes are replaced once the node runs.

use std::convert::Infallible;

use axum::Router;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use skep_rest_model::KnownError;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};
use tower::{ServiceExt, service_fn};

use super::accept::accept;
use super::connections::Connections;
use super::endpoint::Endpoint;
use super::tls::is_probe;
use crate::error::GatewayError;
use crate::limits::STARTUP_REQUEST_WAIT;
use crate::transport::http::problem;
use crate::transport::management::probe_while_starting;

/// The management port before its node runs.
pub(super) enum ManagementPort {
    Bound(TcpListener),
    Starting(Starting),
}

/// A port that answers probes. Dropping it closes the port.
pub(super) struct Starting {
    routes: watch::Sender<Option<Router>>,
    stop: DropGuard,
    task: JoinHandle<()>,
}

impl ManagementPort {
    /// Begins to accept connections, unless it already has.
    pub(super) fn open(
        self,
        endpoint: impl FnOnce(Router) -> Endpoint,
        connections: Connections,
    ) -> Starting {
        let listener = match self {
            Self::Bound(listener) => listener,
            Self::Starting(starting) => return starting,
        };
        let (routes, current) = watch::channel(None);
        let router = Router::new().fallback_service(service_fn(move |request: Request| {
            let current = current.clone();
            async move { Ok::<_, Infallible>(respond(current, request).await) }
        }));
        let stop = CancellationToken::new();
        let task = tokio::spawn(accept(listener, endpoint(router), connections, stop.clone()));
        Starting { routes, stop: stop.drop_guard(), task }
    }
}

impl Starting {
    /// Serves `router` from now on, also on open connections. Returns the token that stops the port, and its task.
    pub(super) fn serve(self, router: Router) -> (CancellationToken, JoinHandle<()>) {
        self.routes.send_replace(Some(router));
        (self.stop.disarm(), self.task)
    }
}

async fn respond(mut routes: watch::Receiver<Option<Router>>, request: Request) -> Response {
    let is_probe = is_probe(request.uri().path());
    if !is_probe {
        let started = routes.wait_for(Option::is_some);
        let _ = tokio::time::timeout(STARTUP_REQUEST_WAIT, started).await.map(drop);
    }
    let router = routes.borrow().clone();
    match router {
        Some(router) => router.oneshot(request).await.into_response(),
        None if is_probe => probe_while_starting(request.uri().path()),
        None => {
            let message = format!("{}; retry when /startup returns 200", KnownError::Starting);
            let error = GatewayError::unavailable(message);
            problem::write(error.into_response(), request.uri().path())
        }
    }
}
