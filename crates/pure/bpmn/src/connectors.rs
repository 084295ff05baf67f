//! The connectors that a model uses. To the engine they are ordinary jobs and events.

mod agents;

use std::collections::BTreeMap;

use skep_xml::{Node, Purpose, Report, Violation};

pub use self::agents::{
    AGENT_SUB_PROCESS_1, AGENT_SUB_PROCESS_2, AGENT_TASK_1, AGENT_TASK_2, MCP_CLIENT,
    agent_elements,
};
use crate::xml::{BPMN_FILE, bpmn_children, extensions, is_bpmn, zeebe_children};

/// The type of the outbound e-mail connector.
pub const EMAIL: &str = "io.camunda:email:1";
/// The type of the inbound e-mail connector.
pub const EMAIL_INBOUND: &str = "io.camunda:connector-email-inbound:1";
/// The status of an e-mail listener before its first poll.
pub const EMAIL_UNCHECKED: &str = "The e-mail connector has not checked its mailbox yet.";
/// The type of the REST connector.
pub const REST: &str = "io.camunda:http-json:1";
/// The type of the connector that sends a message.
pub const SEND_MESSAGE: &str = "io.camunda:sendMessage:1";
/// The type of the inbound webhook.
pub const WEBHOOK: &str = "io.camunda:webhook:1";
/// The connectors that Skep has.
pub const BUILT_IN: [&str; 10] = [
    EMAIL,
    REST,
    SEND_MESSAGE,
    AGENT_TASK_1,
    AGENT_TASK_2,
    AGENT_SUB_PROCESS_1,
    AGENT_SUB_PROCESS_2,
    MCP_CLIENT,
    WEBHOOK,
    EMAIL_INBOUND,
];

/// The worker name of the built-in connectors.
pub const WORKER_NAME: &str = "skep-connectors";
/// The header that tells that worker where the values of secret references are, so that it can mask them. It has a JSON
/// array with the path, the first byte and the end of each.
pub const SECRETS_HEADER: &str = "io.camunda.zeebe:secrets";

/// An element with a connector.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Usage {
    /// Its process.
    pub process_id: String,
    /// The element and its line; without a reason.
    pub place: Violation,
    /// The job type, or `inbound.type`.
    pub connector_type: String,
    /// `None` for an outbound connector.
    pub inbound: Option<Inbound>,
    /// Its task headers.
    pub headers: BTreeMap<String, String>,
    /// The source text of its input mappings, by target.
    pub inputs: BTreeMap<String, String>,
}

/// The settings of an inbound connector.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inbound {
    /// The element is a start event of the process itself.
    pub starts_instance: bool,
    /// The name of its message, as it is written.
    pub message_name: Option<String>,
    /// Its `zeebe:property` entries.
    pub properties: BTreeMap<String, String>,
}

impl Usage {
    /// What has to run for this element to continue.
    #[must_use]
    pub fn advice(&self) -> String {
        let name = &self.connector_type;
        if let Some(meant) = BUILT_IN.iter().find(|it| it.strip_suffix(":1") == Some(name)) {
            return format!("Skep has no connector '{name}': the built-in one is '{meant}'.");
        }
        match (BUILT_IN.contains(&name.as_str()), &self.inbound) {
            (true, _) => format!(
                "The connector '{name}' is built in, but off by default: run `skep serve --connectors` or `skep connectors`."
            ),
            (false, None) => format!(
                "Skep has no connector '{name}': its jobs wait until a connector runtime or a job worker serves this type."
            ),
            (false, Some(_)) => format!(
                "Skep has no inbound connector '{name}', and cannot tell whether another runtime serves it: run a \
                 connector runtime that has it, or trigger the element through the API."
            ),
        }
    }
}

fn pair(node: Node<'_>, name: &str, value: &str) -> Option<(String, String)> {
    Some((node.attribute(name)?.to_owned(), node.attribute(value).unwrap_or_default().to_owned()))
}

