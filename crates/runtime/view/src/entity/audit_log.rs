//! Entries of the audit log. `action`, `sourceAddress`, `reason` and `count` are Skep's own fields.

use skep_protocol::{AuditRecord, Key, NO_KEY};

use super::*;

row! {
    AuditEntry in "audit_log", from entry: AuditRecord;
    time: i64 = entry.time_ms,
    count: u32 = entry.count,
    actor_type: usize = index_or_first(ACTOR_TYPES, &entry.actor_type),
    actor: String = non_empty(&entry.actor_id),
    address: String = non_empty(&entry.source_address),
    action: String = entry.action.clone(),
    category: usize = index_or_first(CATEGORIES, &entry.category),
    operation: usize = index_or_first(OPERATION_TYPES, &entry.operation_type),
    entity_type: usize = index_or_first(ENTITY_TYPES, &entry.entity_type),
    entity: String = entry.entity_key.clone(),
    description: String = non_empty(&entry.entity_description),
    related_type: usize = index(ENTITY_TYPES, &entry.related_entity_type),
    related: String = non_empty(&entry.related_entity_key),
    reason: String = non_empty(&entry.reason),
    tenant: String = non_empty(&entry.tenant_id),
    process: String = non_empty(&entry.bpmn_process_id),
    definition: u64 = known(entry.process_definition_key),
    instance: u64 = known(entry.process_instance_key),
    element: u64 = known(entry.element_instance_key),
    decision: u64 = known(entry.decision_key),
    batch_type: usize = index(BATCH_TYPE_NAMES, &entry.batch_operation_type),
    tool: String = non_empty(&entry.mcp_tool),
}

/// SQL for the entity's key as a number, in the rows that match a condition.
macro_rules! key_if {
    ($condition:literal) => {
        concat!("(CASE WHEN ", $condition, " THEN nullif(CAST(a.entity AS INTEGER), 0) END)")
    };
}

/// The searchable audit log.
pub const AUDIT_LOG: Entity = Entity {
    name: "audit-logs",
    one: "an audit log entry",
    from: "audit_log a LEFT JOIN decision_definition d ON d.key = a.decision",
    owner: None,
    access: Access::AuditLog,
    columns: &[
        key("auditLogKey", "a.key").ordered().lookup(),
        time("timestamp", "a.time").ordered(),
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
        root("(SELECT root FROM process_instance WHERE key = a.instance)"),
        key("elementInstanceKey", "a.element").or_null(),
        key("userTaskKey", key_if!("a.entity_type = 1")).or_null(),
        key("jobKey", key_if!("a.entity_type = 2")).or_null(),
        key("batchOperationKey", BATCH_KEY).or_null(),
        choice("batchOperationType", "a.batch_type", BATCH_TYPE_NAMES).or_null(),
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
    ],
    of_its_partition: &["auditLogKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// The relation to the user task that an entry is about.
pub const AUDIT_OF_TASK: &str = "ofUserTask";

// The table stores positions in these lists, so they only grow at their ends.
const ACTOR_TYPES: &[&str] = &["UNKNOWN", "ANONYMOUS", "CLIENT", "USER"];
pub(crate) const CATEGORIES: &[&str] = &["ADMIN", "DEPLOYED_RESOURCES", "USER_TASKS"];
#[rustfmt::skip]
const ENTITY_TYPES: &[&str] = &[
    "RESOURCE", "USER_TASK", "JOB", "BATCH", "DECISION", "AUTHORIZATION", "CLIENT", "GROUP", "INCIDENT", "MAPPING_RULE",
    "PROCESS_INSTANCE", "ROLE", "TENANT", "USER", "VARIABLE",
];
/// The position of BATCH in [`ENTITY_TYPES`].
pub(crate) const BATCH: usize = 3;
#[rustfmt::skip]
const OPERATION_TYPES: &[&str] = &[
    "UNKNOWN", "ASSIGN", "CANCEL", "COMPLETE", "CREATE", "DELETE", "EVALUATE", "MIGRATE", "MODIFY", "RESOLVE", "RESUME",
    "SUSPEND", "UNASSIGN", "UPDATE",
];

/// The entry of an item has its batch operation as the related entity.
const BATCH_KEY: &str = "nullif(CAST(CASE 3 WHEN a.entity_type THEN a.entity WHEN a.related_type THEN a.related END AS INTEGER), 0)";

fn index(names: &[&str], name: &str) -> Option<usize> {
    names.iter().position(|it| *it == name)
}

/// A name of a later release must not lose the entry.
fn index_or_first(names: &[&str], name: &str) -> usize {
    index(names, name).unwrap_or_default()
}

fn non_empty(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

fn known(key: Key) -> Option<Key> {
    (key != NO_KEY).then_some(key)
}

#[cfg(test)]
mod tests {
    use super::ENTITY_TYPES;

    #[test]
    fn the_sql_has_the_numbers_of_its_entity_types() {
        assert_eq!(ENTITY_TYPES[1..5], ["USER_TASK", "JOB", "BATCH", "DECISION"]);
    }
}
