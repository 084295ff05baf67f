//! The AI agent.

use super::{Declaration, Setting, choice, expression, flag, group, prose, text};

const PROVIDER: &str = "provider.type";

const MODEL: &[Setting] = &[
    text("model.model", "Model").required(),
    text("endpoint", "Endpoint"),
    text("timeouts.timeout", "Timeout, such as PT3M"),
    text("model.parameters.maxTokens", "Maximum tokens"),
    text("model.parameters.temperature", "Temperature"),
    text("model.parameters.topP", "Top P"),
];

const CONNECTION: &[Setting] = &[
    text("authentication.apiKey", "API key"),
    expression("headers", "Headers"),
    expression("queryParameters", "Query parameters"),
    text("model.parameters.effort", "Reasoning effort"),
    expression("model.parameters.customParameters", "Further parameters"),
];

#[rustfmt::skip]
pub(crate) const SETTINGS: Declaration = &[
    group("Model", "", &[choice(PROVIDER, "Provider", &["openai", "anthropic", "bedrock", "openaiCompatible"])]),
    group("Model", "provider.openai.", MODEL).when(PROVIDER, &["openai"]),
    group("Model", "provider.openai.", CONNECTION).when(PROVIDER, &["openai"]),
    group("Model", "provider.anthropic.", MODEL).when(PROVIDER, &["anthropic"]),
    group("Model", "provider.anthropic.", CONNECTION).when(PROVIDER, &["anthropic"]),
    group("Model", "provider.openaiCompatible.", MODEL).when(PROVIDER, &["openaiCompatible"]),
    group("Model", "provider.openaiCompatible.", CONNECTION).when(PROVIDER, &["openaiCompatible"]),
    group("Model", "provider.bedrock.", MODEL).when(PROVIDER, &["bedrock"]),
    group("Model", "provider.bedrock.", &[
        text("region", "Region").required(),
        choice("authentication.type", "Authentication", &["credentials", "apiKey"]),
        text("authentication.accessKey", "Access key").required().when("authentication.type", &["credentials"]),
        text("authentication.secretKey", "Secret key").required().when("authentication.type", &["credentials"]),
        text("authentication.apiKey", "API key").required().when("authentication.type", &["apiKey"]),
    ]).when(PROVIDER, &["bedrock"]),
    group("Prompts", "data.", &[
        prose("systemPrompt.prompt", "System prompt"),
        prose("userPrompt.prompt", "User prompt").required(),
        expression("userPrompt.documents", "Documents"),
    ]),
    group("Limits", "data.", &[
        text("limits.maxModelCalls", "Maximum model calls"),
        choice("events.behavior", "On an event", &["WAIT_FOR_TOOL_CALL_RESULTS", "CANCEL_TOOL_CALLS"]),
    ]),
    group("Memory", "data.memory.", &[
        text("contextWindowSize", "Messages in a call"),
        choice("storage.type", "Storage", &["in-process", "camunda-document"]),
        text("storage.timeToLive", "Time to live").when("storage.type", &["camunda-document"]),
        expression("storage.customProperties", "Document properties").when("storage.type", &["camunda-document"]),
    ]),
    group("Response", "data.response.", &[
        choice("format.type", "Format", &["text", "json"]),
        flag("format.parseJson", "Parse as JSON").when("format.type", &["text"]),
        expression("format.schema", "JSON Schema").when("format.type", &["json"]),
        text("format.schemaName", "Schema name").when("format.type", &["json"]),
        flag("includeAssistantMessage", "Include the message"),
        flag("includeAgentContext", "Include the context"),
    ]),
];

/// The further settings of a task.
#[rustfmt::skip]
pub(crate) const OF_TASK: Declaration = &[group("Tools", "data.", &[
    text("tools.containerElementId", "ID of the ad-hoc sub-process"),
    expression("tools.toolCallResults", "Results of tool calls"),
    expression("context", "Context of the previous call").or("=agent.context"),
])];
