//! `skep delete resource KEY`.

use clap::Args;
use serde_json::json;
use skep_client::Client;
use skep_client::proto::DeleteResourceRequest;

use super::options::OperationArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::search_history;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep delete resource 2251799813685251")]
pub(crate) struct ResourceArgs {
    /// Key of the process definition, decision requirements graph or form
    #[arg(value_name = "KEY")]
    resource_key: i64,

    /// Also delete the definition and its instances from the history, once none is running
    #[arg(long)]
    delete_history: bool,

    #[command(flatten)]
    operation: OperationArgs,
}

impl ResourceArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.resource_key;
        let request = DeleteResourceRequest {
            resource_key: key,
            operation_reference: self.operation.reference,
            delete_history: self.delete_history.then_some(true),
        };
        let client = cx.connect().await?;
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
        cx.format.done(&text, &json)
    }
}

/// False also if the caller cannot search.
async fn has_running_instances(client: &Client, definition: i64) -> bool {
    let running = json!({"$in": ["ACTIVE", "SUSPENDED"]});
    let filter = json!({"processDefinitionKey": definition.to_string(), "state": running});
    let found = search_history(client, "process-instances", &filter, json!([]), 1).await;
    found.is_ok_and(|it| !it.items.is_empty())
}
