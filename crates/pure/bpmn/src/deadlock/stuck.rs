//! Which joins of a blocked state wait forever. What might still happen is over-approximated, so doubt is no warning.

use std::collections::BTreeSet;

use super::net::{Certainty, Kind, Net, NodeId, node_of};
use super::state::State;
use crate::model::{ElementIndex, ElementKind};

/// A join that keeps a token.
pub(super) struct Stuck {
    pub(super) join: ElementIndex,
    /// Something that need not happen can cancel the token, such as a message.
    pub(super) is_cancellable: bool,
}

/// What may become of a waiting token.
#[derive(PartialEq, Eq)]
enum Fate {
    Stays,
    Cancelled,
    Joined,
}

/// The joins that are a cause. One that waits for another is left out.
pub(super) fn joins(net: &Net<'_>, state: &State) -> Vec<Stuck> {
    let mut joins = state.joins(net);
    joins.sort_by_key(|it| net.nodes[node_of(*it)].rank);
    let (mut stuck, mut downstream) = (Vec::new(), BTreeSet::new());
    for &join in &joins {
        if downstream.contains(&join) || net.graph.budget.is_spent() {
            continue;
        }
        let exits = net.graph.ancestors(join).filter_map(|it| net.exits.get(&it).copied());
        if joins.len() > 1 {
            let reached = net.reach(exits.chain([node_of(join)]).collect(), |_| false);
            downstream.extend(reached.into_iter().map(|it| net.nodes[it].element));
        }
        if fate(net, state, join, Certainty::Certain) != Fate::Stays {
            continue;
        }
        let fate = fate(net, state, join, Certainty::Possible);
        if fate != Fate::Joined {
            let is_cancellable = fate == Fate::Cancelled || has_completion_condition(net, join);
            stuck.push(Stuck { join, is_cancellable });
        }
    }
    stuck
}

/// Whether another instance or activation can complete a scope around the join, which cancels the rest.
fn has_completion_condition(net: &Net<'_>, join: ElementIndex) -> bool {
    net.graph.ancestors(join).map(|it| net.graph.element(it)).any(|scope| {
        let many = scope.multi_instance.as_ref();
        many.is_some_and(|it| !it.sequential && it.completion_condition.is_some())
            || matches!(&scope.kind, ElementKind::AdHocSubProcess(it)
                if it.job.is_some() || it.completion_condition.is_some() && it.cancel_remaining_instances)
    })
}

/// The fate of a join's token if all events occur that are at least this certain.
fn fate(net: &Net<'_>, state: &State, join: ElementIndex, certainty: Certainty) -> Fate {
    let (graph, scope) = (net.graph, net.graph.scope_of(join));
    let running: BTreeSet<ElementIndex> = graph.ancestors(scope).chain(state.scopes(net)).collect();
    let mut sources: Vec<NodeId> = running.iter().flat_map(|it| state.events(net, *it)).collect();
    sources.retain(|it| matches!(net.nodes[*it].kind, Kind::Event(own) if own <= certainty));
    // An ad-hoc sub-process activates an element in the activation that lacks its token.
    let tools = graph.tools(scope);
    if !tools.is_empty() {
        let used = graph.leading_to(join, &state.flows(net, join).0);
        sources.extend(tools.into_iter().filter(|it| !used.contains(it)).map(node_of));
    }

    let cancels =
        |id: NodeId| net.nodes[id].reset.is_some_and(|it| graph.contains(it.scope, scope));
    // The engine runs a second instance of a sub-process beside the first; the net lets it wait.
    let tokens = || state.tokens.iter().map(|it| it.node);
    for second in tokens().filter(|it| net.nodes[*it].kind == Kind::Enter) {
        let leaves = |id: NodeId| {
            net.nodes[id]
                .reset
                .is_some_and(|it| !graph.contains(net.nodes[second].element, it.scope))
        };
        if graph.budget.is_spent()
            || net.reach(vec![second], |_| false).into_iter().any(|it| cancels(it) && leaves(it))
        {
            return Fate::Cancelled;
        }
    }

    // The scopes around the join cannot complete, and another instance of them has tokens of its own.
    let stops = |id: NodeId| {
        let node = &net.nodes[id];
        cancels(id)
            || matches!(node.kind, Kind::Enter | Kind::Exit) && graph.contains(node.element, scope)
    };
    let joins = state.joins(net);
    let unblocks = |id: &NodeId| {
        let node = &net.nodes[*id];
        node.reset.is_some_and(|it| running.contains(&it.scope))
            || matches!(node.kind, Kind::Arrival(_)) && joins.binary_search(&node.element).is_ok()
    };
    if !net.reach(sources.clone(), stops).iter().any(unblocks) {
        return Fate::Stays;
    }
    sources.extend(tokens().chain(state.waiting.iter().map(|it| it.node)));
    let reached = net.reach(sources, stops);
    if reached.contains(&node_of(join)) {
        Fate::Joined
    } else if reached.into_iter().any(cancels) {
        Fate::Cancelled
    } else {
        Fate::Stays
    }
}
