//! `skep assign user-task` and `complete user-task`. Only the REST API has these operations.

use clap::Args;
use serde_json::json;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::variables;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep assign user-task 2251799813685263 ada
  skep assign user-task 2251799813685263 --nobody")]
pub(crate) struct AssignArgs {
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

impl AssignArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.user_task_key;
        let path = format!("/v2/user-tasks/{key}");
        let client = cx.rest(&self.rest)?;
        let text = match &self.assignee {
            Some(assignee) => {
                let body = json!({"assignee": assignee, "allowOverride": !self.unless_assigned});
                client.send("POST", &format!("{path}/assignment"), Some(&body))?;
                format!("assigned user task {key} to {assignee}")
            }
            None => {
                client.send("DELETE", &format!("{path}/assignee"), None)?;
                format!("unassigned user task {key}")
            }
        };
        cx.format.done(&text, &json!({"userTaskKey": key.to_string(), "assignee": self.assignee}))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep complete user-task 2251799813685263 --variables '{\"approved\": true}'")]
pub(crate) struct CompleteArgs {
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

impl CompleteArgs {
    pub(super) fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.user_task_key;
        let variables = variables::read(self.variables.as_deref())?;
        // Sent as written: parsing would round long numbers.
        let variables = if variables.is_empty() { "{}" } else { &variables };
        let body = format!(r#"{{"action":{},"variables":{variables}}}"#, json!(self.action));
        let path = format!("/v2/user-tasks/{key}/completion");
        cx.rest(&self.rest)?.send_text("POST", &path, Some(&body))?;
        cx.format
            .done(&format!("completed user task {key}"), &json!({"userTaskKey": key.to_string()}))
    }
}
