//! The management port: health, metrics, log levels, clock, partitions, job streams.
//!
//! `docs/operating/management.md` documents the endpoints. The port is not meant to be public; it
//! listens on `--bind`, like the others.

mod backups;
mod clock;
mod cluster;
mod distributions;
mod exporters;
mod faults;
mod health;
mod job_streams;
mod loggers;
mod metrics;
mod records;
mod replicas;
mod view;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::routing::{get, post};

use crate::service::Gateway;
use crate::transport::http::problem;
pub use faults::Chaos;
pub use loggers::{LogControl, LogLevel};
pub use metrics::{MetricsHandle, install_metrics};
pub use records::{PullRecords, Pulled};

/// The state of the management port.
#[derive(Clone)]
pub struct Management {
    inner: Arc<Inner>,
}

struct Inner {
    gateway: Gateway,
    metrics: MetricsHandle,
    logs: LogControl,
    started: AtomicBool,
    chaos: OnceLock<Chaos>,
    records: OnceLock<Arc<dyn PullRecords>>,
}

impl Management {
    /// The management port of this gateway.
    #[must_use]
    pub fn new(gateway: Gateway, metrics: MetricsHandle, logs: LogControl) -> Self {
        let started = AtomicBool::new(false);
        let chaos = OnceLock::new();
        let records = OnceLock::new();
        Self { inner: Arc::new(Inner { gateway, metrics, logs, started, chaos, records }) }
    }

    /// Enables fault injection.
    #[must_use]
    pub fn with_chaos(self, chaos: Chaos) -> Self {
        let _ = self.inner.chaos.set(chaos);
        self
    }

    /// Enables pulling records.
    #[must_use]
    pub fn with_records(self, records: Arc<dyn PullRecords>) -> Self {
        let _ = self.inner.records.set(records);
        self
    }

    fn records(&self) -> Option<&Arc<dyn PullRecords>> {
        self.inner.records.get()
    }

    fn chaos(&self) -> Option<&Chaos> {
        self.inner.chaos.get()
    }

    /// Marks the startup as complete.
    pub fn set_started(&self) {
        self.inner.started.store(true, Ordering::Release);
    }

    fn started(&self) -> bool {
        self.inner.started.load(Ordering::Acquire)
    }

    fn gateway(&self) -> &Gateway {
        &self.inner.gateway
    }
}

/// The routes.
pub fn router(management: Management) -> Router {
    Router::new()
        .route("/health", get(health::overall))
        .route("/ready", get(health::readiness))
        .route("/startup", get(health::startup))
        .route("/actuator/health", get(health::overall))
        .route("/actuator/health/liveness", get(health::liveness))
        .route("/actuator/health/readiness", get(health::readiness))
        .route("/actuator/health/startup", get(health::startup))
        .route("/actuator/health/status", get(health::overall))
        .route("/metrics", get(metrics::render))
        .route("/actuator/prometheus", get(metrics::render))
        .route("/actuator/loggers", get(loggers::all))
        .route("/actuator/loggers/{name}", get(loggers::one).post(loggers::set))
        .route("/actuator/clock", get(clock::now).delete(clock::reset))
        .route("/actuator/clock/pin", post(clock::pin))
        .route("/actuator/clock/add", post(clock::add))
        .route("/actuator/distributions", get(distributions::pending))
        .route("/actuator/view", get(view::all))
        .route("/actuator/jobstreams", get(job_streams::all))
        .route("/actuator/jobstreams/client", get(job_streams::of_clients))
        .route("/actuator/jobstreams/remote", get(job_streams::served))
        .merge(cluster::routes())
        .merge(replicas::routes())
        .merge(backups::routes())
        .merge(exporters::routes())
        .route("/actuator/records", get(records::after))
        .merge(faults::routes(&management))
        .fallback(problem::not_found)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(axum::middleware::from_fn(problem::complete_any))
        .with_state(management)
}

#[cfg(test)]
mod tests;
