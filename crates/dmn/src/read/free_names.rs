//! Camunda's functions see the variables of whatever calls them: what those that a function calls read,
//! it has to pass on.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_xml::depth_first;

use super::elements::Head;
use super::reader::Reader;
use crate::limits::FREE_NAMES_MAX;
use crate::model::{Knowledge, Source, Target};

/// Adds to the free names of each function those of the functions that it requires.
pub(super) fn spread(reader: &mut Reader, heads: &[Head<'_>], knowledge: &mut [Knowledge]) {
    // With findings, cycles among them, the file is refused anyway.
    if reader.report.violations_count() > 0 {
        return;
    }
    // The postorder has the required functions first.
    for index in depth_first(knowledge.len(), |index| required(knowledge, index), |_| {}) {
        let functions =
            required(knowledge, index).chain([index]).filter_map(|it| knowledge.get(it));
        let mut free: BTreeSet<Arc<str>> = BTreeSet::new();
        functions.for_each(|it| free.extend(it.free.iter().cloned()));
        if free.len() > FREE_NAMES_MAX
            && let Some(head) = heads.get(index)
        {
            let reason = format!(
                "the function and those that it calls read more than {FREE_NAMES_MAX} variables; pass them as parameters"
            );
            reader.refuse(head.node, reason);
        } else if let Some(found) = knowledge.get_mut(index) {
            found.free = free.into_iter().collect();
        }
    }
}

/// The functions of the file that this one requires.
fn required(knowledge: &[Knowledge], index: usize) -> impl Iterator<Item = usize> {
    let bindings = knowledge.get(index).into_iter().flat_map(|found| &found.bindings);
    bindings.filter_map(|binding| match binding.source {
        Source::Element(target) => target.own_index(Target::Knowledge),
        Source::Import(_) => None,
    })
}
