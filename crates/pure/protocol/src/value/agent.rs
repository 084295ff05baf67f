//! AI agents: their definitions, instances and conversations. The engine records what workers report, and runs no model.
//!
//! Content is JSON text in the format of the REST API. The gateway validates it, and the engine never parses it.

use crate::Key;

crate::records! {
    /// The kind of an agent.
    pub enum AgentType: i32 {
        AiAgentSubProcess = 0,
        AiAgentTask = 1,
        ExternalAgent = 2,
    }

    /// What an agent instance is doing. In an UPDATE, `Unknown` keeps the status.
    pub enum AgentStatus: i32 {
        Unknown = 0,
        Initializing = 1,
        ToolDiscovery = 2,
        Thinking = 3,
        ToolCalling = 4,
        Idle = 5,
        Completed = 6,
    }

    /// The role of a history item.
    pub enum AgentRole: i32 {
        User = 0,
        Assistant = 1,
        ToolResult = 2,
        Configuration = 3,
    }

    /// Intents of AGENT_DEFINITION. It is deleted with its process definition.
    pub enum AgentDefinitionIntent: u8 { Created = 20 }

    /// Value of AGENT_DEFINITION: an element with `zeebe:agentDefinition` in one version of a process.
    pub struct AgentDefinitionRecord {
        /// Its key.
        pub agent_definition_key: Key = 1,
        /// Its kind.
        pub agent_type: i32 = 2 [enum = AgentType],
        /// The element's name, or else its id.
        pub name: String = 3,
        /// The element.
        pub element_id: String = 4,
        /// Process id.
        pub bpmn_process_id: String = 5,
        /// Process definition.
        pub process_definition_key: Key = 6,
        /// Version of the process definition.
        pub process_definition_version: u32 = 7,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 8 [tenant],
    }

    /// The settings of an agent. An empty text or a missing limit leaves the previous value.
    pub struct AgentConfiguration {
        /// The language model.
        pub model: String = 1,
        /// Its provider.
        pub provider: String = 2,
        /// A JSON array of content blocks.
        pub system_prompt: String = 3,
        /// A JSON array of tools.
        pub tools: String = 4,
        /// The limit of model calls; -1 for none.
        pub max_model_calls: Option<i64> = 5,
        /// The limit of tool calls; -1 for none.
        pub max_tool_calls: Option<i64> = 6,
        /// The limit of tokens; -1 for none.
        pub max_tokens: Option<i64> = 7,
    }

    /// The tokens and the duration of one model call, or their sums.
    #[derive(Copy)]
    pub struct AgentUsage {
        /// Tokens of the prompt.
        pub input_tokens: Option<i64> = 1,
        /// Tokens of the response.
        pub output_tokens: Option<i64> = 2,
        /// Tokens spent on reasoning.
        pub reasoning_tokens: Option<i64> = 3 [name = "reasoningTokenCount"],
        /// Tokens written to the prompt cache.
        pub cache_creation_tokens: Option<i64> = 4 [name = "cacheCreationTokenCount"],
        /// Tokens read from the prompt cache.
        pub cache_read_tokens: Option<i64> = 5 [name = "cacheReadTokenCount"],
        /// Duration in milliseconds.
        pub duration_ms: Option<i64> = 6,
    }

    /// Intents of AGENT_INSTANCE.
    pub enum AgentInstanceIntent: u8 {
        Create = 20, Created = 21, Update = 22, Updated = 23, Migrated = 24, Completed = 25,
    }

    /// Value of AGENT_INSTANCE. The key of a CREATE is that of the element instance.
    pub struct AgentInstanceRecord {
        /// Its key.
        pub agent_instance_key: Key = 1,
        /// Its definition.
        pub agent_definition_key: Key = 2,
        /// Its status.
        pub status: i32 = 3 [enum = AgentStatus],
        /// The element.
        pub element_id: String = 4,
        /// The element instance that reported last.
        pub element_instance_key: Key = 5,
        /// The job that reported last.
        pub job_key: Key = 15,
        /// Process instance.
        pub process_instance_key: Key = 6,
        /// The root of the call hierarchy.
        pub root_process_instance_key: Key = 7,
        /// Process definition.
        pub process_definition_key: Key = 8,
        /// Process id.
        pub bpmn_process_id: String = 9,
        /// The settings that this event changes.
        pub configuration: Option<AgentConfiguration> = 11,
        /// The sums of all accepted history items.
        pub usage: Option<AgentUsage> = 12 [name = "metrics"],
        /// The number of accepted ASSISTANT items.
        pub model_calls: u32 = 13 [name = "modelCallCount"],
        /// The number of tool calls in those.
        pub tool_calls: u32 = 14 [name = "toolCallCount"],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 10 [tenant],
        /// In a command: the lease on the job `job_key`.
        pub lease_token: String = 16 [internal],
        /// In a command: the items to append. In its response: their ids and keys.
        pub history: Vec<AgentHistoryRecord> = 17 [internal],
    }

    /// Intents of AGENT_HISTORY.
    pub enum AgentHistoryIntent: u8 { Created = 20, Committed = 21, Discarded = 22 }

    /// Value of AGENT_HISTORY: an item of a conversation. Only CREATED has the content.
    pub struct AgentHistoryRecord {
        /// Its key.
        pub history_item_key: Key = 1,
        /// The worker's id for it, which identifies a repetition.
        pub history_item_id: String = 2,
        /// Its agent instance.
        pub agent_instance_key: Key = 3,
        /// The element instance that reported it.
        pub element_instance_key: Key = 4,
        /// The job that reported it.
        pub job_key: Key = 5,
        /// The lease on that job.
        pub lease_token: String = 6,
        /// The pass of the agent loop, from 1.
        pub loop_iteration: u32 = 7,
        /// Its role.
        pub role: i32 = 8 [enum = AgentRole],
        /// A JSON array of content blocks.
        pub content: String = 9,
        /// A JSON array of tool calls.
        pub tool_calls: String = 10,
        /// The metrics of its model call.
        pub usage: Option<AgentUsage> = 12 [name = "metrics"],
        /// When the worker produced it, epoch milliseconds.
        pub produced_ms: i64 = 13 [name = "producedAt"],
        /// The settings that a CONFIGURATION item changes.
        pub configuration: Option<AgentConfiguration> = 14,
        /// Process instance.
        pub process_instance_key: Key = 15,
        /// Process id.
        pub bpmn_process_id: String = 16,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 17 [tenant],
        /// The length of the array in `tool_calls`.
        pub tool_call_count: u32 = 11 [internal],
        /// In a response: an item with this id was recorded before.
        pub is_duplicate: bool = 18 [internal],
    }
}

