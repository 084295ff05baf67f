//! The Zeebe extension elements of a node: which of them are known where, and which are refused.

use skep_xml::Report;

use crate::read::attributes;
use crate::read::tag::Tag;
use crate::xml::{BPMN, Node, ZEEBE, construct_of, extension_lists, zeebe_children};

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
        for child in zeebe_children(node) {
            report.refuse(child, "has to be inside bpmn:extensionElements; move it there");
        }
        let mut found = Vec::new();

        for child in extension_lists(node).flat_map(|list| list.children()) {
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
    let tag = match host {
        Host::Element(tag) | Host::ThrownMessage(tag) => Some(tag),
        Host::MultiInstance | Host::Condition | Host::Message | Host::Other => None,
    };
    let is = |wanted: Tag| tag == Some(wanted);
    let throws_message = matches!(host, Host::ThrownMessage(_));
    let is_task = [Tag::ServiceTask, Tag::SendTask, Tag::ScriptTask, Tag::BusinessRuleTask]
        .into_iter()
        .any(is);
    let is_job = throws_message || is_task || is(Tag::AdHocSubProcess);
    let on = |is_its_host: bool, attributes: &'static [&'static str]| match is_its_host {
        true => Judgement::Supported(attributes),
        false => Judgement::Misplaced,
    };
    match name {
        "properties" => Judgement::Ignored,
        modeler if attributes::is_of_modeler(modeler) => Judgement::Ignored,
        "taskDefinition" => on(is_job, &["type", "retries"]),
        "jobPriorityDefinition" => on(is_job || is(Tag::Process), &["priority"]),
        "taskHeaders" => on(is_job || is(Tag::UserTask), &[]),
        "ioMapping" => on(tag.is_some_and(allows_mappings), &[]),
        "script" => on(is(Tag::ScriptTask), &["expression", "resultVariable"]),
        "calledElement" => on(
            is(Tag::CallActivity),
            &[
                "processId",
                "propagateAllChildVariables",
                "propagateAllParentVariables",
                "businessId",
                "bindingType",
                "versionTag",
            ],
        ),
        "calledDecision" => on(
            is(Tag::BusinessRuleTask),
            &["decisionId", "resultVariable", "bindingType", "versionTag"],
        ),
        "assignmentDefinition" => {
            on(is(Tag::UserTask), &["assignee", "candidateGroups", "candidateUsers"])
        }
        "taskSchedule" => on(is(Tag::UserTask), &["dueDate", "followUpDate"]),
        "formDefinition" => on(
            is(Tag::UserTask) || is(Tag::StartEvent),
            &["formKey", "formId", "externalReference", "bindingType", "versionTag"],
        ),
        "userTask" | "taskListeners" => on(is(Tag::UserTask), &[]),
        "priorityDefinition" => on(is(Tag::UserTask), &["priority"]),
        "executionListeners" => on(tag.is_some(), &[]),
        "linkedResources" => on(is(Tag::ServiceTask), &[]),
        "adHoc" => on(
            is(Tag::AdHocSubProcess),
            &["activeElementsCollection", "outputCollection", "outputElement"],
        ),
        "loopCharacteristics" => on(
            host == Host::MultiInstance,
            &["inputCollection", "inputElement", "outputCollection", "outputElement"],
        ),
        "conditionalFilter" => on(host == Host::Condition, &["variableNames", "variableEvents"]),
        "subscription" => on(host == Host::Message, &["correlationKey"]),
        "versionTag" => on(is(Tag::Process), &["value"]),
        "userTaskForm" => on(is(Tag::Process), &["id"]),
        "agentDefinition" => on(is(Tag::ServiceTask) || is(Tag::AdHocSubProcess), &["agentType"]),
        "publishMessage" if throws_message => Judgement::Refused(
            "publishing a message from a model is not supported; use zeebe:taskDefinition and a job worker that publishes it",
        ),
        "publishMessage" => Judgement::Misplaced,
        _ => Judgement::Refused("this Zeebe extension is not known; remove it"),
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
