//! The model call: its request, its failures, and its reply.

mod anthropic;
mod aws;
mod completions;
mod converse;
mod numbers;
mod responses;
mod settings;
mod structured;

use std::collections::BTreeSet;
use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use http::StatusCode;
use serde::Serialize;
use serde_json::{Value, json};
use skep_http::Response;
use tokio::time::Instant;

pub(super) use self::settings::{INPUTS, Provider, check, is_leftover};
use super::Turn;
use super::conversation::{self, Block, Medium, Message, Native, Role, ToolCall};
use super::settings::Format;
use super::tools::Tool;
use crate::documents::File;
use crate::egress::Connection;
use crate::failure::Failure;
use crate::limits::TOOL_CALLS_MAX;
use crate::outbound::Call;
use crate::outbound::rest::Authenticator;
use crate::outbound::upstream::{self, quote};
use crate::secrets::Mask;
use crate::{feel, media, packed};

pub(super) const FAILED_MODEL_CALL: &str = "FAILED_MODEL_CALL";
const CONTEXT_WINDOW_EXCEEDED: &str = "MODEL_CONTEXT_WINDOW_EXCEEDED";
const WINDOW_ADVICE: &str =
    "lower the input 'data.memory.contextWindowSize', or let tools return less";

/// A wire format.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wire {
    Completions,
    Responses,
    Anthropic,
    Converse,
}

impl Wire {
    fn name(self) -> &'static str {
        match self {
            Self::Completions => "openai-completions",
            Self::Responses => "openai-responses",
            Self::Anthropic => "anthropic-messages",
            Self::Converse => "bedrock-converse",
        }
    }
}

/// A block of a message, with its document loaded.
enum Part {
    Text(String),
    Image { media_type: String, base64: String },
    Pdf { name: String, base64: String },
}

/// What a wire format encodes.
struct Prompt<'a> {
    provider: &'a Provider,
    system: Option<&'a str>,
    messages: Vec<(&'a Message, Vec<Part>)>,
    tools: &'a [Tool],
    format: &'a Format,
}

impl Prompt<'_> {
    /// The message as the provider sent it, unless the wire format has changed since.
    fn native<'m>(&self, message: &'m Message) -> Option<&'m Value> {
        let native = message.native.as_ref();
        native.filter(|it| it.format == self.provider.wire.name()).map(|it| &it.value)
    }
}

/// What a wire format decodes.
struct Decoded {
    /// `None` if the message has no text, not even an empty one.
    text: Option<String>,
    calls: Vec<ToolCall>,
    finish: Finish,
    usage: Usage,
    /// Set if the message has reasoning.
    native: Option<Value>,
}

impl Decoded {
    /// Rejects a response that repeats a credential. Reasoning is not part of the result, so it is only dropped.
    fn without(mut self, secrets: &Mask) -> Result<Self, Failure> {
        secrets.reject_credential(
            "the model's response",
            &json!([self.text, self.calls, self.finish]),
        )?;
        self.native.take_if(|it| secrets.has_credential(it));
        Ok(self)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub(super) enum Finish {
    Stop,
    ToolExecution,
    Length,
    ContentFilter,
    ContextWindowExceeded,
    /// An error, or an unknown reason. The response may be broken off.
    Other(String),
}

/// In the form of the agent instance API. The input includes cached tokens.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Usage {
    pub(super) input_tokens: Option<u64>,
    pub(super) output_tokens: Option<u64>,
    reasoning_token_count: Option<u64>,
    cache_creation_token_count: Option<u64>,
    cache_read_token_count: Option<u64>,
}

pub(super) struct Reply {
    pub(super) message: Message,
    pub(super) finish: Finish,
    pub(super) usage: Usage,
    pub(super) duration: Duration,
}

impl Reply {
    /// `stem` makes ids for calls that have none of their own, because results are matched by id.
    fn new(decoded: Decoded, wire: Wire, stem: &str, duration: Duration) -> Self {
        let Decoded { text, mut calls, mut finish, usage, mut native } = decoded;
        let mut ids = BTreeSet::new();
        for (index, call) in calls.iter_mut().enumerate() {
            if call.id.is_empty() || !ids.insert(call.id.clone()) {
                (call.id, native) = (format!("call_{stem}_{index}"), None);
            }
        }
        if finish == Finish::Stop && !calls.is_empty() {
            finish = Finish::ToolExecution;
        }
        let (input, output) = (usage.input_tokens.unwrap_or(0), usage.output_tokens.unwrap_or(0));
        let tokens = json!({"inputTokenCount": input, "outputTokenCount": output, "totalTokenCount": input + output});
        let content =
            Vec::from_iter(text.filter(|it| !it.is_empty()).map(|text| Block::Text { text }));
        let native = native.filter(|_| !calls.is_empty());
        let message = Message {
            tool_calls: calls,
            metadata: json!({"framework": {"tokenUsage": tokens, "finishReason": finish}}),
            native: native.map(|value| Native { format: wire.name().to_owned(), value }),
            ..Message::new(Role::Assistant, content)
        };
        Self { message, finish, usage, duration }
    }

