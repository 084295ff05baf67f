//! AI agents: definitions, instances, and the items of their conversations.

use skep_protocol::{AgentRole, AgentStatus, AgentType, permission};

use super::*;

/// The elements with `zeebe:agentDefinition`.
pub const AGENT_DEFINITIONS: Entity = Entity {
    name: "agent-definitions",
    one: "an agent definition",
    from: "agent_definition g JOIN kept_process_definition d ON d.key = g.definition",
    owner: None,
    access: Access::Definition(
        permission!(ProcessDefinition: ReadProcessDefinition),
        "g.definition",
    ),
    columns: &[
        key("agentDefinitionKey", "g.key").lookup(),
        choice("agentType", "g.kind", AgentType::NAMES),
        text("name", "g.name"),
        text("elementId", "g.element_id"),
        text("processDefinitionId", "d.id"),
        key("processDefinitionKey", "g.definition").lookup(),
        integer("processDefinitionVersion", "d.version"),
        text("processDefinitionVersionTag", "nullif(d.version_tag, '')").or_null(),
        tenant(tenant_of!("g.definition")),
    ],
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

/// The agent instances that job workers have reported.
pub const AGENT_INSTANCES: Entity = Entity {
    name: "agent-instances",
    one: "an agent instance",
    from: "agent_instance a LEFT JOIN process_definition d ON d.key = a.definition",
    owner: Some("a.instance"),
    access: Access::of_process("a.definition"),
    columns: &[
        key("agentInstanceKey", "a.key").lookup(),
        key("agentDefinitionKey", "a.agent_definition"),
        choice("status", "a.status", AgentStatus::NAMES),
        text("elementId", "a.element_id"),
        key("processInstanceKey", "a.instance").lookup(),
        key("rootProcessInstanceKey", "a.root").lookup(),
        key("processDefinitionKey", "a.definition"),
        text("processDefinitionId", "d.id"),
        integer("processDefinitionVersion", "d.version"),
        text("processDefinitionVersionTag", "nullif(d.version_tag, '')").or_null(),
        tenant(tenant_of!("a.definition")),
        time("creationDate", "a.created"),
        time("lastUpdatedDate", "a.updated"),
        time("completionDate", "a.ended").or_null(),
        texts(
            "elementInstanceKeys",
            "(SELECT json_group_array(CAST(element AS TEXT)) FROM agent_element WHERE agent = a.key)",
        )
        .via("a.key IN (SELECT agent FROM agent_element WHERE element IN ($))"),
        json(
            "definition",
            "'{\"model\":' || json_quote(a.model) || ',\"provider\":' || json_quote(a.provider) \
             || ',\"systemPrompt\":' || a.system_prompt || '}'",
            "{}",
        ),
        json("metrics", "a.metrics", "{}"),
        json(
            "limits",
            "json_object('maxModelCalls', a.max_model_calls, 'maxToolCalls', a.max_tool_calls, 'maxTokens', a.max_tokens)",
            "{}",
        ),
        json("tools", "a.tools", "[]"),
    ],
    of_its_partition: &["agentInstanceKey", "processInstanceKey", "rootProcessInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// The field of [`AGENT_HISTORY`] that is given in the request path.
pub const HISTORY_OF_AGENT: &str = "agentInstanceKey";

/// The commit statuses of a history item, by their numbers in the database.
const COMMIT_STATUSES: &[&str] = &["PENDING", "COMMITTED", "DISCARDED"];

/// The items of all conversations.
pub const AGENT_HISTORY: Entity = Entity {
    name: "agent-history",
    one: "a history item",
    from: "agent_history h LEFT JOIN agent_instance a ON a.key = h.agent",
    owner: Some("h.instance"),
    access: Access::of_process("a.definition"),
    columns: &[
        key("historyItemKey", "h.key").lookup(),
        text("historyItemId", "h.id").only_shown(),
        key(HISTORY_OF_AGENT, "h.agent").lookup().only_shown(),
        key("elementInstanceKey", "h.element").only_filters(),
        key("jobKey", "h.job").only_filters(),
        text("jobLeaseToken", "h.lease").only_shown(),
        integer("loopIteration", "h.iteration"),
        choice("role", "h.role", AgentRole::NAMES).only_filters(),
        choice("commitStatus", "h.status", COMMIT_STATUSES).only_filters(),
        time("producedAt", "h.produced"),
        json("content", "h.content", "[]"),
        json("toolCalls", "h.tool_calls", "[]"),
        json("metrics", "h.metrics", "null"),
        json("tools", "h.tools", "[]"),
        text("model", "h.model").or_null().only_shown(),
        text("provider", "h.provider").or_null().only_shown(),
        json("limits", "h.limits", "{}"),
        json("systemPrompt", "h.system_prompt", "[]"),
    ],
    of_its_partition: &["historyItemKey", HISTORY_OF_AGENT],
    is_everywhere: false,
    has_alternatives: false,
};

const fn json(name: &'static str, sql: &'static str, missing: &'static str) -> Column {
    text(name, sql).only_shown().json(missing)
}
