//! `zbchaos verify job-completion`.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::Args;
use skep_client::Client;
use skep_client::proto::{ActivateJobsRequest, CompleteJobRequest};
use skep_terminal::failure::Failure;

use super::until_ok;
use crate::zbchaos::context::Context;

/// Timeout of the jobs that this command activates.
const JOB_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  skep zbchaos verify job-completion --jobCount 5 --jobType benchmark-task"
)]
pub(crate) struct JobsArgs {
    /// Number of jobs
    #[arg(long = "jobCount", value_name = "N", default_value_t = 1)]
    count: u32,

    /// Job type
    #[arg(long = "jobType", value_name = "TYPE", default_value = "benchmark-task")]
    job_type: String,

    /// Timeout in seconds
    #[arg(long = "timeoutInSec", value_name = "SECONDS", default_value_t = 30)]
    timeout: u64,
}

impl JobsArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let job_type = context.run.name(&self.job_type);
        let mut done = 0;
        let mut worked = BTreeSet::new();
        let what = format!("Expected to complete {} jobs of type {job_type}", self.count);
        let ended = until_ok(&what, Duration::from_secs(self.timeout), async || {
            let client = context.client().await?;
            while done < self.count {
                if !complete_jobs(&client, &job_type, 1, &mut worked).await? {
                    return Ok(Some(format!(
                        "{done} are completed, and no further job is available"
                    )));
                }
                done += 1;
            }
            Ok(None)
        })
        .await;
        context.store()?.change(|run| run.worked.append(&mut worked))?;
        ended?;
        context.info(&format!("Completed {done} jobs successfully."))
    }
}

/// Activates and completes up to `count` jobs, and adds their instances to `worked`. Returns whether there were any.
pub(super) async fn complete_jobs(
    client: &Client,
    job_type: &str,
    count: i32,
    worked: &mut BTreeSet<i64>,
) -> Result<bool, Failure> {
    let request = ActivateJobsRequest::new(job_type, "zbchaos", count, JOB_TIMEOUT).without_wait();
    let jobs = client.activate_jobs(request).await?.collect().await?;
    for job in &jobs {
        worked.insert(job.process_instance_key);
        client.complete_job(CompleteJobRequest::new(job.key)).await?;
    }
    Ok(!jobs.is_empty())
}
