//! Deadlock detection: joins at which some run leaves a token forever (ADR 64).
//!
//! A process becomes a Petri net (`net`), whose markings are searched (`search`) with partial-order reduction
//! (`schedule`). The search takes only steps that the engine can take. Where nothing moves, `stuck` over-approximates what
//! may still happen, so that doubt never becomes a warning.
//!
//! The first pass lets every condition be true or false. Only if it finds something, a second pass follows the variables
//! (`data`), and its runs are reported (`message`).
#![allow(
    clippy::indexing_slicing,
    reason = "every index is made here, for a table that never shrinks"
)]

mod data;
mod graph;
mod message;
mod net;
mod schedule;
mod search;
mod state;
mod stuck;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use skep_xml::Violation;

use crate::Process;
use crate::limits::{DEADLOCK_PROCESS_STEPS_MAX, DEADLOCK_STEPS_MAX, WARNINGS_MAX};
use crate::model::{ElementIndex, ElementKind};

use data::Data;
pub(crate) use data::representatives;
use graph::Graph;
use net::Net;
use search::Search;

/// Searches processes for deadlocks, within one budget for all of them.
#[derive(Debug)]
pub struct DeadlockCheck {
    steps_left: usize,
}

impl Default for DeadlockCheck {
    fn default() -> Self {
        Self { steps_left: DEADLOCK_STEPS_MAX }
    }
}

impl DeadlockCheck {
    /// One warning for each join that waits forever, and one on the process if the search was cut short.
    pub fn warnings(&mut self, process: &Process) -> Vec<Violation> {
        let joins = || process.elements.iter().filter(|it| graph::is_join(it));
        // An inclusive join waits only for tokens that can come, so it takes two of them to deadlock.
        if joins().count() < 2 && !joins().any(|it| matches!(it.kind, ElementKind::ParallelGateway))
        {
            return Vec::new();
        }
        let limit = self.steps_left.min(DEADLOCK_PROCESS_STEPS_MAX);
        let budget = Budget { spent: Cell::new(0), limit: Cell::new(limit / 2) };
        let graph = Graph::new(process, &budget);
        let suspects = suspects(&graph);
        budget.limit.set(limit);
        let (mut warnings, is_complete) = confirm(&graph, &suspects);
        self.steps_left = self.steps_left.saturating_sub(budget.spent.get());
        if !is_complete {
            warnings.push(message::cut_short(process));
        }
        warnings
    }

    /// The steps that it has taken.
    #[must_use]
    pub fn steps(&self) -> usize {
        DEADLOCK_STEPS_MAX - self.steps_left
    }
}

/// Counts work. Each loop that is not linear in the model ends when it is spent.
struct Budget {
    spent: Cell<usize>,
    limit: Cell<usize>,
}

impl Budget {
    fn spend(&self, steps: usize) {
        self.spent.set(self.spent.get().saturating_add(steps));
    }

    fn is_spent(&self) -> bool {
        self.spent.get() >= self.limit.get()
    }
}

/// The result of the pass without variables.
struct Suspects {
    joins: BTreeSet<ElementIndex>,
    /// Those of them that fire in no run.
    dead: BTreeSet<ElementIndex>,
}

fn suspects(graph: &Graph<'_>) -> Suspects {
    let unknown = || {
        let joins = graph.elements().filter(|(_, it)| graph::is_join(it));
        Suspects { joins: joins.map(|(index, _)| index).collect(), dead: BTreeSet::new() }
    };
    let Some(net) = Net::new(graph, None) else { return unknown() };
    let mut search = Search::new(&net);
    // For each join: whether it waits even if every event occurs.
    let mut found: BTreeMap<ElementIndex, bool> = BTreeMap::new();
    while let Some(state) = search.next_blocked() {
        for stuck in stuck::joins(&net, &state) {
            *found.entry(stuck.join).or_default() |= !stuck.is_cancellable;
        }
    }
    let is_dead = |join: &ElementIndex| {
        !graph.budget.is_spent() && !search.has_fired(*join) && !graph.has_repeatable_source(*join)
    };
    let dead: BTreeSet<ElementIndex> = found.keys().copied().filter(is_dead).collect();
    if graph.budget.is_spent() {
        return unknown();
    }
    found.retain(|join, is_certain| *is_certain || dead.contains(join));
    Suspects { joins: found.into_keys().collect(), dead }
}

/// The warnings of the pass with variables, and whether it has decided every suspect.
fn confirm(graph: &Graph<'_>, suspects: &Suspects) -> (Vec<Violation>, bool) {
    if suspects.joins.is_empty() {
        return (Vec::new(), true);
    }
    let data = Data::new(graph);
    let Some(net) = data.as_ref().and_then(|data| Net::new(graph, Some(data))) else {
        return (Vec::new(), false);
    };
    let mut search = Search::new(&net);
    let mut warnings = BTreeMap::new();
    let mut open = suspects.joins.clone();
    while !open.is_empty()
        && warnings.len() < WARNINGS_MAX
        && let Some(state) = search.next_blocked()
    {
        for stuck in stuck::joins(&net, &state) {
            let is_dead = suspects.dead.contains(&stuck.join);
            // A join that works in other runs may be meant to wait for its cancellation.
            let is_real = is_dead || !(stuck.is_cancellable || state.is_uncertain);
            if is_real && warnings.len() < WARNINGS_MAX && open.remove(&stuck.join) {
                warnings.insert(stuck.join, message::deadlock(&search, &state, &stuck, is_dead));
            }
        }
    }
    let is_complete =
        open.is_empty() || !(graph.budget.is_spent() || warnings.len() == WARNINGS_MAX);
    (warnings.into_values().collect(), is_complete)
}
