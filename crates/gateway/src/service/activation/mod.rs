//! Job activation: long polls and job streams.

mod delivery;
mod poll;

use futures::{Stream, StreamExt, stream};
use metrics::Gauge;
use skep_protocol::JobBatchRecord;

pub(crate) use self::delivery::Messages;
use super::{Scope, validate};
use crate::backend::Delivery;
use crate::error::GatewayError;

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
    fn record(self) -> Result<JobBatchRecord, GatewayError> {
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

impl Scope {
    /// Opens a job stream. It always ends with UNAVAILABLE, because clients do not reconnect after OK.
    pub(crate) fn stream_jobs(
        self,
        request: ActivationRequest,
    ) -> Result<impl Stream<Item = Result<Box<dyn Delivery>, GatewayError>> + Send, GatewayError>
    {
        let mut jobs = self.open_job_stream(request.record()?)?;
        let stopping = self.gateway().stopping();
        let open = GaugeGuard::new(&self.gateway().metrics().streams_open);
        let deliveries = stream::poll_fn(move |context| jobs.poll_next(context));
        let counted = deliveries.map(move |delivery| {
            let _held_until_the_stream_is_dropped = &open;
            self.gateway().metrics().jobs_pushed.increment(delivery.jobs().len() as u64);
            Ok(delivery)
        });
        let end = async { Err(GatewayError::stopping("Reopen the stream with backoff")) };
        Ok(counted.take_until(stopping).chain(stream::once(end)))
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
