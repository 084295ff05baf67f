//! The inputs under `data.connectorMode`: an MCP method, its filter, and its result.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rmcp::ServiceError;
use rmcp::model::{
    CallToolRequestParams, ErrorCode, GetPromptRequestParams, ReadResourceRequestParams,
};
use serde_json::{Value, json};

use super::filter::Filter;
use super::{Session, mcp_error};
use crate::data::file::File;
use crate::data::media;
use crate::failure::Failure;
use crate::outbound::connector::Call;
use crate::outbound::connector::input::{Input, invalid};

const MODE: &str = "data.connectorMode";

enum Method {
    ListTools,
    CallTool(Box<CallToolRequestParams>),
    ListResources,
    ListResourceTemplates,
    ReadResource(String),
    ListPrompts,
    GetPrompt(Box<GetPromptRequestParams>),
}

pub(super) struct Operation {
    method: Method,
    filter: Filter,
    is_agent_tool: bool,
}

impl Operation {
    pub(super) fn read(input: &Input) -> Result<Self, String> {
        let path = |name: &str| format!("{MODE}.{name}");
        let is_agent_tool = match input.text(&path("type"))?.as_deref() {
            None | Some("aiAgentTool") => true,
            Some("standalone") => false,
            Some(_) => return Err(invalid(&path("type"), "aiAgentTool or standalone")),
        };
        let [method_path, tool, arguments] = match is_agent_tool {
            true => [
                "toolOperation.method",
                "toolOperation.params.name",
                "toolOperation.params.arguments",
            ],
            false => ["operation.type", "operation.toolName", "operation.toolArguments"],
        }
        .map(path);
        let name = input.required(&method_path)?;
        let subject = name.split('/').next().unwrap_or_default();
        let filter = Filter::read(input, subject)?;
        let allowed = |path: &str| {
            let name = input.required(path)?;
            match filter.allows(&name) {
                true => Ok(name),
                false => Err(format!("the filter of {subject} does not allow '{name}'")),
            }
        };
        let method = match name.as_str() {
            "tools/list" => Method::ListTools,
            "tools/call" => {
                let mut call = CallToolRequestParams::new(allowed(&tool)?);
                call.arguments =
                    Some(input.context(&arguments)?.as_object().cloned().unwrap_or_default());
                Method::CallTool(Box::new(call))
            }
            _ if is_agent_tool => return Err(invalid(&method_path, "tools/list or tools/call")),
            "resources/list" => Method::ListResources,
            "resources/templates/list" => Method::ListResourceTemplates,
            "resources/read" => Method::ReadResource(allowed(&path("operation.resourceUri"))?),
            "prompts/list" => Method::ListPrompts,
            "prompts/get" => {
                let mut prompt =
                    GetPromptRequestParams::new(allowed(&path("operation.promptName"))?);
                // The arguments of a prompt are strings.
                let arguments = input.context(&path("operation.promptArguments"))?;
                let pairs =
                    arguments.as_object().into_iter().flatten().filter(|(_, it)| !it.is_null());
                prompt.arguments =
                    Some(pairs.map(|(name, it)| (name.clone(), media::plain(it).into())).collect());
                Method::GetPrompt(Box::new(prompt))
            }
            _ => {
                let expected = "tools/list, tools/call, resources/list, resources/templates/list, resources/read, \
                                prompts/list or prompts/get";
                return Err(invalid(&method_path, expected));
            }
        };
        Ok(Self { method, filter, is_agent_tool })
    }

    pub(super) fn calls_tool(&self) -> bool {
        matches!(self.method, Method::CallTool(_))
    }

    /// The protocol's result, with all pages of a list, and the same in every revision.
    pub(super) async fn perform(&self, session: &Session) -> Result<Value, Failure> {
        let result = self.request(session).await;
        let mut result = result.map_err(|it| mcp_error(format!("the MCP request failed: {it}")))?;
        if let Some(members) = result.as_object_mut() {
            members.retain(|name, _| {
                !["_meta", "resultType", "ttlMs", "cacheScope"].contains(&&**name)
            });
        }
        Ok(result)
    }

