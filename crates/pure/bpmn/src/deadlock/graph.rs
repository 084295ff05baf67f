//! The structure of a process: which scope contains an element, and which elements lead to it.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use super::Budget;
use crate::Process;
use crate::model::{Element, ElementIndex, ElementKind, EventDefinition, FlowIndex, SequenceFlow};

/// A process with the indexes that the search needs.
pub(super) struct Graph<'a> {
    pub(super) process: &'a Process,
    pub(super) budget: &'a Budget,
    /// The last descendant of each element. Elements are in preorder, so a scope is a range.
    last: Vec<ElementIndex>,
    /// Link throw events to their catch events.
    links: BTreeMap<ElementIndex, ElementIndex>,
    /// Link catch events to their throw events.
    throws: BTreeMap<ElementIndex, Vec<ElementIndex>>,
    /// Compensation handlers.
    pub(super) handlers: BTreeSet<ElementIndex>,
}

/// Whether tokens of several flows wait for each other there.
pub(super) fn is_join(element: &Element) -> bool {
    element.kind.joins() && element.incoming.len() > 1
}

impl<'a> Graph<'a> {
    pub(super) fn new(process: &'a Process, budget: &'a Budget) -> Self {
        let elements = || (0..).map(ElementIndex).zip(&process.elements);
        let mut last: Vec<ElementIndex> = elements().map(|(index, _)| index).collect();
        for (at, element) in process.elements.iter().enumerate().rev() {
            if let Some(child) = element.children.last() {
                last[at] = last[child.0 as usize];
            }
        }
        let mut catches = BTreeMap::new();
        for (index, element) in elements() {
            if let ElementKind::IntermediateCatchEvent(EventDefinition::Link { name }) =
                &element.kind
            {
                catches.insert((element.scope, name), index);
            }
        }
        let (mut links, mut throws) = (BTreeMap::new(), BTreeMap::<_, Vec<_>>::new());
        for (index, element) in elements() {
            if let ElementKind::IntermediateThrowEvent(EventDefinition::Link { name }) =
                &element.kind
                && let Some(catch) = catches.get(&(element.scope, name))
            {
                links.insert(index, *catch);
                throws.entry(*catch).or_default().push(index);
            }
        }
        let handlers = process.elements.iter().filter_map(|it| it.compensation_handler).collect();
        Self { process, budget, last, links, throws, handlers }
    }

    pub(super) fn elements(&self) -> impl Iterator<Item = (ElementIndex, &'a Element)> + use<'a> {
        (0..).map(ElementIndex).zip(&self.process.elements)
    }

    pub(super) fn element(&self, index: ElementIndex) -> &'a Element {
        self.process.element(index)
    }

    pub(super) fn flow(&self, index: FlowIndex) -> &'a SequenceFlow {
        &self.process.flows[index.0 as usize]
    }

    pub(super) fn link_target(&self, throw: ElementIndex) -> Option<ElementIndex> {
        self.links.get(&throw).copied()
    }

    pub(super) fn scope_of(&self, index: ElementIndex) -> ElementIndex {
        self.element(index).scope.unwrap_or(ElementIndex::PROCESS)
    }

    /// An element and the scopes around it, from the inside.
    pub(super) fn ancestors(
        &self,
        index: ElementIndex,
    ) -> impl Iterator<Item = ElementIndex> + use<'a> {
        let process = self.process;
        successors(Some(index), move |it| process.element(*it).scope)
    }

    /// A scope and everything in it.
    pub(super) fn descendants(&self, scope: ElementIndex) -> impl Iterator<Item = ElementIndex> {
        (scope.0..=self.last[scope.0 as usize].0).map(ElementIndex)
    }

    /// Whether an element is the scope, or in it at any depth.
    pub(super) fn contains(&self, scope: ElementIndex, index: ElementIndex) -> bool {
        (scope..=self.last[scope.0 as usize]).contains(&index)
    }

    /// The elements that an ad-hoc sub-process can activate; none for any other scope.
    pub(super) fn tools(&self, scope: ElementIndex) -> Vec<ElementIndex> {
        let scope = self.element(scope);
        if !matches!(scope.kind, ElementKind::AdHocSubProcess(_)) {
            return Vec::new();
        }
        self.budget.spend(scope.children.len());
        let is_tool = |index: &ElementIndex| {
            let Element { kind, incoming, .. } = self.element(*index);
            incoming.is_empty()
                && !self.handlers.contains(index)
                && !matches!(kind, ElementKind::EventSubProcess(_) | ElementKind::BoundaryEvent(_))
        };
        scope.children.iter().copied().filter(is_tool).collect()
    }

    /// The elements directly before one. There is no flow to a boundary event or through a link.
    pub(super) fn predecessors(
        &self,
        index: ElementIndex,
    ) -> Vec<(ElementIndex, Option<FlowIndex>)> {
        let element = self.element(index);
        let mut all: Vec<_> =
            element.incoming.iter().map(|it| (self.flow(*it).source, Some(*it))).collect();
        if let ElementKind::BoundaryEvent(boundary) = &element.kind {
            all.push((boundary.attached_to, None));
        }
        all.extend(self.throws.get(&index).into_iter().flatten().map(|it| (*it, None)));
        self.budget.spend(4 + all.len());
        all
    }

    /// The elements before these flows, up to and including those that `stops` names.
    pub(super) fn upstream(
        &self,
        flows: &[FlowIndex],
        stops: impl Fn(ElementIndex) -> bool,
    ) -> BTreeSet<ElementIndex> {
        let mut found = BTreeSet::new();
        let mut open: Vec<_> = flows.iter().map(|it| self.flow(*it).source).collect();
        while let Some(index) = open.pop() {
            if found.insert(index) && !stops(index) {
                open.extend(self.predecessors(index).into_iter().map(|(it, _)| it));
            }
        }
        found
    }

    /// The elements from which a token can reach one of these flows without passing their join.
    pub(super) fn leading_to(
        &self,
        join: ElementIndex,
        flows: &[FlowIndex],
    ) -> BTreeSet<ElementIndex> {
        let mut found = self.upstream(flows, |it| it == join);
        found.remove(&join);
        found
    }

    /// The flows by which tokens at these elements can reach their next join.
    pub(super) fn next_join_flows(&self, mut open: Vec<ElementIndex>) -> Vec<FlowIndex> {
        let (mut seen, mut flows) = (BTreeSet::new(), Vec::new());
        while let Some(index) = open.pop() {
            if !seen.insert(index) {
                continue;
            }
            let element = self.element(index);
            self.budget.spend(4 + element.outgoing.len());
            for &flow in &element.outgoing {
                let target = self.flow(flow).target;
                if is_join(self.element(target)) { flows.push(flow) } else { open.push(target) }
            }
            open.extend(&element.boundary_events);
            open.extend(self.link_target(index));
        }
        flows
    }

    /// Whether a join can get more tokens than the search sends: it triggers a non-interrupting event once, and activates
    /// one element of an ad-hoc sub-process.
    pub(super) fn has_repeatable_source(&self, join: ElementIndex) -> bool {
        let before = self.leading_to(join, &self.element(join).incoming);
        let repeats = |index: &ElementIndex| matches!(&self.element(*index).kind, ElementKind::BoundaryEvent(it) if !it.interrupting);
        let tools = self.tools(self.scope_of(join));
        before.iter().any(repeats) || tools.iter().filter(|it| before.contains(it)).count() > 1
    }
}
