//! Queries of this partition's share of batch operations.

use skep_protocol::access::Rights;
use skep_protocol::{BatchOperationType, Key};

use super::lookup::Lookup;
use super::table::{Entity, IndexHint};
use crate::state::{BatchOperation as Stored, BatchState, Rows, State};
use skep_search::Cell;
use skep_search::Row;

skep_protocol::messages! {
    /// Fields of an operation.
    pub enum BatchOperationField: i32 {
        BatchOperationKey = 0,
        OperationType = 1,
        State = 2,
        StartDate = 3,
        EndDate = 4,
        ActorType = 5,
        ActorId = 6,
    }

    /// An operation, with its items on this partition.
    pub struct BatchOperation {
        /// Its key, the same on all partitions.
        pub key: Key = 1,
        /// The operation type.
        pub operation_type: i32 = 2 [enum = BatchOperationType],
        /// The state, by its API name.
        pub state: String = 3,
        /// When it began, epoch milliseconds.
        pub started_ms: i64 = 4,
        /// When it ended, epoch milliseconds; 0 while it has not.
        pub ended_ms: i64 = 5,
        /// How many items it has.
        pub total: u64 = 6,
        /// How many were done.
        pub completed: u64 = 7,
        /// How many were refused.
        pub failed: u64 = 8,
        /// The user or client that created it; empty if the API was unprotected.
        pub actor_id: String = 9,
        /// Whether `actor_id` is a client id.
        pub actor_is_client: bool = 10,
    }
}

impl BatchOperation {
    /// `USER` or `CLIENT`; empty without an actor.
    #[must_use]
    pub fn actor_type(&self) -> &'static str {
        match (self.actor_id.is_empty(), self.actor_is_client) {
            (true, _) => "",
            (false, true) => "CLIENT",
            (false, false) => "USER",
        }
    }
}

impl Row for BatchOperation {
    fn cell(&self, field: i32) -> Cell<'_> {
        match BatchOperationField::try_from(field).unwrap_or(BatchOperationField::BatchOperationKey)
        {
            BatchOperationField::BatchOperationKey => Cell::key(self.key),
            BatchOperationField::OperationType => Cell::Text(self.operation_type().name()),
            BatchOperationField::State => Cell::Text(&self.state),
            BatchOperationField::StartDate => Cell::Number(self.started_ms),
            BatchOperationField::EndDate if self.ended_ms == 0 => Cell::Missing,
            BatchOperationField::EndDate => Cell::Number(self.ended_ms),
            BatchOperationField::ActorType => Cell::text(self.actor_type()),
            BatchOperationField::ActorId => Cell::text(&self.actor_id),
        }
    }
}

fn state_name(state: i32) -> &'static str {
    BatchState::try_from(state).unwrap_or(BatchState::Active).name()
}

impl Entity for BatchOperation {
    type Stored = Stored;

    /// Its counts span tenants, and only the view can split them.
    fn is_readable(_: &Stored, _: &Rights) -> bool {
        false
    }

    fn table(state: &State) -> &impl Rows<Key, Stored> {
        &state.batch_operations
    }

    /// There are few: all are completed to be compared.
    fn index_hint(field: i32) -> IndexHint {
        match BatchOperationField::try_from(field) {
            Ok(BatchOperationField::BatchOperationKey) => IndexHint::Key,
            _ => IndexHint::Added,
        }
    }

    fn stored_cell(key: Key, _: &Stored, _: i32) -> Cell<'_> {
        Cell::key(key)
    }

    fn new(key: Key, stored: &Stored) -> Self {
        Self {
            key,
            operation_type: stored.record.batch_operation_type,
            state: state_name(stored.state).to_owned(),
            started_ms: stored.started_ms,
            ended_ms: stored.ended_ms,
            total: stored.items.into(),
            completed: stored.executed.saturating_sub(stored.failed).into(),
            failed: stored.failed.into(),
            actor_id: stored.record.actor_id.clone(),
            actor_is_client: stored.record.actor_is_client,
        }
    }

    fn complete(&mut self, _: &mut Lookup<'_>) {}
}
