//! Incidents. The API does not say whether the element of one is activating or completing, so that is inferred.

use skep_bpmn::model::{ElementKind, EventDefinition, Listening};
use skep_protocol::hierarchy::error_type;
use skep_rest_model::hierarchy::{ElementState, HierarchyElement, HierarchyIncident};

use super::convert::{Converted, Converter, blocked, unsettled};
use super::rows::{Incident, Key};
use super::tree::Node;

pub(super) fn convert(row: &Incident) -> HierarchyIncident {
    let is_known = error_type(&row.error_type).is_some();
    HierarchyIncident {
        error_type: if is_known { row.error_type.clone() } else { "UNKNOWN".to_owned() },
        key: row.incident_key.to_string(),
        message: row.error_message.clone(),
        creation_date: row.creation_time.clone(),
        ..HierarchyIncident::default()
    }
}

/// Adds the incident of an element, unless it is that of its job, and sets the element's state.
pub(super) fn add(
    converter: &mut Converter<'_>,
    node: &Node,
    has_inside: bool,
    element: &mut HierarchyElement,
) -> Converted<()> {
    let snapshot = converter.snapshot;
    let row = match snapshot.incidents.of(node.key) {
        [] => return Ok(()),
        [_] if element.job.as_ref().is_some_and(|it| it.incident.is_some()) => return Ok(()),
        [row] if row.job_key == Key::NONE => row,
        _ => return Err(unsettled(node, "has several incidents, or one of a job that has ended")),
    };
    let is_waiting = has_inside || element.job.is_some() || element.user_task.is_some();
    let state = if is_waiting { None } else { state(converter, node, row) };
    element.state = state.ok_or_else(|| {
        let what = "has an incident, and the API does not show which step has failed. Resolve it in the source";
        blocked(node, what)
    })?;
    element.incident = Some(convert(row));
    converter.notes.derive("failed step", &node.row.element_id);
    Ok(())
}

/// `None` if it is ambiguous.
fn state(converter: &Converter<'_>, node: &Node, incident: &Incident) -> Option<ElementState> {
    let (snapshot, tree, key) = (converter.snapshot, converter.tree, node.key);
    let element = tree.element(node);
    let has_worked = snapshot.jobs.of(key).iter().any(|it| {
        it.state == "COMPLETED" && (it.kind == "BPMN_ELEMENT" || it.listener_event_type == "END")
    }) || snapshot.tasks.of(key).iter().any(|it| it.state == "COMPLETED")
        || snapshot.called.of(key).iter().any(|it| it.state == "COMPLETED")
        || snapshot.messages.of(key).iter().any(|it| {
            it.element_id == node.row.element_id && it.message_subscription_state == "CORRELATED"
        })
        || tree.children(key).next().is_some();
    let leaves_traces = tree.is_scope(node)
        || element.kind.has_job()
        || matches!(element.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_));
    let is_gateway = matches!(
        element.kind,
        ElementKind::ExclusiveGateway(_)
            | ElementKind::InclusiveGateway(_)
            | ElementKind::EventBasedGateway { .. }
    );
    let is_triggered =
        matches!(element.kind, ElementKind::StartEvent(_) | ElementKind::BoundaryEvent(_));
    let is_completing = if is_gateway {
        false
    } else if has_worked || leaves_traces {
        has_worked
    } else if incident.error_type == "IO_MAPPING_ERROR" {
        // Input mappings set all of their targets or none.
        let names = snapshot.names(key);
        let mut targets = element.inputs.iter().filter_map(|it| it.target.first());
        !element.outputs.is_empty() && targets.all(|name| names.contains(&**name))
    } else if is_triggered {
        true
    } else {
        let is_message = matches!(element.kind.event(), Some(EventDefinition::Message(_)));
        let can_fail_later = element.listeners.iter().any(|it| it.event == Listening::End)
            || element
                .multi_instance
                .as_ref()
                .is_some_and(|it| it.output.is_some() || it.completion_condition.is_some());
        if can_fail_later && !is_message && incident.error_type == "EXTRACT_VALUE_ERROR" {
            return None;
        }
        false
    };
    Some(if is_completing { ElementState::Completing } else { ElementState::Activating })
}
