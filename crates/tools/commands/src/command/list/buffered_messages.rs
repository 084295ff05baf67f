//! `skep list buffered-messages`.

use clap::Args;
use serde_json::{Value, json};
use skep_rest_model::buffered_messages::BufferedMessage;

use super::display::{DisplayArgs, Listing};
use crate::connection::ConnectionArgs;
use crate::context::Context;
use crate::failure::Failure;
use crate::search::{parse_max, search};

const COLUMNS: &[&str] = &[
    "messageKey",
    "name",
    "correlationKey",
    "correlated",
    "messageId",
    "businessId",
    "published",
    "expires",
];

#[derive(Debug, Args)]
#[command(after_help = "\
A message stays buffered until its time to live ends, even after it has correlated.

Examples:
  skep list buffered-messages --name payment-received --uncorrelated
  skep list buffered-messages --correlation-key order-17 --similar
  skep explain message 2251799813685260
  skep delete message 2251799813685260")]
pub(crate) struct BufferedMessagesArgs {
    /// Filter by message name; * matches any characters
    #[arg(long, value_name = "NAME")]
    name: Option<String>,

    /// Filter by correlation key; matched exactly, without wildcards
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    correlation_key: Option<String>,

    /// Also match correlation keys that differ in case, whitespace, quotes, number format or separators
    #[arg(long, requires = "correlation_key")]
    similar: bool,

    /// Filter by message ID; matched exactly
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    message_id: Option<String>,

    /// Filter by the business ID of the message; matched exactly
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    business_id: Option<String>,

    /// Only messages that no process has taken
    #[arg(long)]
    uncorrelated: bool,

    #[command(flatten)]
    display: DisplayArgs,

    /// Maximum number of messages, in the order of their keys
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_max)]
    max: usize,

    /// Print every message
    #[arg(long, conflicts_with = "max")]
    all: bool,
}

impl BufferedMessagesArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let filter = self.filter(&cx.connection);
        let max = if self.all { usize::MAX } else { self.max };
        let client = cx.connect().await?;
        let find = async || search(&client, "buffered-messages", &filter, "messageKey", max).await;
        self.display.run(cx.format, Listing::new("buffered messages", COLUMNS, row), find).await
    }

    fn filter(&self, connection: &ConnectionArgs) -> Value {
        let key_field = if self.similar { "similarCorrelationKey" } else { "correlationKey" };
        let mut filter = json!({
            "name": self.name.as_ref().map(|pattern| json!({"$like": pattern})),
            key_field: self.correlation_key,
            "messageId": self.message_id,
            "businessId": self.business_id,
            "isCorrelated": self.uncorrelated.then_some(false),
            "tenantId": connection.tenant(),
        });
        if self.correlation_key.as_deref() == Some("") && !self.similar {
            filter[key_field] = json!({"$exists": false});
        }
        filter
    }
}

fn row(message: &BufferedMessage) -> Value {
    json!({
        "messageKey": message.message_key,
        "name": message.name,
        "correlationKey": message.correlation_key,
        "correlated": message.is_correlated.then_some("yes"),
        "messageId": message.message_id,
        "businessId": message.business_id,
        "published": message.publication_date,
        "expires": message.expiration_date,
    })
}
