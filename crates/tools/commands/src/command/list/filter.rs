//! The filter options that most lists share.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;
use skep_client::search_proto::MissingPartition;

use super::condition;
use super::display::DisplayArgs;
use crate::connection::GlobalConnection;
use crate::failure::Failure;
use crate::search::{Found, search_history};

/// Most process instances that `--where` may match for entities without variables: their keys go into the next filter.
const INSTANCES_MAX: usize = 10_000;

// A doc comment would become that of the command.
#[derive(Debug, Args)]
pub(super) struct FilterArgs {
    /// Filter by process instance key
    #[arg(long, value_name = "KEY")]
    pub(super) instance: Option<i64>,

    /// Filter by process ID; * matches any characters
    #[arg(long, value_name = "PROCESS_ID")]
    pub(super) process: Option<String>,

    /// Filter by element ID; * matches any characters
    #[arg(long, value_name = "ELEMENT_ID")]
    pub(super) element: Option<String>,

    /// Filter by state, such as active, suspended or incident for instances, and created or failed for jobs; '*' for all
    #[arg(long, value_name = "STATE")]
    pub(super) state: Option<String>,

    /// Filter by a variable of the process instance: orderId=4711, 'amount>=10', customer.id=C7. The
    /// operators are = != < <= > >= and ~ (contains); repeatable
    #[arg(long = "where", value_name = "CONDITION", value_parser = condition::parse)]
    variables: Vec<Value>,

    /// Filter by the business ID of the process instance; matched exactly, without wildcards
    #[arg(long, value_name = "ID", allow_hyphen_values = true)]
    business_id: Option<String>,

    #[command(flatten)]
    pub(super) display: DisplayArgs,

    #[command(flatten)]
    connection: GlobalConnection,
}

impl FilterArgs {
    /// The tenant to filter by.
    pub(super) fn tenant(&self) -> Option<String> {
        self.connection.tenant()
    }

    /// The search filter for the instance, process, element and tenant, with one further field.
    pub(super) fn json(&self, name: &str, value: Option<&str>) -> Value {
        let like = |pattern: &String| json!({ "$like": pattern });
        json!({
            "processInstanceKey": self.instance.map(|key| key.to_string()),
            "processDefinitionId": self.process.as_ref().map(like),
            "elementId": self.element.as_ref().map(like),
            "tenantId": self.tenant(),
            name: value,
        })
    }

    /// The condition of `--state`.
    pub(super) fn state(&self) -> Option<Value> {
        let state = self.state.as_ref()?.to_uppercase();
        Some(if state.contains('*') { json!({ "$like": state }) } else { state.into() })
    }

    /// The conditions of `--where`, if there are any.
    pub(super) fn variables(&self) -> Option<Value> {
        (!self.variables.is_empty()).then(|| self.variables.clone().into())
    }

    /// The condition of `--business-id`.
    pub(super) fn business_id(&self) -> Option<Value> {
        self.business_id.as_ref().map(|id| json!({ "$eq": id }))
    }

    /// Restricts `filter` to the process instances that match `--where` and `--business-id`, if either is given. Returns
    /// the partitions that did not respond.
    pub(super) async fn restrict_to_instances(
        &self,
        client: &Client,
        filter: &mut Value,
        has_incident: Option<bool>,
    ) -> Result<Vec<MissingPartition>, Failure> {
        if self.variables.is_empty() && self.business_id.is_none() {
            return Ok(Vec::new());
        }
        let instances = json!({
            "processInstanceKey": self.instance.map(|key| key.to_string()),
            "processDefinitionId": self.process.as_ref().map(|id| json!({ "$like": id })),
            "tenantId": self.tenant(),
            "hasIncident": has_incident,
            "variables": self.variables(),
            "businessId": self.business_id(),
        });
        let sort = json!([{"field": "processInstanceKey"}]);
        let found =
            search_history(client, "process-instances", &instances, sort, INSTANCES_MAX).await?;
        if found.is_truncated() {
            return Err(Failure::Usage(format!(
                "more than {INSTANCES_MAX} process instances match; narrow the search with another \
                 --where, --process or --instance"
            )));
        }
        filter["processInstanceKey"] = keys(&found, "processInstanceKey");
        Ok(found.missing)
    }
}

/// An `$in` condition with this field of each item.
pub(super) fn keys(found: &Found, field: &str) -> Value {
    json!({"$in": found.items.iter().map(|item| &item[field]).collect::<Vec<_>>()})
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_a_condition() {
        let found =
            Found { items: vec![json!({"key": "7"}), json!({"key": "8"})], ..Found::default() };
        assert_eq!(keys(&found, "key"), json!({"$in": ["7", "8"]}));
    }
}
