//! `skep list user-tasks`: what people have to do.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;
use skep_rest_model::search::UserTask;

use super::narrow::{NarrowArgs, keys};
use super::place::PlaceArgs;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::{Format, print_line, rows_as_table};
use crate::search::{Found, most, named, search, search_history};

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
    #[command(flatten)]
    place: PlaceArgs,

    /// Filter by assignee
    #[arg(long, value_name = "USER")]
    assignee: Option<String>,

    #[command(flatten)]
    narrow: NarrowArgs,

    /// Maximum number of tasks, oldest first; newest first with --state
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = most)]
    max: usize,
}

impl UserTasksArgs {
    pub(super) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let client = connection.connect().await?;
        loop {
            let found = self.find(&client).await?;
            self.narrow.display.print(format, &found, COLUMNS, row, |columns, rows| {
                print_table(&found, columns, rows)
            })?;
            if !self.narrow.display.again().await {
                return found.unless_missing("user tasks");
            }
        }
    }

    /// The state of the partitions has what is open, also where no view is kept; what was, only the view knows.
    async fn find(&self, client: &Client) -> Result<Found, Failure> {
        let mut filter = self.place.filter("assignee", self.assignee.as_deref());
        filter["processInstanceVariables"] = self.narrow.variables().unwrap_or_default();
        let mut missing = Vec::new();
        if self.narrow.business_id().is_some()
            && let Some(instances) = self.narrow.instances(client, &self.place, None).await?
        {
            filter["processInstanceKey"] = keys(&instances, "processInstanceKey");
            missing = instances.missing;
        }
        let found = match self.narrow.state() {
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

fn print_table(found: &Found, columns: &[&str], rows: &[Value]) -> Result<(), Failure> {
    if rows.is_empty() {
        return if found.missing.is_empty() { print_line("no user tasks") } else { Ok(()) };
    }
    print_line(&rows_as_table(columns, rows))?;
    found.rest().map_or(Ok(()), |rest| print_line(&rest))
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
