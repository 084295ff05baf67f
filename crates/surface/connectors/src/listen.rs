//! The ports of a standalone runtime.

use axum::Router;
use axum::routing::get;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::limits::{API_BACKOFF_MAX, CONNECTIONS_MAX, STOP_GRACE, WEBHOOK_TIMEOUT};

/// The routes that Prometheus scrapes, as on a server's management port.
pub fn metrics_routes(render: impl Fn() -> String + Clone + Send + Sync + 'static) -> Router {
    let route = get(move || std::future::ready(render()));
    Router::new().route("/metrics", route.clone()).route("/actuator/prometheus", route)
}

/// Serves these routes and `/actuator/health` until `stop`, and then drains the requests in flight.
pub async fn listen(listener: TcpListener, routes: Router, stop: impl Future<Output = ()>) {
    let router = routes
        .route("/actuator/health", get(async || axum::Json(serde_json::json!({"status": "UP"}))));
    let (graceful, mut connections, mut stop) =
        (GracefulShutdown::new(), JoinSet::new(), std::pin::pin!(stop));
    // `axum::serve` has no timeout for a request's head, and no limit on connections.
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(WEBHOOK_TIMEOUT);
    loop {
        tokio::select! {
            () = &mut stop => break,
            Some(_) = connections.join_next() => {}
            accepted = listener.accept(), if connections.len() < CONNECTIONS_MAX => match accepted {
                Ok((stream, _)) => {
                    let service = TowerToHyperService::new(router.clone());
                    connections.spawn(graceful.watch(builder.serve_connection(TokioIo::new(stream), service)));
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a webhook connection");
                    tokio::time::sleep(API_BACKOFF_MAX).await;
                }
            },
        }
    }
    drop(listener);
    let _ = tokio::time::timeout(STOP_GRACE, graceful.shutdown()).await;
}
