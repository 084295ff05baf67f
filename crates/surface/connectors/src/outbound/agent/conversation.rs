//! The messages of a conversation, independent of the provider. Variables store them, so their form is released.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cluster::documents::DOCUMENT_KEY;
use crate::data::media;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Role {
    /// Only in a conversation that was written elsewhere. The input has the system prompt.
    System,
    #[default]
    User,
    Assistant,
    ToolCallResult,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub(super) enum Block {
    Text { text: String },
    Document { document: Value },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct ToolCall {
    pub(super) id: String,
    pub(super) name: String,
    /// An object, once the reply is accepted.
    #[serde(default)]
    pub(super) arguments: Value,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ToolResult {
    pub(super) id: String,
    pub(super) name: String,
    #[serde(default)]
    pub(super) content: Value,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_error: bool,
}

/// An assistant's message as its provider sent it. Reasoning models need that back with the results of their calls.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Native {
    pub(super) format: String,
    pub(super) value: Value,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Message {
    pub(super) role: Role,
    /// With `results`, the documents in them.
    #[serde(default)]
    pub(super) content: Vec<Block>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) tool_calls: Vec<ToolCall>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) results: Vec<ToolResult>,
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub(super) metadata: Value,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) native: Option<Native>,
}

/// How a document is passed to a model.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Medium {
    Text,
    Image,
    Pdf,
}

impl Medium {
    pub(super) fn of(media_type: &str) -> Option<Self> {
        let essence = media_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        match essence.split_once('/')? {
            ("text", _) | ("application", "json" | "xml" | "yaml") => Some(Self::Text),
            ("application", "pdf") => Some(Self::Pdf),
            ("image", "jpeg" | "jpg" | "png" | "gif" | "webp") => Some(Self::Image),
            _ => None,
        }
    }
}

impl Message {
    pub(super) fn new(role: Role, content: Vec<Block>) -> Self {
        Self { role, content, ..Self::default() }
    }

    pub(super) fn of_results(results: Vec<ToolResult>) -> Self {
        let documents = results.iter().flat_map(|it| documents_in(&it.content)).collect();
        Self { results, ..Self::new(Role::ToolCallResult, documents) }
    }

    /// The result of an event sub-process, as a message of the user.
    pub(super) fn of_event(payload: &Value) -> Self {
        let text = text_of(payload).unwrap_or("An event occurred. It has no details.".to_owned());
        let content = [Block::Text { text }].into_iter().chain(documents_in(payload)).collect();
        Self { metadata: json!({"isEvent": true}), ..Self::new(Role::User, content) }
    }

    pub(super) fn text(&self) -> String {
        let texts = self.content.iter().filter_map(|it| match it {
            Block::Text { text } => Some(text.as_str()),
            Block::Document { .. } => None,
        });
        texts.collect()
    }
}

impl ToolResult {
    /// The result of a call. That of an MCP tool is reduced to its text, if it has nothing else.
    pub(super) fn new(call: &ToolCall, mut content: Value) -> Self {
        let mut is_error = false;
        if let Some(blocks) =
            content["content"].as_array().filter(|_| call.name.starts_with("MCP_"))
        {
            is_error = content["isError"] == true;
            let texts: Option<Vec<_>> = blocks.iter().map(|it| it["text"].as_str()).collect();
            if let Some(texts) = texts.filter(|it| !it.is_empty()) {
                content = texts.join("\n").into();
            }
        }
        Self { id: call.id.clone(), name: call.name.clone(), content, is_error }
    }

    pub(super) fn cancelled(call: &ToolCall) -> Self {
        let content = "The tool call was cancelled before it ended.".into();
        Self { is_error: true, ..Self::new(call, content) }
    }

    /// The result of a call that was not run, for the model to correct.
    pub(super) fn rejected(call: &ToolCall, cause: &str) -> Self {
        Self { is_error: true, ..Self::new(call, format!("The call was not run: {cause}").into()) }
    }

    /// Providers reject an empty result.
    pub(super) fn text(&self) -> String {
        text_of(&self.content).unwrap_or("The tool succeeded, and has no result.".to_owned())
    }

    /// For a wire format that has no flag for errors.
    pub(super) fn labelled_text(&self) -> String {
        if self.is_error { format!("Error: {}", self.text()) } else { self.text() }
    }
}

/// A context or a list is passed as JSON.
pub(super) fn text_of(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| media::plain(value)).filter(|it| !it.trim().is_empty())
}

/// The stored documents in a result that a model can read. An external one is not downloaded, because a model or an MCP
/// server may have chosen its URL.
fn documents_in(result: &Value) -> Vec<Block> {
    match result {
        _ if result[DOCUMENT_KEY] == "camunda" => {
            let medium = result["metadata"]["contentType"].as_str().and_then(Medium::of);
            Vec::from_iter(medium.map(|_| Block::Document { document: result.clone() }))
        }
        Value::Array(items) => items.iter().flat_map(documents_in).collect(),
        Value::Object(entries) => entries.values().flat_map(documents_in).collect(),
        _ => Vec::new(),
    }
}

/// The last `size` messages. It starts with the user's, and never separates results from their calls. It exceeds `size`
/// only to hold the prompt and the messages that the model has not seen yet.
pub(super) fn window(messages: &[Message], size: usize) -> Vec<&Message> {
    let all: Vec<_> = messages.iter().filter(|it| it.role != Role::System).collect();
    let required = match all.iter().rposition(|it| it.role == Role::Assistant) {
        Some(last) => last + usize::from(all[last].tool_calls.is_empty()),
        None => 0,
    };
    let role_at = |index: usize| all.get(index).map(|it| it.role);
    let is_prompt = |it: &Message| it.role == Role::User && it.metadata["isEvent"] != true;
    let starts_with_prompt = |index: usize| all.get(index).is_some_and(|it| is_prompt(it));
    let mut start = all.len().saturating_sub(size).min(required);
    if start > 0 && !starts_with_prompt(start) {
        start = required.min(start + 1);
        while start < required && role_at(start) == Some(Role::ToolCallResult) {
            start += 1;
        }
    }
    let prompt =
        all[..start].iter().rfind(|it| is_prompt(it)).filter(|_| !starts_with_prompt(start));
    prompt.into_iter().chain(&all[start..]).copied().collect()
}
