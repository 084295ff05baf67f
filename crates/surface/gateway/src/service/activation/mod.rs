//! Job activation: long polls and job streams.

mod delivery;
mod poll;
mod renewal;
mod secrets;
mod stream;

use metrics::Gauge;
use skep_protocol::JobBatchRecord;

pub(crate) use self::delivery::Messages;
use super::{Call, validate};
use crate::error::Result;

/// The parameters of a long poll or a job stream.
#[derive(Clone, Debug, Default)]
pub(crate) struct ActivationRequest {
    pub(crate) job_type: String,
    pub(crate) worker: String,
    pub(crate) timeout_ms: i64,
    pub(crate) jobs_max: i32,
    pub(crate) fetch_variables: Vec<String>,
    /// How long to wait for jobs. Zero: the gateway's default. Negative: do not wait.
    pub(crate) request_timeout_ms: i64,
    pub(crate) with_lease: bool,
}

impl ActivationRequest {
    /// The validated record, for one job.
    fn record(self) -> Result<JobBatchRecord> {
        validate::name("a job type", &self.job_type)?;
        validate::text("a worker name", &self.worker)?;
        validate::texts("the name of a variable", &self.fetch_variables)?;
        validate::positive("timeout", self.timeout_ms)?;
        Ok(JobBatchRecord {
            job_type: self.job_type,
            worker: self.worker,
            timeout_ms: self.timeout_ms,
            jobs_max: 1,
            fetch_variables: self.fetch_variables,
            with_lease: self.with_lease,
            ..JobBatchRecord::default()
        })
    }
}

impl Call {
    /// Sets the tenants of a worker: all that it is assigned to, or else those that it names.
    pub(crate) fn for_worker(self, wants_assigned: bool, tenant_ids: Vec<String>) -> Self {
        if wants_assigned { self } else { self.for_tenants(tenant_ids) }
    }
}

/// Raises a gauge by one until it is dropped.
struct GaugeGuard(Gauge);

impl GaugeGuard {
    fn new(gauge: &Gauge) -> Self {
        gauge.increment(1.0);
        Self(gauge.clone())
    }
}

impl Drop for GaugeGuard {
    fn drop(&mut self) {
        self.0.decrement(1.0);
    }
}
