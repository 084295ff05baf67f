//! Activated jobs in transit, which are yielded again unless their delivery is confirmed.

use skep_broker_api::Delivery;
use std::sync::Arc;

use bytes::Bytes;
use skep_engine::ActivatedJob;
use skep_protocol::{Command, JobIntent, JobRecord, Payload, key};

use crate::metrics::JOBS_YIELDED;
use crate::transport::Transport;

/// Activated jobs in transit to a worker. If dropped before [`ActivatedJobs::confirm`], they are yielded and become
/// available again at once.
pub struct ActivatedJobs {
    jobs: Vec<ActivatedJob>,
    truncated: bool,
    return_path: JobReturn,
    /// Stream credit, which is released when the jobs are confirmed or dropped.
    credit: Option<Credit>,
}

/// How undelivered jobs are returned.
enum JobReturn {
    /// This node sends YIELD commands.
    Yield(Arc<dyn Transport>),
    /// The node that sent them yields them on a negative acknowledgement.
    Settle(Arc<dyn DeliveryAck>),
    /// They are already confirmed or returned.
    None,
}

/// Acknowledges a delivery of jobs to the node that sent them.
pub trait DeliveryAck: Send + Sync {
    /// Reports whether a worker has taken the jobs. If not, the sender yields them.
    fn settle(&self, taken: bool);

    /// Whether the sender has already yielded the jobs, so that they must not be delivered.
    fn is_void(&self) -> bool;
}

/// The flow-control credit that jobs hold in a stream. Calling the closure releases it.
pub(crate) struct Credit(pub(crate) Box<dyn FnOnce() + Send>);

impl ActivatedJobs {
    pub(crate) fn new(
        jobs: Vec<ActivatedJob>,
        truncated: bool,
        transport: Arc<dyn Transport>,
        credit: Option<Credit>,
    ) -> Self {
        Self { jobs, truncated, return_path: JobReturn::Yield(transport), credit }
    }

    /// Jobs that another node has sent.
    pub fn sent(jobs: Vec<ActivatedJob>, truncated: bool, settle: Arc<dyn DeliveryAck>) -> Self {
        Self { jobs, truncated, return_path: JobReturn::Settle(settle), credit: None }
    }

    /// Whether the node that sent the jobs has disconnected, and so has yielded them.
    pub(crate) fn is_void(&self) -> bool {
        matches!(&self.return_path, JobReturn::Settle(settle) if settle.is_void())
    }

    /// Drops the variables and headers, which are not needed to yield the jobs.
    pub fn strip(&mut self) {
        for job in &mut self.jobs {
            job.variables = Bytes::new();
            job.job.variables = Bytes::new();
            job.job.headers = Vec::new();
        }
    }

    /// The jobs.
    #[must_use]
    pub fn jobs(&self) -> &[ActivatedJob] {
        &self.jobs
    }

    /// Whether more jobs were available than fit the response.
    #[must_use]
    pub fn truncated(&self) -> bool {
        self.truncated
    }

    /// Confirms that the worker's transport has taken the jobs. The worker holds them until their deadline.
    pub fn confirm(mut self) -> Vec<ActivatedJob> {
        if let JobReturn::Settle(settle) = std::mem::replace(&mut self.return_path, JobReturn::None)
        {
            settle.settle(true);
        }
        std::mem::take(&mut self.jobs)
    }

    fn release(&mut self) {
        let transport = match std::mem::replace(&mut self.return_path, JobReturn::None) {
            JobReturn::Yield(transport) => transport,
            JobReturn::Settle(settle) => return settle.settle(false),
            JobReturn::None => return,
        };
        for job in self.jobs.drain(..) {
            // Worker and deadline identify the activation, so that a later activation is not yielded by mistake.
            let value = JobRecord {
                worker: job.job.worker,
                deadline_ms: job.job.deadline_ms,
                ..JobRecord::default()
            };
            let command = Command::new(job.key, Payload::Job(JobIntent::Yield, value));
            metrics::counter!(JOBS_YIELDED).increment(1);
            transport.send(key::partition_of(job.key), command);
        }
    }
}

impl Delivery for ActivatedJobs {
    fn jobs(&self) -> &[ActivatedJob] {
        Self::jobs(self)
    }

    fn truncated(&self) -> bool {
        Self::truncated(self)
    }

    fn confirm(self: Box<Self>) {
        Self::confirm(*self);
    }
}

impl Drop for ActivatedJobs {
    fn drop(&mut self) {
        self.release();
        if let Some(Credit(release)) = self.credit.take() {
            release();
        }
    }
}

impl std::fmt::Debug for ActivatedJobs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ActivatedJobs").field("jobs", &self.jobs.len()).finish_non_exhaustive()
    }
}
