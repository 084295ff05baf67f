//! `skep complete job|user-task KEY`.

use clap::{Args, Subcommand};
use serde_json::json;
use skep_client::proto::CompleteJobRequest;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::rest::RestArgs;
use crate::variables;

#[derive(Debug, Subcommand)]
pub(crate) enum CompleteCommand {
    /// Complete an activated job
    Job(JobArgs),
    /// Complete a user task
    UserTask(UserTaskArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep complete job 2251799813685263 --variables '{\"charged\": true}'")]
pub(crate) struct JobArgs {
    /// Job key
    #[arg(value_name = "KEY")]
    job_key: i64,

    /// Result variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep complete user-task 2251799813685263 --variables '{\"approved\": true}'")]
pub(crate) struct UserTaskArgs {
    /// User task key
    #[arg(value_name = "KEY")]
    user_task_key: i64,

    /// Result variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,

    /// Action passed to task listeners [default: complete]
    #[arg(long, value_name = "NAME")]
    action: Option<String>,

    #[command(flatten)]
    rest: RestArgs,
}

impl CompleteCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        match self {
            Self::Job(args) => args.run(connection, format).await,
            Self::UserTask(args) => args.run(connection, format),
        }
    }
}

impl UserTaskArgs {
    fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let key = self.user_task_key;
        let variables = variables::read(self.variables.as_deref())?;
        // As they are written: read as JSON, long numbers would lose digits.
        let variables = if variables.is_empty() { "{}" } else { &variables };
        let body = format!(r#"{{"action":{},"variables":{variables}}}"#, json!(self.action));
        let path = format!("/v2/user-tasks/{key}/completion");
        self.rest.call(connection, ("POST", &path), Some(&body))?;
        let told = format!("completed user task {key}");
        format.done(&told, &json!({"userTaskKey": key.to_string()}))
    }
}

impl JobArgs {
    async fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let args = self;
        let key = args.job_key;
        let variables = variables::read(args.variables.as_deref())?;
        let request = CompleteJobRequest::new(key).with_variables(variables);
        connection.connect().await?.complete_job(request).await?;
        format.done(&format!("completed job {key}"), &json!({"jobKey": key.to_string()}))
    }
}
