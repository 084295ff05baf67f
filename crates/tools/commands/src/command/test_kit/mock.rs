//! `skep test mock`: a job worker with one fixed outcome, and a stub process that has only such a job.

use clap::{Args, Subcommand};
use serde_json::json;
use skep_client::proto::{
    ActivateJobsRequest, ActivatedJob, CompleteJobRequest, DeployResourceRequest, FailJobRequest,
    ThrowErrorRequest,
};
use skep_client::{Client, Error, ErrorKind, Tenants};
use skep_text::markup::escaped;

use crate::context::Context;
use crate::failure::Failure;
use crate::limits::{MOCK_JOB_TIMEOUT, MOCK_JOBS_MAX, MOCK_POLL_WAIT};
use crate::variables;

/// The file name of every stub process, by which coverage leaves them out.
pub(super) const STUB_RESOURCE: &str = "skep-mock.bpmn";

#[derive(Debug, Subcommand)]
#[command(after_help = "\
It prints one line when it is ready, and ends when the server does. It takes the jobs of all tenants
of the caller.")]
pub(crate) enum MockCommand {
    /// Answer every job of a type
    #[command(after_help = "Examples:
  skep test mock job payment --variables '{\"paid\": true}' &
  skep test mock job payment --throw CARD_DECLINED &")]
    Job {
        /// Job type
        #[arg(value_name = "TYPE")]
        job_type: String,

        #[command(flatten)]
        outcome: OutcomeArgs,
    },
    /// Deploy a stub as the latest version of a called process, and end each of its instances
    #[command(after_help = "Example:
  skep test mock process shipping --fail 'no carrier' &")]
    Process {
        /// Process ID
        #[arg(value_name = "PROCESS_ID")]
        process_id: String,

        /// Version tag of the stub, for call activities that are bound to one
        #[arg(long, value_name = "TAG")]
        version_tag: Option<String>,

        #[command(flatten)]
        outcome: OutcomeArgs,
    },
}

#[derive(Debug, Args)]
pub(crate) struct OutcomeArgs {
    /// Variables of the completion, the failure or the error: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,

    /// Fail every attempt with this message, which ends in an incident
    #[arg(long, value_name = "MESSAGE", allow_hyphen_values = true)]
    fail: Option<String>,

    /// Throw a BPMN error with this code
    #[arg(long, value_name = "CODE", conflicts_with = "fail", allow_hyphen_values = true)]
    throw: Option<String>,
}

impl MockCommand {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let (Self::Job { outcome, .. } | Self::Process { outcome, .. }) = &self;
        let variables = variables::read(outcome.variables.as_deref())?;
        let client = cx.connect().await?;
        let job_type = match &self {
            Self::Job { job_type, .. } => job_type.clone(),
            Self::Process { process_id, version_tag, .. } => {
                let job_type = format!("skep-mock:{process_id}");
                let model = stub(process_id, version_tag.as_deref(), &job_type);
                let request = DeployResourceRequest::new(STUB_RESOURCE, model);
                client.deploy_resource_everywhere(request).await?;
                job_type
            }
        };
        let request =
            ActivateJobsRequest::new(&job_type, "skep-mock", MOCK_JOBS_MAX, MOCK_JOB_TIMEOUT)
                .with_tenants(Tenants::Assigned);
        // After this poll the server knows of the worker, so a virtual clock waits for it.
        outcome.poll(&client, request.clone().without_wait(), &variables).await?;
        cx.format.done(&format!("mocking {job_type}"), &json!({"jobType": job_type}))?;
        loop {
            outcome.poll(&client, request.clone().with_wait(MOCK_POLL_WAIT), &variables).await?;
        }
    }
}

impl OutcomeArgs {
    async fn poll(
        &self,
        client: &Client,
        request: ActivateJobsRequest,
        variables: &str,
    ) -> Result<(), Error> {
        for job in client.activate_jobs(request).await?.collect().await? {
            match self.answer(client, job, variables.to_owned()).await {
                // The job was canceled, or it has timed out.
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::Conflict) => {
                }
                result => result?,
            }
        }
        Ok(())
    }

    async fn answer(
        &self,
        client: &Client,
        job: ActivatedJob,
        variables: String,
    ) -> Result<(), Error> {
        let job_key = job.key;
        if let Some(error_message) = self.fail.clone() {
            let retries = (job.retries - 1).max(0);
            let request =
                FailJobRequest { job_key, retries, error_message, variables, ..Default::default() };
            client.fail_job(request).await
        } else if let Some(error_code) = self.throw.clone() {
            let request =
                ThrowErrorRequest { job_key, error_code, variables, ..Default::default() };
            client.throw_error(request).await
        } else {
            client.complete_job(CompleteJobRequest::new(job_key).with_variables(variables)).await
        }
    }
}

fn stub(process_id: &str, version_tag: Option<&str>, job_type: &str) -> String {
    let (id, job_type) = (escaped(process_id), escaped(job_type));
    let tag = version_tag.map_or_else(String::new, |tag| {
        format!(
            r#"<extensionElements><zeebe:versionTag value="{}"/></extensionElements>"#,
            escaped(tag)
        )
    });
    format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="urn:skep:mock">
  <process id="{id}" isExecutable="true">{tag}
    <startEvent id="mock-start"/>
    <sequenceFlow id="mock-flow" sourceRef="mock-start" targetRef="mock-task"/>
    <serviceTask id="mock-task">
      <extensionElements><zeebe:taskDefinition type="{job_type}" retries="1"/></extensionElements>
    </serviceTask>
  </process>
</definitions>"#
    )
}
