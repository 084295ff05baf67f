//! Batch operations and their items. Each partition stores its own part of an operation.

use skep_protocol::BatchOperationRecord;

use super::*;

row! {
    BatchOperation in "batch_operation", from operation: BatchOperationRecord;
    kind: i32 = operation.batch_operation_type,
    state: u8,
    items: u32 = u32::try_from(operation.item_keys.len()).ok(),
    started: i64, ended: i64, actor_id: String, actor_is_client: bool,
    #[added = "INTEGER"] is_correction: bool = operation.is_correction,
    #[added = "TEXT"] subjects: String,
}

row! {
    BatchItem in "batch_item", from operation: BatchOperationRecord;
    operation: u64 = operation.batch_operation_key,
    item: u64, processed: i64, error_message: String,
}

/// One partition's part of each operation. The gateway sums the parts before clients see them.
pub const BATCH_OPERATIONS: Entity = Entity {
    name: "batch-operation-parts",
    one: "a part of a batch operation",
    from: "batch_operation b",
    owner: None,
    access: Access::BatchOperation,
    columns: &[
        integer("key", "b.key").lookup(),
        integer("operation_type", "b.kind"),
        choice("state", "b.state", BatchState::NAMES),
        integer("started_ms", "b.started"),
        integer("ended_ms", "b.ended"),
        integer("total", "b.items").restricted("(SELECT count(*) FROM batch_item WHERE operation = b.key AND $)"),
        integer(
            "failed",
            "(SELECT count(*) FROM batch_item WHERE operation = b.key AND error_message != '')",
        )
        .restricted("(SELECT count(*) FROM batch_item WHERE operation = b.key AND error_message != '' AND $)"),
        integer(
            "waiting",
            "(SELECT count(*) FROM batch_item WHERE operation = b.key AND processed IS NULL)",
        )
        .restricted("(SELECT count(*) FROM batch_item WHERE operation = b.key AND processed IS NULL AND $)"),
        text("actor_id", "b.actor_id"),
        boolean("actor_is_client", "b.actor_is_client"),
        boolean("is_correction", "b.is_correction"),
        text("subjects", "b.subjects"),
    ],
    of_its_partition: &[],
    is_everywhere: false,
    has_alternatives: false,
};

/// Items of batch operations.
pub const BATCH_ITEMS: Entity = Entity {
    name: "batch-operation-items",
    one: "an item of a batch operation",
    from: "batch_item t LEFT JOIN batch_operation b ON b.key = t.operation",
    owner: None,
    access: Access::Global(access::READ_BATCH, "coalesce(t.tenant, '<default>')"),
    columns: &[
        opaque_key("batchOperationKey", "t.operation").subset(),
        opaque_key("itemKey", "t.item").also_key().lookup(),
        key("processInstanceKey", PROCESS_INSTANCE).via(
            "t.item IN ($ UNION ALL SELECT key FROM incident WHERE instance IN ($) \
             UNION ALL SELECT key FROM all_job WHERE instance IN ($))",
        ),
        root(
            "(SELECT root FROM process_instance WHERE key = coalesce((SELECT instance FROM incident \
             WHERE key = t.item), (SELECT instance FROM all_job WHERE key = t.item), t.item))",
        ),
        choice("state", STATE, STATES),
        choice("operationType", "b.kind", BATCH_TYPE_NAMES).only_filters(),
        time("processedDate", "t.processed").or_null().only_sorts(),
        text("errorMessage", "nullif(t.error_message, '')").or_null().only_shown(),
    ],
    of_its_partition: &["itemKey", "processInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// An item is a process instance, or an incident or a job of one. A deleted decision evaluation (type 9) has none.
const PROCESS_INSTANCE: &str = "coalesce((SELECT instance FROM incident WHERE key = t.item), \
                                (SELECT instance FROM all_job WHERE key = t.item), iif(b.kind = 9, NULL, t.item))";

const STATES: &[&str] = &["ACTIVE", "COMPLETED", "SKIPPED", "CANCELED", "FAILED"];

/// An index into [`STATES`]. An item that is unprocessed when its operation is cancelled counts as cancelled.
const STATE: &str = "CASE WHEN t.error_message != '' THEN 4 WHEN t.processed IS NOT NULL THEN 1 \
                     WHEN b.state = 3 THEN 3 ELSE 0 END";

const _: () = assert!(BatchState::Canceled as u8 == 3, "the state of items has the number");

/// Operation types by their number in records, including those of Camunda's API that Skep lacks.
pub(super) const BATCH_TYPE_NAMES: &[&str] = &[
    "UNSPECIFIED",
    "CANCEL_PROCESS_INSTANCE",
    "DELETE_DECISION_DEFINITION",
    "DELETE_PROCESS_DEFINITION",
    "DELETE_PROCESS_INSTANCE",
    "MIGRATE_PROCESS_INSTANCE",
    "MODIFY_PROCESS_INSTANCE",
    "RESOLVE_INCIDENT",
    "UPDATE_VARIABLE",
    "DELETE_DECISION_INSTANCE",
    "UPDATE_JOB",
    "SUSPEND_PROCESS_INSTANCE",
    "RESUME_PROCESS_INSTANCE",
    "ADD_VARIABLE",
];

/// The types that a batch operation can have.
pub const BATCH_TYPES: &[&str] = BATCH_TYPE_NAMES.split_at(1).1;

/// The states that a batch operation can have.
pub const BATCH_STATES: &[&str] = BatchState::NAMES;

#[cfg(test)]
mod tests {
    use skep_protocol::BatchOperationType;

    use super::BATCH_TYPE_NAMES;

    #[test]
    fn types_have_the_numbers_of_records() {
        for (name, number) in BATCH_TYPE_NAMES.iter().zip(0..) {
            if let Ok(kind) = BatchOperationType::try_from(number) {
                assert_eq!(kind.name(), *name);
            }
        }
    }
}