    /// Rejects a reply that is filtered, or too incomplete to use.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let calls = self.message.tool_calls.len();
        let is_blank = self.message.text().trim().is_empty();
        Err(match &self.finish {
            Finish::Other(reason) => Failure::retryable(
                FAILED_MODEL_CALL,
                format!(
                    "the model's response has ended with the reason '{}', so it may be incomplete",
                    quote(reason, &Mask::default())
                ),
            ),
            Finish::ContentFilter => Failure::permanent(
                "MODEL_RESPONSE_CONTENT_FILTERED",
                "the model or its provider refused to respond; change the prompt",
            ),
            Finish::ContextWindowExceeded => Failure::permanent(
                CONTEXT_WINDOW_EXCEEDED,
                format!("the conversation exceeds the model's context window; {WINDOW_ADVICE}"),
            ),
            Finish::Length if calls > 0 || is_blank => Failure::retryable(
                FAILED_MODEL_CALL,
                "the model reached its limit of output tokens before it had a response; raise the limit",
            ),
            _ if calls == 0 && is_blank => Failure::retryable(
                FAILED_MODEL_CALL,
                "the model's response is empty; if this repeats, ask for a final answer in the prompt",
            ),
            _ if calls > TOOL_CALLS_MAX => Failure::retryable(
                FAILED_MODEL_CALL,
                format!(
                    "the model made {calls} tool calls at once, and the limit is {TOOL_CALLS_MAX}"
                ),
            ),
            _ => return Ok(()),
        })
    }
}

/// Calls the model once, with the context window of the conversation. The metrics of the turn include this call.
pub(super) async fn complete(
    call: &mut Call<'_>,
    authenticator: &Authenticator,
    turn: &Turn,
) -> Result<Reply, Failure> {
    let Turn { settings, provider, tools, messages, .. } = turn;
    let mut prompt = Prompt {
        provider,
        system: settings.system_prompt.as_deref(),
        messages: Vec::new(),
        tools: &tools.offered,
        format: &settings.format,
    };
    for message in conversation::window(messages, settings.window) {
        let mut parts = Vec::new();
        for block in &message.content {
            match block {
                Block::Text { text } => parts.push(Part::Text(text.clone())),
                Block::Document { document } => {
                    parts.extend(parts_of(call.document(document).await?)?)
                }
            }
        }
        prompt.messages.push((message, parts));
    }
    let body = match provider.wire {
        Wire::Completions => completions::encode(&prompt),
        Wire::Responses => responses::encode(&prompt),
        Wire::Anthropic => anthropic::encode(&prompt),
        Wire::Converse => converse::encode(&prompt),
    };
    drop(prompt);
    // Sending adds credentials that are no secrets. A local server's API key is often a word, such as "none".
    let secrets = call.mask.clone();
    // An event may replace this job during the call, which is paid for all the same.
    let attempts = call.attempts.with_model_calls(turn.context.metrics.model_calls);
    attempts.store(&call.shared.api).await?;
    call.attempts = attempts;
    let start = Instant::now();
    let sent =
        tokio::time::timeout(provider.timeout, send(call, authenticator, provider, body)).await;
    let may_have_run = match &sent {
        Ok(Ok(response)) => response.status.is_success(),
        Ok(Err(failure)) => failure.is_interrupted,
        Err(_) => true,
    };
    if !may_have_run {
        // The provider has rejected the call, or has not got it.
        call.attempts.model_calls -= 1;
    }
    let response = sent.unwrap_or_else(|_| {
        let message = format!(
            "the model call timed out after {:?}; raise the input 'provider.{}.timeouts.timeout'",
            provider.timeout, provider.name
        );
        Err(Failure::retryable(FAILED_MODEL_CALL, message))
    })?;
    let decoded = decode(provider.wire, &response, &call.mask)?.without(&secrets)?;
    let stem = format!("{}_{}", call.job.job_key, call.attempts.model_calls);
    Ok(Reply::new(decoded, provider.wire, &stem, start.elapsed()))
}

