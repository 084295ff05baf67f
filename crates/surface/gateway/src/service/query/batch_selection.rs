//! Resolves the filter of a new batch operation to the keys of its items.

use serde_json::{Value, json};
use skep_protocol::{BatchOperationRecord, BatchOperationType, Key, NO_KEY};
use skep_view::{Entity, entity};

use super::ViewSearch;
use crate::error::{GatewayError, Result};
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::{Scope, validate};

impl Scope {
    /// The items that a filter selects, among those that the caller may read and change.
    ///
    /// A search selects only eligible items. Explicit keys are not checked for that, so each fails with its own reason.
    pub(crate) async fn batch_items(
        &self,
        kind: BatchOperationType,
        filter: &Value,
        plan: &BatchOperationRecord,
    ) -> Result<Vec<Key>> {
        let scope = self.selecting(kind)?;
        let tenant = match &plan.migration {
            Some(plan) => self.migration_tenant(plan.target_process_definition_key).await?,
            None => None,
        };
        let (entity, key, eligible) = eligible(kind);
        let Value::Object(fields) = filter else {
            return Err(GatewayError::invalid("Expected the filter to be an object"));
        };
        if kind == BatchOperationType::CancelProcessInstance {
            check_cancellable(&filter["state"])?;
        }
        let given: Vec<_> = fields.iter().filter(|(_, value)| is_set(value)).collect();
        let in_tenant = ViewSearch::of_filter(entity, &json!({"tenantId": tenant}))?;
        let is_of_decisions = kind == BatchOperationType::DeleteDecisionInstance;
        let mut incidents = Vec::new();
        let cause = fields.get("incidentCauseHashCode").filter(|it| is_set(it));
        if let Some(cause) = cause.filter(|_| kind == BatchOperationType::ResolveIncident) {
            let search = ViewSearch::of_filter(entity, filter)?;
            let instances = scope.keys_in_view(&search, OPERATION_ITEMS_MAX).await?;
            return scope.incidents_of_cause(instances, cause).await;
        }
        let search = match given.as_slice() {
            [] => {
                return Err(GatewayError::invalid(format!(
                    "Expected a filter that selects {}, but it is empty; to select all, use \
                 {{\"{key}\": {{\"$exists\": true}}}}",
                    entity.name
                )));
            }
            [(name, condition)]
                if *name == key
                    && let Some(keys) = explicit_keys(condition) =>
            {
                let keys = keys.into_iter().map(key_of).collect::<Result<Vec<_>, _>>()?;
                // The engine cannot tell whether a key is that of an evaluation.
                if scope.restriction(entity.access).is_none() && !is_of_decisions {
                    return Ok(keys);
                }
                // The engine also takes the key of an incident here.
                if kind == BatchOperationType::ResolveIncident {
                    let search =
                        ViewSearch::of_keys(&entity::INCIDENTS, "incidentKey", keys.clone())?;
                    incidents = scope.keys_in_view(&search, OPERATION_ITEMS_MAX).await?;
                }
                ViewSearch::of_keys(entity, key, keys)?
            }
            _ => ViewSearch::of_filter(entity, filter)?
                .and(ViewSearch::of_filter(entity, &eligible)?),
        };
        let mut items = scope.keys_in_view(&search.and(in_tenant), OPERATION_ITEMS_MAX).await?;
        if kind == BatchOperationType::ResolveIncident {
            items = scope.resolvable(items).await?;
            items.extend(incidents);
        }
        if is_of_decisions { scope.deletable_evaluations(items).await } else { Ok(items) }
    }

    /// The open incidents of these instances whose `causeHashCode` meets a condition.
    pub(super) async fn incidents_of_cause(
        &self,
        instances: Vec<Key>,
        cause: &Value,
    ) -> Result<Vec<Key>> {
        let filter = json!({"state": "ACTIVE", "causeHashCode": cause});
        let search = ViewSearch::of_keys(&entity::INCIDENTS, "processInstanceKey", instances)?
            .and(ViewSearch::of_filter(&entity::INCIDENTS, &filter)?);
        self.keys_in_view(&search, OPERATION_ITEMS_MAX).await
    }
}

/// The entity that an operation applies to, its key field, and the filter for eligible items.
fn eligible(kind: BatchOperationType) -> (&'static Entity, &'static str, Value) {
    let eligible = match kind {
        // Child instances end with their parents.
        BatchOperationType::CancelProcessInstance => json!({
            "state": {"$in": ["ACTIVE", "SUSPENDED"]}, "parentProcessInstanceKey": {"$exists": false},
        }),
        BatchOperationType::DeleteProcessInstance => {
            json!({"state": {"$in": ["COMPLETED", "TERMINATED"]}})
        }
        BatchOperationType::ResumeProcessInstance => json!({"state": "SUSPENDED"}),
        BatchOperationType::ResolveIncident => json!({"state": "ACTIVE", "hasIncident": true}),
        BatchOperationType::DeleteDecisionInstance => {
            return (&entity::DECISION_INSTANCES, "decisionEvaluationKey", json!({}));
        }
        BatchOperationType::UpdateJob => {
            return (&entity::JOBS, "jobKey", json!({"endTime": {"$exists": false}}));
        }
        BatchOperationType::MigrateProcessInstance
        | BatchOperationType::ModifyProcessInstance
        | BatchOperationType::SuspendProcessInstance
        | BatchOperationType::Unspecified => json!({"state": "ACTIVE"}),
    };
    (&entity::PROCESS_INSTANCES, "processInstanceKey", eligible)
}

/// Rejects a condition that asks for an ended state.
fn check_cancellable(state: &Value) -> Result<()> {
    let listed = state["$in"].as_array().into_iter().flatten();
    let mut named = [state, &state["$eq"]].into_iter().chain(listed).filter_map(Value::as_str);
    match named.find(|it| ["COMPLETED", "TERMINATED"].contains(it)) {
        Some(ended) => Err(GatewayError::invalid(format!(
            "Expected to cancel ACTIVE or SUSPENDED instances, but the filter asks for {ended}; remove that state"
        ))),
        None => Ok(()),
    }
}

/// The keys of a condition that only lists keys.
fn explicit_keys(condition: &Value) -> Option<Vec<&Value>> {
    let Value::Object(operators) = condition else { return Some(vec![condition]) };
    let given: Vec<_> = operators.iter().filter(|(_, value)| is_set(value)).collect();
    match given.as_slice() {
        [(operator, key)] if *operator == "$eq" => Some(vec![key]),
        [(operator, Value::Array(keys))] if *operator == "$in" => Some(keys.iter().collect()),
        _ => None,
    }
}

/// Clients send every field that they know, most of them empty.
fn is_set(value: &Value) -> bool {
    !value.is_null() && value.as_array().is_none_or(|items| !items.is_empty())
}

fn key_of(value: &Value) -> Result<Key> {
    let key = match value {
        Value::String(text) => text.parse().ok(),
        // What clients before 8.8 send.
        Value::Number(number) => number.as_u64(),
        _ => None,
    };
    key.filter(|key| *key != NO_KEY).ok_or_else(|| {
        let found = validate::excerpt(&value.to_string());
        GatewayError::invalid(format!("Expected a key in decimal digits, but found {found}"))
    })
}

#[cfg(test)]
mod tests {
    use super::OPERATION_ITEMS_MAX;

    #[test]
    fn the_engine_takes_as_many_items() {
        assert_eq!(OPERATION_ITEMS_MAX, skep_engine::limits::BATCH_OPERATION_ITEMS_MAX);
    }
}
