//! Pending compensations: the completed activities with a handler that has not run for them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use skep_bpmn::model::ElementIndex;
use skep_rest_model::hierarchy::HierarchyCompensation;

use super::Obstacle;
use super::convert::{Converted, Converter, blocked, unsettled};
use super::rows::Key;
use super::tree::{Node, Role, Tree};
use crate::models::throws_compensation;

fn handler_of(tree: &Tree, node: &Node) -> Option<ElementIndex> {
    let is_whole = node.role != Role::Inner && !tree.is_iteration(node);
    tree.element(node).compensation_handler.filter(|_| is_whole && node.is_completed())
}

/// Whether a compensation may need the variables of this ended element instance.
pub(super) fn may_be_kept(tree: &Tree, node: &Node) -> bool {
    tree.process.has_compensation
        && node.is_completed()
        && (tree.is_scope(node) || handler_of(tree, node).is_some())
}

/// A completed activity and the completed scopes around it; `None` if a scope around it was terminated.
fn with_scopes<'a>(tree: &'a Tree, activity: &'a Node) -> Option<Vec<&'a Node>> {
    let (mut chain, mut node) = (Vec::new(), activity);
    while node.is_completed() {
        chain.push(node);
        node = tree.nodes.get(&node.parent).filter(|parent| parent.key < node.key)?;
    }
    node.is_active().then_some(chain)
}

pub(super) fn of(converter: &mut Converter<'_>) -> Converted<Vec<HierarchyCompensation>> {
    let tree = converter.tree;
    if !tree.process.has_compensation {
        return Ok(Vec::new());
    }
    if !tree.unknown.is_empty() {
        let reason = "it was migrated from a model with other element ids, so the API does not show what can be \
                      compensated. Let it end in the source";
        return Err(Obstacle::Blocked(reason.to_owned()));
    }
    let mut runs: BTreeMap<ElementIndex, usize> = BTreeMap::new();
    let mut activities: BTreeMap<ElementIndex, Vec<&Node>> = BTreeMap::new();
    for node in tree.nodes.values() {
        if tree.is_handler(node) {
            *runs.entry(node.index).or_default() += 1;
        }
        if let Some(handler) = handler_of(tree, node) {
            activities.entry(handler).or_default().push(node);
        }
    }
    // Each with the end and the key of the last activity inside it, so that a scope follows what it contains.
    let mut open: BTreeMap<Key, ((Option<i64>, Key), &Node)> = BTreeMap::new();
    for (handler, completed) in &activities {
        let runs = runs.get(handler).copied().unwrap_or_default();
        if runs >= completed.len() {
            continue;
        }
        for activity in completed {
            let Some(chain) = with_scopes(tree, activity) else { continue };
            if runs > 0 {
                let what = "has completed several times, and the API does not show which of them are compensated. \
                            Let the instance end in the source";
                return Err(blocked(activity, what));
            }
            converter.notes.derive("pending compensation", &activity.row.element_id);
            let mut order = (activity.ended_ms, activity.key);
            for node in chain {
                let entry = open.entry(node.key).or_insert((order, node));
                order = order.max(entry.0).max((node.ended_ms, node.key));
                entry.0 = order;
            }
        }
    }
    let mut open: Vec<_> = open.into_values().collect();
    open.sort_by_key(|(order, node)| (*order, Reverse(node.key)));
    let mut entries = Vec::new();
    for (_, node) in open {
        entries.push(HierarchyCompensation {
            element_id: tree.id(node),
            key: node.key.to_string(),
            parent_key: node.parent.to_string(),
            variables: converter.variables(node)?,
            ..HierarchyCompensation::default()
        });
    }
    for handler in tree.active().filter(|it| tree.is_handler(it)) {
        entries.push(running(tree, handler, &activities)?);
        converter.notes.derive("throw event", &handler.row.element_id);
    }
    Ok(entries)
}

fn running(
    tree: &Tree,
    handler: &Node,
    activities: &BTreeMap<ElementIndex, Vec<&Node>>,
) -> Converted<HierarchyCompensation> {
    let mut thrown =
        tree.active().filter(|it| throws_compensation(tree.element(it)) && it.key < handler.key);
    let activity = activities.get(&handler.index).and_then(|it| it.first());
    let (Some(throw), Some(activity)) = (thrown.next(), activity) else {
        return Err(unsettled(handler, "compensates, but lacks its throw event or its activity"));
    };
    if thrown.next().is_some() {
        let what = "compensates, and the API does not show for which throw event. Let it finish in the source";
        return Err(blocked(handler, what));
    }
    Ok(HierarchyCompensation {
        element_id: tree.id(activity),
        throw_event_key: throw.key.to_string(),
        handler_key: handler.key.to_string(),
        ..HierarchyCompensation::default()
    })
}
