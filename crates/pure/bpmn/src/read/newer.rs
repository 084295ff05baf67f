//! Constructs that the brokers of earlier releases could not run.

use crate::model::{ElementKind, EventDefinition, Listening, NewerConstruct};
use crate::read::draft::{ElementDraft, ProcessDraft};
use crate::read::scope::find_by_reference;
use crate::read::value::expression_text;
use crate::xml::extension_lists;

/// The first construct of a valid process that needs the highest feature level.
pub(crate) fn find(draft: &ProcessDraft<'_>) -> Option<NewerConstruct> {
    let first = |feature_level, construct: &dyn Fn(&ElementDraft<'_>) -> Option<&'static str>| {
        draft.elements.iter().find_map(|element| {
            let name = construct(element)?;
            Some(NewerConstruct { element_id: element.id.into(), name, feature_level })
        })
    };
    first(4, &|element| of_level_4(draft, element))
        .or_else(|| first(3, &of_level_3))
        .or_else(|| first(2, &|element| of_level_2(draft, element)))
}

fn of_level_4(draft: &ProcessDraft<'_>, element: &ElementDraft<'_>) -> Option<&'static str> {
    let is_unconnected = element.outgoing.is_empty()
        && matches!(&element.kind, Some(ElementKind::BoundaryEvent(event))
            if !matches!(event.definition, EventDefinition::Compensation { .. }));
    let mut flows = element.outgoing.iter().filter_map(|flow| draft.flow(*flow));
    if flows.any(|flow| Some(flow.scope) != element.scope) {
        return Some("a sequence flow that is written outside its sub-process");
    }
    is_unconnected.then_some("a boundary event without an outgoing sequence flow")
}

fn of_level_3(element: &ElementDraft<'_>) -> Option<&'static str> {
    let has_tag_expression =
        extension_lists(element.node).flat_map(|it| it.descendants()).any(|it| {
            it.attribute("bindingType") == Some("versionTag")
                && it.attribute("versionTag").and_then(expression_text).is_some()
        });
    let has_business_id = matches!(&element.kind, Some(ElementKind::CallActivity(call)) if call.business_id.is_some());
    let constructs = [
        (element.inputs.iter().any(|it| !it.secrets.is_empty()), "a secret reference"),
        (element.agent.is_some(), "an agent definition"),
        (element.listeners.iter().any(|it| it.event == Listening::Cancel), "a cancel listener"),
        (has_business_id, "a business id on a call activity"),
        (has_tag_expression, "an expression as version tag"),
    ];
    constructs.into_iter().find_map(|(is_used, name)| is_used.then_some(name))
}

fn of_level_2(draft: &ProcessDraft<'_>, element: &ElementDraft<'_>) -> Option<&'static str> {
    match element.kind.as_ref()? {
        ElementKind::BoundaryEvent(event)
            if matches!(event.definition, EventDefinition::Compensation { .. }) =>
        {
            let last = draft.associations.get(element.id)?.last()?;
            find_by_reference(&draft.elements_by_id, last)
                .is_none()
                .then_some("a text annotation on a compensation boundary event")
        }
        ElementKind::IntermediateThrowEvent(EventDefinition::Compensation { activity })
        | ElementKind::EndEvent(EventDefinition::Compensation { activity }) => {
            let activity = draft.element(*draft.elements_by_id.get(activity.as_deref()?)?)?;
            (activity.scope != element.scope)
                .then_some("an activityRef to an activity outside the event sub-process")
        }
        _ => None,
    }
}
