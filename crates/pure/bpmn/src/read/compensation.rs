//! Who compensates an activity: what an association leads to from its compensation boundary event.

use skep_xml::Report;

use crate::model::ElementIndex;
use crate::read::draft::ProcessDraft;
use crate::read::scope::{find_by_reference, is_true};
use crate::read::tag::Tag;

/// The handler of a compensation boundary event.
pub(crate) fn handler(
    report: &mut Report,
    draft: &ProcessDraft<'_>,
    boundary: ElementIndex,
) -> Option<ElementIndex> {
    let event = draft.element(boundary)?;
    // Other associations lead to text annotations, which are no elements.
    let mut targets = draft.associations.get(event.id).into_iter().flatten().rev();
    let found = targets.find_map(|target| find_by_reference(&draft.elements_by_id, target));
    let Some((index, handler)) = found.and_then(|index| Some((index, draft.element(index)?)))
    else {
        let reason = "a compensation boundary event needs an association to its compensation \
                      handler; add one";
        return report.refused(event.node, reason);
    };
    let is_task = handler.tag.is_activity() || handler.tag == Tag::Unsupported;
    if !is_task || !is_true(handler.node, "isForCompensation") || handler.scope != event.scope {
        let reason = "the association of a compensation boundary event has to lead to a task of the same scope with isForCompensation=\"true\"";
        return report.refused(event.node, reason);
    }
    Some(index)
}
