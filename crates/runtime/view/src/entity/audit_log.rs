//! Entries of the audit log. `action`, `sourceAddress`, `reason` and `count` are Skep's own fields.

use super::batch_operation::TYPES as BATCH_TYPES;
use super::{Access, Column, Entity, choice, integer, key, relation, text, time};

/// The searchable audit log.
pub const AUDIT_LOG: Entity = Entity {
    name: "audit-logs",
    one: "an audit log entry",
    from: "audit_log a LEFT JOIN decision_definition d ON d.key = a.decision",
    access: Access::AuditLog,
    columns: COLUMNS,
    of_its_partition: &["auditLogKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// The relation to the user task that an entry is about.
pub const AUDIT_OF_TASK: &str = "ofUserTask";

// The table stores positions in these lists, so they only grow at their ends.
pub(crate) const ACTOR_TYPES: &[&str] = &["UNKNOWN", "ANONYMOUS", "CLIENT", "USER"];
pub(crate) const CATEGORIES: &[&str] = &["ADMIN", "DEPLOYED_RESOURCES", "USER_TASKS"];
#[rustfmt::skip]
pub(crate) const ENTITY_TYPES: &[&str] = &[
    "RESOURCE", "USER_TASK", "JOB", "BATCH", "DECISION", "AUTHORIZATION", "CLIENT", "GROUP", "INCIDENT", "MAPPING_RULE",
    "PROCESS_INSTANCE", "ROLE", "TENANT", "USER", "VARIABLE",
];
/// The position of BATCH in [`ENTITY_TYPES`].
pub(crate) const BATCH: usize = 3;
#[rustfmt::skip]
pub(crate) const OPERATION_TYPES: &[&str] = &[
    "UNKNOWN", "ASSIGN", "CANCEL", "COMPLETE", "CREATE", "DELETE", "EVALUATE", "MIGRATE", "MODIFY", "RESOLVE", "RESUME",
    "SUSPEND", "UNASSIGN", "UPDATE",
];

/// SQL for the entity's key as a number, in the rows that match a condition.
macro_rules! key_if {
    ($condition:literal) => {
        concat!("(CASE WHEN ", $condition, " THEN nullif(CAST(a.entity AS INTEGER), 0) END)")
    };
}

/// The entry of an item has its batch operation as the related entity.
const BATCH_KEY: &str = "nullif(CAST(CASE 3 WHEN a.entity_type THEN a.entity WHEN a.related_type THEN a.related END AS INTEGER), 0)";

const COLUMNS: &[Column] = &[
    key("auditLogKey", "a.key").walked().lookup(),
    time("timestamp", "a.time").walked(),
    choice("actorType", "a.actor_type", ACTOR_TYPES).or_null(),
    text("actorId", "a.actor").or_null(),
    text("sourceAddress", "a.address").or_null(),
    text("action", "a.action"),
    choice("result", "(a.reason IS NOT NULL)", &["SUCCESS", "FAIL"]),
    text("reason", "a.reason").or_null(),
    integer("count", "a.count"),
    choice("category", "a.category", CATEGORIES),
    choice("operationType", "a.operation", OPERATION_TYPES),
    choice("entityType", "a.entity_type", ENTITY_TYPES),
    text("entityKey", "a.entity").lookup(),
    text("entityDescription", "a.description").or_null(),
    choice("relatedEntityType", "a.related_type", ENTITY_TYPES).or_null(),
    text("relatedEntityKey", "a.related").or_null(),
    text("tenantId", "nullif(a.tenant, '')").or_null(),
    text("processDefinitionId", "a.process").or_null(),
    key("processDefinitionKey", "a.definition").or_null(),
    key("processInstanceKey", "a.instance").or_null().lookup(),
    key("rootProcessInstanceKey", "(SELECT root FROM process_instance WHERE key = a.instance)")
        .or_null()
        .only_shown(),
    key("elementInstanceKey", "a.element").or_null(),
    key("userTaskKey", key_if!("a.entity_type = 1")).or_null(),
    key("jobKey", key_if!("a.entity_type = 2")).or_null(),
    key("batchOperationKey", BATCH_KEY).or_null(),
    choice("batchOperationType", "a.batch_type", BATCH_TYPES).or_null(),
    key("decisionEvaluationKey", key_if!("a.entity_type = 4")).or_null(),
    text("decisionDefinitionId", "d.id").or_null(),
    key("decisionDefinitionKey", "a.decision").or_null(),
    text(
        "decisionRequirementsId",
        "(SELECT id FROM decision_requirements WHERE key = d.requirements)",
    )
    .or_null(),
    key("decisionRequirementsKey", "d.requirements").or_null(),
    key("deploymentKey", key_if!("a.action = 'deploy'")).or_null(),
    key("resourceKey", key_if!("a.action = 'delete_resource'")).or_null(),
    // A form is a resource here, and no entry names an agent.
    key("formKey", "(a.key + NULL)").or_null(),
    text("agentElementId", "(a.action || NULL)").or_null(),
    text("inboundChannelType", "(CASE WHEN a.tool IS NOT NULL THEN 'MCP' END)").or_null(),
    text("inboundChannelToolName", "a.tool").or_null(),
    relation(AUDIT_OF_TASK, "a.entity = CAST($ AS TEXT) AND a.entity_type = 1"),
];

#[cfg(test)]
mod tests {
    use super::ENTITY_TYPES;

    #[test]
    fn the_sql_has_the_numbers_of_its_entity_types() {
        assert_eq!(ENTITY_TYPES[1..5], ["USER_TASK", "JOB", "BATCH", "DECISION"]);
    }
}
