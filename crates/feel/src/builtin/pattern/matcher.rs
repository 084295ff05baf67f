//! A compiled pattern of either dialect: chooses between the automaton and backtracking, and charges the budget.

use std::sync::Arc;

use regex_automata::Input;

use super::automaton::Automaton;
use super::backtracking::{Groups, Search, TooExpensive};
use super::cost::{COMPILED_STEPS_A_BYTE, Cost};
use super::program::Program;
use super::syntax::{Pattern, PatternError};
use super::{java, xpath};
use crate::builtin::{Call, SCANNED_BYTES_A_STEP, null};
use crate::evaluate::Failure;
use crate::limits::REGEX_BYTES_MAX;
use crate::{Dialect, EvaluationError};

/// Groups of a match that are copied in about the time of a step.
const GROUPS_A_STEP: u64 = 8;

#[derive(Debug)]
pub(crate) struct Matcher {
    pattern: Box<str>,
    flags: Box<str>,
    automaton: Option<Automaton>,
    program: Program,
    cost: Cost,
    names: Vec<(String, usize)>,
}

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

pub(super) fn parse(pattern: &str, flags: &str, dialect: Dialect) -> Result<Pattern, PatternError> {
    if pattern.len() > REGEX_BYTES_MAX {
        return Err(PatternError::Unsupported(format!("it has more than {REGEX_BYTES_MAX} bytes")));
    }
    if dialect.is_dmn() { xpath::parse(pattern, flags) } else { java::parse(pattern, flags) }
}

/// Ends the evaluation. With null, a decision would take its fallback rule unnoticed.
fn stop(pattern: &str, reason: &str) -> Failure {
    let shown = crate::evaluate::shown(&pattern.into()).to_string();
    let message = format!("cannot match the pattern {shown}: {reason}; rewrite the pattern");
    Failure::Stop(Box::new(EvaluationError::FunctionFailed(message)))
}

impl Matcher {
    /// The compiled pattern. A call keeps the first one that it has compiled.
    pub(super) fn of(
        call: &mut Call<'_, '_>,
        pattern: &str,
        flags: &str,
        dialect: Dialect,
    ) -> Result<Arc<Matcher>, Failure> {
        if let Some(kept) =
            call.regex.get().filter(|it| *it.pattern == *pattern && *it.flags == *flags)
        {
            return Ok(Arc::clone(kept));
        }
        call.evaluator.steps(pattern.len().min(REGEX_BYTES_MAX) as u64 * COMPILED_STEPS_A_BYTE)?;
        let parsed = match parse(pattern, flags, dialect) {
            Ok(parsed) => parsed,
            Err(PatternError::Invalid(reason)) => {
                return null(format!("Invalid pattern '{pattern}': {reason}"));
            }
            Err(PatternError::Unsupported(reason)) => return Err(stop(pattern, &reason)),
        };
        let cost = Cost::of(&parsed.root);
        call.evaluator.steps(cost.build())?;
        let matcher = Arc::new(Matcher {
            pattern: pattern.into(),
            flags: flags.into(),
            automaton: Automaton::of(&parsed.root),
            program: Program::of(&parsed),
            cost,
            names: parsed.names,
        });
        call.regex.get_or_init(|| Arc::clone(&matcher));
        Ok(matcher)
    }

    /// The number of capturing groups.
    pub(super) fn groups(&self) -> usize {
        self.program.groups
    }

    pub(super) fn group_named(&self, name: &str) -> Option<usize> {
        self.names.iter().find(|(known, _)| known == name).map(|(_, number)| *number)
    }

    pub(super) fn is_match(&self, call: &mut Call<'_, '_>, text: &str) -> Result<bool, Failure> {
        let automaton = self.automaton_for(text);
        call.evaluator.steps(self.scan_steps(automaton, text))?;
        match automaton {
            Some(automaton) => Ok(automaton.regex.is_match(text)),
            None => Ok(self.backtrack(call, text, 0, 0)?.is_some()),
        }
    }

    /// Visits all matches. After an empty one the search continues a character later.
    pub(super) fn each_match<'t>(
        &self,
        call: &mut Call<'_, '_>,
        text: &'t str,
        mut visit: impl FnMut(&mut Call<'_, '_>, &Match<'t>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let automaton = self.automaton_for(text).filter(|it| it.has_exact_positions);
        call.evaluator.steps(self.scan_steps(automaton, text))?;
        let (mut from, mut previous) = (0, 0);
        while from <= text.len() {
            let groups = match automaton {
                Some(automaton) => {
                    call.evaluator.steps(self.cost.again(text.len() - from))?;
                    search(automaton, text, from)
                }
                None => self.backtrack(call, text, from, previous)?,
            };
            let Some(groups) = groups else { break };
            let Some((start, end)) = groups.first().copied().flatten() else { break };
            call.evaluator.steps(groups.len() as u64 / GROUPS_A_STEP)?;
            visit(call, &Match { text, start, end, groups })?;
            previous = end;
            from = match end > start {
                true => end,
                false => text.ceil_char_boundary(end + 1).max(end + 1),
            };
        }
        Ok(())
    }

    fn automaton_for(&self, text: &str) -> Option<&Automaton> {
        self.automaton.as_ref().filter(|it| it.is_exact_for(text))
    }

    /// The steps of an automaton's pass, or else of the check that has ruled it out.
    fn scan_steps(&self, automaton: Option<&Automaton>, text: &str) -> u64 {
        automaton.map_or(text.len() as u64 / SCANNED_BYTES_A_STEP, |_| self.cost.pass(text.len()))
    }

    fn backtrack(
        &self,
        call: &mut Call<'_, '_>,
        text: &str,
        from: usize,
        previous_match: usize,
    ) -> Result<Option<Groups>, Failure> {
        let mut search = Search::new(&self.program, text, previous_match);
        let found = search.find(from);
        call.evaluator.steps(search.steps())?;
        found.map_err(|TooExpensive| stop(&self.pattern, "it takes too many steps on this text"))
    }
}

fn search(automaton: &Automaton, text: &str, from: usize) -> Option<Groups> {
    let mut captures = automaton.regex.create_captures();
    automaton.regex.search_captures(&Input::new(text).range(from..), &mut captures);
    let groups = captures.iter().map(|span| span.map(|it| (it.start, it.end)));
    captures.is_match().then(|| groups.collect())
}
