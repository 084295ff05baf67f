//! Mutations of an exported hierarchy: what a source omits, reads inconsistently, or gets wrong.

use skep_protocol::hierarchy::{Element, Hierarchy, Incident, Job, Step};
use skep_random::Chance;

/// A copy with one to three changes.
pub(super) fn of(original: &Hierarchy, chance: &mut Chance) -> Hierarchy {
    let mut hierarchy = original.clone();
    for _ in 0..=chance.below(3) {
        let other = &original.elements[chance.below(original.elements.len())];
        let at = chance.below(hierarchy.elements.len());
        match chance.below(10) {
            0 if at > 0 => drop(hierarchy.elements.remove(at)),
            1 => {
                let key = format!("copy-{}", hierarchy.elements.len());
                hierarchy.elements.push(Element { key, ..other.clone() });
            }
            2 => hierarchy.steps.clear(),
            3 => hierarchy.steps.push(Step {
                element_key: hierarchy.elements[at].key.clone(),
                kind: chance.pick(&[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10]),
                element_id: other
                    .subscriptions
                    .first()
                    .map_or(&other.element_id, |it| &it.element_id)
                    .clone(),
                ..Step::default()
            }),
            4..=6 => omit(&mut hierarchy.elements[at], chance),
            _ => change(&mut hierarchy.elements[at], other, chance),
        }
    }
    hierarchy
}

fn omit(element: &mut Element, chance: &mut Chance) {
    match chance.below(9) {
        0 => element.job = None,
        1 => element.job.iter_mut().for_each(|it| *it = Job::default()),
        2 => element.user_task = None,
        3 => element.incident = None,
        4 => element.subscriptions.clear(),
        5 => element.multi_instance = None,
        6 => element.tokens.iter_mut().for_each(|it| it.flow_id.clear()),
        7 => element.variables.clear(),
        _ => element.process.iter_mut().for_each(|it| it.compensations.clear()),
    }
}

fn change(element: &mut Element, other: &Element, chance: &mut Chance) {
    match chance.below(9) {
        0 => element.state = chance.pick(&[0, 1, 2]),
        1 => element.element_id.clone_from(&other.element_id),
        2 => element.parent_key.clone_from(&other.key),
        3 => element.job.clone_from(&other.job),
        4 => element.incident = Some(Incident::default()),
        5 => element.loop_counter += 1,
        6 => element.subscriptions.iter_mut().for_each(|it| it.is_closed = !it.is_closed),
        7 => element.tokens.extend(other.tokens.iter().cloned()),
        _ => element
            .multi_instance
            .iter_mut()
            .for_each(|it| it.started = Some(chance.pick(&[0, 1, 2, 9]))),
    }
}
