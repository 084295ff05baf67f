//! Amazon Bedrock's Converse API.

use serde_json::{Value, json};

use super::{alternating, present, structured, tokens, tool_call};
use crate::outbound::agent::conversation::Message;
use crate::outbound::agent::provider::prompt::{Part, Prompt};
use crate::outbound::agent::provider::reply::{Decoded, Finish, Usage};
use crate::outbound::agent::settings::Format;

pub(super) fn encode(prompt: &Prompt<'_>) -> Value {
    let (parameters, mut documents) = (&prompt.provider.parameters, 0);
    let mut messages = alternating(prompt, |message, parts| blocks(message, parts, &mut documents));
    for content in messages.iter_mut().filter_map(|it| it["content"].as_array_mut()) {
        // Bedrock sends blank text beside reasoning, and rejects it in a request.
        content.retain(|it| it["text"].as_str().is_none_or(|text| !text.trim().is_empty()));
        if prompt.tools.is_empty() {
            content.iter_mut().for_each(describe_tool_use);
        }
    }
    if let Some(content) = messages.last_mut().and_then(|it| it["content"].as_array_mut())
        && parameters.caches_prompt
    {
        content.push(json!({"cachePoint": {"type": "default"}}));
    }
    let tools = prompt.tools.iter().map(|it| {
        let description = Some(&it.description).filter(|it| !it.is_empty());
        let tool = json!({"name": it.name, "description": description, "inputSchema": {"json": it.input_schema}});
        json!({"toolSpec": present(tool)})
    });
    let output = match prompt.format {
        Format::Json { name, schema: schema @ Value::Object(_) } => {
            let schema = json!({"name": name, "schema": structured::fitted(schema).to_string()});
            Some(
                json!({"textFormat": {"type": "json_schema", "structure": {"jsonSchema": schema}}}),
            )
        }
        _ => None,
    };
    let inference = present(json!({
        "maxTokens": parameters.max_tokens, "temperature": parameters.temperature, "topP": parameters.top_p,
    }));
    present(json!({
        "system": prompt.system.map(|it| [json!({"text": it})]), "messages": messages, "inferenceConfig": inference,
        "toolConfig": (!prompt.tools.is_empty()).then(|| json!({"tools": tools.collect::<Value>()})),
        "outputConfig": output,
    }))
}

/// Turns a tool call or its result into text. Bedrock rejects both in a request that offers no tools.
fn describe_tool_use(block: &mut Value) {
    let text = if let Some(call) = block.get("toolUse") {
        format!("Tool call {} to {} with {}", call["toolUseId"], call["name"], call["input"])
    } else if let Some(result) = block.get("toolResult") {
        let content = result["content"][0]["text"].as_str().unwrap_or_default();
        format!("Result of tool call {}: {content}", result["toolUseId"])
    } else {
        return;
    };
    *block = json!({"text": text});
}

/// `documents` counts those of the request, whose names have to be distinct and plain.
fn blocks(message: &Message, parts: &[Part], documents: &mut usize) -> Vec<Value> {
    // Only some models accept the status of a result.
    let results = message.results.iter();
    let results = results.map(
        |it| json!({"toolResult": {"toolUseId": it.id, "content": [{"text": it.labelled_text()}]}}),
    );
    let parts = parts.iter().filter_map(|part| match part {
        Part::Text(text) => (!text.trim().is_empty()).then(|| json!({"text": text})),
        Part::Image { media_type, base64 } => {
            let format = media_type.trim_start_matches("image/");
            Some(json!({"image": {"format": format, "source": {"bytes": base64}}}))
        }
        Part::Pdf { base64, .. } => {
            *documents += 1;
            let name = format!("document {documents}");
            Some(json!({"document": {"format": "pdf", "name": name, "source": {"bytes": base64}}}))
        }
    });
    let calls = message.tool_calls.iter();
    let calls = calls
        .map(|it| json!({"toolUse": {"toolUseId": it.id, "name": it.name, "input": it.arguments}}));
    results.chain(parts).chain(calls).collect()
}

pub(super) fn decode(body: &Value) -> Option<Decoded> {
    let (content, usage) = (&body["output"]["message"]["content"], &body["usage"]);
    let members = |name: &'static str| {
        content.as_array().into_iter().flatten().filter_map(move |it| it.get(name))
    };
    let (written, read) =
        (tokens(&usage["cacheWriteInputTokens"]), tokens(&usage["cacheReadInputTokens"]));
    let texts = members("text").filter_map(Value::as_str).map(str::to_owned);
    Some(Decoded {
        text: texts.reduce(|all, next| all + &next).or(content.is_array().then(String::new)),
        calls: members("toolUse")
            .map(|it| tool_call(&it["toolUseId"], &it["name"], &it["input"]))
            .collect::<Option<_>>()?,
        finish: match body["stopReason"].as_str()? {
            "end_turn" | "tool_use" | "stop_sequence" => Finish::Stop,
            "max_tokens" => Finish::Length,
            "content_filtered" => Finish::ContentFilter,
            "guardrail_intervened" => Finish::Guardrail,
            "model_context_window_exceeded" => Finish::ContextWindowExceeded,
            other => Finish::Other(other.to_owned()),
        },
        usage: Usage {
            input_tokens: tokens(&usage["inputTokens"])
                .map(|it| it + written.unwrap_or(0) + read.unwrap_or(0)),
            output_tokens: tokens(&usage["outputTokens"]),
            reasoning_token_count: None,
            cache_creation_token_count: written,
            cache_read_token_count: read,
        },
        native: members("reasoningContent").next().map(|_| content.clone()),
    })
}
