//! The agent's state between jobs, and how a prompt, tool results and events advance it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::conversation::{Message, ToolResult};
use super::memory::Conversation;
use super::provider::Reply;
use super::tools::{self, Activation, Tool, Tools};
use crate::failure::Failure;
use crate::outbound::connector::input::{Input, invalid};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(super) enum State {
    #[default]
    Ready,
    /// The gateways are listing their tools.
    ToolDiscovery,
}

/// The variable `agentContext`, or `agent.context`. It is process data, so it cannot add a tool that the model lacks.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Context {
    pub(super) state: State,
    pub(super) metrics: Metrics,
    /// The ids of the MCP gateways whose tools are discovered.
    pub(super) gateways: Vec<String>,
    /// The tools of these gateways.
    pub(super) tool_definitions: Vec<Tool>,
    pub(super) conversation: Option<Conversation>,
    pub(super) metadata: Metadata,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metrics {
    pub(super) model_calls: u64,
    tool_calls: u64,
    token_usage: TokenUsage,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct TokenUsage {
    input_token_count: u64,
    output_token_count: u64,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    /// The element instance that wrote this context.
    pub(super) element_instance_key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) agent_instance: Option<AgentInstance>,
}

/// Where the conversation is reported.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct AgentInstance {
    pub(super) key: String,
    pub(super) process_instance_key: String,
    pub(super) element_id: String,
    /// The digest of the configuration that was reported last.
    pub(super) configuration: String,
}

/// An item of `toolCallResults`. That of an event sub-process has no id.
pub(super) struct Collected {
    pub(super) id: Option<String>,
    pub(super) content: Value,
}

/// What a job brings.
pub(super) struct Inbox {
    pub(super) prompt: Option<Message>,
    pub(super) results: Vec<Collected>,
    pub(super) is_sub_process: bool,
    /// Another element instance wrote the context, or none.
    pub(super) is_new_instance: bool,
    pub(super) cancels_on_event: bool,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Progress {
    /// The ids of the calls without a result. Nothing has changed.
    Waiting(Vec<String>),
    Ready {
        cancels_running: bool,
    },
}

pub(super) fn results(variables: &Input, path: &str) -> Result<Vec<Collected>, String> {
    let collected = |item: &Value| Collected {
        id: item["id"].as_str().map(str::to_owned),
        content: item["content"].clone(),
    };
    match variables.get(path) {
        Value::Null => Ok(Vec::new()),
        Value::Array(items) => Ok(items.iter().map(collected).collect()),
        _ => Err(invalid(path, "a list of {id, name, content}")),
    }
}

impl Metrics {
    pub(super) fn add(&mut self, reply: &Reply) {
        let TokenUsage { input_token_count, output_token_count } = &mut self.token_usage;
        for (total, count) in [
            (&mut self.tool_calls, reply.message.tool_calls.len() as u64),
            (input_token_count, reply.usage.input_tokens.unwrap_or(0)),
            (output_token_count, reply.usage.output_tokens.unwrap_or(0)),
        ] {
            *total = total.saturating_add(count);
        }
    }
}

impl Context {
    pub(super) fn read(variables: &Input, path: &str) -> Result<Self, String> {
        match variables.get(path) {
            Value::Null => Ok(Self::default()),
            value => Self::deserialize(value).map_err(|error| {
                invalid(path, &format!("the context of an agent's result: {error}"))
            }),
        }
    }

    /// Adds what a job brings to the conversation, unless results are missing.
    pub(super) fn receive(
        &mut self,
        messages: &mut Vec<Message>,
        inbox: Inbox,
        tools: &Tools,
    ) -> Result<Progress, Failure> {
        if messages.is_empty()
            && !inbox.is_sub_process
            && inbox.results.iter().any(|it| it.id.is_some())
        {
            return Err(Failure::permanent(
                "TOOL_CALL_RESULTS_ON_EMPTY_CONTEXT",
                "the agent got tool results but no conversation; map its context to the input 'data.context'",
            ));
        }
        let is_discovering = self.state == State::ToolDiscovery;
        let calls = messages.last().map(|it| it.tool_calls.clone()).unwrap_or_default();
        let awaited: Vec<String> = if is_discovering {
            self.gateways.iter().map(|it| tools::discovery_id(it)).collect()
        } else {
            calls.iter().map(|it| it.id.clone()).collect()
        };
        let (mut answers, mut events) = (BTreeMap::new(), Vec::new());
        for Collected { id, content } in inbox.results {
            match id.filter(|it| awaited.contains(it)) {
                Some(id) => drop(answers.insert(id, content)),
                None if inbox.is_sub_process => events.push(Message::of_event(&content)),
                // The variable of a task still has the results of an earlier loop.
                None => {}
            }
        }
        let missing: Vec<_> =
            awaited.iter().filter(|it| !answers.contains_key(*it)).cloned().collect();
        // The tools of an earlier instance of the sub-process have ended with it.
        let is_entry = awaited.is_empty() || (inbox.is_sub_process && inbox.is_new_instance);
        let is_waiting = !is_entry && !missing.is_empty();
        if is_waiting && (is_discovering || events.is_empty() || !inbox.cancels_on_event) {
            return Ok(Progress::Waiting(missing));
        }
        if is_discovering {
            self.gateways.retain(|it| missing.is_empty() && tools.gateways.contains(it));
            for gateway in &self.gateways {
                let listing = &answers[&tools::discovery_id(gateway)];
                self.tool_definitions.extend(tools::discovered(gateway, listing)?);
            }
            self.state = State::Ready;
        } else if !calls.is_empty() {
            let results = calls.iter().map(|call| match answers.remove(&call.id) {
                Some(content) => ToolResult::new(call, content),
                None => ToolResult::cancelled(call),
            });
            messages.push(Message::of_results(results.collect()));
        }
        if is_entry {
            messages.push(inbox.prompt.ok_or_else(|| {
                Failure::permanent(
                    "NO_USER_MESSAGE_CONTENT",
                    "the inputs 'data.userPrompt.prompt' and 'data.userPrompt.documents' are empty; set one",
                )
            })?);
        }
        messages.extend(events);
        Ok(Progress::Ready { cancels_running: is_waiting })
    }

    /// The calls that list the tools of all gateways, if these are not the known ones, as after a migration.
    pub(super) fn discover(&mut self, tools: &Tools) -> Vec<Activation> {
        if self.gateways == tools.gateways {
            return Vec::new();
        }
        self.gateways.clone_from(&tools.gateways);
        self.tool_definitions.clear();
        if !self.gateways.is_empty() {
            self.state = State::ToolDiscovery;
        }
        self.gateways.iter().map(|it| Activation::of_discovery(it)).collect()
    }
}
