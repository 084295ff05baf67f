//! Requirements that lead back to where they start.

use skep_xml::depth_first;

use super::elements::Head;
use super::reader::Reader;
use super::requirements::Requirements;
use crate::model::{Place, Target};

/// Refuses elements that require themselves, directly or through others of their `kind`.
pub(super) fn check(
    reader: &mut Reader,
    heads: &[Head<'_>],
    requirements: &[Requirements],
    kind: fn(Place) -> Target,
) {
    let successors = |index: usize| {
        let own = requirements.get(index).into_iter();
        let targets = own.flat_map(|it| it.information.iter().chain(&it.knowledge));
        targets.filter_map(move |target| target.own_index(kind))
    };
    depth_first(requirements.len(), successors, |cycle| refuse(reader, heads, cycle));
}

fn refuse(reader: &mut Reader, heads: &[Head<'_>], cycle: &[usize]) {
    let heads: Vec<&Head<'_>> = cycle.iter().filter_map(|element| heads.get(*element)).collect();
    let Some(first) = heads.first() else { return };
    let mut ids: Vec<String> = heads.iter().map(|head| format!("`{}`", head.id)).collect();
    ids.push(format!("`{}`", first.id));
    let reason = format!(
        "the element requires itself: {}; remove one of these requirements",
        ids.join(" requires ")
    );
    reader.refuse(first.node, reason);
}
