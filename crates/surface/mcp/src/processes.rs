//! Processes as tools: the message start events that have the property `io.camunda.tool:name`.
//!
//! A server keeps no state, so the listed name has to tell whether a client knows the present version: from version 2 on,
//! it ends in `_v2`. Tools that would share a name end in the key of their subscription instead.

use std::collections::BTreeMap;

use rmcp::model::{CallToolResult, Tool};
use serde::Deserialize;
use serde_json::{Value, json};
use skep_rest_model::messages::CorrelatedMessage;
use skep_rest_model::search::SearchResult;
use skep_rest_model::{Key, Object};

use crate::api::{Api, Failure, failure};
use crate::catalog::{Effect, OF_PROCESSES};
use crate::limits::{PROCESS_TOOLS_MAX, TOOL_DESCRIPTION_CHARS_MAX, TOOL_NAME_CHARS_MAX};
use crate::output::{shorten, structured};
use crate::schema::{annotations, object_schema};

const SEARCH: &str = "/v2/message-subscriptions/search";
const PROPERTY_PREFIX: &str = "io.camunda.tool:";

const CALL_NOTE: &str = "A call starts a process instance with the arguments as its variables, and returns its \
    processInstanceKey at once. Follow it with getProcessInstance, searchVariables and searchIncidents.";

/// The subscription of a start event. Only the latest version of a process has open ones.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ProcessTool {
    message_subscription_key: Key,
    message_name: String,
    process_definition_id: String,
    process_definition_name: Option<String>,
    process_definition_version: i64,
    pub(crate) tenant_id: String,
    tool_name: String,
    tool_properties: Object,
}

/// The tools that the caller may see, by their listed names.
pub(crate) async fn discover(api: Api<'_>) -> Result<BTreeMap<String, ProcessTool>, Failure> {
    let mut request = json!({
        "filter": open_start_events(json!({"toolName": {"$like": "?*"}})),
        "page": {"limit": PROCESS_TOOLS_MAX},
    });
    let mut tools: Vec<ProcessTool> = Vec::new();
    // A page also ends at a size limit.
    loop {
        let SearchResult { items, page } = api.post(SEARCH, &request).await?;
        if page.has_more_total_items {
            let detail = format!(
                "More than {PROCESS_TOOLS_MAX} start events are tools. Delete processes, or use a client that may \
                 read fewer of them"
            );
            return Err(failure(409, "INVALID_STATE", detail));
        }
        tools.extend(items);
        let is_complete = i64::try_from(tools.len()).is_ok_and(|it| it >= page.total_items);
        match page.end_cursor {
            Some(cursor) if !is_complete => request["page"]["after"] = cursor.into(),
            _ => return Ok(by_name(tools)),
        }
    }
}

fn open_start_events(mut filter: Value) -> Value {
    filter["messageSubscriptionType"] = "START_EVENT".into();
    filter["messageSubscriptionState"] = "CREATED".into();
    filter
}

fn by_name(tools: Vec<ProcessTool>) -> BTreeMap<String, ProcessTool> {
    let mut uses: BTreeMap<String, usize> = OF_PROCESSES.map(|name| (name.to_owned(), 1)).into();
    for name in tools.iter().flat_map(|tool| [tool.versioned_name(), tool.keyed_name()]) {
        *uses.entry(name).or_default() += 1;
    }
    let named = |tool: ProcessTool| {
        let name = tool.versioned_name();
        (if uses[&name] == 1 { name } else { tool.keyed_name() }, tool)
    };
    tools.into_iter().map(named).collect()
}

impl ProcessTool {
    /// The declared name, with `_` for each character that MCP does not allow.
    pub(crate) fn base_name(&self) -> String {
        let allowed =
            |it: char| if it.is_ascii_alphanumeric() || "-.".contains(it) { it } else { '_' };
        self.tool_name.chars().take(TOOL_NAME_CHARS_MAX).map(allowed).collect()
    }

    fn versioned_name(&self) -> String {
        match self.process_definition_version {
            ..=1 => self.base_name(),
            version => format!("{}_v{version}", self.base_name()),
        }
    }

    fn keyed_name(&self) -> String {
        format!("{}_{}", self.base_name(), self.message_subscription_key)
    }

    /// Whether `name` may have been its name earlier.
    pub(crate) fn succeeds(&self, name: &str) -> bool {
        let base = self.base_name();
        name == base || name.rsplit_once('_').is_some_and(|(start, _)| start == base)
    }

    /// The tool as clients see it. Its inputs are described in prose, so its schema takes any object.
    pub(crate) fn describe(&self, name: &str) -> Tool {
        let mut description = String::new();
        for (property, value) in &self.tool_properties {
            let topic = property.strip_prefix(PROPERTY_PREFIX).filter(|it| *it != "name");
            let text = value.as_str().map(str::trim).filter(|it| !it.is_empty());
            if let Some((topic, text)) = topic.zip(text) {
                description += &format!("{}: {text}\n\n", heading(topic));
            }
        }
        if shorten(&mut description, TOOL_DESCRIPTION_CHARS_MAX) {
            description += " (the description was cut)\n\n";
        }
        description += &format!(
            "{CALL_NOTE} Process: {}, version {}, tenant {}.",
            self.process_definition_id, self.process_definition_version, self.tenant_id
        );
        let title = self.process_definition_name.as_ref().filter(|it| !it.is_empty());
        let mut title = title.unwrap_or(&self.process_definition_id).clone();
        shorten(&mut title, TOOL_NAME_CHARS_MAX);
        Tool::new(name.to_owned(), description, object_schema(json!({}), true))
            .with_title(title)
            .with_annotations(annotations(Effect::Starts))
    }

    /// Starts an instance by correlating the start event's message.
    pub(crate) async fn call(
        &self,
        api: Api<'_>,
        variables: Object,
    ) -> Result<CallToolResult, Failure> {
        let (name, tenant_id) = (&self.message_name, &self.tenant_id);
        // A copied model keeps its message name, and one message would start both processes.
        let filter = open_start_events(json!({"messageName": name, "tenantId": tenant_id}));
        let starts: SearchResult =
            api.post(SEARCH, &json!({"filter": filter, "page": {"limit": 2}})).await?;
        let mut processes = starts.items.iter().filter_map(|it| it["processDefinitionId"].as_str());
        if let Some(other) = processes.find(|id| *id != self.process_definition_id) {
            let detail = format!(
                "The message '{name}' of this tool would also start the process '{other}'. Give each start event a \
                 message name of its own, and deploy again"
            );
            return Err(failure(409, "INVALID_STATE", detail));
        }
        let message = json!({"name": name, "tenantId": tenant_id, "variables": variables});
        let started: CorrelatedMessage = api.post("/v2/messages/correlation", &message).await?;
        Ok(structured(json!({
            "processInstanceKey": started.process_instance_key,
            "processDefinitionId": self.process_definition_id,
            "tenantId": started.tenant_id,
        })))
    }
}

/// `When to use` for `when_to_use`.
fn heading(topic: &str) -> String {
    let mut words = topic.replace(['_', '-'], " ");
    if let Some(first) = words.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    words
}
