//! `skep delete resource|message KEY`.

use clap::{Args, Subcommand};
use serde_json::json;
use skep_client::Client;
use skep_client::proto::DeleteResourceRequest;

use super::buffered_message::DeleteMessageArgs;
use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::Format;
use crate::search::search_history;

#[derive(Debug, Subcommand)]
pub(crate) enum DeleteCommand {
    /// Delete a process definition, decision requirements graph or form
    Resource(ResourceArgs),
    /// Delete buffered messages
    Message(DeleteMessageArgs),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep delete resource 2251799813685251")]
pub(crate) struct ResourceArgs {
    /// Key of the process definition, decision requirements graph or form
    #[arg(value_name = "KEY")]
    resource_key: i64,

    /// Also delete the definition and its instances from the history, once none is running
    #[arg(long)]
    delete_history: bool,

    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    operation_reference: Option<u64>,
}

impl DeleteCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        let args = match self {
            Self::Resource(args) => args,
            Self::Message(args) => return args.run(connection, format),
        };
        let key = args.resource_key;
        let request = DeleteResourceRequest {
            resource_key: key,
            operation_reference: args.operation_reference,
            delete_history: args.delete_history.then_some(true),
        };
        let client = connection.connect().await?;
        let response = client.delete_resource(request).await?;
        let mut text = format!("deleted resource {key}");
        if has_running_instances(&client, key).await {
            text.push_str("; it drains until its running instances have ended");
        }
        let mut json = json!({"resourceKey": key.to_string()});
        if let Some(operation) = response.batch_operation {
            text = format!(
                "{text}; batch operation {} deletes its history",
                operation.batch_operation_key
            );
            json["batchOperationKey"] = operation.batch_operation_key.into();
        }
        format.done(&text, &json)
    }
}

/// False also if the caller cannot search.
async fn has_running_instances(client: &Client, definition: i64) -> bool {
    let running = json!({"$in": ["ACTIVE", "SUSPENDED"]});
    let filter = json!({"processDefinitionKey": definition.to_string(), "state": running});
    let found = search_history(client, "process-instances", &filter, json!([]), 1).await;
    found.is_ok_and(|it| !it.items.is_empty())
}
