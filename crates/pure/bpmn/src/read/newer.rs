//! Constructs that releases up to commit 11899db reject. Their brokers could not run such a process.

use crate::model::{ElementKind, EventDefinition, NewerConstruct};
use crate::read::draft::{ElementDraft, ProcessDraft};
use crate::read::scope::find_by_reference;

/// The first such construct of a valid process.
pub(crate) fn find(draft: &ProcessDraft<'_>) -> Option<NewerConstruct> {
    draft.elements.iter().find_map(|element| {
        Some(NewerConstruct { element_id: element.id.into(), name: construct(draft, element)? })
    })
}

fn construct(draft: &ProcessDraft<'_>, element: &ElementDraft<'_>) -> Option<&'static str> {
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
