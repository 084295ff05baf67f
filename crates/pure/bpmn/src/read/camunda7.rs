//! Leftovers of Camunda 7 and its forks in a converted model. Each has no effect, and gets a warning with its replacement.
//! An open decision of `skep convert` is an error.

use skep_xml::{Report, shorten};

use crate::xml::{BPMN, Node, ZEEBE, extensions};

/// The namespaces of their extensions, each with its usual prefix.
pub const NAMESPACES: [(&str, &str); 5] = [
    ("http://camunda.org/schema/1.0/bpmn", "camunda"),
    ("http://operaton.org/schema/1.0/bpmn", "operaton"),
    ("http://cibseven.org/schema/1.0/bpmn", "cibseven"),
    ("http://activiti.org/bpmn", "activiti"),
    ("http://flowable.org/bpmn", "flowable"),
];

/// The `zeebe:property` with which `skep convert` marks what it leaves to a person.
pub const TODO_PROPERTY: &str = "skep.todo";

/// The headers in which converters pass JUEL or a script to a worker that runs it.
const CODE_HEADERS: [&str; 3] = ["delegateExpression", "expression", "script"];

/// The job type of the community's worker for Java delegates, which evaluates its headers.
const ADAPTER: &str = "camunda-7-adapter";

const WORKER: &str = "use zeebe:taskDefinition and a job worker";
const PERMISSIONS: &str = "grant the permission CREATE_PROCESS_INSTANCE on the process";
const FORM: &str = "use zeebe:formDefinition with a formId or an externalReference";
const BINDING: &str = "use bindingType and versionTag in zeebe:calledElement, zeebe:calledDecision or zeebe:formDefinition";
const ERROR_VARIABLES: &str = "let the thrower send it as a variable, and use an output mapping";

/// The replacement of an attribute or an extension element. `None` if it has no effect in Camunda 7 either.
fn replacement(name: &str) -> Option<&'static str> {
    Some(match name {
        "diagramRelationId" | "modelerTemplate" | "modelerTemplateVersion" => return None,
        "assignee" => "use zeebe:assignmentDefinition with `assignee`",
        "candidateGroups" => "use zeebe:assignmentDefinition with `candidateGroups`",
        "candidateUsers" => "use zeebe:assignmentDefinition with `candidateUsers`",
        "dueDate" => "use zeebe:taskSchedule with `dueDate`",
        "followUpDate" => "use zeebe:taskSchedule with `followUpDate`",
        "priority" => "use zeebe:priorityDefinition",
        "taskPriority" | "jobPriority" => "use zeebe:jobPriorityDefinition",
        "formKey" | "formRef" | "formData" | "formProperty" | "formHandlerClass" => FORM,
        "class" | "delegateExpression" | "type" | "topic" => WORKER,
        "expression" | "resource" | "script" => {
            "use zeebe:script for FEEL, or zeebe:taskDefinition and a job worker"
        }
        "connector" => "use a connector, or zeebe:taskDefinition and a job worker",
        "field" => "use zeebe:taskHeaders or an input mapping",
        "resultVariable" | "resultVariableName" => {
            "use `resultVariable` of zeebe:script or zeebe:calledDecision, or an output mapping"
        }
        "decisionRef" => "use zeebe:calledDecision with `decisionId`",
        "mapDecisionResult" => {
            "the hit policy decides the shape of the result; change it in an output mapping"
        }
        "calledElementBinding"
        | "calledElementVersion"
        | "calledElementVersionTag"
        | "decisionRefBinding"
        | "decisionRefVersion"
        | "decisionRefVersionTag"
        | "formRefBinding"
        | "formRefVersion" => BINDING,
        "calledElementTenantId" | "decisionRefTenantId" => {
            "a call stays in its tenant, so deploy the definition there"
        }
        "caseRef" | "caseBinding" | "caseVersion" | "caseTenantId" => {
            "CMMN is not supported; model the case as a process"
        }
        "in" | "out" | "variableMappingClass" | "variableMappingDelegateExpression" => {
            "use zeebe:ioMapping, and the propagation of variables and `businessId` in zeebe:calledElement"
        }
        "inputOutput" => "use zeebe:ioMapping",
        "collection" => "use zeebe:loopCharacteristics with `inputCollection`",
        "elementVariable" => "use zeebe:loopCharacteristics with `inputElement`",
        "executionListener" => "use zeebe:executionListeners and a job worker",
        "taskListener" => "use zeebe:taskListeners and a job worker",
        "failedJobRetryTimeCycle" => {
            "use `retries` of zeebe:taskDefinition, and let the worker send a backoff"
        }
        "async" | "asyncBefore" | "asyncAfter" | "exclusive" => {
            "every job and wait state is a commit point, so remove it"
        }
        "errorCodeVariable" => "give the event the zeebe:property skep.errorCodeVariable",
        "errorMessageVariable" => "give the event the zeebe:property skep.errorMessageVariable",
        "escalationCodeVariable" | "errorMessage" => ERROR_VARIABLES,
        "errorEventDefinition" => "let the worker throw the BPMN error",
        "variableName" | "variableEvents" => "use zeebe:conditionalFilter",
        "versionTag" => "use zeebe:versionTag",
        "historyTimeToLive" => "the retention of the history is a setting of the cluster",
        "candidateStarterGroups"
        | "candidateStarterUsers"
        | "potentialStarter"
        | "isStartableInTasklist" => PERMISSIONS,
        "initiator" => "let the client pass the user as a variable",
        "properties" => "use zeebe:properties, or zeebe:taskHeaders for a worker",
        _ => "it has no counterpart, so remove it",
    })
}

