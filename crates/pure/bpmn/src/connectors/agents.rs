//! The AI agent and MCP client connectors.

use std::collections::BTreeSet;

use crate::xml::{BPMN_FILE, extensions};

/// The type of the AI agent as a task, in version 1.
pub const AGENT_TASK_1: &str = "io.camunda.agenticai:aiagent:1";
/// The type of the AI agent as a task, in version 2.
pub const AGENT_TASK_2: &str = "io.camunda.agenticai:aiagent:task:2";
/// The type of the AI agent as an ad-hoc sub-process, in version 1.
pub const AGENT_SUB_PROCESS_1: &str = "io.camunda.agenticai:aiagent-job-worker:1";
/// The type of the AI agent as an ad-hoc sub-process, in version 2.
pub const AGENT_SUB_PROCESS_2: &str = "io.camunda.agenticai:aiagent:subprocess:2";
/// The type of the client of remote MCP servers.
pub const MCP_CLIENT: &str = "io.camunda.agenticai:mcpremoteclient:1";

/// The ids of a file's elements that have a `zeebe:agentDefinition`.
#[must_use]
pub fn agent_elements(xml: &str) -> BTreeSet<String> {
    let Ok(document) = skep_xml::read(xml, &BPMN_FILE) else { return BTreeSet::new() };
    let agents =
        document.descendants().filter(|it| extensions(*it, "agentDefinition").next().is_some());
    agents.filter_map(|it| Some(it.attribute("id")?.to_owned())).collect()
}
