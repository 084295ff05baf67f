//! The text of a warning: the path of the waiting token, and why the other one does not come.

use std::collections::{BTreeSet, VecDeque};

use skep_xml::Violation;

use super::net::{Kind, Node};
use super::search::Search;
use super::state::State;
use super::stuck::Stuck;
use crate::Process;
use crate::limits::DEADLOCK_PATH_ELEMENTS_MAX;
use crate::model::{ElementIndex, ElementKind, FlowIndex};

/// Elements at the start of a long path that are shown.
const PATH_START: usize = 5;

const ALREADY_TAKEN: &str = "the join has already taken the last one";

pub(super) fn cut_short(process: &Process) -> Violation {
    let reason = "the deadlock search was cut short at its limit, so this process may have deadlocks that are not \
                  reported; move parts of it into called processes, or deploy fewer processes at once";
    process.root().warning("bpmn:process", reason.to_owned())
}

/// `is_dead`: the join fires in no run.
pub(super) fn deadlock(
    search: &Search<'_>,
    state: &State,
    stuck: &Stuck,
    is_dead: bool,
) -> Violation {
    let cause = cause(search, state, stuck.join);
    let (construct, remedy) = if search.net.is_inclusive(stuck.join) {
        ("bpmn:inclusiveGateway", "Remove the cycle on which the joins wait for each other")
    } else if cause.contains("` interrupts `") {
        (
            "bpmn:parallelGateway",
            "Merge the path of the boundary event into its branch before the join, or join with an inclusive gateway",
        )
    } else if cause.ends_with(ALREADY_TAKEN) {
        (
            "bpmn:parallelGateway",
            "Let a loop return to an exclusive gateway before the fork, and give an extra token its own end event",
        )
    } else {
        (
            "bpmn:parallelGateway",
            "Merge alternative paths with an exclusive gateway, and optional ones with an inclusive gateway",
        )
    };
    let lead = if is_dead {
        "deadlock: this join can never fire. After"
    } else {
        "deadlock in some runs: after"
    };
    let duration = if stuck.is_cancellable { "until its scope is cancelled" } else { "forever" };
    let path = path(search, state, stuck.join);
    let reason = format!("{lead} {path}, a token waits here {duration}: {cause}. {remedy}");
    search.net.graph.element(stuck.join).warning(construct, reason)
}

/// Whether a step is one of its element.
fn is_visit(node: &Node) -> bool {
    !matches!(node.kind, Kind::Event(_) | Kind::Repeat)
}

fn path(search: &Search<'_>, state: &State, join: ElementIndex) -> String {
    let net = search.net;
    let token = state.waiting.iter().find(|it| net.nodes[it.node].element == join);
    let nodes = token.into_iter().flat_map(|it| search.path(it)).filter(|it| is_visit(it));
    let mut ids: Vec<&str> = nodes.map(|it| &*net.graph.element(it.element).id).collect();
    ids.dedup();
    ids.reverse();
    if ids.len() > DEADLOCK_PATH_ELEMENTS_MAX {
        ids.drain(PATH_START + 1..ids.len() - (DEADLOCK_PATH_ELEMENTS_MAX - PATH_START - 1));
        ids[PATH_START] = "...";
    }
    ids.join(" -> ")
}

/// Searches backwards from the empty flows for the nearest element at which the run went another way.
fn cause(search: &Search<'_>, state: &State, join: ElementIndex) -> String {
    let (net, graph) = (search.net, search.net.graph);
    let id = |index: ElementIndex| &graph.element(index).id;
    let (mut visited, mut has_fired) = (BTreeSet::new(), false);
    for node in search.run(state).filter(|it| is_visit(it) && !matches!(it.kind, Kind::Arrival(_)))
    {
        has_fired = node.element == join;
        if has_fired {
            break;
        }
        visited.insert(node.element);
    }
    if net.is_inclusive(join) {
        // It does not wait for a path that was not taken.
        visited.clear();
    }
    let blocked: BTreeSet<ElementIndex> =
        state.joins(net).into_iter().chain(state.scopes(net)).collect();
    let (_, empty) = state.flows(net, join);
    let none_on = |flow: FlowIndex| format!("none comes on `{}`", graph.flow(flow).id);
    let mut open: VecDeque<_> =
        empty.iter().map(|it| (*it, graph.flow(*it).source, Some(*it), join)).collect();
    let mut seen = BTreeSet::from([join]);
    while let Some((awaited, index, flow, next)) = open.pop_front() {
        if !seen.insert(index) {
            continue;
        }
        let interrupts = |event: &&ElementIndex| {
            visited.contains(*event)
                && matches!(&graph.element(**event).kind, ElementKind::BoundaryEvent(it) if it.interrupting)
        };
        let because = if blocked.contains(&index) {
            format!("`{}` waits too", id(index))
        } else if !visited.contains(&index) {
            open.extend(
                graph.predecessors(index).into_iter().map(|(it, flow)| (awaited, it, flow, index)),
            );
            continue;
        } else if let Some(event) = graph.element(index).boundary_events.iter().find(interrupts) {
            format!("`{}` interrupts `{}`", id(*event), id(index))
        } else if let Some(flow) = flow {
            format!("`{}` does not take `{}`", id(index), graph.flow(flow).id)
        } else {
            format!("`{}` does not occur", id(next))
        };
        return format!("{}, because {because}", none_on(awaited));
    }
    let because = if has_fired { ALREADY_TAKEN } else { "no token of this run can get there" };
    format!(
        "{}, because {because}",
        empty.first().map_or_else(|| "none comes".to_owned(), |it| none_on(*it))
    )
}
