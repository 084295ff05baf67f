//! OpenAI's Chat Completions API, which most compatible servers have.

use serde_json::{Value, json};

use super::{content_of, joined, present, tokens, tool_call};
use crate::outbound::agent::conversation::{Message, Role};
use crate::outbound::agent::provider::prompt::{Part, Prompt};
use crate::outbound::agent::provider::reply::{Decoded, Finish, Usage};
use crate::outbound::agent::settings::Format;

/// Members in which compatible servers put reasoning.
const REASONING: [&str; 2] = ["reasoning_content", "reasoning_details"];

pub(super) fn encode(prompt: &Prompt<'_>) -> Value {
    let mut messages =
        Vec::from_iter(prompt.system.map(|it| json!({"role": "system", "content": it})));
    for (message, parts) in &prompt.messages {
        if message.role == Role::Assistant {
            messages.push(prompt.native(message).cloned().unwrap_or_else(|| assistant(message)));
            continue;
        }
        messages.extend(message.results.iter().map(
            |it| json!({"role": "tool", "tool_call_id": it.id, "content": it.labelled_text()}),
        ));
        if !parts.is_empty() {
            messages.push(json!({"role": "user", "content": content_of(parts, block)}));
        }
    }
    let tools = prompt.tools.iter().map(|it| {
        let function =
            json!({"name": it.name, "description": it.description, "parameters": it.input_schema});
        json!({"type": "function", "function": function})
    });
    let format = match prompt.format {
        Format::Text { .. } => Value::Null,
        Format::Json { schema: Value::Null, .. } => json!({"type": "json_object"}),
        Format::Json { name, schema } => {
            json!({"type": "json_schema", "json_schema": {"name": name, "schema": schema}})
        }
    };
    let parameters = &prompt.provider.parameters;
    present(json!({
        "model": prompt.provider.model, "messages": messages, "tools": tools.collect::<Value>(),
        "response_format": format, "max_tokens": parameters.max_tokens,
        "max_completion_tokens": parameters.max_completion_tokens, "temperature": parameters.temperature,
        "top_p": parameters.top_p, "reasoning_effort": parameters.effort,
    }))
}

fn assistant(message: &Message) -> Value {
    let calls = message.tool_calls.iter().map(|it| {
        let function = json!({"name": it.name, "arguments": it.arguments.to_string()});
        json!({"id": it.id, "type": "function", "function": function})
    });
    let text = Some(message.text()).filter(|it| !it.is_empty() || message.tool_calls.is_empty());
    present(json!({"role": "assistant", "content": text, "tool_calls": calls.collect::<Value>()}))
}

fn block(part: &Part) -> Value {
    match part {
        Part::Text(text) => json!({"type": "text", "text": text}),
        Part::Image { media_type, base64 } => {
            json!({"type": "image_url", "image_url": {"url": format!("data:{media_type};base64,{base64}")}})
        }
        Part::Pdf { name, base64 } => {
            let data = format!("data:application/pdf;base64,{base64}");
            json!({"type": "file", "file": {"filename": name, "file_data": data}})
        }
    }
}

pub(super) fn decode(body: &Value) -> Option<Decoded> {
    let (choice, usage) = (&body["choices"][0], &body["usage"]);
    let message = choice.get("message").filter(|it| it.is_object())?;
    let calls = match &message["tool_calls"] {
        Value::Null => &[][..],
        other => other.as_array()?,
    };
    let has_reasoning = REASONING.iter().any(|it| !message[*it].is_null())
        || calls.iter().any(|it| !it["extra_content"].is_null());
    Some(Decoded {
        text: match &message["content"] {
            Value::Array(blocks) => joined(blocks, "text"),
            other => other.as_str().map(str::to_owned),
        },
        calls: calls
            .iter()
            .map(|it| tool_call(&it["id"], &it["function"]["name"], &it["function"]["arguments"]))
            .collect::<Option<_>>()?,
        finish: match choice["finish_reason"].as_str().map(str::to_lowercase).as_deref() {
            _ if message["refusal"].as_str().is_some_and(|it| !it.is_empty()) => {
                Finish::ContentFilter
            }
            Some("content_filter") => Finish::ContentFilter,
            Some("length" | "max_tokens" | "model_length") => Finish::Length,
            // Compatible servers have their own words for it, or none.
            None
            | Some(
                "" | "stop" | "tool_calls" | "tool_use" | "function_call" | "stop_sequence"
                | "end_turn" | "eos" | "eos_token",
            ) => Finish::Stop,
            Some(other) => Finish::Other(other.to_owned()),
        },
        usage: Usage {
            input_tokens: tokens(&usage["prompt_tokens"]),
            output_tokens: tokens(&usage["completion_tokens"]),
            reasoning_token_count: tokens(&usage["completion_tokens_details"]["reasoning_tokens"]),
            cache_read_token_count: tokens(&usage["prompt_tokens_details"]["cached_tokens"]),
            cache_creation_token_count: None,
        },
        native: has_reasoning.then(|| present(message.clone())),
    })
}