impl AgentConfiguration {
    /// Takes over the settings that `change` has.
    pub fn update(&mut self, change: &Self) {
        let texts = [
            (&mut self.model, &change.model),
            (&mut self.provider, &change.provider),
            (&mut self.system_prompt, &change.system_prompt),
            (&mut self.tools, &change.tools),
        ];
        for (text, changed) in texts.into_iter().filter(|(_, changed)| !changed.is_empty()) {
            text.clone_from(changed);
        }
        self.max_model_calls = change.max_model_calls.or(self.max_model_calls);
        self.max_tool_calls = change.max_tool_calls.or(self.max_tool_calls);
        self.max_tokens = change.max_tokens.or(self.max_tokens);
    }
}

impl AgentUsage {
    /// The sums of both.
    #[must_use]
    pub fn plus(self, other: Self) -> Self {
        let sum = |one: Option<i64>, other: Option<i64>| {
            Some(one.unwrap_or(0).saturating_add(other.unwrap_or(0)))
        };
        Self {
            input_tokens: sum(self.input_tokens, other.input_tokens),
            output_tokens: sum(self.output_tokens, other.output_tokens),
            reasoning_tokens: sum(self.reasoning_tokens, other.reasoning_tokens),
            cache_creation_tokens: sum(self.cache_creation_tokens, other.cache_creation_tokens),
            cache_read_tokens: sum(self.cache_read_tokens, other.cache_read_tokens),
            duration_ms: sum(self.duration_ms, other.duration_ms),
        }
    }
}

impl AgentHistoryRecord {
    /// The item as COMMITTED and DISCARDED name it.
    #[must_use]
    pub fn without_content(&self) -> Self {
        Self {
            history_item_id: self.history_item_id.clone(),
            lease_token: self.lease_token.clone(),
            content: String::new(),
            tool_calls: String::new(),
            configuration: None,
            bpmn_process_id: self.bpmn_process_id.clone(),
            tenant_id: self.tenant_id.clone(),
            ..*self
        }
    }
}
