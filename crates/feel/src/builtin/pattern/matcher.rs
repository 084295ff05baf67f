//! A compiled pattern of either dialect, and the charge for compiling one during an evaluation.

use std::sync::Arc;

use super::automaton::Automaton;
use super::cost::{COMPILED_STEPS_A_BYTE, Cost};
use super::program::Program;
use super::syntax::{Pattern, PatternError};
use super::{java, xpath};
use crate::builtin::{Call, null};
use crate::evaluate::Failure;
use crate::limits::{REGEX_BYTES_MAX, REGEX_KEPT_RANGES_PER_BYTE_MAX, REGEX_RECENT_MAX};
use crate::{Dialect, EvaluationError};

/// A pattern, compiled for backtracking. It is immutable.
#[derive(Debug)]
pub(crate) struct Matcher {
    pattern: Box<str>,
    flags: Box<str>,
    dialect: Dialect,
    pub(super) program: Program,
    pub(super) cost: Cost,
    names: Vec<(String, usize)>,
}

/// The last patterns that one evaluation has compiled. Every evaluation starts without any.
#[derive(Default)]
pub(crate) struct RecentPatterns(Vec<Arc<Matcher>>);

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
    pub(super) fn compile(
        pattern: &str,
        flags: &str,
        dialect: Dialect,
    ) -> Result<Matcher, PatternError> {
        let parsed = parse(pattern, flags, dialect)?;
        Ok(Matcher {
            pattern: pattern.into(),
            flags: flags.into(),
            dialect,
            program: Program::of(&parsed),
            cost: Cost::of(&parsed.root, pattern.len()),
            names: parsed.names,
        })
    }

    /// The pattern of a call: the constant one, or one that this evaluation compiles and pays for.
    pub(super) fn of(
        call: &mut Call<'_, '_>,
        pattern: &str,
        flags: &str,
        dialect: Dialect,
    ) -> Result<Arc<Matcher>, Failure> {
        let is_same = |it: &&Arc<Matcher>| {
            *it.pattern == *pattern && *it.flags == *flags && it.dialect == dialect
        };
        if let Some(known) = call.pattern.or_else(|| call.evaluator.patterns.0.iter().find(is_same))
        {
            return Ok(Arc::clone(known));
        }
        call.evaluator.steps(pattern.len().min(REGEX_BYTES_MAX) as u64 * COMPILED_STEPS_A_BYTE)?;
        let matcher = match Matcher::compile(pattern, flags, dialect) {
            Ok(matcher) => Arc::new(matcher),
            Err(PatternError::Invalid(reason)) => {
                return null(format!("Invalid pattern '{pattern}': {reason}"));
            }
            Err(PatternError::Unsupported(reason)) => return Err(stop(pattern, &reason)),
        };
        call.evaluator.steps(matcher.cost.ranges)?;
        let recent = &mut call.evaluator.patterns.0;
        recent.truncate(REGEX_RECENT_MAX - 1);
        recent.insert(0, Arc::clone(&matcher));
        Ok(matcher)
    }

    /// Whether its memory is in proportion to its text, so that a model can keep any number of them.
    pub(super) fn is_compact(&self) -> bool {
        self.cost.ranges <= self.pattern.len().max(1) as u64 * REGEX_KEPT_RANGES_PER_BYTE_MAX
    }

    /// The number of capturing groups.
    pub(super) fn groups(&self) -> usize {
        self.program.groups
    }

    pub(super) fn group_named(&self, name: &str) -> Option<usize> {
        self.names.iter().find(|(known, _)| known == name).map(|(_, number)| *number)
    }

    /// Builds its automaton, if it can have one.
    pub(super) fn automaton(&self) -> Option<Automaton> {
        Automaton::of(&parse(&self.pattern, &self.flags, self.dialect).ok()?.root)
    }

    pub(super) fn too_expensive(&self) -> Failure {
        stop(&self.pattern, "it takes too many steps on this text")
    }
}
