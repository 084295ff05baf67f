//! Gateway metrics. Handles are registered once, so a request does no lookup by name.
//!
//! Each has a row in `docs/reference/metrics.md`.

use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};

use super::{Operation, Protocol};
use crate::error::GatewayError;

/// Request latency in seconds; labels `protocol` and `method`.
pub const REQUEST_SECONDS: &str = "skep_gateway_request_seconds";
/// Requests that failed; labels `protocol`, `method` and `code`.
pub const ERRORS_TOTAL: &str = "skep_gateway_errors_total";
/// Requests that `--tenant-rate-limit` rejected; label `tenant`.
pub const RATE_LIMITED_TOTAL: &str = "skep_gateway_rate_limited_total";
/// Jobs given to clients; label `by` is `poll` or `stream`.
pub const JOBS_DELIVERED_TOTAL: &str = "skep_gateway_jobs_delivered_total";
/// Long polls that are waiting for jobs.
pub const POLLS_WAITING: &str = "skep_gateway_polls_waiting";
/// Open job streams.
pub const STREAMS_OPEN: &str = "skep_gateway_job_streams_open";

/// Bucket bounds of all latency histograms.
pub const SECONDS_BUCKETS: &[f64] = &[
    0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
    1.0, 2.5, 5.0, 10.0,
];

/// The registered metric handles.
pub(crate) struct Metrics {
    grpc: Vec<Histogram>,
    rest: Vec<Histogram>,
    pub(crate) jobs_polled: Counter,
    pub(crate) jobs_pushed: Counter,
    pub(crate) polls_waiting: Gauge,
    pub(crate) streams_open: Gauge,
}

impl Metrics {
    pub(crate) fn new() -> Self {
        let handles = |protocol: &'static str| {
            Operation::LABELS
                .iter()
                .map(|method| histogram!(REQUEST_SECONDS, "protocol" => protocol, "method" => *method))
                .collect()
        };
        Self {
            grpc: handles("grpc"),
            rest: handles("rest"),
            jobs_polled: counter!(JOBS_DELIVERED_TOTAL, "by" => "poll"),
            jobs_pushed: counter!(JOBS_DELIVERED_TOTAL, "by" => "stream"),
            polls_waiting: gauge!(POLLS_WAITING),
            streams_open: gauge!(STREAMS_OPEN),
        }
    }

    /// Records the latency and outcome of a request.
    pub(crate) fn request(
        &self,
        protocol: Protocol,
        operation: Operation,
        took_us: u64,
        error: Option<&GatewayError>,
    ) {
        let handles = match protocol {
            Protocol::Grpc => &self.grpc,
            Protocol::Rest => &self.rest,
        };
        if let Some(handle) = handles.get(operation as usize) {
            handle.record(took_us as f64 / 1e6);
        }
        if let Some(error) = error {
            let protocol = match protocol {
                Protocol::Grpc => "grpc",
                Protocol::Rest => "rest",
            };
            let method = operation.label();
            counter!(ERRORS_TOTAL, "protocol" => protocol, "method" => method, "code" => error.kind.title())
                .increment(1);
        }
    }
}
