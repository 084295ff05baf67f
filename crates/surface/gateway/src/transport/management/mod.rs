//! The management port: health, metrics, log levels, clock, partitions, job streams.
//!
//! `docs/reference/management-api.md` documents the endpoints. The port is not meant to be public; it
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
mod recovery;
mod replicas;
pub(crate) mod route;
mod view;
mod warnings;

use std::convert::Infallible;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::FromRequestParts;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use http::request::Parts;
use skep_broker_api::ManageRequest;

use self::route::{READ, Route, Rule, route};
use crate::json::Json;
use crate::service::access::Node;
use crate::service::authentication::LogLimit;
use crate::service::{Gateway, Operation};
use crate::transport::http::{Problem, problem};
pub use backups::{backup_response, ranges_response};
pub use faults::Chaos;
pub(crate) use health::probe_while_starting;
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
    /// Requests need no credentials, even if the other ports do.
    is_open: AtomicBool,
    chaos: OnceLock<Chaos>,
    records: OnceLock<Arc<dyn PullRecords>>,
    recovery_token: OnceLock<String>,
    wrong_tokens: LogLimit,
}

impl Management {
    /// The management port of this gateway.
    #[must_use]
    pub fn new(gateway: Gateway, metrics: MetricsHandle, logs: LogControl) -> Self {
        let (started, is_open, chaos, records, recovery_token, wrong_tokens) = Default::default();
        let inner = Inner {
            gateway,
            metrics,
            logs,
            started,
            is_open,
            chaos,
            records,
            recovery_token,
            wrong_tokens,
        };
        Self { inner: Arc::new(inner) }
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

    /// Accepts this token for repairs while the identity data is unavailable.
    #[must_use]
    pub fn with_recovery_token(self, token: String) -> Self {
        let _ = self.inner.recovery_token.set(token);
        self
    }

    /// Serves requests without credentials, for test libraries that cannot send any.
    #[must_use]
    pub fn without_authentication(self) -> Self {
        self.inner.is_open.store(true, Ordering::Release);
        self
    }

    fn is_open(&self) -> bool {
        self.inner.is_open.load(Ordering::Acquire)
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

    /// Makes the probes report a startup again.
    pub(crate) fn set_restarting(&self) {
        self.inner.started.store(false, Ordering::Release);
    }

    fn started(&self) -> bool {
        self.inner.started.load(Ordering::Acquire)
    }

    fn gateway(&self) -> &Gateway {
        &self.inner.gateway
    }

    fn node(&self) -> &Node {
        self.gateway().node()
    }
}

impl FromRequestParts<Self> for Management {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, state: &Self) -> Result<Self, Infallible> {
        Ok(state.clone())
    }
}

type Reply = Result<Response, Problem>;

/// Sends a request to the brokers. Their response is forwarded unchanged, because a later release may add fields.
async fn forward(management: Management, status: StatusCode, request: ManageRequest) -> Reply {
    let response = management.node().manage(request).await?;
    Ok((status, Json::of(&response)).into_response())
}

/// A route that takes no input, and forwards this request.
fn forwarding(endpoint: &str, rule: Rule, request: ManageRequest) -> Route {
    route(endpoint, rule, move |management: Management| {
        forward(management, StatusCode::OK, request)
    })
}

/// A number in a path.
fn number<T: std::str::FromStr>(what: &str, text: &str) -> Result<T, Problem> {
    let wrong =
        |_| Problem::bad_request(format!("Expected the {what} in the path, found '{text}'"));
    text.parse().map_err(wrong)
}

/// The feature level and the progress of a rolling upgrade.
async fn upgrade(management: Management) -> Json {
    Json::of(&management.node().upgrade_status())
}

/// Every route with its rule.
#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> {
    let change_clock = Rule::Needs(Operation::ChangeClock);
    let own = vec![
        route("GET /health", Rule::Public, health::overall),
        route("GET /ready", Rule::Public, health::readiness),
        route("GET /startup", Rule::Public, health::startup),
        route("GET /actuator/health", Rule::Public, health::overall),
        route("GET /actuator/health/liveness", Rule::Public, health::liveness),
        route("GET /actuator/health/readiness", Rule::Public, health::readiness),
        route("GET /actuator/health/startup", Rule::Public, health::startup),
        route("GET /actuator/health/status", Rule::Public, health::overall),
        route("GET /metrics", Rule::Metrics, metrics::render),
        route("GET /actuator/prometheus", Rule::Metrics, metrics::render),
        route("GET /actuator/loggers", READ, loggers::all),
        route("GET /actuator/loggers/{name}", READ, loggers::one),
        route("POST /actuator/loggers/{name}", Rule::Needs(Operation::SetLogLevel), loggers::set),
        route("GET /actuator/clock", READ, clock::now),
        route("DELETE /actuator/clock", change_clock, clock::reset),
        route("POST /actuator/clock/pin", change_clock, clock::pin),
        route("POST /actuator/clock/add", change_clock, clock::add),
        route("GET /actuator/distributions", READ, distributions::pending),
        route("GET /actuator/upgrade", READ, upgrade),
        route("GET /actuator/view", READ, view::all),
        route("GET /actuator/jobstreams", READ, job_streams::all),
        route("GET /actuator/jobstreams/client", READ, job_streams::of_clients),
        route("GET /actuator/jobstreams/remote", READ, job_streams::served),
        route("GET /actuator/records", Rule::AllData(Operation::ReadRecords), records::after),
    ];
    [own, cluster::routes(), replicas::routes(), backups::routes(), exporters::routes(), faults::routes()]
        .into_iter().flatten().collect()
}

/// The router of the management port.
pub fn router(management: Management) -> Router {
    route::router(routes(), &management)
        .fallback(problem::not_found)
        .method_not_allowed_fallback(problem::method_not_allowed)
        .layer(axum::middleware::from_fn(problem::complete_any))
        .with_state(management)
}

#[cfg(test)]
mod tests;
