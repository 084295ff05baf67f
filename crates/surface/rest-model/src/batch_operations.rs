//! Batch operations.

use serde_json::Value;
use serde_json::value::RawValue;

use crate::jobs::Changeset;
use crate::modification::MigrationPlan;
use crate::{Key, Object, OperationReference, Time, external};

requests! {
    /// The query parameters of a new operation.
    #[derive(Default)]
    pub struct Rate {
        /// Throttles the operation; 0 means no limit. A Skep extension.
        #[serde(default)]
        pub items_per_second: u32,
    }

    pub struct Selection {
        pub filter: Value,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    pub struct Migration {
        pub filter: Value,
        pub migration_plan: MigrationPlan,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    pub struct Modification {
        pub filter: Value,
        pub move_instructions: Vec<Move>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    pub struct Move {
        pub source_element_id: String,
        pub target_element_id: String,
    }

    pub struct Resolution {
        pub filter: Value,
        /// Variables to set for each incident before it is resolved. A Skep extension.
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    #[derive(Default)]
    pub struct InstanceResolution {
        /// Resolves only the instance's own incidents of this cause. A Skep extension.
        pub incident_cause_hash_code: Option<i64>,
        /// Variables to set for each incident before it is resolved. A Skep extension.
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    pub struct JobUpdate {
        pub filter: Value,
        pub changeset: Changeset,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }
}

responses! {
    pub struct CreatedBatchOperation {
        pub batch_operation_key: Key,
        #[schemars(with = "external::BatchOperationType")]
        pub batch_operation_type: String,
    }

    pub struct BatchOperation {
        pub batch_operation_key: Key,
        #[schemars(with = "external::BatchOperationState")]
        pub state: String,
        #[schemars(with = "external::BatchOperationType")]
        pub batch_operation_type: String,
        pub start_date: Time,
        pub end_date: Option<Time>,
        pub actor_type: Option<String>,
        pub actor_id: Option<String>,
        pub operations_total_count: i64,
        pub operations_failed_count: i64,
        pub operations_completed_count: i64,
        pub errors: Vec<Value>,
        /// A modification in which each instance has its own plan, made by the console. A Skep extension.
        pub is_correction: bool,
        /// The tenants and processes of its items, as far as the caller may read them. A Skep extension.
        pub subjects: Vec<BatchSubject>,
    }

    #[derive(PartialEq, Eq, PartialOrd, Ord)]
    pub struct BatchSubject {
        pub tenant_id: String,
        /// Null for decision instances, and for a process whose instances the caller may not read.
        pub process_definition_id: Option<String>,
    }
}
