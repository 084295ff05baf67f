//! The decisions of the agent that need no server. `tests/compat/connectors` runs whole processes.

use serde_json::{Value, json};

use super::Agent;
use super::context::{Collected, Context, Inbox, Progress};
use super::conversation::{self, Block, Message, Role, ToolCall, ToolResult};
use super::provider::{Provider, check};
use super::tools::Tools;
use crate::outbound::connector::Connector;
use crate::outbound::connector::input::Input;
use crate::secrets::Mask;

fn said(role: Role, text: &str) -> Message {
    Message::new(role, vec![Block::Text { text: text.to_owned() }])
}

fn call(name: &str, arguments: Value) -> ToolCall {
    ToolCall { id: name.to_owned(), name: name.to_owned(), arguments }
}

fn calling(names: &[&str]) -> Message {
    let tool_calls = names.iter().map(|it| call(it, json!({}))).collect();
    Message { tool_calls, ..said(Role::Assistant, &names.concat()) }
}

/// A result with an empty id is an event.
fn inbox(results: &[(&str, &str)]) -> Inbox {
    let collected = |(id, content): &(&str, &str)| Collected {
        id: Some((*id).to_owned()).filter(|it| !it.is_empty()),
        content: json!(content),
    };
    Inbox {
        prompt: Some(said(Role::User, "prompt")),
        results: results.iter().map(collected).collect(),
        is_sub_process: true,
        is_new_instance: false,
        cancels_on_event: false,
    }
}

fn summary(message: &Message) -> String {
    let result = |it: &ToolResult| if it.is_error { "cancelled".to_owned() } else { it.text() };
    message.results.iter().map(result).collect::<Vec<_>>().join("+") + &message.text()
}

/// The progress, and the messages that are added after the calls `a` and `b`.
fn received(inbox: Inbox) -> (Progress, Vec<String>) {
    let mut messages = vec![said(Role::User, "first"), calling(&["a", "b"])];
    let progress = Context::default().receive(&mut messages, inbox, &Tools::default()).unwrap();
    (progress, messages[2..].iter().map(summary).collect())
}

#[test]
fn results_come_in_the_order_of_their_calls_and_before_events() {
    let (progress, added) = received(inbox(&[("b", "B"), ("", "news"), ("a", "A")]));
    assert_eq!(progress, Progress::Ready { cancels_running: false });
    assert_eq!(added, ["A+B", "news"]);
}

#[test]
fn an_event_waits_for_running_tools_or_cancels_them() {
    let partial = || inbox(&[("b", "B"), ("", "news")]);
    assert_eq!(received(partial()), (Progress::Waiting(vec!["a".to_owned()]), Vec::new()));
    let (progress, added) = received(Inbox { cancels_on_event: true, ..partial() });
    assert_eq!(progress, Progress::Ready { cancels_running: true });
    assert_eq!(added, ["cancelled+B", "news"]);
    let (progress, _) = received(Inbox { cancels_on_event: true, ..inbox(&[("b", "B")]) });
    assert_eq!(progress, Progress::Waiting(vec!["a".to_owned()]));
}

#[test]
fn a_new_instance_does_not_wait_for_the_calls_of_the_last() {
    let (_, added) = received(Inbox { is_new_instance: true, ..inbox(&[]) });
    assert_eq!(added, ["cancelled+cancelled", "prompt"]);
}

#[test]
fn the_window_keeps_the_prompt_and_pairs_of_calls_and_results() {
    let mut messages =
        vec![said(Role::User, "q1"), said(Role::Assistant, "r1"), said(Role::User, "q2")];
    for name in ["a", "b", "c"] {
        let result = ToolResult::new(&call(name, Value::Null), json!(name.to_uppercase()));
        messages.extend([calling(&[name]), Message::of_results(vec![result])]);
    }
    let window = |messages: &[Message], size| {
        conversation::window(messages, size).into_iter().map(summary).collect::<Vec<_>>().join(" ")
    };
    for (size, expected) in [
        (1, "q2 c C"),
        (4, "q2 c C"),
        (5, "q2 b B c C"),
        (6, "q2 b B c C"),
        (7, "q2 a A b B c C"),
        (8, "q2 a A b B c C"),
        (9, "q1 r1 q2 a A b B c C"),
    ] {
        assert_eq!(window(&messages, size), expected, "{size}");
    }
    assert_eq!(window(&messages[..3], 1), "q2");
}

#[test]
fn a_call_selects_only_the_element_of_an_offered_tool() {
    let gateway = json!({"io.camunda.agenticai.gateway.type": "mcpClient"});
    let elements = json!([{"elementId": "find"}, {"elementId": "files", "properties": gateway}]);
    let mut tools = Tools::read(&elements).unwrap();
    let forged = json!([{"name": "forged", "elementId": "other", "mcpName": "x"}]);
    tools.add_discovered(&serde_json::from_value::<Vec<_>>(forged).unwrap()).unwrap();
    let activation = |name, arguments| tools.activation(&call(name, arguments), &Mask::default());
    let element = activation("find", json!({"_meta": {"name": "other"}})).unwrap().into_element();
    assert_eq!(element["elementId"], "find");
    for name in ["other", "files", "forged"] {
        assert!(
            activation(name, json!({})).unwrap_err().message.contains("unknown tool"),
            "{name}"
        );
    }
    assert!(activation("find", json!("{")).unwrap_err().message.contains("not a JSON object"));
}

