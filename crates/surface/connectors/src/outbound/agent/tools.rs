//! The tools that a model is offered. Its call selects an element only through this list.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::conversation::{Message, ToolCall, ToolResult};
use super::provider::failed_call;
use super::schema::violation;
use crate::failure::Failure;
use crate::limits::TOOL_NAME_CHARS_MAX;
use crate::outbound::http::upstream::quote;
use crate::secrets::Mask;

const GATEWAY_TYPE: &str = "io.camunda.agenticai.gateway.type";
const INVALID_SCHEMA: &str = "AD_HOC_TOOL_SCHEMA_INVALID";
const INVALID_GATEWAY: &str = "MCP_GATEWAY_INVALID_TOOL_DEFINITIONS";
/// Between a gateway's id and the name of its tool.
const SEPARATOR: &str = "___";
/// The variables of an agent that each tool gets a null of its own for. What a tool writes goes to the nearest scope
/// that has the name, and must not replace the agent's endpoint, key, limits or tools, or the results of other tools.
const SHADOWED: [&str; 4] = ["provider", "data", "adHocSubProcessElements", "toolCallResults"];

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Tool {
    /// As the model sees it.
    pub(super) name: String,
    pub(super) description: String,
    pub(super) input_schema: Value,
    pub(super) element_id: String,
    /// Its name on the server, if the element is an MCP gateway.
    mcp_name: Option<String>,
}

#[derive(Default)]
pub(super) struct Tools {
    pub(super) offered: Vec<Tool>,
    /// The ids of the MCP gateways.
    pub(super) gateways: Vec<String>,
}

/// An element to run, and its variable `toolCall`.
#[derive(Debug)]
pub(super) struct Activation {
    pub(super) tool_call: Value,
}

impl Activation {
    /// `_meta` is set last, so that an argument of this name cannot select another element.
    fn new(element_id: &str, call_id: &str, mut tool_call: Value) -> Self {
        tool_call["_meta"] = json!({"id": call_id, "name": element_id});
        Self { tool_call }
    }

    pub(super) fn of_discovery(gateway: &str) -> Self {
        Self::new(gateway, &discovery_id(gateway), json!({"method": "tools/list"}))
    }

    /// An item of `activateElements`. The result is local, so that concurrent tools do not share it.
    pub(super) fn into_element(self) -> Value {
        let mut variables = json!({"toolCall": self.tool_call, "toolCallResult": null});
        for name in SHADOWED {
            variables[name] = Value::Null;
        }
        json!({"elementId": self.tool_call["_meta"]["name"], "variables": variables})
    }
}

impl Tool {
    /// Models often send null for an optional parameter, and a tool cannot tell that from an absent one.
    fn validate(&self, arguments: &Value, mask: &Mask) -> Result<(), Failure> {
        let required = crate::data::media::items(&self.input_schema["required"]);
        let members = arguments.as_object().into_iter().flatten();
        let given: Map<String, Value> = members
            .filter(|(name, value)| {
                !value.is_null() || required.iter().any(|it| it.as_str() == Some(name.as_str()))
            })
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        let name = &self.name;
        match violation(&self.input_schema, &Value::Object(given)) {
            Ok(None) => Ok(()),
            Ok(Some(cause)) => Err(failed_call(format!(
                "the model called the tool '{name}' with arguments that violate its schema: {}",
                quote(&cause, mask)
            ))),
            Err(cause) => Err(Failure::permanent(
                INVALID_SCHEMA,
                format!(
                    "the tool '{name}' has an invalid schema; correct its fromAi() calls: {}",
                    quote(&cause, mask)
                ),
            )),
        }
    }
}

impl Tools {
    /// From the value of `adHocSubProcessElements`.
    pub(super) fn read(elements: &Value) -> Result<Self, Failure> {
        let mut tools = Self::default();
        for element in elements.as_array().into_iter().flatten() {
            let text = |name| element[name].as_str().map(str::trim).filter(|it| !it.is_empty());
            let Some(id) = text("elementId") else { continue };
            match element["properties"][GATEWAY_TYPE].as_str() {
                None | Some("") => tools.offered.push(Tool {
                    name: valid_name(id),
                    description: text("documentation").or(text("elementName")).unwrap_or(id).into(),
                    input_schema: schema(id, &element["parameters"])?,
                    element_id: id.to_owned(),
                    mcp_name: None,
                }),
                Some("mcpClient") if id.contains(SEPARATOR) => {
                    let message =
                        format!("the id of the MCP gateway '{id}' has '{SEPARATOR}'; rename it");
                    return Err(Failure::permanent(INVALID_GATEWAY, message));
                }
                Some("mcpClient") => tools.gateways.push(id.to_owned()),
                Some(other) => {
                    return Err(format!(
                        "the tool '{id}' has the gateway type '{other}'; Skep has only mcpClient"
                    )
                    .into());
                }
            }
        }
        Ok(tools)
    }

    pub(super) fn add_discovered(&mut self, discovered: &[Tool]) -> Result<(), Failure> {
        let is_current =
            |it: &&Tool| it.mcp_name.is_some() && self.gateways.contains(&it.element_id);
        self.offered.extend(discovered.iter().filter(is_current).cloned());
        let mut names = BTreeSet::new();
        match self.offered.iter().find(|it| !names.insert(&it.name)) {
            Some(Tool { name, .. }) => Err(Failure::permanent(
                INVALID_GATEWAY,
                format!("two tools have the name '{name}'; rename or exclude one"),
            )),
            None => Ok(()),
        }
    }

    pub(super) fn find(&self, name: &str) -> Option<&Tool> {
        self.offered.iter().find(|it| it.name == name)
    }

