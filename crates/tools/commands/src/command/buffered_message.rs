//! `skep explain message KEY` and `skep delete message KEY...`. Only the REST API has these operations.

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_rest_model::buffered_messages::{MessageExplanation, MessageRecipient};

use crate::connection::ConnectionArgs;
use crate::failure::Failure;
use crate::output::{Format, note, print_line, printable, rows_as_table};
use crate::rest::{RestArgs, typed};

const COLUMNS: &[&str] =
    &["process", "processInstanceKey", "element", "message", "correlationKey", "tenant"];

#[derive(Debug, Subcommand)]
pub(crate) enum ExplainCommand {
    /// Explain why a buffered message has not correlated
    Message(ExplainArgs),
}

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
pub(crate) struct DeleteMessageArgs {
    /// Message keys
    #[arg(value_name = "KEY", required = true)]
    message_keys: Vec<i64>,

    #[command(flatten)]
    rest: RestArgs,
}

impl ExplainCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let Self::Message(args) = self;
        let path = format!("/v2/buffered-messages/{}/explanation", args.message_key);
        let response = args.rest.call(connection, ("GET", &path), None)?;
        let explanation: MessageExplanation = typed(&response)?;
        match format {
            Format::Json => format.record(&response)?,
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

impl DeleteMessageArgs {
    pub(super) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let keys: Vec<String> = self.message_keys.iter().map(i64::to_string).collect();
        for (deleted, key) in keys.iter().enumerate() {
            let path = format!("/v2/buffered-messages/{key}");
            if let Err(failure) = self.rest.call(connection, ("DELETE", &path), None) {
                if deleted > 0 {
                    note!("deleted the {deleted} message(s) before {key}");
                }
                return Err(failure);
            }
        }
        format.done(&format!("deleted message {}", keys.join(", ")), &json!({"messageKeys": keys}))
    }
}
