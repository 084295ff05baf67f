//! Tokens at joins, which the API does not return: those that have arrived, minus those that the join has consumed.

use std::collections::BTreeMap;

use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementIndex, ElementKind, FlowIndex, SequenceFlow};
use skep_rest_model::hierarchy::HierarchyToken;

use super::convert::{Converted, Converter, blocked, unsettled};
use super::tree::{Node, Role, Tree, epoch_ms};
use crate::models::is_join;

/// Whether it takes only some of its outgoing flows.
fn chooses(element: &Element) -> bool {
    element.outgoing.len() > 1
        && matches!(
            element.kind,
            ElementKind::ExclusiveGateway(_)
                | ElementKind::InclusiveGateway(_)
                | ElementKind::EventBasedGateway { .. }
        )
}

fn flows<'a>(process: &'a Process, indexes: &[FlowIndex]) -> Vec<&'a SequenceFlow> {
    indexes.iter().filter_map(|it| process.flow(*it)).collect()
}

/// Whether a gateway may have sent a token straight to a join, which leaves no element instance.
pub(super) fn needs_flows(tree: &Tree) -> bool {
    let process = &*tree.process;
    tree.nodes.values().filter(|it| it.is_completed()).map(|it| tree.element(it)).any(|element| {
        chooses(element)
            && flows(process, &element.outgoing)
                .iter()
                .any(|it| is_join(process.element(it.target)))
    })
}

/// The instances of each element among some children of a scope.
#[derive(Default)]
struct Counts {
    entered: BTreeMap<ElementIndex, usize>,
    completed: BTreeMap<ElementIndex, usize>,
}

impl Counts {
    fn of<'a>(nodes: impl Iterator<Item = &'a Node>) -> Self {
        let mut counts = Self::default();
        for node in nodes {
            *counts.entered.entry(node.index).or_default() += 1;
            *counts.completed.entry(node.index).or_default() += usize::from(node.is_completed());
        }
        counts
    }

    fn entered(&self, index: ElementIndex) -> usize {
        self.entered.get(&index).copied().unwrap_or_default()
    }

    fn completed(&self, index: ElementIndex) -> usize {
        self.completed.get(&index).copied().unwrap_or_default()
    }

    /// How often a flow to a join was taken; `None` if that is ambiguous.
    fn taken(&self, tree: &Tree, flow: &SequenceFlow) -> Option<usize> {
        let process = &*tree.process;
        let (source, completed) = (process.element(flow.source), self.completed(flow.source));
        if completed == 0 || !chooses(source) {
            return Some(completed);
        }
        if !tree.flows.contains(&*flow.id) {
            return Some(0);
        }
        if matches!(source.kind, ElementKind::ExclusiveGateway(_)) {
            let others = flows(process, &source.outgoing).into_iter().filter(|it| it.id != flow.id);
            let others: Option<usize> = others.map(|it| self.arrived(tree, it)).sum();
            if let Some(taken) = others.and_then(|others| completed.checked_sub(others)) {
                return Some(taken);
            }
        }
        // The source lists a flow once, without its scope.
        let mut runs = tree.nodes.values().filter(|it| it.index == flow.source);
        runs.nth(1).is_none().then_some(1)
    }

    /// How often a flow from a gateway was taken, by the instances of its target.
    fn arrived(&self, tree: &Tree, flow: &SequenceFlow) -> Option<usize> {
        let process = &*tree.process;
        let target = process.element(flow.target);
        if !tree.flows.contains(&*flow.id) {
            return Some(0);
        }
        if is_join(target) {
            return None;
        }
        let mut arrived = self.entered(flow.target);
        for other in flows(process, &target.incoming).into_iter().filter(|it| it.id != flow.id) {
            if !chooses(process.element(other.source)) {
                arrived = arrived.checked_sub(self.completed(other.source))?;
            } else if tree.flows.contains(&*other.id) {
                return None;
            }
        }
        Some(arrived)
    }
}

