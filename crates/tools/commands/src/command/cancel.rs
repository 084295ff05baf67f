//! `skep cancel instance KEY`.

use clap::{Args, Subcommand};
use serde_json::json;
use skep_client::proto::CancelProcessInstanceRequest;
use skep_client::{Client, ErrorKind};

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::search::search_history;

#[derive(Debug, Subcommand)]
pub(crate) enum CancelCommand {
    /// Cancel a process instance, including the instances that it called
    Instance(InstanceArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep cancel instance 2251799813685251")]
pub(crate) struct InstanceArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    operation_reference: Option<u64>,
}

impl CancelCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let Self::Instance(args) = self;
        let key = args.process_instance_key;
        let request = CancelProcessInstanceRequest {
            operation_reference: args.operation_reference,
            ..CancelProcessInstanceRequest::new(key)
        };
        let client = connection.connect().await?;
        if let Err(error) = client.cancel_process_instance(request).await {
            let ended =
                if error.kind() == ErrorKind::NotFound { ended(&client, key).await } else { None };
            let failure = Failure::from(error);
            let advice = format!("Nothing was changed. `skep show {key}` has its history.");
            return Err(ended
                .map(|it| Failure::guided(failure.exit_code(), it, &advice))
                .unwrap_or(failure));
        }
        format.done(
            &format!("cancelled process instance {key}"),
            &json!({"processInstanceKey": key.to_string()}),
        )
    }
}

/// How and when an instance has ended, if the history knows.
async fn ended(client: &Client, key: i64) -> Option<String> {
    let filter = json!({"processInstanceKey": key.to_string()});
    let found = search_history(client, "process-instances", &filter, json!([]), 1).await.ok()?;
    let instance = found.items.first()?;
    let (state, date) = (instance["state"].as_str()?, instance["endDate"].as_str()?);
    Some(format!(
        "process instance {key} has already ended: it was {} at {date}",
        state.to_lowercase()
    ))
}
