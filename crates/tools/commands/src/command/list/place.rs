//! Where something that is listed stands: what all lists can be narrowed to.

use clap::Args;
use serde_json::{Value, json};

use crate::connection::GlobalConnection;

// A comment for documentation would become that of the command.
#[derive(Debug, Args)]
pub(super) struct PlaceArgs {
    /// Filter by process instance key
    #[arg(long, value_name = "KEY")]
    pub(super) instance: Option<i64>,

    /// Filter by process ID; * matches any characters
    #[arg(long, value_name = "PROCESS_ID")]
    pub(super) process: Option<String>,

    /// Filter by element ID; * matches any characters
    #[arg(long, value_name = "ELEMENT_ID")]
    pub(super) element: Option<String>,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl PlaceArgs {
    /// The tenant to filter by.
    pub(super) fn tenant(&self) -> Option<String> {
        self.connection.tenant()
    }

    /// The filter of a search, with a field of its own kind.
    pub(super) fn filter(&self, name: &str, value: Option<&str>) -> Value {
        let like = |pattern: &String| json!({ "$like": pattern });
        json!({
            "processInstanceKey": self.instance.map(|key| key.to_string()),
            "processDefinitionId": self.process.as_ref().map(like),
            "elementId": self.element.as_ref().map(like),
            "tenantId": self.tenant(),
            name: value,
        })
    }
}