/// The target and source text of the inputs in a `zeebe:ioMapping`.
fn inputs(mapping: Node<'_>) -> impl Iterator<Item = (String, String)> {
    let inputs = zeebe_children(mapping).filter(|it| it.tag_name().name() == "input");
    inputs.filter_map(|it| pair(it, "target", "source"))
}

/// A job type in Camunda's namespace, or one with headers that only connector runtimes read.
fn outbound_type(element: Node<'_>) -> Option<String> {
    let job_type = extensions(element, "taskDefinition").next()?.attribute("type")?.trim();
    let is_camundas = job_type.starts_with("io.camunda")
        && job_type.contains(':')
        && !job_type.starts_with("io.camunda.zeebe");
    let mut headers = extensions(element, "taskHeaders").flat_map(zeebe_children);
    let has_headers = headers
        .any(|it| matches!(it.attribute("key"), Some("resultExpression" | "errorExpression")));
    (is_camundas || (has_headers && !job_type.starts_with('='))).then(|| job_type.to_owned())
}

fn inbound(
    element: Node<'_>,
    messages: &BTreeMap<String, String>,
) -> Option<(String, Option<Inbound>)> {
    let properties = extensions(element, "properties").flat_map(zeebe_children);
    let properties: BTreeMap<_, _> =
        properties.filter_map(|it| pair(it, "name", "value")).collect();
    let connector_type = properties.get("inbound.type").filter(|it| !it.is_empty())?.clone();
    let reference =
        bpmn_children(element).chain([element]).find_map(|it| it.attribute("messageRef"));
    let inbound = Inbound {
        starts_instance: is_bpmn(element, "startEvent")
            && element.parent().is_some_and(|it| is_bpmn(it, "process")),
        message_name: reference.and_then(|id| messages.get(id.rsplit(':').next()?).cloned()),
        properties,
    };
    Some((connector_type, Some(inbound)))
}

/// The connectors of a file's executable processes, in its order; none if it is not XML.
#[must_use]
pub fn usages(xml: &str) -> Vec<Usage> {
    let Ok(document) = skep_xml::read(xml, &BPMN_FILE) else { return Vec::new() };
    let report = Report::new(xml, &BPMN_FILE, Purpose::Run);
    let all = |name| bpmn_children(document.root_element()).filter(move |it| is_bpmn(*it, name));
    let messages = all("message").filter_map(|it| pair(it, "id", "name")).collect();
    let mut usages = Vec::new();
    for process in
        all("process").filter(|it| matches!(it.attribute("isExecutable"), Some("true" | "1")))
    {
        for element in process.descendants() {
            let found =
                inbound(element, &messages).or_else(|| Some((outbound_type(element)?, None)));
            usages.extend(found.map(|(connector_type, inbound)| {
                Usage {
                    process_id: process.attribute("id").unwrap_or_default().to_owned(),
                    place: report.place_of(element),
                    connector_type,
                    inbound,
                    headers: extensions(element, "taskHeaders")
                        .flat_map(zeebe_children)
                        .filter_map(|it| pair(it, "key", "value"))
                        .collect(),
                    inputs: extensions(element, "ioMapping").flat_map(inputs).collect(),
                }
            }));
        }
    }
    usages
}

/// The target and source text of the input mappings, in their order, by process id and element id.
#[must_use]
pub fn input_mappings(xml: &str) -> BTreeMap<(String, String), Vec<(String, String)>> {
    let Ok(document) = skep_xml::read(xml, &BPMN_FILE) else { return BTreeMap::new() };
    let of_element = |element: Node<'_>| {
        let inputs = inputs(extensions(element, "ioMapping").next()?);
        let process = element.ancestors().find(|it| is_bpmn(*it, "process"))?;
        let ids = (process.attribute("id")?.to_owned(), element.attribute("id")?.to_owned());
        Some((ids, inputs.collect()))
    };
    document.descendants().filter_map(of_element).collect()
}
