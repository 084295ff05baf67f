//! The Zeebe extension elements of a node: which of them are known where, and which are refused.

use skep_xml::Report;

use crate::read::attributes;
use crate::read::tag::Tag;
use crate::xml::{BPMN, Node, ZEEBE, bpmn_children, construct_of, is_bpmn};

/// Where extension elements are found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    /// On a flow node or process.
    Element(Tag),
    /// On an event that throws a message, which is a job.
    ThrownMessage(Tag),
    /// On a multi-instance marker.
    MultiInstance,
    /// On a conditional event definition.
    Condition,
    /// On a `bpmn:message`.
    Message,
    /// On anything else (a flow, an event definition, a participant, ...).
    Other,
}

/// The supported Zeebe extension elements of one node.
#[derive(Debug)]
pub(crate) struct Extensions<'a> {
    found: Vec<Node<'a>>,
}

impl<'a> Extensions<'a> {
    /// Collects what is supported on this host. Warns of what has no meaning there, as it is left when
    /// an element is changed into another kind, and refuses everything else of the Zeebe namespace,
    /// and unknown attributes of the node.
    pub(crate) fn read(report: &mut Report, node: Node<'a>, host: Host) -> Extensions<'a> {
        attributes::check(report, node);
        for child in node.children().filter(|child| child.tag_name().namespace() == Some(ZEEBE)) {
            report.refuse(child, "has to be inside bpmn:extensionElements; move it there");
        }
        let mut found = Vec::new();

        let holders = bpmn_children(node).filter(|child| is_bpmn(*child, "extensionElements"));
        let children = holders.flat_map(|holder| holder.children().filter(Node::is_element));
        let children: Vec<Node<'a>> = children.collect();
        for child in children {
            match child.tag_name().namespace() {
                Some(ZEEBE) => match judge(host, child.tag_name().name()) {
                    Judgement::Supported(attributes) => {
                        check_extension_attributes(report, child, attributes);
                        found.push(child);
                    }
                    Judgement::Ignored => {}
                    Judgement::Misplaced => {
                        report.warn(child, "has no meaning on this element and is ignored");
                    }
                    Judgement::Refused(reason) => report.refuse(child, reason),
                },
                Some(BPMN) => {
                    let reason = format!(
                        "{} has no meaning inside bpmn:extensionElements; move it into the element itself",
                        construct_of(child)
                    );
                    report.refuse(child, reason);
                }

                _ => {}
            }
        }

        Extensions { found }
    }

    /// All elements of this name, in the order of the file.
    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = Node<'a>> {
        self.found.iter().copied().filter(move |node| node.tag_name().name() == name)
    }

    /// The element of this name; a second one is refused.
    pub(crate) fn one(&self, report: &mut Report, name: &str) -> Option<Node<'a>> {
        let mut all = self.all(name);
        let first = all.next();
        for more in all {
            report.refuse(more, format!("there is more than one zeebe:{name}; keep one"));
        }
        first
    }

    /// Whether there is an element of this name.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.all(name).next().is_some()
    }
}

enum Judgement {
    /// Supported with these attributes.
    Supported(&'static [&'static str]),
    /// Known to have no meaning for the execution.
    Ignored,
    /// Has a meaning, but not on this host.
    Misplaced,
    /// Refused with this reason.
    Refused(&'static str),
}