/// The tokens at the joins directly inside an activated scope.
pub(super) fn waiting(
    converter: &mut Converter<'_>,
    scope: &Node,
) -> Converted<Vec<HierarchyToken>> {
    let tree = converter.tree;
    let (process, element) = (&*tree.process, tree.element(scope));
    let has_flows = match (scope.role, &element.kind) {
        (Role::Inner, _) => true,
        (Role::Body, _) | (_, ElementKind::AdHocSubProcess(_)) => false,
        (Role::Element, kind) => kind.scope().is_some(),
    };
    if !has_flows || tree.is_taken_over(scope) {
        return Ok(Vec::new());
    }
    check_successors(tree, scope)?;
    let (all, mut tokens) = (Counts::of(tree.children(scope.key)), Vec::new());
    for index in element.children.iter().filter(|it| is_join(process.element(**it))) {
        let gateway = process.element(*index);
        let ambiguous = |cause: &str| {
            let id = &gateway.id;
            blocked(
                scope,
                format!(
                    "may have tokens at '{id}' that cannot be counted, because {cause}. Let that scope end in the source"
                ),
            )
        };
        if !tree.unknown.is_empty() {
            return Err(ambiguous("it was migrated from a model with other element ids"));
        }
        let is_parallel = matches!(gateway.kind, ElementKind::ParallelGateway);
        // An inclusive gateway consumes a token of each flow that has one, so only later arrivals count.
        let last = tree.children(scope.key).filter(|it| it.index == *index).last();
        let since = last.filter(|_| !is_parallel).map(|last| {
            let fired_ms = epoch_ms(last.row.start_date.as_ref());
            Counts::of(
                tree.children(scope.key)
                    .filter(|it| it.key > last.key || it.ended_ms > fired_ms && it.key != last.key),
            )
        });
        let consumed = if is_parallel { all.entered(*index) } else { 0 };
        let (before, mut is_complete) = (tokens.len(), true);
        for flow in flows(process, &gateway.incoming) {
            let taken = since.as_ref().unwrap_or(&all).taken(tree, flow);
            let taken =
                taken.ok_or_else(|| ambiguous("a gateway before it has run several times"))?;
            let left = taken.checked_sub(consumed);
            let left =
                left.ok_or_else(|| ambiguous("it was modified, or its history is incomplete"))?;
            if left > 0 && !has_led_to_join(converter, scope, flow) {
                return Err(ambiguous(
                    "an element before it has completed in a model with other sequence flows",
                ));
            }
            let token =
                HierarchyToken { gateway_id: gateway.id.to_string(), flow_id: flow.id.to_string() };
            tokens.extend(std::iter::repeat_n(token, left));
            is_complete &= left > 0;
        }
        if is_complete {
            return Err(unsettled(
                scope,
                format!("has all tokens of '{}', which has not fired", gateway.id),
            ));
        }
        if tokens.len() > before || tree.is_migrated {
            converter.notes.derive("tokens", &gateway.id);
        }
        if tree.is_migrated {
            converter.notes.risks.insert(format!(
                "it was migrated, so its history may not show the tokens at '{}'",
                gateway.id
            ));
        }
    }
    Ok(tokens)
}

/// Whether every completion of a flow's source has sent its token to this join, also those before a migration.
fn has_led_to_join(converter: &Converter<'_>, scope: &Node, flow: &SequenceFlow) -> bool {
    let tree = converter.tree;
    let (source, join) = (tree.process.element(flow.source), tree.process.element(flow.target));
    let completed =
        tree.children(scope.key).filter(|it| it.index == flow.source && it.is_completed());
    completed.map(|it| it.row.process_definition_key).all(|key| {
        let leads = |old: &Process| {
            let Some((_, element)) = old.find(&source.id) else { return false };
            let mut targets =
                flows(old, &element.outgoing).into_iter().map(|it| old.element(it.target));
            chooses(element) == chooses(source) && targets.any(|it| it.id == join.id && is_join(it))
        };
        key == tree.instance.process_definition_key
            || converter.definitions.processes.get(&key).is_some_and(|it| leads(it))
    })
}

/// A source that lags may have the end of an element and not yet its successor, whose token would be lost.
fn check_successors(tree: &Tree, scope: &Node) -> Converted<()> {
    if tree.is_migrated {
        return Ok(());
    }
    let process = &*tree.process;
    let latest: BTreeMap<_, _> = tree.children(scope.key).map(|it| (it.index, it.key)).collect();
    let is_last = |it: &&Node| it.is_completed() && it.ended_ms == tree.last_end_ms;
    for node in tree.children(scope.key).filter(is_last) {
        let element = tree.element(node);
        let has_arrived = |flow: &&SequenceFlow| {
            if is_join(process.element(flow.target)) {
                !chooses(element) || tree.flows.contains(&*flow.id)
            } else {
                latest.get(&flow.target).is_some_and(|key| *key > node.key)
            }
        };
        let outgoing = flows(process, &element.outgoing);
        let arrived = outgoing.iter().copied().filter(has_arrived).count();
        let expected = if chooses(element) { 1 } else { outgoing.len() };
        if arrived < expected {
            return Err(unsettled(node, "has completed, but the source returns no successor"));
        }
    }
    Ok(())
}
