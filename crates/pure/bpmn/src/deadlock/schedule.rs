//! Partial-order reduction: which tokens the search has to move in a state.
//!
//! A step that commutes with everything that the other tokens can still do is a persistent set by itself, and is taken
//! alone. Only steps that conflict are tried in each order that the engine allows.

use super::graph::is_join;
use super::net::{Kind, Net, Node, NodeId, node_of};
use super::state::State;
use crate::model::{ElementIndex, FlowIndex};

/// What happens next. Positions are those of [`State::tokens`].
pub(super) enum Next {
    Independent(usize),
    /// An inclusive join fires.
    Join(ElementIndex),
    /// Each of these may be first. With none, the state is blocked.
    Race(Vec<usize>),
}

pub(super) fn next(net: &Net<'_>, state: &State) -> Next {
    let scheduler = Scheduler { net, state };
    let mut joins = Vec::new();
    if net.graph.process.has_inclusive_joins {
        joins = state.joins(net);
        joins.retain(|it| net.is_inclusive(*it));
    }
    // A join is checked only when the search has passed it, because the check is expensive.
    let mut ready_before = |rank: usize| {
        let mut passed = joins.extract_if(.., |it| net.nodes[node_of(*it)].rank <= rank);
        passed.find(|it| !net.graph.budget.is_spent() && scheduler.is_ready(*it))
    };
    let mut racing = Vec::new();
    for (position, token) in state.tokens.iter().enumerate().rev() {
        if net.graph.budget.is_spent() || !scheduler.is_enabled(token.node) {
            continue;
        }
        if let Some(join) = ready_before(net.nodes[token.node].rank) {
            return Next::Join(join);
        }
        if !scheduler.conflicts(position) {
            return Next::Independent(position);
        }
        racing.push(position);
    }
    if let Some(join) = ready_before(usize::MAX) {
        return Next::Join(join);
    }
    // The engine finishes a command before it takes the next.
    let due = |position: &usize| {
        let token = &state.tokens[*position];
        let node = &net.nodes[token.node];
        Some((token.time.filter(|_| node.kind != Kind::Wait)?, node.rank, *position))
    };
    Next::Race(racing.iter().filter_map(due).min().map_or(racing, |(.., first)| vec![first]))
}

struct Scheduler<'a> {
    net: &'a Net<'a>,
    state: &'a State,
}

