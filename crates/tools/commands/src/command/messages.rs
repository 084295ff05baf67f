//! The commands for messages and signals: `skep publish`, `broadcast`, `explain message` and `delete message`.

use std::time::Duration;

use clap::Args;
use serde_json::{Value, json};
use skep_client::proto::{BroadcastSignalRequest, PublishMessageRequest};
use skep_rest_model::buffered_messages::{MessageExplanation, MessageRecipient};
use skep_terminal::http::typed;

use crate::connection::RestArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, printable, rows_as_table};
use crate::{duration, variables};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  skep publish message payment-received --correlation-key order-17
  skep publish message order-placed --variables '{\"items\": 3}' --ttl 1h --message-id web-4711")]
pub(crate) struct PublishArgs {
    /// Message name
    name: String,

    /// Correlation key; without one, the message only triggers start events
    #[arg(long, alias = "correlationKey", value_name = "TEXT", default_value = "")]
    correlation_key: String,

    /// Time to live: how long the message is buffered
    #[arg(long, value_name = "DURATION", default_value = "0s", value_parser = duration::parse)]
    ttl: Duration,

    /// Message ID; a duplicate is rejected while the message is buffered
    #[arg(long, alias = "messageId", value_name = "ID", default_value = "")]
    message_id: String,

    /// Variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,

    /// Business ID of the instance that takes the message, or that it starts
    #[arg(long, value_name = "ID")]
    business_id: Option<String>,
}

impl PublishArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let request = PublishMessageRequest {
            message_id: self.message_id,
            variables: variables::read(self.variables.as_deref())?,
            business_id: self.business_id,
            ..PublishMessageRequest::new(self.name, self.correlation_key)
                .with_time_to_live(self.ttl)
        };
        let response = cx.connect().await?.publish_message(request).await?;
        cx.format.record(
            &json!({"messageKey": response.key.to_string(), "tenantId": response.tenant_id}),
        )
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Example:
  skep broadcast signal prices-changed --variables '{\"list\": \"2027\"}'")]
pub(crate) struct BroadcastArgs {
    /// Signal name
    name: String,

    /// Variables: JSON object, @file, or - for stdin
    #[arg(long, value_name = "JSON|@FILE|-")]
    variables: Option<String>,
}

impl BroadcastArgs {
    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let request = BroadcastSignalRequest {
            signal_name: self.name,
            variables: variables::read(self.variables.as_deref())?,
            ..BroadcastSignalRequest::default()
        };
        let response = cx.connect().await?.broadcast_signal(request).await?;
        cx.format
            .record(&json!({"signalKey": response.key.to_string(), "tenantId": response.tenant_id}))
    }
}

const COLUMNS: &[&str] =
    &["process", "processInstanceKey", "element", "message", "correlationKey", "tenant"];

#[derive(Debug, Args)]
#[command(after_help = "\
Exit codes: 4 no buffered message has this key; 7 something could not be checked.

Examples:
  skep list buffered-messages --uncorrelated
  skep explain message 2251799813685260")]
pub(crate) struct ExplainArgs {
    /// Message key
    #[arg(value_name = "KEY")]
    message_key: i64,

    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Its message ID can be used again. Instances that have taken the message are not affected.

Exit codes: 4 no buffered message has this key; the keys after it are not deleted.

Example:
  skep delete message 2251799813685260 4503599627370510")]
pub(crate) struct DeleteArgs {
    /// Message keys
    #[arg(value_name = "KEY", required = true)]
    message_keys: Vec<i64>,

    #[command(flatten)]
    rest: RestArgs,
}

impl ExplainArgs {
    pub(crate) fn run(self, cx: &Context) -> Result<(), Failure> {
        let path = format!("/v2/buffered-messages/{}/explanation", self.message_key);
        let response = cx.rest(&self.rest)?.get(&path)?;
        let explanation: MessageExplanation = typed(&response)?;
        match cx.format {
            Format::Json => cx.format.record(&response)?,
            Format::Table => print(&explanation, &response["message"])?,
        }
        if explanation.problems.is_empty() {
            return Ok(());
        }
        let problems = explanation.problems.join("\n");
        Err(Failure::Unreachable(format!("the explanation is incomplete:\n{problems}")))
    }
}

fn print(explanation: &MessageExplanation, message: &Value) -> Result<(), Failure> {
    Format::Table.record(message)?;
    for reason in &explanation.reasons {
        print_line(&printable(&format!("\n{}: {}", reason.code, reason.description)))?;
        // The description names the first.
        if reason.examples.len() > 1 {
            let rows: Vec<Value> = reason.examples.iter().map(row).collect();
            print_line(&rows_as_table(COLUMNS, &rows))?;
        }
    }
    if explanation.is_restricted {
        note!("\nonly the processes and tenants that you may read were checked");
    }
    Ok(())
}

fn row(recipient: &MessageRecipient) -> Value {
    json!({
        "process": recipient.process_definition_id,
        "processInstanceKey": recipient.process_instance_key,
        "element": recipient.element_id,
        "message": recipient.message_name,
        // Quoted, so that whitespace is visible.
        "correlationKey": recipient.correlation_key.as_ref().map(|it| format!("{it:?}")),
        "tenant": recipient.tenant_id,
    })
}

impl DeleteArgs {
    pub(super) fn run(self, cx: &Context) -> Result<(), Failure> {
        let keys: Vec<String> = self.message_keys.iter().map(i64::to_string).collect();
        for (deleted, key) in keys.iter().enumerate() {
            let path = format!("/v2/buffered-messages/{key}");
            if let Err(failure) = cx.rest(&self.rest).and_then(|it| it.send("DELETE", &path, None))
            {
                if deleted > 0 {
                    note!("deleted the {deleted} message(s) before {key}");
                }
                return Err(failure);
            }
        }
        cx.format
            .done(&format!("deleted message {}", keys.join(", ")), &json!({"messageKeys": keys}))
    }
}
