//! A worker's stream of pushed jobs.

use std::sync::Arc;
use std::task::{Context, Poll};

use skep_broker_api::Delivery;
use skep_protocol::Caller;
use tokio::sync::mpsc;

use crate::jobs::access::{is_authorized, restriction};
use crate::jobs::activated::ActivatedJobs;
use crate::jobs::hub::JobHub;

/// The parameters of a job stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobStreamSpec {
    /// Type of the jobs.
    pub job_type: String,
    /// Name of the worker.
    pub worker: String,
    /// How long a worker may hold a job, in milliseconds.
    pub timeout_ms: i64,
    /// Names of the variables to hand out; empty means all.
    pub fetch_variables: Vec<String>,
    /// Whether jobs are leased, so that only the holder of an activation may report a result.
    pub with_lease: bool,
    /// The tenants whose jobs it gets, by their ids in the API. Empty means the default tenant.
    pub tenant_ids: Vec<String>,
    /// The caller that opened it. Its rights restrict the jobs to some processes.
    pub caller: Caller,
}

impl JobStreamSpec {
    /// Whether it has rights or tenants, which earlier releases do not understand.
    pub fn is_restricted(&self) -> bool {
        self.caller.rights().is_some() || !self.tenant_ids.is_empty()
    }

    /// Whether its caller may get any job at all.
    #[must_use]
    pub fn is_authorized(&self) -> bool {
        is_authorized(&self.caller)
    }

    /// Whether both streams of a job type may get the same jobs.
    pub(crate) fn selects_like(&self, other: &Self) -> bool {
        self.tenant_ids == other.tenant_ids
            && self.with_lease == other.with_lease
            && restriction(&self.caller) == restriction(&other.caller)
    }
}

/// A connected stream as operators see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JobStreamStatus {
    /// Its number on this node.
    pub id: u64,
    /// Its parameters.
    pub spec: JobStreamSpec,
    /// Jobs pushed to it that its transport has not taken yet.
    pub jobs_in_flight: u32,
    /// Its client is connected to another node.
    pub elsewhere: bool,
}

/// A stream of the jobs of one type, from all partitions, as they become available. Jobs that were available before it
/// was opened are left to polls.
///
/// At most [`crate::limits::STREAM_JOBS_MAX`] jobs are in flight; confirming or dropping a delivery releases its
/// credit. Dropping the stream yields the jobs that it still buffers.
pub struct JobStream {
    receiver: mpsc::Receiver<ActivatedJobs>,
    hub: Arc<JobHub>,
    id: u64,
}

impl JobStream {
    pub(crate) fn new(receiver: mpsc::Receiver<ActivatedJobs>, hub: Arc<JobHub>, id: u64) -> Self {
        Self { receiver, hub, id }
    }

    /// The next jobs; `None` when the broker has stopped.
    pub async fn recv(&mut self) -> Option<ActivatedJobs> {
        std::future::poll_fn(|context| self.poll_recv(context)).await
    }

    /// [`JobStream::recv`] for hand-written futures.
    pub fn poll_recv(&mut self, context: &mut Context<'_>) -> Poll<Option<ActivatedJobs>> {
        loop {
            match self.receiver.poll_recv(context) {
                // The sending node has disconnected and yielded them.
                Poll::Ready(Some(jobs)) if jobs.is_void() => drop(jobs),
                other => return other,
            }
        }
    }
}

impl skep_broker_api::JobStream for JobStream {
    fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Option<Box<dyn Delivery>>> {
        self.poll_recv(context).map(|jobs| jobs.map(|jobs| Box::new(jobs) as Box<dyn Delivery>))
    }
}

impl Drop for JobStream {
    fn drop(&mut self) {
        // Leave the hub first, so that the yielded jobs are not pushed to this stream again.
        self.hub.remove(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leasing_stream_gets_leased_jobs() {
        let plain = JobStreamSpec::default();
        assert!(plain.selects_like(&JobStreamSpec { worker: "other".to_owned(), ..plain.clone() }));
        assert!(!plain.selects_like(&JobStreamSpec { with_lease: true, ..plain.clone() }));
    }
}
