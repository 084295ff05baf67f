//! Renews a job's timeout while its worker is alive, so that a job that takes hours is offered again a minute after its
//! worker dies.

use std::time::Duration;

use skep_client::proto::UpdateJobTimeoutRequest;
use skep_client::{Client, JobOutcome, Worker};

/// Job timeout, counted from the last renewal.
const JOB_TIMEOUT: Duration = Duration::from_secs(60);

/// Interval between renewals.
const RENEWAL: Duration = Duration::from_secs(15);

/// A worker that takes one job at a time.
pub(crate) fn worker(client: &Client, name: &str, job_type: &str) -> Worker {
    let worker = Worker::new(client.clone(), job_type).with_name(name);
    worker.with_jobs_active_max(1).with_job_timeout(JOB_TIMEOUT)
}

/// Fails a job. Without retries it raises an incident.
pub(crate) fn fail(retries: i32, backoff: Duration, message: String) -> JobOutcome {
    JobOutcome::Fail { retries: Some(retries), backoff, message, variables: String::new() }
}

/// Runs `work` and keeps renewing the job's timeout meanwhile.
pub(crate) async fn renewed<T>(client: &Client, job: i64, work: impl Future<Output = T>) -> T {
    let renew = async {
        loop {
            tokio::time::sleep(RENEWAL).await;
            let timeout = i64::try_from(JOB_TIMEOUT.as_millis()).unwrap_or(i64::MAX);
            let request = UpdateJobTimeoutRequest {
                job_key: job,
                timeout,
                ..UpdateJobTimeoutRequest::default()
            };
            // The engine may be down briefly. After a longer outage the job is offered again, and the store prevents a
            // repeat.
            let _ = client.update_job_timeout(request).await;
        }
    };
    tokio::select! {
        done = work => done,
        () = renew => unreachable!("it goes on for ever"),
    }
}
