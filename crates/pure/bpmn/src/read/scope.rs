//! Walks processes and sub-processes: finds the elements and sequence flows and connects them.

use std::collections::BTreeMap;

use skep_feel::translate;
use skep_xml::{Report, shorten};

use crate::model::{ElementIndex, FlowIndex};
use crate::read::draft::{ElementDraft, FlowDraft, ProcessDraft, count};
use crate::read::extensions::{Extensions, Host};
use crate::read::tag::{ScopeChild, Tag, refused_child, scope_child, unsupported_flow_node};
use crate::read::value::expression;
use crate::xml::{Node, bpmn_children, construct_of, is_bpmn, text_of};

/// Finds everything in a process and connects it.
pub(crate) fn read<'a>(report: &mut Report, process: Node<'a>) -> ProcessDraft<'a> {
    let root = ElementDraft::new(process, Tag::Process, None);
    let mut draft = ProcessDraft::default();
    draft.elements_by_id.insert(root.id, ElementIndex::PROCESS);
    draft.elements.push(root);
    walk(report, &mut draft, ElementIndex::PROCESS, process);
    connect(report, &mut draft);
    draft
}

/// Adds the children of a scope. Recurses into sub-processes; [`crate::xml::read`] has checked the
/// depth.
fn walk<'a>(
    report: &mut Report,
    draft: &mut ProcessDraft<'a>,
    scope: ElementIndex,
    node: Node<'a>,
) {
    for child in bpmn_children(node) {
        let name = child.tag_name().name();
        if name == "completionCondition" && is_bpmn(node, "adHocSubProcess") {
            continue;
        }
        if let ("association", Some(source), Some(target)) =
            (name, child.attribute("sourceRef"), child.attribute("targetRef"))
        {
            draft.associations.entry(source).or_default().push(target);
        }
        match scope_child(name) {
            ScopeChild::FlowNode(tag) => add_element(report, draft, scope, child, tag),
            ScopeChild::SequenceFlow => add_flow(draft, scope, child),
            ScopeChild::Ignored => {}
            ScopeChild::Refused(reason) => {
                report.refuse(child, reason);
                // Flows may lead to it all the same; they are not what is wrong.
                if child.has_attribute("id") {
                    keep(draft, scope, ElementDraft::new(child, Tag::Unsupported, Some(scope)));
                }
            }
        }
    }
}

fn add_element<'a>(
    report: &mut Report,
    draft: &mut ProcessDraft<'a>,
    scope: ElementIndex,
    node: Node<'a>,
    tag: Tag,
) {
    let refused = unsupported_flow_node(node.tag_name().name());
    let tag = match tag {
        _ if refused.is_some() => Tag::Unsupported,
        Tag::SubProcess if is_true(node, "triggeredByEvent") => Tag::EventSubProcess,
        tag => tag,
    };
    let index = keep(draft, scope, ElementDraft::new(node, tag, Some(scope)));
    if let Some(reason) = refused {
        report.refuse(node, reason);
        // What is wrong inside is found in the same round.
        walk(report, draft, index, node);
        return;
    }
    check_common(report, node, tag);
    if tag.is_scope() {
        walk(report, draft, index, node);
    }
}

/// Adds the element to its scope.
fn keep<'a>(
    draft: &mut ProcessDraft<'a>,
    scope: ElementIndex,
    element: ElementDraft<'a>,
) -> ElementIndex {
    let index = ElementIndex(count(draft.elements.len()));
    if !element.id.is_empty() {
        draft.elements_by_id.entry(element.id).or_insert(index);
    }
    draft.elements.push(element);
    if let Some(parent) = draft.element_mut(scope) {
        parent.children.push(index);
    }
    index
}

fn add_flow<'a>(draft: &mut ProcessDraft<'a>, scope: ElementIndex, node: Node<'a>) {
    let id = node.attribute("id").unwrap_or_default();
    let index = FlowIndex(count(draft.flows.len()));
    if !id.is_empty() {
        draft.flows_by_id.entry(id).or_insert(index);
    }
    draft.flows.push(FlowDraft {
        node,
        id,
        scope,
        source: None,
        target: None,
        condition: None,
        has_condition: false,
    });
}