    async fn request(&self, session: &Session) -> Result<Value, ServiceError> {
        let listed = |list: &str, key: &str, items: Value| {
            let items = media::items(&items).iter();
            json!({list: items.filter(|it| self.filter.allows(it[key].as_str().unwrap_or_default())).collect::<Vec<_>>()})
        };
        Ok(match &self.method {
            Method::ListTools => listed("tools", "name", json!(session.list_all_tools().await?)),
            Method::CallTool(call) => self.call_tool(session, call).await?,
            Method::ListResources => {
                listed("resources", "uri", json!(session.list_all_resources().await?))
            }
            Method::ListResourceTemplates => listed(
                "resourceTemplates",
                "uriTemplate",
                json!(session.list_all_resource_templates().await?),
            ),
            Method::ReadResource(uri) => {
                json!(session.read_resource(ReadResourceRequestParams::new(uri)).await?)
            }
            Method::ListPrompts => {
                listed("prompts", "name", json!(session.list_all_prompts().await?))
            }
            Method::GetPrompt(prompt) => json!(session.get_prompt((**prompt).clone()).await?),
        })
    }

    async fn call_tool(
        &self,
        session: &Session,
        call: &CallToolRequestParams,
    ) -> Result<Value, ServiceError> {
        let mut called = session.call_tool(call.clone()).await;
        // The server rejects the call before it runs if arguments are not repeated as headers. Its schema says which.
        if matches!(&called, Err(ServiceError::McpError(it)) if it.code == ErrorCode::HEADER_MISMATCH)
        {
            session.list_all_tools().await?;
            called = session.call_tool(call.clone()).await;
        }
        let mut result = match called {
            // The model can correct its arguments, and a retry cannot.
            Err(ServiceError::McpError(it))
                if self.is_agent_tool && it.code == ErrorCode::INVALID_PARAMS =>
            {
                json!({"content": [{"type": "text", "text": it.message}], "isError": true})
            }
            other => json!(other?),
        };
        result["name"] = json!(call.name);
        result["isError"] = json!(result["isError"] == true);
        Ok(result)
    }
}

/// The content blocks of a result.
fn blocks(result: &mut Value) -> Vec<&mut Value> {
    let lists = result.as_object_mut().into_iter().flatten();
    let lists =
        lists.filter(|(name, _)| ["content", "contents", "messages"].contains(&name.as_str()));
    let mut blocks = Vec::new();
    for mut block in lists.filter_map(|(_, it)| it.as_array_mut()).flatten() {
        // A prompt's message has a block, and a block may embed a resource.
        for wrapper in ["content", "resource"] {
            if block[wrapper].is_object() {
                block = &mut block[wrapper];
            }
        }
        blocks.push(block);
    }
    blocks
}

fn take_base64(block: &mut Value) -> Option<Value> {
    let members = block.as_object_mut()?;
    members.remove("blob").or_else(|| members.remove("data"))
}

/// Rejects a result with a credential, and replaces the base64 of images, audio and binary resources by a member `document`.
pub(super) async fn store_binaries(call: &Call<'_>, result: &mut Value) -> Result<(), Failure> {
    const SUBJECT: &str = "the MCP server's result";
    let binaries: Vec<_> = blocks(result).into_iter().map(take_base64).collect();
    call.mask.reject_credential(SUBJECT, result)?;
    for (block, encoded) in blocks(result).into_iter().zip(binaries) {
        let Some(Value::String(encoded)) = encoded else { continue };
        let content = BASE64_STANDARD.decode(encoded).map_err(|_| {
            mcp_error("the MCP server's response is malformed: it has invalid base64")
        })?;
        call.mask.reject_credential(SUBJECT, &json!(str::from_utf8(&content).ok()))?;
        let text = |name| block[name].as_str().unwrap_or_default();
        let name = text("uri").rsplit('/').next().unwrap_or_default();
        let file = File::new(name, text("mimeType"), content.into());
        block["document"] = call.upload(&file).await?;
    }
    Ok(())
}
