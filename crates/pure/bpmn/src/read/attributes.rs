//! Attributes of BPMN elements. A misspelt one (`cancelActivty`) would silently change what a process
//! does, so that unknown ones are refused, as the schema of BPMN 2.0 says.

use skep_xml::{Report, shorten};

use crate::read::tag::{ScopeChild, scope_child};
use crate::xml::{Node, ZEEBE};

/// Attributes that are `true` or `false`.
const BOOLEANS: [&str; 11] = [
    "isExecutable",
    "triggeredByEvent",
    "isForCompensation",
    "cancelActivity",
    "parallelMultiple",
    "isInterrupting",
    "instantiate",
    "isImmediate",
    "isSequential",
    "cancelRemainingInstances",
    "waitForCompletion",
];

/// Attributes of every activity.
const OF_ACTIVITIES: [&str; 4] =
    ["isForCompensation", "startQuantity", "completionQuantity", "default"];

/// Whether the name is one that modelers keep for themselves: of element templates, of their settings.
pub(crate) fn is_of_modeler(name: &str) -> bool {
    name.starts_with("modeler")
}

/// Refuses attributes that the element does not have. Those of other namespaces are left alone.
pub(crate) fn check(report: &mut Report, node: Node<'_>) {
    let element = node.tag_name().name();
    let own = own_attributes(element);
    let is_activity =
        matches!(scope_child(element), ScopeChild::FlowNode(tag) if tag.is_activity());
    for attribute in node.attributes() {
        let name = attribute.name();
        let is_known = match (attribute.namespace(), own) {
            (Some(ZEEBE), _) => is_of_modeler(name),
            (None, _) if is_activity && OF_ACTIVITIES.contains(&name) => true,
            (None, Some(own)) => matches!(name, "id" | "name") || own.contains(&name),
            (None, None) | (Some(_), _) => true,
        };
        let value = attribute.value().trim();
        let is_boolean = attribute.namespace().is_none() && BOOLEANS.contains(&name);
        if is_boolean && !matches!(value, "true" | "false" | "1" | "0") {
            let reason = format!("`{name}` is `{}`; set `true` or `false`", shorten(value));
            report.refuse(node, reason);
        }
        if !is_known {
            let prefix = if attribute.namespace().is_some() { "zeebe:" } else { "" };
            let name = shorten(name);
            let reason = format!("the attribute `{prefix}{name}` is not known here; remove it");
            report.refuse(node, reason);
        }
    }
}

/// Attributes of an element beside id, name and those of every activity; nothing for elements without a meaning.
fn own_attributes(element: &str) -> Option<&'static [&'static str]> {
    Some(match element {
        "process" => &["processType", "isClosed", "isExecutable", "definitionalCollaborationRef"],
        "subProcess" => &["triggeredByEvent"],
        "adHocSubProcess" => &["triggeredByEvent", "ordering", "cancelRemainingInstances"],
        "multiInstanceLoopCharacteristics" => {
            &["isSequential", "behavior", "oneBehaviorEventRef", "noneBehaviorEventRef"]
        }
        "task" | "manualTask" => &[],
        "userTask" | "businessRuleTask" => &["implementation"],
        "scriptTask" => &["scriptFormat"],
        "callActivity" => &["calledElement"],
        "serviceTask" | "sendTask" | "receiveTask" => {
            &["implementation", "operationRef", "messageRef", "instantiate"]
        }
        "startEvent" => &["parallelMultiple", "isInterrupting"],
        "intermediateCatchEvent" => &["parallelMultiple"],
        "boundaryEvent" => &["parallelMultiple", "cancelActivity", "attachedToRef"],
        "intermediateThrowEvent" | "endEvent" => &[],
        "exclusiveGateway" | "inclusiveGateway" => &["gatewayDirection", "default"],
        "parallelGateway" => &["gatewayDirection"],
        "eventBasedGateway" => &["gatewayDirection", "instantiate", "eventGatewayType"],
        "sequenceFlow" => &["sourceRef", "targetRef", "isImmediate"],
        "messageEventDefinition" => &["messageRef"],
        "errorEventDefinition" => &["errorRef"],
        "signalEventDefinition" => &["signalRef"],
        "escalationEventDefinition" => &["escalationRef"],
        "compensateEventDefinition" => &["waitForCompletion", "activityRef"],
        "timerEventDefinition"
        | "terminateEventDefinition"
        | "linkEventDefinition"
        | "conditionalEventDefinition" => &[],
        "signal" => &["structureRef"],
        "escalation" => &["escalationCode", "structureRef"],
        "message" => &["itemRef"],
        "error" => &["errorCode", "structureRef"],
        _ => return None,
    })
}
