//! Batch operations: each partition knows its own items, and all of them together are the operation.

use std::collections::BTreeMap;

use serde::Deserialize;
use skep_broker::read::{
    BatchOperation, BatchOperationField, Cell, Condition, Finding, Page, Question, Search, Test,
    Value,
};
use skep_env::rfc3339;
use skep_protocol::Key;
use skep_view::entity::BATCH_OPERATIONS;

use super::entity::{Entity, Found, Wanted, none};
use super::{Field, Kind};
use crate::error::{ErrorKind, GatewayError};
use crate::gateway::Gateway;
use crate::rest::Json;

/// Fields that no partition is asked about: who began an operation is not kept.
const ACTOR_TYPE: i32 = -1;
const ACTOR_ID: i32 = -2;

/// Types of the contract, those that Skep does not have among them.
const TYPES: &[&str] = &[
    "ADD_VARIABLE",
    "CANCEL_PROCESS_INSTANCE",
    "DELETE_DECISION_DEFINITION",
    "DELETE_DECISION_INSTANCE",
    "DELETE_PROCESS_DEFINITION",
    "DELETE_PROCESS_INSTANCE",
    "MIGRATE_PROCESS_INSTANCE",
    "MODIFY_PROCESS_INSTANCE",
    "RESOLVE_INCIDENT",
    "RESUME_PROCESS_INSTANCE",
    "SUSPEND_PROCESS_INSTANCE",
    "UPDATE_JOB",
    "UPDATE_VARIABLE",
];

const STATES: &[&str] =
    &["ACTIVE", "CANCELED", "COMPLETED", "CREATED", "FAILED", "PARTIALLY_COMPLETED", "SUSPENDED"];

const ACTORS: &[&str] = &["ANONYMOUS", "CLIENT", "UNKNOWN", "USER"];

const fn field(name: &'static str, field: BatchOperationField, kind: Kind) -> Field {
    Field::new(name, field as i32, kind)
}

const FIELDS: &[Field] = &[
    field("batchOperationKey", BatchOperationField::BatchOperationKey, Kind::OpaqueKey),
    field("operationType", BatchOperationField::OperationType, Kind::Choice(TYPES)),
    field("state", BatchOperationField::State, Kind::Choice(STATES)),
    field("startDate", BatchOperationField::StartDate, Kind::Time).only_sorts(),
    field("endDate", BatchOperationField::EndDate, Kind::Time).only_sorts(),
    Field::new("actorType", ACTOR_TYPE, Kind::Choice(ACTORS)),
    Field::new("actorId", ACTOR_ID, Kind::Text),
];

impl Entity for BatchOperation {
    const ONE: &'static str = "a batch operation";
    const GONE: &'static str = "it may have been deleted with its history";
    const FIELDS: &'static [Field] = FIELDS;
    const OF_ITS_PARTITION: &'static [i32] = &[];
    const ENDED: &'static [&'static str] = &[];

    fn same(_: i32) -> Cell<'static> {
        Cell::Missing
    }

    fn question(search: Search) -> Question {
        Question::BatchOperations(search)
    }

    fn page(finding: Finding) -> Option<Page<Self>> {
        match finding {
            Finding::BatchOperations(page) => Some(page),
            _ => None,
        }
    }

    fn json(&self) -> Json {
        let mut json = Json::object();
        json.key("batchOperationKey", self.key);
        json.string("state", &self.state);
        json.string("batchOperationType", self.operation_type().name());
        json.string("startDate", &rfc3339(self.started_ms));
        match self.ended_ms {
            0 => json.null("endDate"),
            ended_ms => json.string("endDate", &rfc3339(ended_ms)),
        }
        json.null("actorType");
        json.null("actorId");
        let count = |count: u64| i64::try_from(count).unwrap_or(i64::MAX);
        json.integer("operationsTotalCount", count(self.total));
        json.integer("operationsFailedCount", count(self.failed));
        json.integer("operationsCompletedCount", count(self.completed));
        json.list("errors", []);
        json
    }
}

impl Gateway {
    /// A page of operations. There are few of them, so all partitions are asked for all, unless the filter names keys.
    pub(crate) async fn batch_operations(
        &self,
        wanted: &Wanted<BatchOperation>,
    ) -> Result<Found<BatchOperation>, GatewayError> {
        let names_keys = |it: &&Condition| {
            it.field == BatchOperationField::BatchOperationKey as i32 && it.test() == Test::In
        };
        let keys = wanted.conditions().iter().find(names_keys).map(|it| it.operands.clone());
        Ok(wanted.pick(self.operations_with(keys).await?))
    }

    /// The operation with this key.
    pub(crate) async fn batch_operation(&self, key: i64) -> Result<BatchOperation, GatewayError> {
        let found = self.operations_with(Some(vec![key.into()])).await?.pop();
        found.ok_or_else(|| {
            none(BatchOperation::ONE, Key::try_from(key).unwrap_or_default(), BatchOperation::GONE)
        })
    }

    /// The operations with these keys, or all.
    async fn operations_with(
        &self,
        keys: Option<Vec<Value>>,
    ) -> Result<Vec<BatchOperation>, GatewayError> {
        let by_key = keys.map(|operands| Condition {
            test: Test::In as i32,
            operands,
            ..Condition::default()
        });
        let mut operations: BTreeMap<Key, BatchOperation> = BTreeMap::new();
        for part in self.all_in_view(&BATCH_OPERATIONS, by_key.into_iter().collect()).await? {
            let part = read_part(&part)?;
            match operations.get_mut(&part.key) {
                Some(operation) => add(operation, &part),
                None => drop(operations.insert(part.key, part)),
            }
        }
        Ok(operations.into_values().collect())
    }
}

/// The part that one partition has in an operation.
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
}

fn read_part(json: &str) -> Result<BatchOperation, GatewayError> {
    let part: Part = serde_json::from_str(json)
        .map_err(|error| GatewayError::new(ErrorKind::Internal, error.to_string()))?;
    Ok(BatchOperation {
        key: part.key,
        operation_type: part.operation_type,
        state: part.state,
        started_ms: part.started_ms,
        ended_ms: part.ended_ms,
        total: part.total,
        completed: part.total.saturating_sub(part.failed + part.waiting),
        failed: part.failed,
    })
}

/// Adds what another partition has of an operation. It goes on until it has ended everywhere.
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
