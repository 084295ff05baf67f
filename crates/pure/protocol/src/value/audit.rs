//! Entries of the audit log. Their names are those of the REST API.

use crate::limits::AUDIT_TEXT_CHARS_MAX;
use crate::{Caller, Key};

/// Value of AUDIT_LOG: one thing that somebody did or tried. Fields that do not apply are empty.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, prost::Message)]
pub struct AuditRecord {
    /// When it happened, in epoch milliseconds; the first time, if it was repeated.
    #[prost(int64, tag = "1")]
    pub time_ms: i64,
    /// How often it happened.
    #[prost(uint32, tag = "2")]
    pub count: u32,
    /// USER, CLIENT or ANONYMOUS.
    #[prost(string, tag = "3")]
    pub actor_type: String,
    /// The username or client id.
    #[prost(string, tag = "4")]
    pub actor_id: String,
    /// The IP address of the actor's connection.
    #[prost(string, tag = "5")]
    pub source_address: String,
    /// What was done, such as `cancel_instance` or `login`. It is more precise than the operation type.
    #[prost(string, tag = "6")]
    pub action: String,
    /// ADMIN, DEPLOYED_RESOURCES or USER_TASKS.
    #[prost(string, tag = "7")]
    pub category: String,
    /// Such as CREATE or CANCEL; UNKNOWN if the API has no name for the action.
    #[prost(string, tag = "8")]
    pub operation_type: String,
    /// Such as PROCESS_INSTANCE or ROLE.
    #[prost(string, tag = "9")]
    pub entity_type: String,
    /// The entity's key or id.
    #[prost(string, tag = "10")]
    pub entity_key: String,
    /// Its name, or what was changed. Never the value of a variable.
    #[prost(string, tag = "11")]
    pub entity_description: String,
    /// The type of a member, an owner or an assignee.
    #[prost(string, tag = "12")]
    pub related_entity_type: String,
    /// Its id.
    #[prost(string, tag = "13")]
    pub related_entity_key: String,
    /// Why it failed; empty if it succeeded.
    #[prost(string, tag = "14")]
    pub reason: String,
    /// The tenant, the default one as `<default>`; empty for something that has none.
    #[prost(string, tag = "15")]
    pub tenant_id: String,
    /// The process id.
    #[prost(string, tag = "16")]
    pub bpmn_process_id: String,
    /// The process definition.
    #[prost(uint64, tag = "17")]
    pub process_definition_key: Key,
    /// The process instance.
    #[prost(uint64, tag = "18")]
    pub process_instance_key: Key,
    /// The element instance.
    #[prost(uint64, tag = "19")]
    pub element_instance_key: Key,
    /// The decision definition.
    #[prost(uint64, tag = "20")]
    pub decision_key: Key,
    /// The type of a batch operation.
    #[prost(string, tag = "21")]
    pub batch_operation_type: String,
    /// The MCP tool through which the actor made the request.
    #[prost(string, tag = "22")]
    pub mcp_tool: String,
}

impl AuditRecord {
    /// A successful action of the category ADMIN, whose entity is the caller itself.
    #[must_use]
    pub fn new(caller: &Caller, action: &str, time_ms: i64) -> Self {
        let kind = if caller.is_client() { "CLIENT" } else { "USER" };
        let name = caller.name().unwrap_or_default();
        Self {
            time_ms,
            count: 1,
            actor_type: if name.is_empty() { "ANONYMOUS" } else { kind }.to_owned(),
            actor_id: name.to_owned(),
            source_address: caller.address().unwrap_or_default().to_owned(),
            action: action.to_owned(),
            category: "ADMIN".to_owned(),
            operation_type: "UNKNOWN".to_owned(),
            entity_type: kind.to_owned(),
            entity_key: name.to_owned(),
            mcp_tool: caller.mcp_tool().unwrap_or_default().to_owned(),
            ..Self::default()
        }
    }

    /// SUCCESS or FAIL.
    #[must_use]
    pub fn result(&self) -> &'static str {
        if self.reason.is_empty() { "SUCCESS" } else { "FAIL" }
    }

    /// The entry with every text that a request can choose cut to the limit, and marked if so.
    #[must_use]
    pub fn bounded(mut self) -> Self {
        for text in [
            &mut self.entity_key,
            &mut self.entity_description,
            &mut self.related_entity_key,
            &mut self.reason,
            &mut self.bpmn_process_id,
            &mut self.tenant_id,
        ] {
            if text.len() > AUDIT_TEXT_CHARS_MAX
                && let Some((end, _)) = text.char_indices().nth(AUDIT_TEXT_CHARS_MAX)
            {
                text.replace_range(end.., "…");
            }
        }
        self
    }
}

crate::fields::fields! {
    AuditRecord as entry {
        time_ms "timestamp",
        count "count",
        actor_type "actorType",
        actor_id "actorId",
        source_address "sourceAddress",
        action "action",
        category "category",
        operation_type "operationType",
        entity_type "entityType",
        entity_key "entityKey",
        entity_description "entityDescription",
        related_entity_type "relatedEntityType",
        related_entity_key "relatedEntityKey",
        + "result" crate::fields::Field::Text(entry.result()),
        reason "reason",
        tenant_id "tenantId",
        bpmn_process_id "bpmnProcessId",
        process_definition_key "processDefinitionKey",
        process_instance_key "processInstanceKey",
        element_instance_key "elementInstanceKey",
        decision_key "decisionKey",
        batch_operation_type "batchOperationType",
        mcp_tool "inboundChannelToolName",
        + "inboundChannelType" crate::fields::Field::Text(if mcp_tool.is_empty() { "" } else { "MCP" }),
    }
}
