//! `skep list user-tasks`.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::search::UserTask;

use super::display::Listing;
use super::filter::FilterArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::{Found, named, parse_max, search, search_history};

const COLUMNS: &[&str] = &[
    "userTaskKey",
    "processInstanceKey",
    "process",
    "task",
    "state",
    "assignee",
    "candidates",
    "due",
];

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep list user-tasks --process order --assignee ada
  skep list user-tasks --where orderId=4711 --state '*'
  skep complete user-task 2251799813685263 --variables '{\"approved\": true}'")]
pub(crate) struct UserTasksArgs {
    /// Filter by assignee
    #[arg(long, value_name = "USER")]
    assignee: Option<String>,

    #[command(flatten)]
    filters: FilterArgs,

    /// Maximum number of tasks, oldest first; newest first with --state
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_max)]
    max: usize,
}

impl UserTasksArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let client = cx.connect().await?;
        let listing = Listing::new("user tasks", COLUMNS, row);
        self.filters.display.run(cx.format, listing, async || self.find(&client).await).await
    }

    /// Open tasks come from the partitions' state, which works without a view. `--state` searches the history.
    async fn find(&self, client: &Client) -> Result<Found, Failure> {
        let mut filter = self.filters.json("assignee", self.assignee.as_deref());
        filter["processInstanceVariables"] = self.filters.variables().unwrap_or_default();
        let mut missing = Vec::new();
        if self.filters.business_id().is_some() {
            missing = self.filters.restrict_to_instances(client, &mut filter, None).await?;
        }
        let found = match self.filters.state() {
            None => search(client, "user-tasks", &filter, "creationDate", self.max).await?,
            Some(state) => {
                filter["state"] = state;
                let newest = json!([{"field": "userTaskKey", "order": "DESC"}]);
                search_history(client, "user-tasks", &filter, newest, self.max).await?
            }
        };
        Ok(found.also_missing(missing))
    }
}

fn row(task: &UserTask) -> Value {
    let candidates = [&*task.candidate_users, &*task.candidate_groups].concat().join(", ");
    json!({
        "userTaskKey": task.user_task_key,
        "processInstanceKey": task.process_instance_key,
        "process": task.process_definition_id,
        "task": named(&task.element_id, task.name.as_deref().unwrap_or_default()),
        "state": task.state.to_lowercase(),
        "assignee": task.assignee,
        "candidates": candidates,
        "due": task.due_date,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_says_what_is_to_do_and_who_may() {
        let task = json!({
            "userTaskKey": "7", "elementId": "check", "name": "Check it", "state": "CREATED",
            "candidateUsers": ["ada"], "candidateGroups": ["sales"], "assignee": null,
        });
        let row = row(&skep_rest_model::read(&task).unwrap());
        assert_eq!(
            (&row["task"], &row["candidates"]),
            (&json!("check (Check it)"), &json!("ada, sales"))
        );
        assert_eq!(row["state"], "created");
    }
}
