//! Items of operations on many process instances: those that had their turn, and those to come.

use std::ops::ControlFlow;

use prost::Message;
use skep_protocol::{BatchOperationType, Key, NO_KEY};

use super::lookup::Lookup;
use super::page::{Draft, Page};
use super::table::keys;
use crate::state::{BatchOperationItem, BatchState, State};
use skep_search::Cell;
use skep_search::{Row, Search, Test};

/// Fields of an item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
#[allow(missing_docs, reason = "the names are the documentation")]
pub enum BatchItemField {
    ItemKey = 0,
    BatchOperationKey = 1,
    ProcessInstanceKey = 2,
    State = 3,
    OperationType = 4,
    ProcessedDate = 5,
}

/// An item of an operation.
#[derive(Clone, PartialEq, Message)]
pub struct BatchItem {
    /// The process instance or the incident that something is done to.
    #[prost(uint64, tag = "1")]
    pub key: Key,
    /// The operation.
    #[prost(uint64, tag = "2")]
    pub batch_operation_key: Key,
    /// What is done.
    #[prost(enumeration = "BatchOperationType", tag = "3")]
    pub operation_type: i32,
    /// The process instance; 0 when nobody knows it any more.
    #[prost(uint64, tag = "4")]
    pub process_instance_key: Key,
    /// The instance that a client started and that led to this one.
    #[prost(uint64, tag = "5")]
    pub root_process_instance_key: Key,
    /// What became of it, by the name that clients know.
    #[prost(string, tag = "6")]
    pub state: String,
    /// When it had its turn, epoch milliseconds; 0 while it has not.
    #[prost(int64, tag = "7")]
    pub processed_ms: i64,
    /// Why it was refused; empty when it was not.
    #[prost(string, tag = "8")]
    pub error_message: String,
}

impl Row for BatchItem {
    fn cell(&self, field: i32) -> Cell<'_> {
        match BatchItemField::try_from(field).unwrap_or(BatchItemField::ItemKey) {
            BatchItemField::ItemKey => Cell::key(self.key),
            BatchItemField::BatchOperationKey => Cell::key(self.batch_operation_key),
            BatchItemField::ProcessInstanceKey => Cell::key(self.process_instance_key),
            BatchItemField::State => Cell::Text(&self.state),
            BatchItemField::OperationType => Cell::Text(self.operation_type().name()),
            BatchItemField::ProcessedDate if self.processed_ms == 0 => Cell::Missing,
            BatchItemField::ProcessedDate => Cell::Number(self.processed_ms),
        }
    }
}

/// The operation of the items that are looked at.
#[derive(Default)]
struct Current {
    key: Key,
    operation_type: i32,
    is_canceled: bool,
}

/// A search in the items, under way.
pub(super) struct Items {
    draft: Draft<BatchItem>,
    /// The next item, by its operation; `None` when all were looked at.
    next: Option<(Key, Key)>,
    /// No item of this operation or a later one is meant.
    end: Key,
    current: Current,
    is_chosen: bool,
}

impl Items {
    pub(super) fn new(search: Search) -> Self {
        let (mut first, mut end) = (NO_KEY, Key::MAX);
        for condition in search.conditions.iter().filter(|it| it.test() == Test::In) {
            if condition.field == BatchItemField::BatchOperationKey as i32 {
                first = first.max(keys(condition).min().unwrap_or_default());
                end = end.min(keys(condition).max().unwrap_or_default().saturating_add(1));
            }
        }
        let draft = Draft::new(search, false);
        Self {
            draft,
            next: Some((first, NO_KEY)),
            end,
            current: Current::default(),
            is_chosen: false,
        }
    }

    /// Goes on for a slice; gives the page when it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<Page<BatchItem>> {
        if !self.is_chosen {
            self.is_chosen = self.look_on(lookup);
            if self.is_chosen {
                self.draft.finish();
            }
            return None;
        }
        self.draft.complete(lookup, |row, lookup| {
            let root = lookup.state.root_process_instance_key(row.process_instance_key);
            row.root_process_instance_key = root;
        })
    }

    /// Looks at the next items; true when there are no more.
    fn look_on(&mut self, lookup: &mut Lookup<'_>) -> bool {
        let Some(first) = self.next.take() else { return true };
        let state = lookup.state;
        let end = (self.end, NO_KEY);
        state.batch_operation_items.scan(&first, Some(&end), &mut |id, outcome| {
            if lookup.is_over() {
                self.next = Some(*id);
                return ControlFlow::Break(());
            }
            lookup.spend(1);
            let (operation_key, key) = *id;
            if self.current.key != operation_key {
                self.current = current(state, operation_key);
            }
            let row = read(state, &self.current, key, outcome);
            if self.draft.search.matches(&row) {
                self.draft.offer(&row, || row.clone());
            }
            ControlFlow::Continue(())
        });
        self.next.is_none()
    }
}

fn current(state: &State, key: Key) -> Current {
    let operation = state.batch_operations.read(&key, |operation| Current {
        key,
        operation_type: operation.record.batch_operation_type,
        is_canceled: operation.is(BatchState::Canceled),
    });
    operation.unwrap_or_default()
}

fn read(state: &State, operation: &Current, key: Key, outcome: &BatchOperationItem) -> BatchItem {
    let name = match outcome.processed_ms {
        0 if operation.is_canceled => "CANCELED",
        0 => "ACTIVE",
        _ if outcome.error_message.is_empty() => "COMPLETED",
        _ => "FAILED",
    };
    let is = |kind: BatchOperationType| operation.operation_type == kind as i32;
    BatchItem {
        key,
        batch_operation_key: operation.key,
        operation_type: operation.operation_type,
        process_instance_key: if is(BatchOperationType::ResolveIncident) {
            state.incidents.read(&key, |it| it.process_instance_key).unwrap_or_default()
        } else if is(BatchOperationType::UpdateJob) {
            state.jobs.read(&key, |it| it.record.process_instance_key).unwrap_or_default()
        } else {
            key
        },
        root_process_instance_key: NO_KEY,
        state: name.to_owned(),
        processed_ms: outcome.processed_ms,
        error_message: outcome.error_message.clone(),
    }
}
