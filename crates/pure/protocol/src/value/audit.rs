//! Entries of the audit log. Their names are those of the REST API.

use crate::fields::Field;
use crate::limits::AUDIT_TEXT_CHARS_MAX;
use crate::{Caller, Key};

crate::records! {
    /// Intents of AUDIT_LOG.
    pub enum AuditIntent: u8 { Record = 0, Recorded = 1 }

    /// Value of AUDIT_LOG: one thing that somebody did or tried. Fields that do not apply are empty.
    #[derive(PartialOrd, Ord)]
    pub struct AuditRecord {
        /// When it happened, in epoch milliseconds; the first time, if it was repeated.
        pub time_ms: i64 = 1 [name = "timestamp"],
        /// How often it happened.
        pub count: u32 = 2,
        /// USER, CLIENT or ANONYMOUS.
        pub actor_type: String = 3,
        /// The username or client id.
        pub actor_id: String = 4,
        /// The IP address of the actor's connection.
        pub source_address: String = 5,
        /// What was done, such as `cancel_instance` or `login`. It is more precise than the operation type.
        pub action: String = 6,
        /// ADMIN, DEPLOYED_RESOURCES or USER_TASKS.
        pub category: String = 7,
        /// Such as CREATE or CANCEL; UNKNOWN if the API has no name for the action.
        pub operation_type: String = 8,
        /// Such as PROCESS_INSTANCE or ROLE.
        pub entity_type: String = 9,
        /// The entity's key or id.
        pub entity_key: String = 10,
        /// Its name, or what was changed. Never the value of a variable.
        pub entity_description: String = 11,
        /// The type of a member, an owner or an assignee.
        pub related_entity_type: String = 12,
        /// Its id.
        pub related_entity_key: String = 13,
        "result" => Field::Text(self.result()),
        /// Why it failed; empty if it succeeded.
        pub reason: String = 14,
        /// The tenant, the default one as `<default>`; empty for something that has none.
        pub tenant_id: String = 15,
        /// The process id.
        pub bpmn_process_id: String = 16,
        /// The process definition.
        pub process_definition_key: Key = 17,
        /// The process instance.
        pub process_instance_key: Key = 18,
        /// The element instance.
        pub element_instance_key: Key = 19,
        /// The decision definition.
        pub decision_key: Key = 20,
        /// The type of a batch operation.
        pub batch_operation_type: String = 21,
        /// The MCP tool through which the actor made the request.
        pub mcp_tool: String = 22 [name = "inboundChannelToolName"],
        "inboundChannelType" => Field::Text(if self.mcp_tool.is_empty() { "" } else { "MCP" }),
    }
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
