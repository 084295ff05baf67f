//! Resolves the filter of a new batch operation to the keys of its items.

use serde_json::{Value, json};
use skep_protocol::{BatchOperationRecord, BatchOperationType, Feature, Key, NO_KEY};
use skep_view::{Entity, entity};

use super::ViewSearch;
use super::batch_filter::{self, is_set};
use super::key_pages::KeyPages;
use crate::error::{GatewayError, Result};
use crate::limits::OPERATION_ITEMS_MAX;
use crate::service::{Scope, validate};

/// The items of a new batch operation, or the next of them.
pub(crate) struct Selection {
    pub(crate) items: Vec<Key>,
    /// `None` after the last items.
    pub(crate) remainder: Option<Remainder>,
}

impl From<Vec<Key>> for Selection {
    fn from(items: Vec<Key>) -> Self {
        Self { items, remainder: None }
    }
}

/// The matches that a selection has not read yet.
pub(crate) struct Remainder {
    selector: Selector,
    pages: KeyPages,
}

impl Remainder {
    /// Reads a page of each partition. It can be repeated after an error.
    pub(crate) async fn next(&self) -> Result<Selection> {
        let (pages, rest) = self.pages.next(&self.selector.scope).await?;
        let mut items = Vec::new();
        for page in pages.into_iter().filter(|it| !it.is_empty()) {
            items.extend(self.selector.items_of(page).await?);
        }
        let remainder = rest.map(|pages| Self { selector: self.selector.clone(), pages });
        Ok(Selection { items, remainder })
    }
}

/// Turns matches into items.
#[derive(Clone)]
struct Selector {
    /// It reads only what the caller may change.
    scope: Scope,
    kind: BatchOperationType,
    /// The condition on the cause of the incidents to resolve.
    cause: Option<Value>,
}

impl Selector {
    async fn items_of(&self, matches: Vec<Key>) -> Result<Vec<Key>> {
        match (self.kind, &self.cause) {
            (_, Some(cause)) => self.scope.incidents_of_cause(matches, cause).await,
            (BatchOperationType::ResolveIncident, _) => self.scope.resolvable(matches).await,
            (BatchOperationType::DeleteDecisionInstance, _) => {
                self.scope.deletable_evaluations(matches).await
            }
            _ => Ok(matches),
        }
    }

    /// The items of a search whose matches fit one command.
    async fn all(&self, search: &ViewSearch) -> Result<Vec<Key>> {
        self.items_of(self.scope.keys_in_view(search, OPERATION_ITEMS_MAX).await?).await
    }

    /// The items of a filter that only lists keys.
    async fn listed(&self, keys: Vec<Key>, in_tenant: ViewSearch) -> Result<Vec<Key>> {
        let (entity, key, _) = eligible(self.kind);
        // The engine cannot tell whether a key is that of an evaluation.
        if self.scope.restriction(entity.access).is_none()
            && self.kind != BatchOperationType::DeleteDecisionInstance
        {
            return Ok(keys);
        }
        let search = ViewSearch::of_keys(entity, key, keys.iter().copied())?.and(in_tenant);
        let mut items = self.all(&search).await?;
        // The engine also takes the key of an incident here.
        if self.kind == BatchOperationType::ResolveIncident {
            let search = ViewSearch::of_keys(&entity::INCIDENTS, "incidentKey", keys)?;
            items.extend(self.scope.keys_in_view(&search, OPERATION_ITEMS_MAX).await?);
        }
        Ok(items)
    }
}

impl Scope {
    /// The first items that a filter selects, among those that the caller may read and change.
    ///
    /// A search selects only eligible items. Explicit keys are not checked for that, so each fails with its own reason.
    pub(crate) async fn batch_items(
        &self,
        kind: BatchOperationType,
        filter: &Value,
        plan: &BatchOperationRecord,
    ) -> Result<Selection> {
        let scope = self.selecting(kind)?;
        let tenant = match &plan.migration {
            Some(plan) => self.migration_tenant(plan.target_process_definition_key).await?,
            None => None,
        };
        let (entity, key, eligible) = eligible(kind);
        let Value::Object(fields) = filter else {
            return Err(GatewayError::invalid("Expected the filter to be an object"));
        };
        batch_filter::check(filter)?;
        if kind == BatchOperationType::CancelProcessInstance {
            check_cancellable(&filter["state"])?;
        }
        let given: Vec<_> = fields.iter().filter(|(_, value)| is_set(value)).collect();
        let in_tenant = ViewSearch::of_filter(entity, &json!({"tenantId": tenant}))?;
        let cause = fields.get("incidentCauseHashCode").filter(|it| is_set(it));
        let cause = cause.filter(|_| kind == BatchOperationType::ResolveIncident).cloned();
        let selector = Selector { scope, kind, cause };
        let search = match given.as_slice() {
            _ if selector.cause.is_some() => ViewSearch::of_filter(entity, filter)?,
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
                return selector.listed(keys, in_tenant).await.map(Selection::from);
            }
            _ => ViewSearch::of_filter(entity, filter)?
                .and(ViewSearch::of_filter(entity, &eligible)?),
        };
        let search = search.and(in_tenant);
        let level = self.gateway().node().feature_level();
        if level.is_none_or(|it| it < Feature::PAGED_SELECTION.level) {
            return selector.all(&search).await.map(Selection::from);
        }
        let pages = KeyPages::new(&selector.scope, &search)?;
        Remainder { selector, pages }.next().await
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
