//! A state of the search: the marking of the net, and what is known about variables.

use super::data::Known;
use super::net::{Kind, Net, NodeId, Reset, node_of};
use crate::model::{ElementIndex, ElementKind, FlowIndex};

/// A position in the steps that the search has taken.
pub(super) type StepId = usize;

/// When the engine moves a token: in which command, and after how many elements of its breadth-first order.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Time {
    pub(super) command: u32,
    pub(super) depth: u32,
}

/// The time of what needs two tokens.
pub(super) fn later(one: Option<Time>, other: Option<Time>) -> Option<Time> {
    Some(one?.max(other?))
}

#[derive(Clone, Copy)]
pub(super) struct Token {
    pub(super) node: NodeId,
    /// `None` if a wait state that only this token has passed can delay it at will.
    pub(super) time: Option<Time>,
    /// The step that made it.
    pub(super) cause: Option<StepId>,
    /// It waits at an inclusive join, and no other token can follow it. Its flow then makes no difference.
    pub(super) is_settled: bool,
}

#[derive(Clone, Default)]
pub(super) struct State {
    /// A stack: the search follows one branch as far as it can, so that the choices of parallel branches do not multiply.
    pub(super) tokens: Vec<Token>,
    /// The tokens at joins, sorted by their arrival nodes.
    pub(super) waiting: Vec<Token>,
    pub(super) known: Known,
    /// The run depends on a value that other values may rule out.
    pub(super) is_uncertain: bool,
    pub(super) last_step: Option<StepId>,
}

impl State {
    pub(super) fn size(&self) -> usize {
        self.tokens.len() + self.waiting.len() + self.known.len()
    }

    /// The tokens that are no running sub-process.
    pub(super) fn count(&self, net: &Net<'_>) -> usize {
        self.tokens.len() + self.waiting.len() - self.scopes(net).count()
    }

    /// Forgets what no gateway ahead needs, and returns what tells this state from others.
    pub(super) fn key(&mut self, net: &Net<'_>) -> Box<[u32]> {
        let State { tokens, waiting, known, .. } = self;
        net.graph.budget.spend(known.len() * (tokens.len() + waiting.len()) / 8);
        known.retain(|id, _| tokens.iter().chain(&*waiting).any(|it| net.is_live[*id][it.node]));
        let mut key: Vec<usize> = tokens.iter().map(|it| it.node).collect();
        key.sort_unstable();
        key.push(usize::MAX);
        let mut previous = None;
        for token in waiting.iter() {
            let join = node_of(net.nodes[token.node].element);
            if !token.is_settled || previous == Some(token.node) {
                key.push(token.node);
            } else if key.last() != Some(&join) {
                key.push(join);
            }
            previous = Some(token.node);
        }
        key.push(usize::MAX);
        key.extend(known.iter().flat_map(|(id, value)| [*id, *value]));
        key.push(usize::from(self.is_uncertain));
        key.into_iter().map(|it| u32::try_from(it).unwrap_or(u32::MAX)).collect()
    }

    /// The joins at which tokens wait.
    pub(super) fn joins(&self, net: &Net<'_>) -> Vec<ElementIndex> {
        net.graph.budget.spend(self.waiting.len() / 4);
        let mut joins: Vec<_> = self.waiting.iter().map(|it| net.nodes[it.node].element).collect();
        joins.dedup();
        joins
    }

    pub(super) fn waits_at(&self, arrival: NodeId) -> Option<usize> {
        self.waiting.binary_search_by_key(&arrival, |it| it.node).ok()
    }

    /// The incoming flows of a join that have a token, and the others.
    pub(super) fn flows(
        &self,
        net: &Net<'_>,
        join: ElementIndex,
    ) -> (Vec<FlowIndex>, Vec<FlowIndex>) {
        let incoming = &net.graph.element(join).incoming;
        net.graph.budget.spend(incoming.len());
        incoming.iter().partition(|flow| self.waits_at(net.arrivals[*flow]).is_some())
    }

    /// Lets a token wait at its join. A parallel join fires when each flow has one.
    pub(super) fn arrive(&mut self, net: &Net<'_>, token: Token) {
        let join = net.nodes[token.node].element;
        self.waiting.insert(self.waiting.partition_point(|it| it.node <= token.node), token);
        let up_to =
            |end: u32| self.waiting.partition_point(|it| net.nodes[it.node].element.0 < end);
        let may_be_complete =
            up_to(join.0 + 1) - up_to(join.0) >= net.graph.element(join).incoming.len();
        if may_be_complete && !net.is_inclusive(join) && self.flows(net, join).1.is_empty() {
            self.fire(net, join);
        }
    }

    /// A join takes one token from each flow that has some.
    pub(super) fn fire(&mut self, net: &Net<'_>, join: ElementIndex) {
        let time = Some(Time::default());
        let mut joined = Token { node: node_of(join), time, cause: None, is_settled: false };
        let mut previous = None;
        self.waiting.retain(|token| {
            let is_taken = net.nodes[token.node].element == join && previous != Some(token.node);
            if is_taken {
                joined.time = later(joined.time, token.time);
                joined.cause = joined.cause.or(token.cause);
            }
            previous = Some(token.node);
            !is_taken
        });
        self.tokens.push(joined);
    }

    /// Removes the tokens of a scope, and returns their nodes.
    pub(super) fn reset(&mut self, net: &Net<'_>, reset: Reset) -> Vec<NodeId> {
        let exit = net.exits.get(&reset.scope).copied().filter(|_| reset.is_terminated);
        let is_removed =
            |it: &mut Token| net.is_inside(it.node, reset.scope) || Some(it.node) == exit;
        let mut removed: Vec<_> =
            self.tokens.extract_if(.., is_removed).map(|it| it.node).collect();
        removed.extend(self.waiting.extract_if(.., is_removed).map(|it| it.node));
        removed
    }

    /// The sub-processes that run.
    pub(super) fn scopes(&self, net: &Net<'_>) -> impl Iterator<Item = ElementIndex> {
        let nodes = self.tokens.iter().map(|it| &net.nodes[it.node]);
        nodes.filter(|it| it.kind == Kind::Exit).map(|it| it.element)
    }

    /// The event nodes that a scope still subscribes to. After an interrupting event sub-process no other starts.
    pub(super) fn events(&self, net: &Net<'_>, scope: ElementIndex) -> Vec<NodeId> {
        let mut events = net.events.get(&scope).cloned().unwrap_or_default();
        net.graph.budget.spend(events.len() + self.tokens.len() / 4);
        let interrupts = |index| {
            let element = net.graph.element(index);
            element.scope == Some(scope)
                && matches!(&element.kind, ElementKind::EventSubProcess(it) if it.interrupting)
        };
        if self.scopes(net).any(interrupts) {
            events.retain(|it| !net.graph.contains(scope, net.nodes[*it].element));
        }
        events
    }
}