/// What is refused on every flow node.
fn check_common(report: &mut Report, node: Node<'_>, tag: Tag) {
    for attribute in ["startQuantity", "completionQuantity"] {
        if node.attribute(attribute).is_some_and(|quantity| quantity.trim() != "1") {
            report.refuse(node, format!("`{attribute}` other than 1 is not supported; remove it"));
        }
    }
    let has_conditions = matches!(tag, Tag::ExclusiveGateway | Tag::InclusiveGateway);
    if !has_conditions && node.attribute("default").is_some() {
        let text = "a default flow has no meaning here: only exclusive and inclusive gateways have conditions to fall back from";
        report.warn(node, text);
    }
    // The children of a sub-process are sorted when it is walked.
    if tag.is_scope() {
        return;
    }
    for child in bpmn_children(node) {
        let name = child.tag_name().name();
        let is_common = matches!(
            name,
            "documentation"
                | "extensionElements"
                | "auditing"
                | "monitoring"
                | "categoryValueRef"
                | "incoming"
                | "outgoing"
                | "property"
                | "ioSpecification"
                | "ioBinding"
                | "dataInputAssociation"
                | "dataOutputAssociation"
        );
        if !is_common && !tag.allows_child(name) {
            report.refuse(child, refused_child(name));
        }
    }
}

fn connect(report: &mut Report, draft: &mut ProcessDraft<'_>) {
    for position in 0..draft.flows.len() {
        let index = FlowIndex(count(position));
        let Some(flow) = draft.flow(index) else { continue };
        let node = flow.node;
        // A flow between two elements of one scope belongs to that, wherever it is written.
        let [of_source, of_target] = ["sourceRef", "targetRef"]
            .map(|end| draft.element(*draft.elements_by_id.get(node.attribute(end)?)?)?.scope);
        let scope = of_source.filter(|_| of_source == of_target).unwrap_or(flow.scope);
        Extensions::read(report, node, Host::Other);
        let source = resolve(report, draft, node, scope, "sourceRef");
        let target = resolve(report, draft, node, scope, "targetRef");
        let mut condition_node = condition_of(report, node);
        if condition_node.is_some() && is_default(draft, index, source) {
            report.warn(node, "the condition of a default flow is not evaluated");
            condition_node = None;
        }
        let condition = condition_node
            .filter(|condition| is_feel(report, *condition))
            .and_then(|node| expression(report, node, "the condition", &text_of(node)));
        if let Some(source) = source.and_then(|source| draft.element_mut(source)) {
            source.outgoing.push(index);
        }
        if let Some(target) = target.and_then(|target| draft.element_mut(target)) {
            target.incoming.push(index);
        }
        if let Some(flow) = draft.flows.get_mut(position) {
            flow.source = source;
            flow.target = target;
            flow.condition = condition;
            flow.has_condition = condition_node.is_some();
        }
    }
    check_references(report, draft);
    order_outgoing(draft);
}

/// The order in which an exclusive gateway asks its conditions is that of its `bpmn:outgoing`
/// children, not of the flows. Flows that it does not list come after.
fn order_outgoing(draft: &mut ProcessDraft<'_>) {
    let ProcessDraft { elements, flows_by_id, .. } = draft;
    for element in elements.iter_mut().filter(|element| element.outgoing.len() > 1) {
        let listed = bpmn_children(element.node).filter(|child| is_bpmn(*child, "outgoing"));
        let listed = listed.filter_map(|child| find_by_reference(flows_by_id, &text_of(child)));
        let mut places = BTreeMap::new();
        for (place, flow) in listed.enumerate() {
            places.entry(flow).or_insert(place);
        }
        element.outgoing.sort_by_key(|flow| places.get(flow).copied().unwrap_or(usize::MAX));
    }
}

/// Finds the element at one end of a flow, which has to be in the same scope as the flow.
fn resolve(
    report: &mut Report,
    draft: &ProcessDraft<'_>,
    flow: Node<'_>,
    scope: ElementIndex,
    attribute: &str,
) -> Option<ElementIndex> {
    let reference = flow.attribute(attribute).unwrap_or_default();
    if reference.is_empty() {
        return report
            .refused(flow, format!("`{attribute}` is missing; connect the sequence flow"));
    }
    let found = draft.elements_by_id.get(reference).copied();
    let Some(index) = found.filter(|index| *index != ElementIndex::PROCESS) else {
        let reason = format!(
            "`{attribute}` names `{}`, which is not a flow node of this process; connect the sequence flow",
            shorten(reference)
        );
        return report.refused(flow, reason);
    };
    if draft.element(index).and_then(|element| element.scope) != Some(scope) {
        let reason = format!(
            "`{attribute}` names `{reference}`, which is in another sub-process; a sequence flow cannot leave its scope"
        );
        return report.refused(flow, reason);
    }
    Some(index)
}

