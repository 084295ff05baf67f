//! The fields that a job keeps when its instance moves, in both directions.

use super::{Headers, Job};
use crate::{JobKind, JobRecord};

impl Job {
    /// An exported job, without its key and its incident. The flags say which state it is in.
    #[must_use]
    pub fn from_record(job: JobRecord, has_thrown: bool, has_failed: bool) -> Self {
        let is_listener = matches!(job.kind(), JobKind::ExecutionListener | JobKind::TaskListener);
        Self {
            key: String::new(),
            job_type: Some(job.job_type),
            retries: Some(job.retries),
            priority: Some(job.priority),
            headers: Some(Headers { headers: job.headers }),
            listener_index: is_listener.then_some(job.listener_index),
            error_message: job.error_message,
            error_code: has_thrown.then_some(job.error_code),
            retry_at_ms: if has_failed { job.recurring_time_ms } else { 0 },
            is_leased: !job.lease_token.is_empty(),
            incident: None,
        }
    }

    /// Whether [`Self::copy_failure_to`] has anything to copy.
    #[must_use]
    pub fn has_failure(&self) -> bool {
        self.error_code.is_some() || !self.error_message.is_empty() || self.retry_at_ms != 0
    }

    /// Gives an imported job its last failure or thrown error.
    pub fn copy_failure_to(&self, job: &mut JobRecord) {
        job.error_message.clone_from(&self.error_message);
        job.error_code = self.error_code.clone().unwrap_or_default();
        job.recurring_time_ms = self.retry_at_ms;
    }
}