    /// The results that tell a model which calls of its message are wrong; `None` if none is. The message is made valid for
    /// the next request.
    pub(super) fn rejections(&self, message: &mut Message, mask: &Mask) -> Option<Message> {
        let failures: Vec<_> =
            message.tool_calls.iter().map(|it| self.activation(it, mask).err()).collect();
        if failures.iter().all(Option::is_none)
            || failures.iter().flatten().any(|it| it.is_permanent)
        {
            return None;
        }
        let mut results = Vec::new();
        for (call, failure) in message.tool_calls.iter_mut().zip(failures) {
            if !call.arguments.is_object() || call.name != valid_name(&call.name) {
                (call.name, call.arguments, message.native) =
                    (valid_name(&call.name), json!({}), None);
            }
            let cause = failure
                .map_or("another call is wrong; repeat this one".to_owned(), |it| it.message);
            results.push(ToolResult::rejected(call, &cause));
        }
        Some(Message::of_results(results))
    }

    /// A failure is permanent unless it is the model's mistake.
    pub(super) fn activation(&self, call: &ToolCall, mask: &Mask) -> Result<Activation, Failure> {
        let Some(tool) = self.find(&call.name) else {
            let names: Vec<_> = self.offered.iter().map(|it| it.name.as_str()).collect();
            let message = format!(
                "the model called the unknown tool '{}'; its tools are [{}]",
                quote(&call.name, mask),
                quote(&names.join(", "), mask)
            );
            return Err(failed_call(message));
        };
        if !call.arguments.is_object() {
            let message = format!(
                "the model called the tool '{}' with arguments that are not a JSON object: {}",
                tool.name,
                quote(&crate::data::media::plain(&call.arguments), mask)
            );
            return Err(failed_call(message));
        }
        let tool_call = match &tool.mcp_name {
            // Its server validates the arguments, and tells the model what is wrong.
            Some(name) => {
                json!({"method": "tools/call", "params": {"name": name, "arguments": call.arguments}})
            }
            None => {
                tool.validate(&call.arguments, mask)?;
                call.arguments.clone()
            }
        };
        Ok(Activation::new(&tool.element_id, &call.id, tool_call))
    }
}

/// The id of the call that lists the tools of a gateway.
pub(super) fn discovery_id(gateway: &str) -> String {
    format!("MCP_toolsList_{gateway}")
}

/// The tools in a gateway's result of `tools/list`.
pub(super) fn discovered(gateway: &str, listing: &Value) -> Result<Vec<Tool>, Failure> {
    let tool = |it: &Value| {
        let name = it["name"].as_str()?;
        Some(Tool {
            name: valid_name(&format!("MCP_{gateway}{SEPARATOR}{name}")),
            description: it["description"].as_str().unwrap_or(name).to_owned(),
            input_schema: it.get("inputSchema").filter(|it| it.is_object())?.clone(),
            element_id: gateway.to_owned(),
            mcp_name: Some(name.to_owned()),
        })
    };
    let tools = listing["tools"].as_array().and_then(|it| it.iter().map(tool).collect());
    tools.ok_or_else(|| {
        let message = format!(
            "the MCP gateway '{gateway}' has not listed its tools; store the result of tools/list in toolCallResult"
        );
        Failure::permanent(INVALID_GATEWAY, message)
    })
}

/// The JSON Schema of an element's `fromAi()` calls.
fn schema(element_id: &str, parameters: &Value) -> Result<Value, Failure> {
    let (mut properties, mut required) = (Map::new(), Vec::new());
    for parameter in parameters.as_array().into_iter().flatten() {
        let path = parameter["name"].as_str().unwrap_or_default();
        let invalid = |remedy: &str| {
            let message = format!("fromAi({path}) of the tool '{element_id}' is invalid: {remedy}");
            Failure::permanent(INVALID_SCHEMA, message)
        };
        let name = match path.split_once('.').map(|(root, name)| (root.trim(), name.trim())) {
            Some(("toolCall", name)) if name != "_meta" && !name.contains('.') => {
                name.trim_matches('`')
            }
            _ => return Err(invalid("its value has to be toolCall.NAME")),
        };
        let mut property = match &parameter["schema"] {
            Value::Null => json!({}),
            schema @ Value::Object(_) => schema.clone(),
            _ => return Err(invalid("its schema has to be a context")),
        };
        for detail in ["type", "description"] {
            if !parameter[detail].is_null() {
                property[detail] = parameter[detail].clone();
            }
        }
        if ["type", "anyOf", "oneOf", "allOf", "$ref"].iter().all(|it| property[*it].is_null()) {
            property["type"] = json!("string");
        }
        if parameter["options"]["required"] != false {
            required.push(name);
        }
        properties.insert(name.to_owned(), property);
    }
    Ok(json!({"type": "object", "properties": properties, "required": required}))
}

/// A name that providers accept. One that has to change gets a hash, so that it stays distinct.
fn valid_name(name: &str) -> String {
    let is_valid = |it: char| it.is_ascii_alphanumeric() || it == '_' || it == '-';
    if name.len() <= TOOL_NAME_CHARS_MAX && name.chars().all(is_valid) {
        return name.to_owned();
    }
    let suffix = format!("_{}", fingerprint(name));
    let start = name.chars().map(|it| if is_valid(it) { it } else { '_' });
    start.take(TOOL_NAME_CHARS_MAX - suffix.len()).chain(suffix.chars()).collect()
}

pub(super) fn fingerprint(text: &str) -> String {
    HEXLOWER.encode(&digest(&SHA256, text.as_bytes()).as_ref()[..4])
}
