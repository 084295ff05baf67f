//! OpenAI's Responses API, without state on the server.

use serde_json::{Value, json};

use super::{content_of, joined, present, tokens, tool_call};
use crate::outbound::agent::conversation::Role;
use crate::outbound::agent::provider::prompt::{Part, Prompt};
use crate::outbound::agent::provider::reply::{Decoded, Finish, Usage};
use crate::outbound::agent::settings::Format;

pub(super) fn encode(prompt: &Prompt<'_>) -> Value {
    let mut items = Vec::new();
    for (message, parts) in &prompt.messages {
        if let Some(Value::Array(native)) = prompt.native(message) {
            items.extend(native.iter().cloned());
            continue;
        }
        items.extend(message.results.iter().map(|it| {
            json!({"type": "function_call_output", "call_id": it.id, "output": it.labelled_text()})
        }));
        if !parts.is_empty() {
            let role = if message.role == Role::Assistant { "assistant" } else { "user" };
            items.push(
                json!({"type": "message", "role": role, "content": content_of(parts, block)}),
            );
        }
        items.extend(message.tool_calls.iter().map(|it| {
            json!({"type": "function_call", "call_id": it.id, "name": it.name, "arguments": it.arguments.to_string()})
        }));
    }
    // Strict mode, the default, has no optional parameters.
    let tools = prompt.tools.iter().map(|it| {
        json!({
            "type": "function", "name": it.name, "description": it.description, "parameters": it.input_schema,
            "strict": false,
        })
    });
    let format = match prompt.format {
        Format::Text { .. } => None,
        Format::Json { schema: Value::Null, .. } => Some(json!({"type": "json_object"})),
        Format::Json { name, schema } => {
            Some(json!({"type": "json_schema", "name": name, "schema": schema, "strict": false}))
        }
    };
    let parameters = &prompt.provider.parameters;
    let effort = parameters.effort.as_ref();
    present(json!({
        "model": prompt.provider.model, "instructions": prompt.system, "input": items, "store": false,
        "tools": tools.collect::<Value>(), "text": format.map(|it| json!({"format": it})),
        "max_output_tokens": parameters.max_completion_tokens.or(parameters.max_tokens),
        "temperature": parameters.temperature, "top_p": parameters.top_p,
        "reasoning": effort.map(|it| json!({"effort": it})),
        "include": effort.map(|_| ["reasoning.encrypted_content"]),
    }))
}

fn block(part: &Part) -> Value {
    match part {
        Part::Text(text) => json!({"type": "input_text", "text": text}),
        Part::Image { media_type, base64 } => {
            let url = format!("data:{media_type};base64,{base64}");
            json!({"type": "input_image", "image_url": url, "detail": "auto"})
        }
        Part::Pdf { name, base64 } => {
            let data = format!("data:application/pdf;base64,{base64}");
            json!({"type": "input_file", "filename": name, "file_data": data})
        }
    }
}

pub(super) fn decode(body: &Value) -> Option<Decoded> {
    let (items, usage) = (body["output"].as_array()?, &body["usage"]);
    let of_type = |kind: &'static str| items.iter().filter(move |it| it["type"] == kind);
    // Commentary may accompany calls, but is no answer.
    let has_calls = of_type("function_call").next().is_some();
    let messages = || of_type("message").filter(move |it| has_calls || it["phase"] != "commentary");
    let blocks = || messages().filter_map(|it| it["content"].as_array()).flatten();
    let has_reasoning = of_type("reasoning").any(|it| it["encrypted_content"].is_string());
    Some(Decoded {
        text: joined(blocks(), "output_text"),
        calls: of_type("function_call")
            .map(|it| tool_call(&it["call_id"], &it["name"], &it["arguments"]))
            .collect::<Option<_>>()?,
        finish: match body["status"].as_str() {
            _ if blocks().any(|it| it["type"] == "refusal") => Finish::ContentFilter,
            _ if body["incomplete_details"]["reason"] == "content_filter" => Finish::ContentFilter,
            Some("incomplete") => Finish::Length,
            None | Some("completed") => Finish::Stop,
            Some(_) => return None,
        },
        usage: Usage {
            input_tokens: tokens(&usage["input_tokens"]),
            output_tokens: tokens(&usage["output_tokens"]),
            reasoning_token_count: tokens(&usage["output_tokens_details"]["reasoning_tokens"]),
            cache_read_token_count: tokens(&usage["input_tokens_details"]["cached_tokens"]),
            cache_creation_token_count: None,
        },
        native: has_reasoning.then(|| body["output"].clone()),
    })
}
