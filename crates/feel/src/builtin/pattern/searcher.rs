//! The searches of one call in one text, charged to the budget.
//!
//! Backtracking comes first, because it needs no tables. An automaton takes over once backtracking has cost about as
//! much as building and running one. Both report their work.

use super::automaton::{Automaton, TooLarge};
use super::backtracking::{Groups, Search, TooExpensive};
use super::matcher::Matcher;
use crate::builtin::{Call, SCANNED_BYTES_A_STEP};
use crate::evaluate::Failure;
use crate::limits::REGEX_STEPS_MAX;

/// Groups of a match that are copied in about the time of a step.
const GROUPS_A_STEP: u64 = 8;

/// Bytes of text for which backtracking may take one step before an automaton takes over.
const BACKTRACKED_BYTES_A_STEP: u64 = 8;

/// Steps of starting a search of an automaton.
const RESTART_STEPS: u64 = 4;

/// A match: its bounds, and those of its groups.
pub(super) struct Match<'t> {
    text: &'t str,
    pub(super) start: usize,
    pub(super) end: usize,
    groups: Groups,
}

impl<'t> Match<'t> {
    /// The text of a group; empty if it has none. Group 0 is the whole match.
    pub(super) fn group(&self, number: usize) -> &'t str {
        let bounds = self.groups.get(number).copied().flatten();
        bounds.and_then(|(start, end)| self.text.get(start..end)).unwrap_or("")
    }
}

enum Fallback {
    NotBuilt,
    Built(Box<Automaton>),
    /// No automaton is exact for this pattern and text.
    Unavailable,
}

pub(super) struct Searcher<'m, 't> {
    matcher: &'m Matcher,
    text: &'t str,
    fallback: Fallback,
    /// Whether the bounds of a match are needed, or only that there is one.
    needs_positions: bool,
    /// The steps that backtracking has left before the automaton is built.
    allowance: u64,
}

impl<'m, 't> Searcher<'m, 't> {
    pub(super) fn new(matcher: &'m Matcher, text: &'t str) -> Self {
        let fallback =
            if matcher.cost.is_regular { Fallback::NotBuilt } else { Fallback::Unavailable };
        let allowance = matcher.cost.build() + text.len() as u64 / BACKTRACKED_BYTES_A_STEP;
        Self { matcher, text, fallback, needs_positions: true, allowance }
    }

    pub(super) fn is_match(&mut self, call: &mut Call<'_, '_>) -> Result<bool, Failure> {
        self.needs_positions = false;
        Ok(self.find(call, 0, 0)?.is_some())
    }

    /// Visits all matches. After an empty one the search continues a character later.
    pub(super) fn each_match(
        mut self,
        call: &mut Call<'_, '_>,
        mut visit: impl FnMut(&mut Call<'_, '_>, &Match<'t>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let (text, mut from, mut previous) = (self.text, 0, 0);
        while from <= text.len() {
            let Some(groups) = self.find(call, from, previous)? else { break };
            let Some((start, end)) = groups.first().copied().flatten() else { break };
            call.evaluator.steps(1 + groups.len() as u64 / GROUPS_A_STEP)?;
            visit(call, &Match { text, start, end, groups })?;
            previous = end;
            from = match end > start {
                true => end,
                false => text.ceil_char_boundary(end + 1).max(end + 1),
            };
        }
        Ok(())
    }

    /// The first match that starts at `from` or later.
    fn find(
        &mut self,
        call: &mut Call<'_, '_>,
        from: usize,
        previous_match: usize,
    ) -> Result<Option<Groups>, Failure> {
        if let Fallback::NotBuilt = self.fallback {
            match self.backtrack(call, (from, previous_match), self.allowance)? {
                Ok(found) => return Ok(found),
                Err(TooExpensive) => self.build(call)?,
            }
        }
        if let Fallback::Built(automaton) = &mut self.fallback {
            let before = automaton.steps();
            let found = automaton.find(self.text, from);
            call.evaluator.steps(RESTART_STEPS + automaton.steps().saturating_sub(before))?;
            match found {
                Ok(Some(bounds)) => return self.groups(call, bounds),
                Ok(None) => return Ok(None),
                Err(TooLarge) => self.fallback = Fallback::Unavailable,
            }
        }
        let found = self.backtrack(call, (from, previous_match), REGEX_STEPS_MAX)?;
        found.map_err(|TooExpensive| self.matcher.too_expensive())
    }

    /// The groups of a match that the automaton has found.
    fn groups(
        &mut self,
        call: &mut Call<'_, '_>,
        (start, end): (usize, usize),
    ) -> Result<Option<Groups>, Failure> {
        if !self.needs_positions || self.matcher.groups() == 0 {
            return Ok(Some(vec![Some((start, end))]));
        }
        let steps = self.matcher.cost.groups(end - start);
        if let Ok(found) = self.backtrack(call, (start, start), steps)? {
            return Ok(found);
        }
        call.evaluator.steps(steps)?;
        let Fallback::Built(automaton) = &self.fallback else { return Ok(None) };
        Ok(automaton.groups(self.text, (start, end)))
    }

    /// A search by backtracking, of at most so many steps.
    fn backtrack(
        &mut self,
        call: &mut Call<'_, '_>,
        (from, previous_match): (usize, usize),
        steps_max: u64,
    ) -> Result<Result<Option<Groups>, TooExpensive>, Failure> {
        let steps_max = steps_max.min(REGEX_STEPS_MAX).min(call.evaluator.steps_left());
        let mut search = Search::new(&self.matcher.program, self.text, previous_match, steps_max);
        let found = search.find(from);
        self.allowance = self.allowance.saturating_sub(search.steps());
        call.evaluator.steps(search.steps())?;
        Ok(found)
    }

    fn build(&mut self, call: &mut Call<'_, '_>) -> Result<(), Failure> {
        let check = self.text.len() as u64 / SCANNED_BYTES_A_STEP;
        call.evaluator.steps(self.matcher.cost.build() + check)?;
        let is_exact = |it: &Automaton| {
            it.is_exact_for(self.text) && (it.has_exact_positions || !self.needs_positions)
        };
        let automaton = self.matcher.automaton().filter(is_exact);
        self.fallback = automaton.map_or(Fallback::Unavailable, |it| Fallback::Built(Box::new(it)));
        Ok(())
    }
}
