//! The simple commands for a process instance: `skep cancel`, `suspend`, `resume` and `set variables`.

use clap::Args;
use serde_json::json;
use skep_client::proto::{CancelProcessInstanceRequest, SetVariablesRequest};
use skep_client::{Client, ErrorKind};

use super::options::OperationArgs;
use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::search_history;
use crate::variables;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep cancel instance 2251799813685251")]
pub(crate) struct CancelArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    #[command(flatten)]
    operation: OperationArgs,
}

impl CancelArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let key = self.process_instance_key;
        let request = CancelProcessInstanceRequest {
            operation_reference: self.operation.reference,
            ..CancelProcessInstanceRequest::new(key)
        };
        let client = cx.connect().await?;
        if let Err(error) = client.cancel_process_instance(request).await {
            let ended =
                if error.kind() == ErrorKind::NotFound { ended(&client, key).await } else { None };
            let failure = Failure::from(error);
            let advice = format!("Nothing was changed. `skep show {key}` has its history.");
            return Err(ended
                .map(|it| Failure::guided(failure.exit_code(), it, &advice))
                .unwrap_or(failure));
        }
        cx.format.done(
            &format!("cancelled process instance {key}"),
            &json!({"processInstanceKey": key.to_string()}),
        )
    }
}

/// The final state and end date of an instance, if the history has it.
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

#[derive(Debug, Args)]
pub(crate) struct SuspensionArgs {
    /// Process instance key
    #[arg(value_name = "KEY")]
    process_instance_key: i64,

    #[command(flatten)]
    operation: OperationArgs,

    #[command(flatten)]
    rest: RestArgs,
}

impl SuspensionArgs {
    pub(super) fn suspend(&self, cx: &Context) -> Result<(), Failure> {
        self.post("suspension", "suspended", cx)
    }

    pub(super) fn resume(&self, cx: &Context) -> Result<(), Failure> {
        self.post("resumption", "resumed", cx)
    }

    /// Only the REST API has these operations.
    fn post(&self, operation: &str, outcome: &str, cx: &Context) -> Result<(), Failure> {
        let key = self.process_instance_key;
        let path = format!("/v2/process-instances/{key}/{operation}");
        let body = match self.operation.reference {
            Some(reference) => json!({"operationReference": reference}),
            None => json!({}),
        };
        cx.rest(&self.rest)?.send("POST", &path, Some(&body))?;
        cx.format.done(
            &format!("{outcome} process instance {key}"),
            &json!({"processInstanceKey": key.to_string()}),
        )
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep set variables 2251799813685251 '{\"approved\": true}'
  skep set variables 2251799813685251 @corrected.json --local")]
pub(crate) struct SetVariablesArgs {
    /// Process instance key or element instance key
    #[arg(value_name = "KEY")]
    element_instance_key: i64,

    /// Variables: JSON object, @file, or - for stdin
    #[arg(value_name = "JSON|@FILE|-")]
    variables: String,

    /// Set local variables, instead of propagating them to the scope that defines each
    #[arg(long)]
    local: bool,

    #[command(flatten)]
    operation: OperationArgs,
}

impl SetVariablesArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let request = SetVariablesRequest {
            element_instance_key: self.element_instance_key,
            variables: variables::read(Some(&self.variables))?,
            local: self.local,
            operation_reference: self.operation.reference,
        };
        let response = cx.connect().await?.set_variables(request).await?;
        let key = self.element_instance_key;
        cx.format.done(
            &format!("set variables of {key}"),
            &json!({"elementInstanceKey": key.to_string(), "key": response.key.to_string()}),
        )
    }
}