fn prefix_of(namespace: Option<&str>) -> Option<&'static str> {
    NAMESPACES.iter().find(|(known, _)| namespace == Some(known)).map(|(_, prefix)| *prefix)
}

/// Warns of every leftover in and below a node.
pub(crate) fn check(report: &mut Report, top: Node<'_>) {
    if !report.is_for_deployment() {
        return;
    }
    for node in top.descendants().filter(Node::is_element) {
        let mut warn = |namespace: Option<&str>, name: &str| {
            if let (Some(prefix), Some(instead)) = (prefix_of(namespace), replacement(name)) {
                let name = shorten(name);
                report.warn(
                    node,
                    format!(
                        "`{prefix}:{name}` is a setting of Camunda 7, and has no effect; {instead}"
                    ),
                );
            }
        };
        // What is inside an extension element belongs to it.
        if node.parent().is_some_and(|it| prefix_of(it.tag_name().namespace()).is_some()) {
            continue;
        }
        warn(node.tag_name().namespace(), node.tag_name().name());
        node.attributes().for_each(|it| warn(it.namespace(), it.name()));
        match node.tag_name().namespace() {
            Some(BPMN) => check_standard(report, node),
            Some(ZEEBE) if is_todo(node) => refuse_todo(report, node),
            Some(ZEEBE) if !is_for_worker(node) => check_static_text(report, node),
            _ => {}
        }
    }
}

pub(crate) fn is_todo(node: Node<'_>) -> bool {
    node.has_tag_name((ZEEBE, "property")) && node.attribute("name") == Some(TODO_PROPERTY)
}

pub(crate) fn refuse_todo(report: &mut Report, property: Node<'_>) {
    let text = property.attribute("value").unwrap_or_default();
    report.refuse_deployment(
        property,
        format!("{text}; then delete this `{TODO_PROPERTY}` property"),
    );
}

/// Whether it is a header whose expression the worker evaluates.
fn is_for_worker(node: Node<'_>) -> bool {
    let mut definitions =
        node.ancestors().nth(3).into_iter().flat_map(|it| extensions(it, "taskDefinition"));
    node.tag_name().name() == "header"
        && (node.attribute("key").is_some_and(|key| CODE_HEADERS.contains(&key))
            || definitions.any(|it| it.attribute("type") == Some(ADAPTER)))
}

/// Parts of BPMN that Camunda 7 runs, and that are not read here.
fn check_standard(report: &mut Report, node: Node<'_>) {
    let has_job = |task| extensions(task, "taskDefinition").next().is_some();
    let has_text = node.text().is_some_and(|it| !it.trim().is_empty());
    let text = match node.tag_name().name() {
        "script" if has_text && node.parent().is_some_and(has_job) => {
            "this script does not run; the job worker has to do its work"
        }
        "script" if has_text => {
            "this script does not run; only the FEEL expression of zeebe:script does"
        }
        _ => return,
    };
    report.warn(node, text);
}

/// JUEL in a text that the reader of its attribute passes in silence: inside a longer text, or in a header.
fn check_static_text(report: &mut Report, node: Node<'_>) {
    let name = node.tag_name().name();
    for attribute in node.attributes() {
        let text = attribute.value().trim();
        let has_juel = skep_feel::translate::has_juel(text);
        let is_reported = name != "header" && skep_feel::translate::is_braced(text);
        if has_juel && !is_reported && !text.starts_with('=') && name != "property" {
            let instead = if name == "header" {
                "pass the value in an input mapping"
            } else {
                "write FEEL after a `=`"
            };
            report.warn(
                node,
                format!(
                    "`{}` is static text, so its `${{…}}` is not evaluated; {instead}",
                    shorten(text)
                ),
            );
        }
    }
}
