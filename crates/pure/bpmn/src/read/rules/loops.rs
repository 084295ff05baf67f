//! Finds loops that never wait (rule 22).
//!
//! Such a loop is not refused: an exclusive gateway may well leave it, and the engine has a budget
//! of steps. It is worth a warning, as it is nearly always a mistake.

use skep_xml::{Report, depth_first};

use crate::read::draft::ProcessDraft;

/// Elements of a loop that a warning lists.
const SHOWN_MEMBERS_MAX: usize = 20;

/// Warns once for each loop of elements that all pass tokens on at once.
pub(crate) fn warn(report: &mut Report, draft: &ProcessDraft<'_>) {
    let successors = |index: usize| {
        let passing = draft.elements.get(index).filter(|it| it.tag.is_pass_through());
        passing.into_iter().flat_map(|it| draft.targets_of(it)).map(|it| it.0 as usize)
    };
    depth_first(draft.elements.len(), successors, |cycle| {
        let members = || cycle.iter().filter_map(|index| draft.elements.get(*index));
        let Some(first) = members().next() else { return };
        let ids: Vec<&str> = members().take(SHOWN_MEMBERS_MAX).map(|it| it.id).collect();
        let text = format!(
            "the loop {} has no wait state; unless it exits, it runs until the step limit of the \
             engine",
            ids.join(" -> ")
        );
        report.warn(first.node, text);
    });
}
