//! The reply of a model, independent of the wire format.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use serde_json::{Value, json};

use super::wire::Wire;
use crate::failure::Failure;
use crate::limits::TOOL_CALLS_MAX;
use crate::outbound::agent::conversation::{Block, Message, Native, Role, ToolCall};
use crate::outbound::http::upstream::quote;
use crate::secrets::Mask;

pub(super) const FAILED_MODEL_CALL: &str = "FAILED_MODEL_CALL";

pub(crate) fn failed_call(message: impl Into<String>) -> Failure {
    Failure::retryable(FAILED_MODEL_CALL, message)
}

pub(super) fn window_exceeded(cause: &str) -> Failure {
    let advice = "lower the input 'data.memory.contextWindowSize', or let tools return less";
    Failure::permanent("MODEL_CONTEXT_WINDOW_EXCEEDED", format!("{cause}; {advice}"))
}

/// The content of a response, as its wire format decodes it.
pub(super) struct Decoded {
    /// `None` if the message has no text, not even an empty one.
    pub(super) text: Option<String>,
    pub(super) calls: Vec<ToolCall>,
    pub(super) finish: Finish,
    pub(super) usage: Usage,
    /// Set if the message has reasoning.
    pub(super) native: Option<Value>,
}

impl Decoded {
    /// Rejects a response that repeats a credential. Reasoning is not part of the result, so it is only dropped.
    pub(super) fn without(mut self, secrets: &Mask) -> Result<Self, Failure> {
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
pub(crate) enum Finish {
    Stop,
    ToolExecution,
    Length,
    ContentFilter,
    Guardrail,
    ContextWindowExceeded,
    /// An error, or an unknown reason. The response may be broken off.
    Other(String),
}

/// In the form of the agent instance API. The input includes cached tokens.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Usage {
    pub(crate) input_tokens: Option<u64>,
    pub(crate) output_tokens: Option<u64>,
    pub(super) reasoning_token_count: Option<u64>,
    pub(super) cache_creation_token_count: Option<u64>,
    pub(super) cache_read_token_count: Option<u64>,
}

pub(crate) struct Reply {
    pub(crate) message: Message,
    pub(crate) finish: Finish,
    pub(crate) usage: Usage,
    pub(crate) duration: Duration,
}

impl Reply {
    /// `stem` makes ids for calls that have none of their own, because results are matched by id.
    pub(super) fn new(decoded: Decoded, wire: Wire, stem: &str, duration: Duration) -> Self {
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
    pub(crate) fn check(&self) -> Result<(), Failure> {
        let calls = self.message.tool_calls.len();
        let is_blank = self.message.text().trim().is_empty();
        Err(match &self.finish {
            Finish::Other(reason) => failed_call(format!(
                "the model's response has ended with the reason '{}', so it may be incomplete",
                quote(reason, &Mask::default())
            )),
            Finish::ContentFilter => Failure::permanent(
                "MODEL_RESPONSE_CONTENT_FILTERED",
                "the model or its provider refused to respond; change the prompt",
            ),
            Finish::Guardrail => Failure::permanent(
                "MODEL_RESPONSE_GUARDRAIL_INTERVENED",
                "a guardrail of the provider has blocked the response; change the prompt or the guardrail",
            ),
            Finish::ContextWindowExceeded => {
                window_exceeded("the conversation exceeds the model's context window")
            }
            Finish::Length if calls > 0 || is_blank => failed_call(
                "the model reached its limit of output tokens before it had a response; raise the limit",
            ),
            _ if calls == 0 && is_blank => failed_call(
                "the model's response is empty; if this repeats, ask for a final answer in the prompt",
            ),
            _ if calls > TOOL_CALLS_MAX => failed_call(format!(
                "the model made {calls} tool calls at once, and the limit is {TOOL_CALLS_MAX}"
            )),
            _ => return Ok(()),
        })
    }
}

#[cfg(test)]
mod tests {
    use http::StatusCode;

    use super::*;
    use crate::outbound::http::upstream;

    fn reply(content: Value, mask: &Mask) -> Result<Reply, Failure> {
        let decoded =
            Wire::Anthropic.decode(&json!({"content": content, "stop_reason": "end_turn"}));
        Ok(Reply::new(decoded.unwrap().without(mask)?, Wire::Anthropic, "1", Duration::ZERO))
    }

    #[test]
    fn a_repeated_credential_is_rejected_and_reasoning_with_one_is_dropped() {
        let mut mask = Mask::default();
        mask.add("s3cr3t-pin");
        let message = |thought: &str, text: &str| {
            let content = json!([
                {"type": "thinking", "thinking": thought}, {"type": "tool_use", "id": "a", "name": "echo", "input": {"said": [text]}},
            ]);
            reply(content, &mask).map(|it| it.message)
        };
        assert!(message("Hm", "It is s3cr3t-pin.").unwrap_err().is_permanent);
        assert!(message("s3cr3t-pin", "No").unwrap().native.is_none());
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
            (Wire::Completions.decode(&chat("error")), false),
            (Wire::Completions.decode(&chat("STOP")), true),
            (Wire::Anthropic.decode(&json!({"content": content, "stop_reason": "new"})), false),
            (
                Wire::Converse.decode(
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
        let text = |output: Value| Wire::Responses.decode(&json!({"output": output})).unwrap().text;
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
