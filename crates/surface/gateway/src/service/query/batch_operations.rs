//! Batch operations. Each partition tracks its own items, and the gateway adds up the parts.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use skep_broker_api::read::{BatchOperation, BatchOperationField as Of};
use skep_protocol::{Key, permission};
use skep_rest_model::batch_operations as model;
use skep_search::{Field, FieldKind as Kind, Test, Value};
use skep_view::entity::{BATCH_OPERATIONS, BATCH_STATES, BATCH_TYPES};

use super::request::Query;
use super::{DELETED_WITH_HISTORY, Page, not_found, one_of, parse_row};
use crate::error::Result;
use crate::json::{Json, non_empty, saturate, time};
use crate::service::Scope;

const ACTORS: &[&str] = &["ANONYMOUS", "CLIENT", "UNKNOWN", "USER"];

/// The fields that requests can name.
pub(crate) const FIELDS: &[Field] = &[
    Field::new("batchOperationKey", Of::BatchOperationKey as i32, Kind::OpaqueKey),
    Field::new("operationType", Of::OperationType as i32, Kind::Choice(BATCH_TYPES)),
    Field::new("state", Of::State as i32, Kind::Choice(BATCH_STATES)),
    Field::new("startDate", Of::StartDate as i32, Kind::Time).only_sorts(),
    Field::new("endDate", Of::EndDate as i32, Kind::Time).only_sorts(),
    Field::new("actorType", Of::ActorType as i32, Kind::Choice(ACTORS)),
    Field::new("actorId", Of::ActorId as i32, Kind::Text),
];

/// What only the view knows of an operation.
#[derive(Default)]
struct Details {
    is_correction: bool,
    /// Tenant and process id.
    subjects: BTreeSet<(String, Option<String>)>,
}

/// Operations in the order of their keys, and the details of each.
type Operations = (Vec<BatchOperation>, BTreeMap<Key, Details>);

fn json(operation: &BatchOperation, details: &Details) -> Json {
    let subject = |(tenant_id, process_definition_id)| model::BatchSubject {
        tenant_id,
        process_definition_id,
    };
    Json::of(&model::BatchOperation {
        batch_operation_key: operation.key.into(),
        state: operation.state.clone(),
        batch_operation_type: operation.operation_type().name().to_owned(),
        start_date: time(operation.started_ms),
        end_date: (operation.ended_ms != 0).then(|| time(operation.ended_ms)),
        actor_type: non_empty(operation.actor_type()),
        actor_id: non_empty(&operation.actor_id),
        operations_total_count: saturate(operation.total),
        operations_failed_count: saturate(operation.failed),
        operations_completed_count: saturate(operation.completed),
        errors: Vec::new(),
        is_correction: details.is_correction,
        subjects: details.subjects.iter().cloned().map(subject).collect(),
    })
}

impl Scope {
    /// One page of operations. There are few, so all are fetched unless the filter names keys.
    pub(crate) async fn search_batches(&self, body: &serde_json::Value) -> Result<Page> {
        let query = Query::read(body, FIELDS, 1)?;
        let by_key = query
            .conditions
            .iter()
            .find(|it| it.field == Of::BatchOperationKey as i32 && it.test() == Test::In);
        let keys = by_key.map(|it| it.operands.clone());
        let (mut operations, details) = self.operations_with(keys).await?;
        let filter = query.filter();
        operations.retain(|operation| filter.matches(operation));
        Ok(Page::of_rows(&query, operations, |it| json(it, &details[&it.key])))
    }

    pub(crate) async fn batch(&self, key: i64) -> Result<Json> {
        let (found, details) = self.operations_with(Some(vec![key.into()])).await?;
        let missing = || not_found("a batch operation", key.max(0), DELETED_WITH_HISTORY);
        found.last().map(|it| json(it, &details[&it.key])).ok_or_else(missing)
    }

