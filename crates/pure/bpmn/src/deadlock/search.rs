//! Explicit-state search for blocked states: depth first, with later rounds of loops last.

use std::collections::{BTreeSet, VecDeque};
use std::iter::successors;

use super::data::{SubjectId, Truth};
use super::net::{Kind, Net, Node, NodeId, node_of};
use super::schedule::{self, Next};
use super::state::{State, StepId, Time, Token, later};
use crate::model::ElementIndex;

/// The cost of a step in the budget, whose unit is a visit of a node.
const STEP_COST: usize = 12;

/// A token has left a node.
struct Step {
    node: NodeId,
    /// The step that made the token.
    cause: Option<StepId>,
    /// The step before it in its run.
    previous: Option<StepId>,
}

#[derive(Clone, Copy)]
enum Choice {
    /// The token takes this alternative.
    Take(usize),
    /// Its condition needs a subject, which has this value.
    Assume(SubjectId, usize),
}

pub(super) struct Search<'a> {
    pub(super) net: &'a Net<'a>,
    open: VecDeque<State>,
    /// Only states with a choice or at the end of a loop are kept.
    visited: BTreeSet<Box<[u32]>>,
    steps: Vec<Step>,
    commands: u32,
    fired: BTreeSet<ElementIndex>,
}

impl<'a> Search<'a> {
    pub(super) fn new(net: &'a Net<'a>) -> Self {
        let initial = |node: &NodeId| {
            let token =
                Token { node: *node, time: Some(Time::default()), cause: None, is_settled: false };
            State { tokens: vec![token], ..State::default() }
        };
        let open = net.starts.iter().map(initial).collect();
        Self {
            net,
            open,
            visited: BTreeSet::new(),
            steps: Vec::new(),
            commands: 0,
            fired: BTreeSet::new(),
        }
    }

    /// The next state in which tokens wait at a join and nothing moves. `None` at the end, or if the budget is spent.
    pub(super) fn next_blocked(&mut self) -> Option<State> {
        let budget = self.net.graph.budget;
        while let Some(mut state) = self.open.pop_front() {
            budget.spend(STEP_COST + state.size() / 16);
            let next = schedule::next(self.net, &state);
            if budget.is_spent() {
                return None;
            }
            match next {
                Next::Independent(position) => self.expand(state, &[position], false),
                Next::Join(join) => {
                    state.fire(self.net, join);
                    self.open.push_front(state);
                }
                Next::Race(positions) if !positions.is_empty() => {
                    self.expand(state, &positions, true)
                }
                Next::Race(_) if !state.waiting.is_empty() && self.is_new(&mut state) => {
                    return Some(state);
                }
                Next::Race(_) => {}
            }
        }
        None
    }

    /// Whether a join has fired in some run, or might have before an interruption.
    pub(super) fn has_fired(&self, join: ElementIndex) -> bool {
        self.fired.contains(&join)
    }

    /// The nodes that a token has left, the latest first.
    pub(super) fn path(&self, token: &Token) -> impl Iterator<Item = &Node> {
        successors(token.cause, |it| self.steps[*it].cause).map(|it| self.node_at(it))
    }

    /// The nodes that all tokens have left, the latest first.
    pub(super) fn run(&self, state: &State) -> impl Iterator<Item = &Node> {
        successors(state.last_step, |it| self.steps[*it].previous).map(|it| self.node_at(it))
    }

    fn node_at(&self, step: StepId) -> &Node {
        self.net.graph.budget.spend(1);
        &self.net.nodes[self.steps[step].node]
    }

    fn is_new(&mut self, state: &mut State) -> bool {
        self.net.graph.budget.spend(STEP_COST + state.size());
        self.visited.insert(state.key(self.net))
    }

    /// Queues the successors in which one of these tokens has moved.
    fn expand(&mut self, mut state: State, positions: &[usize], is_race: bool) {
        let net = self.net;
        let repeats = |state: &State, position: usize| {
            net.nodes[state.tokens[position].node].loop_head.is_some()
        };
        let mut moves = Vec::new();
        for &position in positions {
            moves.extend(self.choices(&state, position).into_iter().map(|it| (position, it)));
        }
        let is_kept = moves.len() > 1 || positions.iter().any(|it| repeats(&state, *it));
        if is_kept && !self.is_new(&mut state) {
            return;
        }
        while let Some((position, choice)) = moves.pop().filter(|_| !net.graph.budget.is_spent()) {
            let mut next = if moves.is_empty() {
                std::mem::take(&mut state)
            } else {
                net.graph.budget.spend(STEP_COST + state.size());
                state.clone()
            };
            let is_later_round = repeats(&next, position);
            match choice {
                Choice::Take(alternative) => self.take(&mut next, position, alternative, is_race),
                Choice::Assume(subject, value) => self.assume(&mut next, position, subject, value),
            }
            if is_later_round { self.open.push_back(next) } else { self.open.push_front(next) }
        }
    }

    fn choices(&self, state: &State, position: usize) -> Vec<Choice> {
        let node = &self.net.nodes[state.tokens[position].node];
        match (node.kind, self.net.data) {
            (Kind::Test(flow), Some(data)) => {
                match data.truth(self.net.graph, flow, &state.known) {
                    Truth::Is(it) => vec![Choice::Take(usize::from(!it))],
                    Truth::Null => Vec::new(),
                    Truth::DependsOn(id) => (0..data.subjects[id].values.len())
                        .map(|it| Choice::Assume(id, it))
                        .collect(),
                }
            }
            // Runs without the event are shorter, so they come first.
            (Kind::Event(_), _) if self.can_occur(state, node) => {
                vec![Choice::Take(1), Choice::Take(0)]
            }
            (Kind::Event(_), _) => vec![Choice::Take(1)],
            _ => (0..node.alternatives.len()).map(Choice::Take).collect(),
        }
    }

