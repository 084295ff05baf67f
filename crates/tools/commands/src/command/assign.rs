//! `skep assign user-task KEY USER`.

use clap::{Args, Subcommand};
use serde_json::json;

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::rest::RestArgs;

#[derive(Debug, Subcommand)]
pub(crate) enum AssignCommand {
    /// Assign or unassign a user task
    UserTask(UserTaskArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep assign user-task 2251799813685263 ada
  skep assign user-task 2251799813685263 --nobody")]
pub(crate) struct UserTaskArgs {
    /// User task key
    #[arg(value_name = "KEY")]
    user_task_key: i64,

    /// Assignee
    #[arg(value_name = "USER", required_unless_present = "nobody")]
    assignee: Option<String>,

    /// Unassign the task
    #[arg(long, conflicts_with = "assignee")]
    nobody: bool,

    /// Fail if the task is already assigned
    #[arg(long, conflicts_with = "nobody")]
    unless_assigned: bool,

    #[command(flatten)]
    rest: RestArgs,
}

impl AssignCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let Self::UserTask(args) = self;
        let key = args.user_task_key;
        let path = format!("/v2/user-tasks/{key}");
        let told = match &args.assignee {
            Some(assignee) => {
                let body = json!({"assignee": assignee, "allowOverride": !args.unless_assigned});
                let body = body.to_string();
                args.rest.call(connection, ("POST", &format!("{path}/assignment")), Some(&body))?;
                format!("assigned user task {key} to {assignee}")
            }
            None => {
                args.rest.call(connection, ("DELETE", &format!("{path}/assignee")), None)?;
                format!("unassigned user task {key}")
            }
        };
        format.done(&told, &json!({"userTaskKey": key.to_string(), "assignee": args.assignee}))
    }
}
