//! What all lists take beside the place: a state, variables of the instance, and how the list is shown.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Client;

use super::condition;
use super::display::DisplayArgs;
use super::place::PlaceArgs;
use crate::failure::Failure;
use crate::search::{Found, search_history};

/// Process instances that `--where` may find for what has no variables itself: their keys are the next filter.
const INSTANCES_MAX: usize = 10_000;

// A comment for documentation would become that of the command.
#[derive(Debug, Args)]
pub(super) struct NarrowArgs {
    /// Filter by state, such as active, completed or failed; instances also take suspended and incident; '*' for all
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
}

impl NarrowArgs {
    /// The condition that `--state` is.
    pub(super) fn state(&self) -> Option<Value> {
        let state = self.state.as_ref()?.to_uppercase();
        Some(if state.contains('*') { json!({ "$like": state }) } else { state.into() })
    }

    /// The variables as a filter has them; nothing without `--where`.
    pub(super) fn variables(&self) -> Option<Value> {
        (!self.variables.is_empty()).then(|| self.variables.clone().into())
    }

    /// The condition of `--business-id`.
    pub(super) fn business_id(&self) -> Option<Value> {
        self.business_id.as_ref().map(|id| json!({ "$eq": id }))
    }

    /// The process instances that match `--where` and `--business-id`; `None` without either.
    pub(super) async fn instances(
        &self,
        client: &Client,
        place: &PlaceArgs,
        has_incident: Option<bool>,
    ) -> Result<Option<Found>, Failure> {
        if self.variables.is_empty() && self.business_id.is_none() {
            return Ok(None);
        }
        let filter = json!({
            "processInstanceKey": place.instance.map(|key| key.to_string()),
            "processDefinitionId": place.process.as_ref().map(|id| json!({ "$like": id })),
            "tenantId": place.tenant(),
            "hasIncident": has_incident,
            "variables": self.variables(),
            "businessId": self.business_id(),
        });
        let sort = json!([{"field": "processInstanceKey"}]);
        let found =
            search_history(client, "process-instances", &filter, sort, INSTANCES_MAX).await?;
        if found.is_truncated() {
            return Err(Failure::Usage(format!(
                "more than {INSTANCES_MAX} process instances match; narrow the search with another \
                 --where, --process or --instance"
            )));
        }
        Ok(Some(found))
    }
}

/// The keys of what was found, as a condition.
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
