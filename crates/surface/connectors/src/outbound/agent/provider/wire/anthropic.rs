//! Anthropic's Messages API.

use serde_json::{Value, json};

use super::{alternating, joined, present, structured, tokens, tool_call};
use crate::limits::OUTPUT_TOKENS_DEFAULT;
use crate::outbound::agent::conversation::Message;
use crate::outbound::agent::provider::prompt::{Part, Prompt};
use crate::outbound::agent::provider::reply::{Decoded, Finish, Usage};
use crate::outbound::agent::settings::Format;

pub(super) fn encode(prompt: &Prompt<'_>) -> Value {
    let messages = alternating(prompt, blocks);
    let tools = prompt.tools.iter().map(|it| {
        json!({"name": it.name, "description": it.description, "input_schema": it.input_schema})
    });
    let format = match prompt.format {
        Format::Json { schema: schema @ Value::Object(_), .. } => {
            Some(json!({"type": "json_schema", "schema": structured::fitted(schema)}))
        }
        _ => None,
    };
    let parameters = &prompt.provider.parameters;
    let (budget, display) = (parameters.thinking_budget, &parameters.thinking_display);
    let thinking = parameters
        .thinking
        .as_ref()
        .map(|it| present(json!({"type": it, "budget_tokens": budget, "display": display})));
    let output = (format.is_some() || parameters.effort.is_some())
        .then(|| present(json!({"format": format, "effort": parameters.effort})));
    let max_tokens = parameters.max_tokens.or(parameters.max_completion_tokens);
    present(json!({
        "model": prompt.provider.model, "system": prompt.system, "messages": messages,
        "tools": tools.collect::<Value>(), "thinking": thinking, "output_config": output,
        "max_tokens": max_tokens.unwrap_or(OUTPUT_TOKENS_DEFAULT + budget.unwrap_or(0)),
        "temperature": parameters.temperature, "top_p": parameters.top_p, "top_k": parameters.top_k,
        "cache_control": parameters.caches_prompt.then(|| json!({"type": "ephemeral"})),
    }))
}

fn blocks(message: &Message, parts: &[Part]) -> Vec<Value> {
    let results = message.results.iter().map(|it| {
        json!({"type": "tool_result", "tool_use_id": it.id, "content": it.text(), "is_error": it.is_error})
    });
    let source = |media_type: &str, data: &str| json!({"type": "base64", "media_type": media_type, "data": data});
    let parts = parts.iter().filter_map(|part| match part {
        Part::Text(text) => {
            (!text.trim().is_empty()).then(|| json!({"type": "text", "text": text}))
        }
        Part::Image { media_type, base64 } => {
            Some(json!({"type": "image", "source": source(media_type, base64)}))
        }
        Part::Pdf { base64, .. } => {
            Some(json!({"type": "document", "source": source("application/pdf", base64)}))
        }
    });
    let calls = message.tool_calls.iter();
    let calls = calls
        .map(|it| json!({"type": "tool_use", "id": it.id, "name": it.name, "input": it.arguments}));
    results.chain(parts).chain(calls).collect()
}

pub(super) fn decode(body: &Value) -> Option<Decoded> {
    let (blocks, usage) = (body["content"].as_array()?, &body["usage"]);
    let has_reasoning =
        blocks.iter().any(|it| it["type"] == "thinking" || it["type"] == "redacted_thinking");
    let (created, read) =
        (tokens(&usage["cache_creation_input_tokens"]), tokens(&usage["cache_read_input_tokens"]));
    let calls = blocks.iter().filter(|it| it["type"] == "tool_use");
    Some(Decoded {
        text: joined(blocks, "text").or((body["stop_reason"] == "end_turn").then(String::new)),
        calls: calls
            .map(|it| tool_call(&it["id"], &it["name"], &it["input"]))
            .collect::<Option<_>>()?,
        finish: match body["stop_reason"].as_str() {
            Some("max_tokens" | "pause_turn") => Finish::Length,
            Some("refusal") => Finish::ContentFilter,
            Some("model_context_window_exceeded") => Finish::ContextWindowExceeded,
            None | Some("end_turn" | "tool_use" | "stop_sequence") => Finish::Stop,
            Some(other) => Finish::Other(other.to_owned()),
        },
        usage: Usage {
            input_tokens: tokens(&usage["input_tokens"])
                .map(|it| it + created.unwrap_or(0) + read.unwrap_or(0)),
            output_tokens: tokens(&usage["output_tokens"]),
            reasoning_token_count: None,
            cache_creation_token_count: created,
            cache_read_token_count: read,
        },
        native: has_reasoning.then(|| body["content"].clone()),
    })
}
