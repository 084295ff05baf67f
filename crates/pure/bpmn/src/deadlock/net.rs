//! A process as a Petri net with reset arcs. A token is at a node, and a step replaces it with the tokens of one of the
//! node's alternatives.

mod build;
mod events;
mod prepare;

use std::collections::BTreeMap;

use super::data::{Data, SubjectId, Write};
use super::graph::Graph;
use crate::model::{ElementIndex, ElementKind, FlowIndex};

/// A position in [`Net::nodes`]. An element's first node has the element's index.
pub(super) type NodeId = usize;

pub(super) fn node_of(element: ElementIndex) -> NodeId {
    element.0 as usize
}

/// When a token leaves a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// At once.
    Instant,
    /// When something outside happens.
    Wait,
    /// At once, by the first alternative if the flow's condition is true. A gateway is a chain of these.
    Test(FlowIndex),
    /// At once, to wait on this incoming flow of a join.
    Arrival(FlowIndex),
    /// At once: the join has taken its tokens.
    Join,
    /// When no other instance of the sub-process runs.
    Enter,
    /// When its sub-process is empty. The token stands for the running sub-process.
    Exit,
    /// At once: an event of a running scope occurs, or by the second alternative does not.
    Event(Certainty),
    /// At once, into the next round of a loop.
    Repeat,
    /// After somebody has repaired the instance, which the search does not follow.
    Incident,
    /// Never: it is in a loop without an exit.
    Endless,
}

/// Whether an event occurs in a scope that waits long enough.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Certainty {
    /// A timer, or a signal that the process throws.
    Certain,
    /// A message, a condition, or a signal from outside.
    Possible,
    /// An error or escalation of a job or a called process, which takes one that runs.
    Thrown,
}

/// Removes the tokens of a scope.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Reset {
    pub(super) scope: ElementIndex,
    /// The scope is terminated too, and does not complete.
    pub(super) is_terminated: bool,
}

pub(super) struct Node {
    pub(super) kind: Kind,
    pub(super) element: ElementIndex,
    /// The scope that its tokens are in.
    pub(super) scope: ElementIndex,
    pub(super) alternatives: Vec<Vec<NodeId>>,
    /// Applies to the first alternative.
    pub(super) reset: Option<Reset>,
    pub(super) reads: Vec<SubjectId>,
    pub(super) writes: Vec<Write>,
    /// It starts a path outside of its scope, and continues.
    pub(super) escalates: bool,
    /// The head of the loop that it closes.
    pub(super) loop_head: Option<NodeId>,
    /// Its position in reverse postorder.
    pub(super) rank: usize,
    /// It can influence a join that may deadlock.
    pub(super) is_relevant: bool,
}

impl Node {
    pub(super) fn successors(&self) -> impl Iterator<Item = NodeId> {
        self.alternatives.iter().flatten().copied()
    }

    /// Whether its step outlasts an interruption of its scope.
    pub(super) fn has_side_effect(&self) -> bool {
        self.escalates || !self.writes.is_empty()
    }
}

pub(super) struct Net<'a> {
    pub(super) graph: &'a Graph<'a>,
    /// Without it, every condition can be true or false.
    pub(super) data: Option<&'a Data>,
    pub(super) nodes: Vec<Node>,
    /// Each is the only token of an initial marking.
    pub(super) starts: Vec<NodeId>,
    /// The arrivals of one join are consecutive.
    pub(super) arrivals: BTreeMap<FlowIndex, NodeId>,
    pub(super) exits: BTreeMap<ElementIndex, NodeId>,
    /// The event nodes of each scope: for its boundary events and its event sub-processes.
    pub(super) events: BTreeMap<ElementIndex, Vec<NodeId>>,
    /// By subject and node: whether a gateway ahead needs the subject's value.
    pub(super) is_live: Vec<Vec<bool>>,
}

impl<'a> Net<'a> {
    /// `None` if the budget is spent.
    pub(super) fn new(graph: &'a Graph<'a>, data: Option<&'a Data>) -> Option<Self> {
        let mut net = build::net(graph, data)?;
        net.prepare()?;
        Some(net)
    }

    pub(super) fn is_inside(&self, node: NodeId, scope: ElementIndex) -> bool {
        self.graph.contains(scope, self.nodes[node].scope)
    }

    pub(super) fn is_inclusive(&self, element: ElementIndex) -> bool {
        matches!(self.graph.element(element).kind, ElementKind::InclusiveGateway(_))
    }

    /// Whether a node is the exit of this scope or of one around it.
    pub(super) fn is_exit_around(&self, node: NodeId, scope: ElementIndex) -> bool {
        let node = &self.nodes[node];
        node.kind == Kind::Exit && self.graph.contains(node.element, scope)
    }

    /// Over-approximates the nodes that tokens can reach: they take all alternatives at once. They reach a node that `stops`
    /// names, but do not leave it.
    pub(super) fn reach(
        &self,
        mut open: Vec<NodeId>,
        stops: impl Fn(NodeId) -> bool,
    ) -> Vec<NodeId> {
        let (mut seen, mut reached) = (vec![false; self.nodes.len()], Vec::new());
        let mut arrived: BTreeMap<ElementIndex, usize> = BTreeMap::new();
        let mut visits = 0;
        while let Some(id) = open.pop() {
            visits += 1;
            if std::mem::replace(&mut seen[id], true) {
                continue;
            }
            reached.push(id);
            let node = &self.nodes[id];
            if matches!(node.kind, Kind::Arrival(_)) && !self.is_inclusive(node.element) {
                let count = arrived.entry(node.element).or_default();
                *count += 1;
                if *count < self.graph.element(node.element).incoming.len() {
                    continue;
                }
            }
            if !stops(id) {
                open.extend(node.successors());
            }
        }
        self.graph.budget.spend(4 + visits + self.nodes.len() / 64);
        reached
    }
}