/// A document, after its name, by which the model can match it with a reference.
fn parts_of(File { name, media_type, content }: File) -> Result<[Part; 2], String> {
    let (essence, parameters) = media_type.split_once(';').unwrap_or((&media_type, ""));
    let part = match Medium::of(essence) {
        Some(Medium::Text) => {
            let charset = parameters.split_once("charset=").unwrap_or_default().1;
            let text = media::decode(&content, charset.split(';').next().unwrap_or_default());
            Part::Text(if text.trim().is_empty() {
                "(empty)".to_owned()
            } else {
                text.into_owned()
            })
        }
        Some(Medium::Image) => Part::Image {
            media_type: essence.trim().to_ascii_lowercase().replace("/jpg", "/jpeg"),
            base64: BASE64_STANDARD.encode(&content),
        },
        Some(Medium::Pdf) => {
            Part::Pdf { name: name.clone(), base64: BASE64_STANDARD.encode(&content) }
        }
        None => {
            return Err(format!(
                "the document '{name}' is {essence}, and a model reads only text, PDF, JPEG, PNG, GIF and WebP; \
                 leave it out"
            ));
        }
    };
    Ok([Part::Text(format!("Document '{name}':")), part])
}

async fn send(
    call: &mut Call<'_>,
    authenticator: &Authenticator,
    provider: &Provider,
    body: Value,
) -> Result<Response, Failure> {
    let (mut request, mut rejected) = (provider.request(body, &mut call.mask)?, None);
    loop {
        let cached =
            authenticator.apply(call, &provider.oauth, &mut request, rejected.as_deref()).await?;
        let sent = call.shared.egress.send(request.clone(), Connection::WITHOUT_READ_TIMEOUT).await;
        let response = sent.map_err(|failure| match failure.is_permanent {
            true => failure,
            false => Failure {
                code: Some(FAILED_MODEL_CALL.to_owned()),
                message: format!("the model call failed: {}", failure.message),
                ..failure
            },
        })?;
        // A cached token may have been revoked.
        if response.status != StatusCode::UNAUTHORIZED || cached.is_none() || rejected.is_some() {
            return Ok(response);
        }
        rejected = cached;
    }
}

fn decode(wire: Wire, response: &Response, mask: &Mask) -> Result<Decoded, Failure> {
    let text = media::text(&response.headers, &response.body);
    let body: Value = serde_json::from_str(&media::well_formed(&text)).unwrap_or_default();
    let errors =
        [&body["error"]["message"], &body["error"], &body["choices"][0]["error"]["message"]];
    let bedrock = Some(&body["message"]).filter(|_| !response.status.is_success());
    let error = errors.into_iter().chain(bedrock).find_map(Value::as_str);
    // Some proxies send an error with status 200.
    if !response.status.is_success() || error.is_some() {
        return Err(rejection(response, &body, quote(error.unwrap_or(&text), mask), mask));
    }
    if let Some(number) = numbers::inexact_argument(&text, &body) {
        let message = format!(
            "the model called a tool with the number {}, which would lose precision; give that parameter the type \
             string",
            quote(number, mask)
        );
        return Err(Failure::retryable(FAILED_MODEL_CALL, message));
    }
    let decoded = match wire {
        Wire::Completions => completions::decode(&body),
        Wire::Responses => responses::decode(&body),
        Wire::Anthropic => anthropic::decode(&body),
        Wire::Converse => converse::decode(&body),
    };
    let is_usable =
        |it: &Decoded| it.text.is_some() || !it.calls.is_empty() || it.finish != Finish::Stop;
    decoded.filter(is_usable).ok_or_else(|| {
        let message = format!(
            "the model's response is malformed: it has no message in the format {}: {}",
            wire.name(),
            quote(&text, mask)
        );
        Failure::retryable(FAILED_MODEL_CALL, message)
    })
}