    /// An event needs its scope to wait. An interruption at any wait state before the next side effect has the same result
    /// as one right now.
    fn can_occur(&self, state: &State, event: &Node) -> bool {
        let net = self.net;
        if event.reset.is_none() && !event.is_relevant {
            return false;
        }
        let is_inside = |id: &NodeId| net.is_inside(*id, event.scope);
        let tokens = state.tokens.iter().chain(&state.waiting).map(|it| it.node).filter(is_inside);
        let stops = |id: NodeId| {
            let node = &net.nodes[id];
            !is_inside(&id)
                || matches!(node.kind, Kind::Event(_) | Kind::Wait)
                || event.reset.is_some() && node.has_side_effect()
        };
        let waits = |id: &NodeId| {
            is_inside(id) && matches!(net.nodes[*id].kind, Kind::Wait | Kind::Endless)
        };
        net.reach(tokens.collect(), stops).iter().any(waits)
    }

    fn assume(&self, state: &mut State, position: usize, id: SubjectId, value: usize) {
        let Some(data) = self.net.data else { return };
        let gateway = self.net.nodes[state.tokens[position].node].element;
        let subject = &data.subjects[id];
        self.net.graph.budget.spend(subject.related.len());
        state.is_uncertain |= subject.is_constrained;
        // The conditions of one gateway are taken to be compatible with each other.
        for other in subject.related.iter().filter(|it| !data.is_read_at(**it, gateway)) {
            state.is_uncertain |= state.known.remove(other).is_some();
        }
        state.known.insert(id, value);
    }

    fn take(&mut self, state: &mut State, position: usize, alternative: usize, is_race: bool) {
        let net = self.net;
        let token = state.tokens.remove(position);
        let node = &net.nodes[token.node];
        let (next, cause) = (&node.alternatives[alternative], Some(self.steps.len()));
        net.graph.budget.spend(next.len() + node.writes.len());
        self.steps.push(Step { node: token.node, cause: token.cause, previous: state.last_step });
        state.last_step = cause;
        // Some run brings an only token to each fork or join, whatever values this one has assumed.
        if state.is_uncertain && token.node == node_of(node.element) && state.count(net) == 0 {
            state.is_uncertain = !net.graph.element(node.element).kind.joins();
        }
        for (subject, value) in &node.writes {
            match value {
                Some(value) => state.known.insert(*subject, *value),
                None => state.known.remove(subject),
            };
        }
        let time = self.time_of(&token, next, is_race);
        if matches!(node.kind, Kind::Arrival(_)) {
            let is_settled = !is_race && net.is_inclusive(node.element);
            return state.arrive(net, Token { node: token.node, time, cause, is_settled });
        }
        let is_event = matches!(node.kind, Kind::Event(_));
        if node.kind == Kind::Join {
            self.fired.insert(node.element);
        }
        if let Some(reset) = node.reset.filter(|_| alternative == 0) {
            let removed = state.reset(net, reset);
            // The reduction interrupts at once, where the engine may let other tokens move first.
            if !is_event && net.data.is_none() {
                let reached = net.reach(removed, |it| !net.is_inside(it, reset.scope)).into_iter();
                let joins = reached.map(|it| &net.nodes[it]).filter(|it| it.kind == Kind::Join);
                self.fired.extend(joins.map(|it| it.element));
            }
        }
        if !is_event
            && !next.iter().any(|it| net.is_inside(*it, node.scope))
            && let Some(exit) = net.exits.get(&node.scope)
            && let Some(exit) = state.tokens.iter_mut().rfind(|it| it.node == *exit)
        {
            exit.time = later(exit.time, time);
        }
        for &id in next.iter().rev() {
            let depth = u32::from(net.nodes[id].element != node.element);
            let time = match net.nodes[id].kind {
                Kind::Exit => Some(Time::default()),
                _ => time.map(|it| Time { depth: it.depth + depth, ..it }),
            };
            state.tokens.push(Token { node: id, time, cause, is_settled: false });
        }
        if node.has_side_effect() {
            self.offer_interruptions(state, node);
        }
    }

    /// A token's step can be delayed until it forks or races; from then on it has a place in the order of commands.
    fn time_of(&mut self, token: &Token, next: &[NodeId], is_race: bool) -> Option<Time> {
        let nodes = &self.net.nodes;
        let waits = matches!(nodes[token.node].kind, Kind::Wait | Kind::Event(_));
        let paths =
            next.iter().filter(|it| !matches!(nodes[**it].kind, Kind::Exit | Kind::Event(_)));
        token.time.filter(|_| !waits).or_else(|| {
            (is_race || paths.count() > 1).then(|| {
                self.commands += 1;
                Time { command: self.commands, depth: 0 }
            })
        })
    }

    /// After a side effect, an interruption of the scopes around it has a new result.
    fn offer_interruptions(&self, state: &mut State, node: &Node) {
        let net = self.net;
        let innermost = if node.kind == Kind::Enter { node.element } else { node.scope };
        for scope in net.graph.ancestors(innermost) {
            for event in state.events(net, scope) {
                net.graph.budget.spend(state.tokens.len() / 4);
                if net.nodes[event].reset.is_some()
                    && state.tokens.iter().all(|it| it.node != event)
                {
                    let cause = state.last_step;
                    state.tokens.push(Token { node: event, time: None, cause, is_settled: false });
                }
            }
        }
    }
}
