//! The wire formats of model APIs, and the helpers that they share.

mod anthropic;
mod completions;
mod converse;
pub(super) mod numbers;
mod responses;
mod structured;

use serde_json::{Value, json};

use super::prompt::{Part, Prompt};
use super::reply::Decoded;
use crate::data::media;
use crate::outbound::agent::conversation::{Message, Role, ToolCall};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wire {
    Completions,
    Responses,
    Anthropic,
    Converse,
}

impl Wire {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Completions => "openai-completions",
            Self::Responses => "openai-responses",
            Self::Anthropic => "anthropic-messages",
            Self::Converse => "bedrock-converse",
        }
    }

    pub(super) fn encode(self, prompt: &Prompt<'_>) -> Value {
        match self {
            Self::Completions => completions::encode(prompt),
            Self::Responses => responses::encode(prompt),
            Self::Anthropic => anthropic::encode(prompt),
            Self::Converse => converse::encode(prompt),
        }
    }

    /// `None` if the body has no message in this format.
    pub(super) fn decode(self, body: &Value) -> Option<Decoded> {
        match self {
            Self::Completions => completions::decode(body),
            Self::Responses => responses::decode(body),
            Self::Anthropic => anthropic::decode(body),
            Self::Converse => converse::decode(body),
        }
    }
}

/// A call in a response. Arguments that are not valid JSON stay text, which is rejected later.
fn tool_call(id: &Value, name: &Value, arguments: &Value) -> Option<ToolCall> {
    let arguments = match arguments {
        Value::Null => json!({}),
        Value::String(text) if text.trim().is_empty() => json!({}),
        Value::String(text) => {
            serde_json::from_str(&media::well_formed(text)).unwrap_or(arguments.clone())
        }
        other => other.clone(),
    };
    let id = id.as_str().unwrap_or_default().to_owned();
    Some(ToolCall { id, name: name.as_str()?.to_owned(), arguments })
}

/// A count of tokens, small enough to add up.
fn tokens(count: &Value) -> Option<u64> {
    count.as_u64().filter(|it| u32::try_from(*it).is_ok())
}

/// The text of the blocks of a type; `None` if there is no such block.
fn joined<'a>(blocks: impl IntoIterator<Item = &'a Value>, kind: &str) -> Option<String> {
    let texts =
        blocks.into_iter().filter(|it| it["type"] == kind).filter_map(|it| it["text"].as_str());
    texts.map(str::to_owned).reduce(|all, next| all + &next)
}

/// The messages of a wire format whose roles have to alternate, and in which none may be empty.
fn alternating(
    prompt: &Prompt<'_>,
    mut blocks_of: impl FnMut(&Message, &[Part]) -> Vec<Value>,
) -> Vec<Value> {
    let mut turns: Vec<(&str, Vec<Value>)> = Vec::new();
    for (message, parts) in &prompt.messages {
        let role = if message.role == Role::Assistant { "assistant" } else { "user" };
        let native = prompt.native(message).and_then(Value::as_array).cloned();
        let blocks = native.unwrap_or_else(|| blocks_of(message, parts));
        match turns.last_mut() {
            _ if blocks.is_empty() => {}
            Some((last, content)) if *last == role => content.extend(blocks),
            _ => turns.push((role, blocks)),
        }
    }
    turns.into_iter().map(|(role, content)| json!({"role": role, "content": content})).collect()
}

/// The content of an OpenAI message. Text alone is a string, because some compatible servers accept nothing else.
fn content_of(parts: &[Part], block: fn(&Part) -> Value) -> Value {
    let texts =
        parts.iter().map(|it| if let Part::Text(text) = it { Some(text.as_str()) } else { None });
    match texts.collect::<Option<Vec<_>>>() {
        Some(texts) => texts.join("\n\n").into(),
        None => parts.iter().map(block).collect(),
    }
}

/// An object without its null and empty-list members, which providers reject.
fn present(mut object: Value) -> Value {
    if let Some(members) = object.as_object_mut() {
        members.retain(|_, it| !it.is_null() && it.as_array().is_none_or(|it| !it.is_empty()));
    }
    object
}