impl Scheduler<'_> {
    fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.state.tokens.iter().map(|it| it.node)
    }

    /// The nodes of the moving tokens except one.
    fn others(&self, position: usize) -> Vec<NodeId> {
        self.net.graph.budget.spend(self.state.tokens.len() / 4);
        self.nodes().enumerate().filter(|(at, _)| *at != position).map(|(_, it)| it).collect()
    }

    fn is_enabled(&self, id: NodeId) -> bool {
        let (net, node) = (self.net, &self.net.nodes[id]);
        let is_plain = node.writes.is_empty() && !matches!(node.kind, Kind::Enter | Kind::Exit);
        net.graph.budget.spend(if is_plain { 1 } else { 1 + self.state.size() / 4 });
        let waiting = self.state.waiting.iter().map(|it| it.node);
        let can_leave = match node.kind {
            Kind::Endless => false,
            Kind::Enter => !self.state.scopes(net).any(|it| it == node.element),
            Kind::Exit => !self.nodes().chain(waiting).any(|it| net.is_inside(it, node.element)),
            _ => true,
        };
        // A gateway evaluates all its conditions at once, so no write comes between its tests.
        let is_being_read = |subject| {
            let mut tests =
                self.nodes().map(|it| &net.nodes[it]).filter(|it| matches!(it.kind, Kind::Test(_)));
            tests.any(|it| net.data.is_some_and(|data| data.is_read_at(subject, it.element)))
        };
        can_leave && !node.writes.iter().any(|(subject, _)| is_being_read(*subject))
    }

    /// The engine's rule: an inclusive join waits for a token that can reach an empty flow, but none that has a token.
    /// Tokens at parallel joins do not count.
    fn is_ready(&self, join: ElementIndex) -> bool {
        let net = self.net;
        let (marked, empty) = self.state.flows(net, join);
        if empty.is_empty() {
            return true;
        }
        let (before_empty, before_marked) =
            (net.graph.leading_to(join, &empty), net.graph.leading_to(join, &marked));
        let is_awaited =
            |it: &ElementIndex| before_empty.contains(it) && !before_marked.contains(it);
        let blocks = |node: &Node| match node.kind {
            Kind::Event(_) => false,
            Kind::Wait | Kind::Enter | Kind::Exit | Kind::Endless => is_awaited(&node.element),
            // The engine lets it come to rest first.
            _ => node.element == join || before_empty.contains(&node.element),
        };
        !self.nodes().any(|it| blocks(&net.nodes[it]))
            && !self.state.joins(net).iter().any(|it| net.is_inclusive(*it) && is_awaited(it))
    }

    fn conflicts(&self, position: usize) -> bool {
        let node = &self.net.nodes[self.state.tokens[position].node];
        self.state.tokens.len() + self.state.waiting.len() > 1
            && !matches!(node.kind, Kind::Test(_) | Kind::Event(_) | Kind::Incident)
            && (self.races_for_effect(position, node)
                || self.races_for_join(position, node)
                || self.outruns_its_round(position, node))
    }

    /// Whether another token can do something whose result depends on the order: variables and interruptions.
    fn races_for_effect(&self, position: usize, node: &Node) -> bool {
        if node.reset.is_none() && node.reads.is_empty() && !node.has_side_effect() {
            return false;
        }
        let net = self.net;
        let mut others = self.others(position);
        others.extend(self.state.waiting.iter().map(|it| it.node));
        let reached = net.reach(others, |it| net.is_exit_around(it, node.scope));
        let overwrites = |one: &Node, other: &Node| {
            net.graph
                .budget
                .spend(one.writes.len() * (1 + other.reads.len() + other.writes.len()) / 4);
            one.writes.iter().any(|write| {
                other.reads.contains(&write.0)
                    || other.writes.iter().any(|it| it.0 == write.0 && it != write)
            })
        };
        let mut steps = reached
            .iter()
            .map(|it| &net.nodes[*it])
            .filter(|it| !matches!(it.kind, Kind::Event(_)));
        steps.any(|other| {
            overwrites(node, other)
                || overwrites(other, node)
                || self.preempts(node, other)
                || self.preempts(other, node)
        })
    }

    /// Whether one step removes the token of another, whose effect would have outlasted that.
    fn preempts(&self, one: &Node, other: &Node) -> bool {
        let net = self.net;
        let Some(reset) = one.reset.filter(|it| net.graph.contains(it.scope, other.scope)) else {
            return false;
        };
        let relevant = |node: &Node| -> Vec<NodeId> {
            node.successors().filter(|it| net.nodes[*it].is_relevant).collect()
        };
        if let Some(own) = other.reset {
            return net.graph.contains(own.scope, reset.scope)
                && (own != reset || relevant(one) != relevant(other));
        }
        let after = || one.successors().chain(net.exits.get(&reset.scope).copied());
        other.escalates && relevant(other).iter().any(|it| !net.is_inside(*it, reset.scope))
            || other.writes.iter().any(|(subject, _)| after().any(|it| net.is_live[*subject][it]))
    }

    /// Whether another token can take the same flow into an inclusive join. How often that fires depends on their order.
    fn races_for_join(&self, position: usize, node: &Node) -> bool {
        let (net, graph) = (self.net, self.net.graph);
        if !graph.process.has_inclusive_joins || !node.is_relevant || node.kind == Kind::Repeat {
            return false;
        }
        let mut flows: Vec<FlowIndex> = match node.kind {
            Kind::Arrival(flow) => vec![flow],
            _ => graph.next_join_flows(graph.ancestors(node.element).collect()),
        };
        flows.retain(|it| {
            net.is_inclusive(graph.flow(*it).target) && net.nodes[net.arrivals[it]].is_relevant
        });
        if flows.is_empty() {
            return false;
        }
        flows.sort_unstable();
        let before = graph.upstream(&flows, |it| is_join(graph.element(it)));
        let mut others = self.others(position);
        while let Some(id) = others.pop() {
            graph.budget.spend(1);
            let other = &net.nodes[id];
            let can_follow = match other.kind {
                _ if !other.is_relevant => false,
                Kind::Event(_) => false,
                Kind::Arrival(flow) => flows.binary_search(&flow).is_ok(),
                // The rest of a gateway takes only its remaining flows. Both alternatives lead to the next test.
                Kind::Test(_) => {
                    others.extend(other.alternatives[0].first());
                    others.extend(&other.alternatives[1]);
                    false
                }
                _ => before.contains(&other.element) && !graph.contains(other.element, node.scope),
            };
            if can_follow {
                return true;
            }
        }
        flows.iter().any(|it| self.state.waits_at(net.arrivals[it]).is_some())
    }

    /// Whether a loop would repeat before the paths that its last round has started have moved. They would pile up.
    fn outruns_its_round(&self, position: usize, node: &Node) -> bool {
        let Some(head) = node.loop_head else { return false };
        let net = self.net;
        let is_inclusive_join = |id: NodeId| {
            net.nodes[id].kind == Kind::Join && net.is_inclusive(net.nodes[id].element)
        };
        let mut started = net.reach(vec![head], |it| it != head && is_inclusive_join(it));
        started.sort_unstable();
        let mut others =
            self.others(position).into_iter().filter(|it| started.binary_search(it).is_ok());
        others.any(|it| net.nodes[it].loop_head.is_none() && self.is_enabled(it))
    }
}