/// The condition of a flow; its other children are checked on the way.
fn condition_of<'a>(report: &mut Report, flow: Node<'a>) -> Option<Node<'a>> {
    let mut condition = None;
    for child in bpmn_children(flow) {
        match child.tag_name().name() {
            "documentation" | "extensionElements" | "auditing" | "monitoring"
            | "categoryValueRef" => {}
            "conditionExpression" if condition.is_none() => condition = Some(child),
            "conditionExpression" => {
                report.refuse(child, "a sequence flow can have one condition; remove the others");
            }
            other => report.refuse(child, refused_child(other)),
        }
    }
    condition
}

/// Whether this is the default flow of the gateway that it leaves: taken when no condition
/// is met, whatever its own one says.
fn is_default(draft: &ProcessDraft<'_>, flow: FlowIndex, source: Option<ElementIndex>) -> bool {
    let gateway = source.and_then(|source| draft.element(source));
    let gateway = gateway
        .filter(|gateway| matches!(gateway.tag, Tag::ExclusiveGateway | Tag::InclusiveGateway));
    gateway
        .and_then(|gateway| gateway.node.attribute("default"))
        .is_some_and(|default| find_by_reference(&draft.flows_by_id, default) == Some(flow))
}

/// Whether a condition is in the only language there is; refuses it if not.
fn is_feel(report: &mut Report, condition: Node<'_>) -> bool {
    match condition.attribute("language") {
        Some(language) if !language.to_ascii_lowercase().contains("feel") => {
            let language = shorten(language);
            let feel = translate::to_feel(&text_of(condition));
            let feel = feel.map_or_else(|| "FEEL".to_owned(), |feel| format!("`={feel}`"));
            let reason = format!(
                "conditions in `{language}` are not supported; write {feel} and remove the attribute `language`"
            );
            report.refuse(condition, reason);
            false
        }
        _ => true,
    }
}

/// `bpmn:incoming` and `bpmn:outgoing` repeat what the flows say. A flow that does not exist is
/// refused: the element is not connected as its author believes. Of flows that exist `sourceRef` and
/// `targetRef` decide; say so if the file contradicts itself.
fn check_references(report: &mut Report, draft: &ProcessDraft<'_>) {
    let elements = draft.indexes().filter_map(|index| Some((index, draft.element(index)?)));
    for (index, element) in elements.filter(|(_, element)| element.tag != Tag::Unsupported) {
        for child in bpmn_children(element.node) {
            let is_incoming = is_bpmn(child, "incoming");
            if !is_incoming && !is_bpmn(child, "outgoing") {
                continue;
            }
            let reference = text_of(child);
            let flow =
                find_by_reference(&draft.flows_by_id, &reference).and_then(|flow| draft.flow(flow));
            if flow.is_none() && !reference.is_empty() {
                let reason = format!(
                    "{} names the sequence flow `{}`, which does not exist; connect the element again or remove the entry",
                    construct_of(child),
                    shorten(&reference)
                );
                report.refuse_deployment(element.node, reason);
                continue;
            }
            let connected =
                flow.and_then(|flow| if is_incoming { flow.target } else { flow.source });
            // An end of a flow that is broken is refused there.
            if connected != Some(index) && (flow.is_none() || connected.is_some()) {
                let text = format!(
                    "{} names `{}`, but no such sequence flow is connected here; sourceRef and targetRef of the flows decide",
                    construct_of(child),
                    shorten(&reference)
                );
                report.warn(element.node, text);
            }
        }
    }
}

/// Looks up a reference, which may be a qualified name with a prefix.
pub(crate) fn find_by_reference<T: Copy>(map: &BTreeMap<&str, T>, reference: &str) -> Option<T> {
    let local = || reference.rsplit_once(':').map(|(_, local)| local);
    map.get(reference).or_else(|| map.get(local()?)).copied()
}

/// Whether a boolean attribute of XML is true.
pub(crate) fn is_true(node: Node<'_>, attribute: &str) -> bool {
    node.attribute(attribute).is_some_and(|value| matches!(value.trim(), "true" | "1"))
}

/// As [`is_true`] for an attribute whose default is true.
pub(crate) fn is_true_or_absent(node: Node<'_>, attribute: &str) -> bool {
    !node.has_attribute(attribute) || is_true(node, attribute)
}
