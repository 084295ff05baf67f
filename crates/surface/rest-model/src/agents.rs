//! Status and history reports from the worker of an AI agent.

use serde_json::Value;
use serde_json::value::RawValue;

use crate::{Key, Object, Time};

requests! {
    pub struct AgentCreation {
        pub element_instance_key: Key,
        pub job_key: Key,
        pub job_lease_token: String,
        /// `CONFIGURATION` and `USER` items. Together they set `model`, `provider` and `systemPrompt`.
        pub history: Vec<HistoryItem>,
    }

    pub struct AgentUpdate {
        pub element_instance_key: Key,
        pub job_key: Key,
        pub job_lease_token: String,
        /// `IDLE`, `THINKING`, `TOOL_CALLING` or `TOOL_DISCOVERY`.
        pub status: Option<String>,
        pub history: Option<Vec<HistoryItem>>,
    }

    pub struct HistoryItem {
        /// An item whose id the agent instance already has is not recorded again.
        pub history_item_id: String,
        /// From 1.
        pub loop_iteration: i32,
        /// `USER`, `ASSISTANT`, `TOOL_RESULT` or `CONFIGURATION`.
        pub role: String,
        pub content: Vec<ContentBlock>,
        pub produced_at: Time,
        pub tool_calls: Option<Vec<ToolCall>>,
        pub metrics: Option<CallMetrics>,
        /// This and the following fields are for `CONFIGURATION` items. An absent one keeps its value.
        pub model: Option<String>,
        pub provider: Option<String>,
        pub system_prompt: Option<Vec<ContentBlock>>,
        pub tools: Option<Vec<Tool>>,
        pub limits: Option<AgentLimits>,
    }

    #[derive(serde::Serialize)]
    pub struct ContentBlock {
        /// `TEXT`, `DOCUMENT` or `OBJECT`; it selects one of the other fields.
        pub content_type: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub text: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        pub document_reference: Option<Object>,
        #[serde(skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<Value>")]
        pub object: Option<Box<RawValue>>,
    }

    #[derive(serde::Serialize)]
    pub struct ToolCall {
        pub tool_call_id: String,
        pub tool_name: String,
        pub element_id: Option<String>,
        #[schemars(with = "Option<Object>")]
        pub arguments: Option<Box<RawValue>>,
    }

    #[derive(serde::Serialize)]
    pub struct Tool {
        pub name: String,
        pub description: Option<String>,
        pub element_id: Option<String>,
    }

    pub struct CallMetrics {
        pub input_tokens: Option<i64>,
        pub output_tokens: Option<i64>,
        pub reasoning_token_count: Option<i64>,
        pub cache_creation_token_count: Option<i64>,
        pub cache_read_token_count: Option<i64>,
        pub duration_ms: Option<i64>,
    }

    /// -1 means no limit. Skep records them; the worker enforces them.
    #[derive(Default)]
    pub struct AgentLimits {
        pub max_model_calls: Option<i32>,
        pub max_tool_calls: Option<i32>,
        pub max_tokens: Option<i64>,
    }
}

responses! {
    pub struct CreatedAgentInstance {
        pub agent_instance_key: Key,
        pub created_history: Vec<CreatedHistoryItem>,
    }

    pub struct UpdatedAgentInstance {
        pub created_history: Vec<CreatedHistoryItem>,
    }

    pub struct CreatedHistoryItem {
        pub history_item_id: String,
        /// Of a duplicate: the key of the original.
        pub history_item_key: Key,
        pub is_duplicate: bool,
    }
}