/// What to do with a Zeebe extension element on a host.
fn judge(host: Host, name: &str) -> Judgement {
    use Judgement::{Ignored, Misplaced, Refused, Supported};
    let is_job = match host {
        Host::ThrownMessage(_) => true,
        Host::Element(tag) => matches!(
            tag,
            Tag::ServiceTask
                | Tag::SendTask
                | Tag::ScriptTask
                | Tag::BusinessRuleTask
                | Tag::AdHocSubProcess
        ),
        Host::MultiInstance | Host::Condition | Host::Message | Host::Other => false,
    };
    let tag = match host {
        Host::Element(tag) | Host::ThrownMessage(tag) => Some(tag),
        Host::MultiInstance | Host::Condition | Host::Message | Host::Other => None,
    };
    match name {
        "properties" => Ignored,
        modeler if attributes::is_of_modeler(modeler) => Ignored,
        "taskDefinition" if is_job => Supported(&["type", "retries"]),
        "jobPriorityDefinition" if is_job || tag == Some(Tag::Process) => Supported(&["priority"]),
        "taskHeaders" if is_job || tag == Some(Tag::UserTask) => Supported(&[]),
        "ioMapping" if tag.is_some_and(allows_mappings) => Supported(&[]),
        "script" if tag == Some(Tag::ScriptTask) => Supported(&["expression", "resultVariable"]),
        "calledElement" if tag == Some(Tag::CallActivity) => Supported(&[
            "processId",
            "propagateAllChildVariables",
            "propagateAllParentVariables",
            "businessId",
            "bindingType",
            "versionTag",
        ]),
        "calledDecision" if tag == Some(Tag::BusinessRuleTask) => {
            Supported(&["decisionId", "resultVariable", "bindingType", "versionTag"])
        }
        "assignmentDefinition" if tag == Some(Tag::UserTask) => {
            Supported(&["assignee", "candidateGroups", "candidateUsers"])
        }
        "taskSchedule" if tag == Some(Tag::UserTask) => Supported(&["dueDate", "followUpDate"]),
        "formDefinition" if matches!(tag, Some(Tag::UserTask | Tag::StartEvent)) => {
            Supported(&["formKey", "formId", "externalReference", "bindingType", "versionTag"])
        }
        "userTask" | "taskListeners" if tag == Some(Tag::UserTask) => Supported(&[]),
        "priorityDefinition" if tag == Some(Tag::UserTask) => Supported(&["priority"]),
        "executionListeners" if tag.is_some() => Supported(&[]),
        "linkedResources" if tag == Some(Tag::ServiceTask) => Supported(&[]),
        "adHoc" if tag == Some(Tag::AdHocSubProcess) => {
            Supported(&["activeElementsCollection", "outputCollection", "outputElement"])
        }
        "loopCharacteristics" if host == Host::MultiInstance => {
            Supported(&["inputCollection", "inputElement", "outputCollection", "outputElement"])
        }
        "conditionalFilter" if host == Host::Condition => {
            Supported(&["variableNames", "variableEvents"])
        }
        "subscription" if host == Host::Message => Supported(&["correlationKey"]),
        "versionTag" if tag == Some(Tag::Process) => Supported(&["value"]),
        "userTaskForm" if tag == Some(Tag::Process) => Supported(&["id"]),
        "agentDefinition" if matches!(tag, Some(Tag::ServiceTask | Tag::AdHocSubProcess)) => {
            Supported(&["agentType"])
        }
        "publishMessage" if matches!(host, Host::ThrownMessage(_)) => Refused(
            "publishing a message from a model is not supported; use zeebe:taskDefinition and a job worker that publishes it",
        ),
        "agentDefinition"
        | "publishMessage"
        | "taskDefinition"
        | "taskHeaders"
        | "ioMapping"
        | "script"
        | "calledElement"
        | "calledDecision"
        | "assignmentDefinition"
        | "taskSchedule"
        | "formDefinition"
        | "userTask"
        | "taskListeners"
        | "priorityDefinition"
        | "jobPriorityDefinition"
        | "executionListeners"
        | "linkedResources"
        | "adHoc"
        | "loopCharacteristics"
        | "conditionalFilter"
        | "subscription"
        | "versionTag"
        | "userTaskForm" => Misplaced,
        _ => Refused("this Zeebe extension is not known; remove it"),
    }
}

/// Elements that can have `zeebe:ioMapping`.
fn allows_mappings(tag: Tag) -> bool {
    tag.is_activity()
        || matches!(
            tag,
            Tag::EventSubProcess
                | Tag::StartEvent
                | Tag::IntermediateCatchEvent
                | Tag::IntermediateThrowEvent
                | Tag::BoundaryEvent
                | Tag::EndEvent
        )
}

/// Refuses attributes of a Zeebe extension element that are not in the list: they would be ignored.
pub(crate) fn check_extension_attributes(report: &mut Report, node: Node<'_>, known: &[&str]) {
    for attribute in node.attributes() {
        let is_own = attribute.namespace().is_none_or(|namespace| namespace == ZEEBE);
        let name = attribute.name();
        if is_own && !known.contains(&name) && !attributes::is_of_modeler(name) {
            report.refuse(node, format!("the attribute `{name}` is not known here; remove it"));
        }
    }
}