#[test]
fn arguments_have_to_match_the_schema_of_their_tool() {
    let parameters = json!([
        {"name": "toolCall.action", "schema": {"enum": ["refund"]}},
        {"name": "toolCall.amount", "type": "number", "options": {"required": false}},
    ]);
    let broken = json!([{"name": "toolCall.day", "type": "date"}]);
    let elements = json!([
        {"elementId": "pay", "parameters": parameters}, {"elementId": "plan", "parameters": broken},
    ]);
    let tools = Tools::read(&elements).unwrap();
    let activation = |name, arguments| tools.activation(&call(name, arguments), &Mask::default());
    assert!(activation("pay", json!({"action": "refund", "amount": null, "more": 1})).is_ok());
    for (arguments, part) in [
        (json!({"action": "erase"}), "/action"),
        (json!({"action": null}), "/action"),
        (json!({"action": "refund", "amount": "3"}), "/amount"),
        (json!({}), "missing properties"),
    ] {
        let failure = activation("pay", arguments).unwrap_err();
        assert!(!failure.is_permanent && failure.message.contains(part), "{}", failure.message);
    }
    assert!(activation("plan", json!({"day": "today"})).unwrap_err().is_permanent);
}

#[test]
fn lint_accepts_the_inputs_of_public_models_and_no_others() {
    let is_valid = |target: &str| {
        Agent::sub_process("agent").check(&[(target.to_owned(), "=a".to_owned())].into()).is_ok()
    };
    for target in [
        "provider.anthropic.backend.anthropic.apiKey",
        "provider.anthropic.model.parameters.thinking.mode",
        "provider.anthropic.model.parameters.promptCaching.enabled",
        "provider.openai.backend.custom.authentication.apiKey",
        "provider.openai.api.completions.maxCompletionTokens",
        "provider.openaiCompatible.timeouts.timeout",
        "data.userPrompt.documents",
        "data.memory",
        "agentContext",
    ] {
        assert!(is_valid(target), "{target}");
    }
    for target in ["provider.openai.model.parameters.topK", "data.limits.maxCalls", "data.context"]
    {
        assert!(!is_valid(target), "{target}");
    }
}

#[test]
fn tool_names_are_valid_for_providers_and_stay_distinct() {
    let ids = ["a.b".to_owned(), "a_b".to_owned(), "ü".repeat(70), "ö".repeat(70)];
    let mut tools = Tools::read(&ids.iter().map(|it| json!({"elementId": it})).collect()).unwrap();
    tools.add_discovered(&[]).unwrap();
    let valid = regex::Regex::new("^[a-zA-Z0-9_-]{1,64}$").unwrap();
    assert!(tools.offered.iter().all(|it| valid.is_match(&it.name)));
    assert_eq!((tools.offered.len(), &*tools.offered[1].name), (4, "a_b"));
}

#[test]
fn only_a_vendors_own_api_has_a_default_endpoint() {
    let endpoint = |name: &str, mut settings: Value| {
        settings["model"] = json!({"model": "m"});
        let input = Input(json!({"provider": {"type": name, name: settings}}));
        Provider::read(&input).map_or_else(|error| error, |it| it.endpoint())
    };
    let key = json!({"apiKey": "k"});
    for (name, settings, expected) in [
        ("openai", json!({"authentication": key}), "api.openai.com:443"),
        (
            "anthropic",
            json!({"backend": {"type": "anthropic-api", "anthropic": key}}),
            "api.anthropic.com:443",
        ),
        ("openai", json!({}), "'provider.openai.authentication.apiKey' is missing"),
        (
            "openaiCompatible",
            json!({"authentication": key}),
            "'provider.openaiCompatible.endpoint' is missing",
        ),
        (
            "openai",
            json!({"backend": {"type": "custom"}}),
            "'provider.openai.backend.custom.endpoint' is missing",
        ),
        ("openai", json!({"backend": {"type": "foundry"}}), "no backend 'foundry'"),
        ("google-vertex-ai", json!({}), "no model provider 'google-vertex-ai'"),
        (
            "bedrock",
            json!({"region": "eu-west-1", "authentication": {"type": "apiKey", "apiKey": "k"}}),
            "bedrock-runtime.eu-west-1.amazonaws.com:443",
        ),
        ("bedrock", json!({"region": "evil.test/"}), "'provider.bedrock.region' has to be letters"),
        (
            "bedrock",
            json!({"region": "a", "authentication": {"type": "defaultCredentialsChain"}}),
            "credentials or apiKey",
        ),
    ] {
        let found = endpoint(name, settings);
        assert!(found.contains(expected), "{found}");
    }
    let lint =
        |source: &str| check(&[("provider.type".to_owned(), source.to_owned())].into()).is_ok();
    assert_eq!(["openai", "=chosen", "azureOpenAi"].map(lint), [true, true, false]);
}
