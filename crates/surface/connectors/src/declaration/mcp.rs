//! The MCP client.

use super::rest::AUTHENTICATION;
use super::{Declaration, Setting, choice, expression, group, text};

const TRANSPORT: &str = "data.transport.type";
const MODE: &str = "data.connectorMode.type";

const SERVER: &[Setting] = &[
    text("url", "URL").required(),
    expression("headers", "Headers"),
    text("timeout", "Timeout, such as PT60S"),
];

const FILTERS: &[Setting] = &[
    expression("tools.included", "Included tools"),
    expression("tools.excluded", "Excluded tools"),
    expression("resources.included", "Included resources"),
    expression("resources.excluded", "Excluded resources"),
    expression("prompts.included", "Included prompts"),
    expression("prompts.excluded", "Excluded prompts"),
];

#[rustfmt::skip]
pub(crate) const SETTINGS: Declaration = &[
    group("Server", "", &[choice(TRANSPORT, "Transport", &["http", "sse"])]),
    group("Server", "data.transport.http.", SERVER).when(TRANSPORT, &["http"]),
    group("Server", "data.transport.sse.", SERVER).when(TRANSPORT, &["sse"]),
    group("Authentication", "data.transport.http.authentication.", AUTHENTICATION).when(TRANSPORT, &["http"]),
    group("Authentication", "data.transport.sse.authentication.", AUTHENTICATION).when(TRANSPORT, &["sse"]),
    group("Operation", "", &[choice(MODE, "Mode", &["standalone", "aiAgentTool"])]),
    group("Operation", "data.connectorMode.operation.", &[
        choice("type", "Operation", &[
            "tools/list", "tools/call", "resources/list", "resources/templates/list", "resources/read", "prompts/list",
            "prompts/get",
        ]),
        text("toolName", "Tool").required().when("type", &["tools/call"]),
        expression("toolArguments", "Arguments").when("type", &["tools/call"]),
        text("resourceUri", "Resource URI").required().when("type", &["resources/read"]),
        text("promptName", "Prompt").required().when("type", &["prompts/get"]),
        expression("promptArguments", "Arguments").when("type", &["prompts/get"]),
    ]).when(MODE, &["standalone"]),
    group("Operation", "data.connectorMode.toolOperation.", &[
        expression("method", "Method").required().or("=toolCall.method"),
        expression("params", "Parameters").or("=toolCall.params"),
    ]).when(MODE, &["aiAgentTool"]),
    group("Filters", "data.connectorMode.standaloneModeFilters.", FILTERS).when(MODE, &["standalone"]),
    group("Filters", "data.connectorMode.toolModeFilters.", FILTERS).when(MODE, &["aiAgentTool"]),
];