    /// The operations with these keys, or all.
    async fn operations_with(&self, keys: Option<Vec<Value>>) -> Result<Operations> {
        let by_key = keys.map(|keys| one_of(0, keys));
        let mut operations: BTreeMap<Key, BatchOperation> = BTreeMap::new();
        let mut details: BTreeMap<Key, Details> = BTreeMap::new();
        for part in self.all_in_view(&BATCH_OPERATIONS, by_key.into_iter().collect()).await? {
            let part: Part = parse_row(&part)?;
            let of_operation = details.entry(part.key).or_default();
            of_operation.is_correction |= part.is_correction;
            of_operation.subjects.extend(self.readable_subjects(&part)?);
            let part = BatchOperation::from(part);
            match operations.get_mut(&part.key) {
                Some(operation) => add(operation, &part),
                None => drop(operations.insert(part.key, part)),
            }
        }
        Ok((operations.into_values().collect(), details))
    }

    fn readable_subjects(&self, part: &Part) -> Result<Vec<(String, Option<String>)>> {
        // Release 0.1.4 has recorded none.
        let subjects =
            part.subjects.as_deref().filter(|it| !it.is_empty()).map(parse_row).transpose()?;
        let mut subjects: Vec<(String, Option<String>)> = subjects.unwrap_or_default();
        if let Some(rights) = self.rights() {
            subjects.retain(|(tenant_id, _)| rights.has_tenant(tenant_id));
            let read = permission!(ProcessDefinition: ReadProcessInstance);
            subjects.iter_mut().for_each(|(_, id)| drop(id.take_if(|id| !rights.allows(read, id))));
        }
        Ok(subjects)
    }
}

/// One partition's share of an operation.
#[derive(Deserialize)]
struct Part {
    key: Key,
    operation_type: i32,
    state: String,
    started_ms: i64,
    ended_ms: i64,
    total: u64,
    failed: u64,
    waiting: u64,
    #[serde(default)]
    actor_id: String,
    #[serde(default)]
    actor_is_client: bool,
    #[serde(default)]
    is_correction: bool,
    /// A JSON array of pairs.
    #[serde(default)]
    subjects: Option<String>,
}

impl From<Part> for BatchOperation {
    fn from(part: Part) -> Self {
        Self {
            key: part.key,
            operation_type: part.operation_type,
            state: part.state,
            started_ms: part.started_ms,
            ended_ms: part.ended_ms,
            total: part.total,
            completed: part.total.saturating_sub(part.failed + part.waiting),
            failed: part.failed,
            actor_id: part.actor_id,
            actor_is_client: part.actor_is_client,
        }
    }
}

/// Adds another partition's share. An operation ends when its last share does.
fn add(operation: &mut BatchOperation, part: &BatchOperation) {
    let rank = |state: &str| ["ACTIVE", "SUSPENDED", "CANCELED"].iter().position(|it| *it == state);
    let rank = |state: &str| rank(state).unwrap_or(usize::MAX);
    if rank(&part.state) < rank(&operation.state) {
        operation.state.clone_from(&part.state);
    }
    operation.started_ms = operation.started_ms.min(part.started_ms);
    operation.ended_ms = match (operation.ended_ms, part.ended_ms) {
        (0, _) | (_, 0) => 0,
        (one, other) => one.max(other),
    };
    operation.total += part.total;
    operation.completed += part.completed;
    operation.failed += part.failed;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_ends_when_its_last_part_does() {
        let part = |state: &str, ended_ms, total, failed| BatchOperation {
            key: 7,
            state: state.to_owned(),
            started_ms: 5,
            ended_ms,
            total,
            completed: total - failed,
            failed,
            ..BatchOperation::default()
        };
        let mut operation = part("COMPLETED", 9, 3, 1);
        add(&mut operation, &part("ACTIVE", 0, 4, 2));
        assert_eq!(operation, BatchOperation { completed: 4, ..part("ACTIVE", 0, 7, 3) });
        let mut operation = part("CANCELED", 9, 3, 1);
        add(&mut operation, &part("COMPLETED", 12, 1, 0));
        assert_eq!(operation, BatchOperation { completed: 3, ..part("CANCELED", 12, 4, 1) });
    }
}
