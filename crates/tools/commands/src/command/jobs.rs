//! The commands for single jobs: `skep activate`, `complete`, `fail`, `throw`, and `update retries` and `timeout`.

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::{
    ActivateJobsRequest, ActivatedJob, CompleteJobRequest, FailJobRequest, ThrowErrorRequest,
    UpdateJobRetriesRequest, UpdateJobTimeoutRequest,
};

use super::options::{OperationArgs, TenantsArgs};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, with_tenant_column};
use crate::{duration, variables};

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep activate jobs charge-card --max 5 --timeout 10m --wait 30s")]
pub(crate) struct ActivateArgs {
    /// Job type
    #[arg(value_name = "TYPE")]
    job_type: String,

    /// Maximum number of jobs
    #[arg(long, value_name = "N", default_value_t = 1,
        value_parser = clap::value_parser!(i32).range(1..))]
    max: i32,

    /// Job timeout, after which other workers can activate the jobs
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    timeout: Duration,

    /// Long polling time if no job is available; 0s returns immediately
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    wait: Duration,

    /// Worker name, recorded on activated jobs
    #[arg(long, value_name = "NAME", default_value = "skep-cli")]
    worker: String,

    /// Fetch only these variables
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    fetch: Vec<String>,

    #[command(flatten)]
    tenants: TenantsArgs,
}

impl ActivateArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let request = ActivateJobsRequest::new(self.job_type, self.worker, self.max, self.timeout)
            .with_fetch_variables(self.fetch)
            .with_tenants(self.tenants.selection());
        let request = match self.wait {
            Duration::ZERO => request.without_wait(),
            wait => request.with_wait(wait),
        };
        let poll = cx.connect().await?.activate_jobs(request).await?;
        let jobs: Vec<Value> = poll.collect().await?.iter().map(job_json).collect();
        let columns = ["jobKey", "retries", "processInstanceKey", "elementId", "variables"];
        if jobs.is_empty() && cx.format == Format::Table {
            return cx.format.done("no jobs", &Value::Null);
        }
        cx.format.list(&with_tenant_column(&columns, &jobs, "tenantId"), &jobs)
    }
}

/// A job as JSON, with the field names of the REST v2 API.
fn job_json(job: &ActivatedJob) -> Value {
    json!({
        "jobKey": job.key.to_string(),
        "type": job.r#type,
        "worker": job.worker,
        "retries": job.retries,
        "deadlineMs": job.deadline,
        "processInstanceKey": job.process_instance_key.to_string(),
        "processDefinitionId": job.bpmn_process_id,
        "processDefinitionVersion": job.process_definition_version,
        "processDefinitionKey": job.process_definition_key.to_string(),
        "elementId": job.element_id,
        "elementInstanceKey": job.element_instance_key.to_string(),
        "customHeaders": parsed(&job.custom_headers),
        "variables": parsed(&job.variables),
        "tenantId": job.tenant_id,
    })
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|_| json!({}))
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep complete job 2251799813685263 --variables '{\"charged\": true}'")]
pub(crate) struct CompleteArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// Result variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,
}

impl CompleteArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.job_key;
        let variables = variables::read(self.variables.as_deref())?;
        let request = CompleteJobRequest::new(key).with_variables(variables);
        cx.connect().await?.complete_job(request).await?;
        cx.format.done(&format!("completed job {key}"), &json!({"jobKey": key.to_string()}))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep fail job 2251799813685263 --retries 2 --message 'card reader offline' --backoff 30s")]
pub(crate) struct FailArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// Remaining retries; 0 raises an incident
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i32).range(0..))]
    retries: i32,

    /// Error message
    #[arg(long, value_name = "TEXT", default_value = "")]
    message: String,

    /// Retry backoff: time until the job can be activated again
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    backoff: Duration,

    /// Local variables of the job's element: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,
}

impl FailArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.job_key;
        let request = FailJobRequest::new(key, self.retries, self.message)
            .with_backoff(self.backoff)
            .with_variables(variables::read(self.variables.as_deref())?);
        cx.connect().await?.fail_job(request).await?;
        cx.format.done(
            &format!("failed job {key}, {} retries left", self.retries),
            &json!({"jobKey": key.to_string(), "retries": self.retries}),
        )
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep throw error 2251799813685263 --code OUT_OF_STOCK --message 'item 17 is gone'")]
pub(crate) struct ThrowArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// Error code, matched against error catch events
    #[arg(long, value_name = "CODE")]
    code: String,

    /// Error message
    #[arg(long, value_name = "TEXT", default_value = "")]
    message: String,

    /// Variables for the catch event: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,
}

impl ThrowArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.job_key;
        let request = ThrowErrorRequest::new(key, &self.code)
            .with_message(self.message)
            .with_variables(variables::read(self.variables.as_deref())?);
        cx.connect().await?.throw_error(request).await?;
        cx.format.done(
            &format!("threw error {} from job {key}", self.code),
            &json!({"jobKey": key.to_string(), "errorCode": self.code}),
        )
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep update retries 2251799813685263 3")]
pub(crate) struct RetriesArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// Retries, at least 1
    #[arg(value_name = "N", value_parser = clap::value_parser!(i32).range(1..))]
    retries: i32,

    #[command(flatten)]
    operation: OperationArgs,
}

impl RetriesArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let (key, retries) = (self.job_key, self.retries);
        let request = UpdateJobRetriesRequest {
            operation_reference: self.operation.reference,
            ..UpdateJobRetriesRequest::new(key, retries)
        };
        cx.connect().await?.update_job_retries(request).await?;
        cx.format.done(
            &format!("job {key} has {retries} retries"),
            &json!({"jobKey": key.to_string(), "retries": retries}),
        )
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep update timeout 2251799813685263 10m")]
pub(crate) struct TimeoutArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// New timeout from now
    #[arg(value_name = "DURATION", value_parser = duration::parse)]
    timeout: Duration,

    #[command(flatten)]
    operation: OperationArgs,
}

impl TimeoutArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.job_key;
        let request = UpdateJobTimeoutRequest {
            operation_reference: self.operation.reference,
            ..UpdateJobTimeoutRequest::new(key, self.timeout)
        };
        let timeout_ms = request.timeout;
        cx.connect().await?.update_job_timeout(request).await?;
        cx.format.done(
            &format!("job {key} times out in {:?}", self.timeout),
            &json!({"jobKey": key.to_string(), "timeoutMs": timeout_ms}),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_strings_and_documents_are_json() {
        let job = ActivatedJob {
            key: 9_007_199_254_740_993,
            variables: r#"{"a":1}"#.into(),
            ..ActivatedJob::default()
        };
        let json = job_json(&job);
        assert_eq!(json["jobKey"], "9007199254740993");
        assert_eq!(json["variables"]["a"], 1);
        assert_eq!(json["customHeaders"], json!({}));
    }
}
