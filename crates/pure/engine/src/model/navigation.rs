//! Paths through a process model, and the elements at which a token can be placed.

use std::collections::BTreeSet;

use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind, EventDefinition, FlowIndex};
use skep_protocol::Key;

use crate::state::State;

/// The elements from one inside `from` down to `to`; none when `to` is not inside.
pub(crate) fn way(process: &Process, from: ElementIndex, to: ElementIndex) -> Vec<ElementIndex> {
    let mut way = Vec::new();
    let mut at = to;
    while at != from {
        way.push(at);
        match process.element(at).scope {
            Some(around) => at = around,
            None => return Vec::new(),
        }
    }
    way.reverse();
    way
}

/// All instances of an element; a multi-instance activity counts once.
pub(crate) fn instances_of(
    state: &State,
    process: &Process,
    root_key: Key,
    index: ElementIndex,
) -> Vec<Key> {
    let mut found = vec![root_key];
    for step in way(process, ElementIndex::PROCESS, index) {
        let id = &process.element(step).id;
        let rooms: Vec<Key> = found.into_iter().flat_map(|key| state.inner_scopes(key)).collect();
        found = rooms.into_iter().flat_map(|room| state.children_at(room, id)).collect();
    }
    found
}

/// An element that can begin without what leads to it; otherwise why not.
pub(crate) fn startable(process: &Process, element_id: &str) -> Result<ElementIndex, String> {
    let Some((index, element)) = process.find(element_id) else {
        let is_flow = process.flows.iter().any(|flow| *flow.id == *element_id);
        return Err(if is_flow {
            format!("'{element_id}' is a sequence flow: specify the element that follows it")
        } else {
            format!("the process '{}' has no element '{element_id}'", process.id)
        });
    };
    let what = if index == ElementIndex::PROCESS {
        "the process itself: specify one of its elements"
    } else if matches!(element.kind, ElementKind::StartEvent(_)) {
        "a start event: specify the element that follows it"
    } else if matches!(element.kind, ElementKind::BoundaryEvent(_)) {
        "a boundary event: specify the element that follows it"
    } else {
        return match only_with_another(process, index) {
            Some(reason) => Err(format!("'{element_id}' {reason}")),
            None => Ok(index),
        };
    };
    Err(format!("'{element_id}' is {what}"))
}

/// Why an element does not begin by itself, if so.
fn only_with_another(process: &Process, index: ElementIndex) -> Option<String> {
    let gateway = process.element(index).incoming.iter().find_map(|flow| {
        let source = process.element(process.flow(*flow)?.source);
        matches!(source.kind, ElementKind::EventBasedGateway { .. }).then_some(source)
    });
    if let Some(gateway) = gateway {
        let id = &gateway.id;
        return Some(format!("follows the event-based gateway '{id}': specify the gateway"));
    }
    let undone = process.elements.iter().find(|other| other.compensation_handler == Some(index))?;
    Some(format!(
        "is the compensation handler of '{}' and is activated only by compensation",
        undone.id
    ))
}

/// Why nothing can be made between a scope and an element inside, if so.
pub(crate) fn closed_between(process: &Process, way: &[ElementIndex]) -> Option<String> {
    let around = way.split_last().map_or(&[][..], |(_, around)| around);
    let mut elements = around.iter().map(|index| process.element(*index));
    let body = elements.find(|element| element.multi_instance.is_some())?;
    Some(format!(
        "it is inside the multi-instance activity '{}': specify one of its instances as the ancestor, or the activity \
         itself to activate all instances",
        body.id
    ))
}

/// All elements from which a token can come to one of these flows without passing the gateway.
pub(crate) fn leading_to(
    process: &Process,
    gateway: ElementIndex,
    flows: &[FlowIndex],
) -> BTreeSet<ElementIndex> {
    let mut before = BTreeSet::new();
    let source = |flow: &FlowIndex| process.flow(*flow).map(|flow| flow.source);
    let mut open: Vec<ElementIndex> = flows.iter().filter_map(source).collect();
    while let Some(index) = open.pop() {
        if index == gateway || !before.insert(index) {
            continue;
        }
        let element = process.element(index);
        open.extend(element.incoming.iter().filter_map(source));
        if let ElementKind::BoundaryEvent(boundary) = &element.kind {
            open.push(boundary.attached_to);
        }
        if let ElementKind::IntermediateCatchEvent(EventDefinition::Link { name }) = &element.kind {
            let around = element.scope.unwrap_or(ElementIndex::PROCESS);
            let throws = |index: &&ElementIndex| {
                matches!(
                    &process.element(**index).kind,
                    ElementKind::IntermediateThrowEvent(EventDefinition::Link { name: other })
                        if other == name
                )
            };
            open.extend(process.element(around).children.iter().filter(throws));
        }
    }
    before
}
