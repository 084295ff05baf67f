//! Keeps a job while its worker is alive, and not much longer: whatever takes hours can go on elsewhere a minute after
//! its worker was killed.

use std::time::Duration;

use skep_client::Client;
use skep_client::proto::UpdateJobTimeoutRequest;

/// How long a job stays with a worker that says nothing any more.
pub(crate) const JOB_TIMEOUT: Duration = Duration::from_secs(60);

/// Between two words of it.
const RENEWAL: Duration = Duration::from_secs(15);

/// Does the work of a job, and says all the while that it is at it.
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
            // The engine may be away for a moment; if it is for long, the job is offered again, and the ledger knows it.
            let _ = client.update_job_timeout(request).await;
        }
    };
    tokio::select! {
        done = work => done,
        () = renew => unreachable!("it goes on for ever"),
    }
}
