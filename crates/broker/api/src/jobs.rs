//! Job delivery from a broker to a gateway: activations, long polls and streams.

use std::pin::Pin;

use skep_engine::{ActivatedJob, Response};
use skep_protocol::{Caller, JobBatchRecord};

/// Activated jobs in transit to a worker. Dropping it before [`Delivery::confirm`] makes the jobs
/// activatable again.
pub trait Delivery: Send {
    /// The jobs.
    fn jobs(&self) -> &[ActivatedJob];

    /// More jobs were available than fit.
    fn truncated(&self) -> bool;

    /// The transport has taken the jobs.
    fn confirm(self: Box<Self>);
}

/// The jobs of an activation, or the response of an engine that did not activate any.
pub type Activation = Result<Box<dyn Delivery>, Response>;

/// Pushed jobs, until the stream is dropped.
pub trait JobStream: Send {
    /// The next jobs; `None` when the broker stops.
    fn poll_next(
        &mut self,
        context: &mut std::task::Context<'_>,
    ) -> std::task::Poll<Option<Box<dyn Delivery>>>;
}

/// A long poll's subscription to new jobs. It resolves with `None` when the caller should poll again, or with the jobs
/// of its parked activation.
pub trait JobSubscription: Future<Output = Option<Box<dyn Delivery>>> + Send + Unpin {
    /// Lets a local partition run this activation, after all partitions have returned no jobs.
    fn park(&mut self, caller: Caller, request: JobBatchRecord);

    /// Parks without querying the partitions, if another poll proves that they have no jobs. Returns whether it did.
    fn park_behind(&mut self, caller: Caller, request: &JobBatchRecord) -> bool;

    /// Unsubscribes. It then resolves at once, unless jobs are being activated for it.
    fn withdraw(&mut self);
}

/// A subscription that only notifies.
impl JobSubscription for BoxFuture<'static, Option<Box<dyn Delivery>>> {
    fn park(&mut self, _: Caller, _: JobBatchRecord) {}

    fn park_behind(&mut self, _: Caller, _: &JobBatchRecord) -> bool {
        false
    }

    fn withdraw(&mut self) {
        *self = Box::pin(std::future::ready(None));
    }
}

/// An open job stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenStream {
    /// Its id on this node.
    pub id: u64,
    /// Job type.
    pub job_type: String,
    /// Worker name.
    pub worker: String,
    /// The job timeout, in milliseconds.
    pub timeout_ms: i64,
    /// Names of the variables to hand out; empty means all.
    pub fetch_variables: Vec<String>,
    /// The tenants whose jobs it gets; none means the default tenant.
    pub tenant_ids: Vec<String>,
    /// The user or client that opened it.
    pub caller: Option<String>,
    /// Whether its caller may get any job at all.
    pub is_authorized: bool,
    /// Jobs that were pushed and not taken by the transport yet.
    pub jobs_in_flight: u32,
    /// Its client is connected to another node.
    pub elsewhere: bool,
}

/// A boxed future.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;