fn rejection(response: &Response, body: &Value, cause: String, mask: &Mask) -> Failure {
    let status = response.status;
    let message =
        format!("the model's endpoint responded with {}: {cause}", upstream::status_text(status));
    let exceeds_window = body["error"]["code"] == "context_length_exceeded"
        || body["error"]["type"] == "exceed_context_size_error"
        || ["prompt is too long", "Input is too long"].iter().any(|it| cause.contains(it));
    let failure = if exceeds_window {
        Failure::permanent(CONTEXT_WINDOW_EXCEEDED, format!("{message}; {WINDOW_ADVICE}"))
    } else {
        Failure::retryable(FAILED_MODEL_CALL, message)
    };
    let details = feel::context([
        ("status", feel::from_json(&status.as_u16().into())),
        ("body", packed::parse(&response.headers, &response.body, mask)),
    ]);
    let variables = Some(feel::context([("response", details)]));
    // OpenAI also responds with 429 to an account without credit.
    let is_throttled =
        upstream::is_throttled(response) && body["error"]["code"] != "insufficient_quota";
    Failure { variables, retry_after: upstream::backoff(response), is_throttled, ..failure }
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

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(content: Value, mask: &Mask) -> Result<Reply, Failure> {
        let decoded = anthropic::decode(&json!({"content": content, "stop_reason": "end_turn"}));
        Ok(Reply::new(decoded.unwrap().without(mask)?, Wire::Anthropic, "1", Duration::ZERO))
    }

    #[test]
    fn a_repeated_credential_is_rejected_and_reasoning_with_one_is_dropped() {
        let mut mask = Mask::default();
        ["s3cr3t-pin", "support"].iter().for_each(|it| mask.add(it));
        mask.note_identifiers(&json!({"login": {"username": "support", "password": "s3cr3t-pin"}}));
        let message = |thought: &str, text: &str| {
            let content = json!([
                {"type": "thinking", "thinking": thought}, {"type": "tool_use", "id": "a", "name": "echo", "input": {"said": [text]}},
            ]);
            reply(content, &mask).map(|it| it.message)
        };
        assert!(message("Hm", "It is s3cr3t-pin.").unwrap_err().is_permanent);
        assert!(message("s3cr3t-pin", "No").unwrap().native.is_none());
        let mut keyed = Mask::default();
        keyed.add("api-key-1");
        keyed.note_identifiers(&json!({"username": "api-key-1", "password": "X"}));
        assert!(keyed.has_credential(&json!("api-key-1")));
        let named = message("Hm", "unsupported").unwrap();
        assert!(
            named.native.is_some() && named.tool_calls[0].arguments["said"][0] == "unsupported"
        );
    }

    #[test]
    fn an_unknown_end_is_no_answer() {
        let chat = |reason: &str| json!({"choices": [{"message": {"content": "1"}, "finish_reason": reason}]});
        let content = json!([{"type": "text", "text": "1"}]);
        for (decoded, is_answer) in [
            (completions::decode(&chat("error")), false),
            (completions::decode(&chat("STOP")), true),
            (anthropic::decode(&json!({"content": content, "stop_reason": "new"})), false),
            (
                converse::decode(
                    &json!({"output": {"message": {"content": content}}, "stopReason": "malformed_tool_use"}),
                ),
                false,
            ),
        ] {
            let reply = Reply::new(decoded.unwrap(), Wire::Completions, "1", Duration::ZERO);
            assert_eq!(reply.check().is_ok(), is_answer, "{:?}", reply.finish);
        }
    }

    #[test]
    fn commentary_is_not_the_answer() {
        let said = |phase: &str| json!({"type": "message", "phase": phase, "content": [{"type": "output_text", "text": phase}]});
        let text = |output: Value| responses::decode(&json!({"output": output})).unwrap().text;
        assert_eq!(
            text(json!([said("commentary"), said("final_answer")])).unwrap(),
            "final_answer"
        );
        assert_eq!(text(json!([said("commentary")])), None);
    }

    #[test]
    fn an_empty_response_uses_a_retry() {
        for content in [json!([]), json!([{"type": "text", "text": " \n"}])] {
            let failure = reply(content, &Mask::default()).unwrap().check().unwrap_err();
            assert!(!failure.is_permanent && failure.message.contains("is empty"));
        }
        let call = json!([{"type": "tool_use", "id": "a", "name": "echo"}]);
        reply(call, &Mask::default()).unwrap().check().unwrap();
    }

    #[test]
    fn a_status_needs_no_reason_phrase() {
        let text = |code: u16| upstream::status_text(StatusCode::from_u16(code).unwrap());
        assert_eq!([429, 529].map(text), ["429 Too Many Requests", "529"]);
    }
}
