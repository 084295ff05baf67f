//! Regular expressions: `matches`, `replace`, `split`, `extract`.
//!
//! Camunda's dialect has Java's patterns (`java`), and DMN's has those of XPath (`xpath`). Both parse to one `syntax`
//! tree, which `matcher` compiles. A `searcher` runs it by `backtracking`, which counts its work, and falls back to an
//! `automaton` where that is cheaper. Nothing that one evaluation builds is kept for the next.

mod anchor;
mod automaton;
mod backtracking;
mod blocks;
mod cost;
mod java;
mod matcher;
mod program;
mod replacement;
mod searcher;
mod syntax;
mod xpath;

use std::sync::Arc;

pub(crate) use matcher::{Matcher, RecentPatterns};
use replacement::Part;
use searcher::Searcher;
use syntax::PatternError;

use super::{Call, Outcome, Overload, null};
use crate::evaluate::Failure;
use crate::node::{BuiltinCall, Node};
use crate::{Dialect, Value};

pub(super) static FUNCTIONS: &[Overload] = &[
    Overload::new("matches", &["input", "pattern"], matches),
    Overload::new("matches", &["input", "pattern", "flags"], matches),
    Overload::new("replace", &["input", "pattern", "replacement"], replace),
    Overload::new("replace", &["input", "pattern", "replacement", "flags"], replace),
    Overload::new("split", &["string", "delimiter"], split),
    Overload::new("extract", &["string", "pattern"], extract),
    Overload::new("extract", &["input", "pattern"], extract),
];

/// Bytes of a replacement that are expanded in about the time of a step.
const EXPANDED_BYTES_A_STEP: u64 = 8;

/// The pattern, flags and dialect of a call, if it has a pattern and they are constants.
fn constant<'n>(
    overload: &Overload,
    arguments: &'n [Node],
    dialect: Dialect,
) -> Option<(&'n str, &'n str, Dialect)> {
    FUNCTIONS.iter().find(|it| it.name == overload.name)?;
    let literal = |index: usize| arguments.get(index)?.literal();
    let flags = match overload.parameters.iter().position(|name| *name == "flags") {
        Some(index) => literal(index)?.as_str().unwrap_or(""),
        None => "",
    };
    let dialect = if overload.name == "extract" { Dialect::Camunda } else { dialect };
    Some((literal(1)?.as_str()?, flags, dialect))
}

/// Compiles the constant pattern of a call. One that is invalid, or too large to keep, is left to the evaluation.
pub(crate) fn compile(
    overload: &Overload,
    arguments: &[Node],
    dialect: Dialect,
) -> Option<Arc<Matcher>> {
    let (pattern, flags, dialect) = constant(overload, arguments, dialect)?;
    Matcher::compile(pattern, flags, dialect).ok().filter(Matcher::is_compact).map(Arc::new)
}

/// Why the constant pattern of a call cannot run, if that is so.
pub(crate) fn check(call: &BuiltinCall, dialect: Dialect) -> Option<String> {
    let (pattern, flags, dialect) =
        constant(call.overload, &call.arguments, dialect).filter(|_| call.pattern.is_none())?;
    let name = call.overload.name;
    let effect = match matcher::parse(pattern, flags, dialect).err()? {
        PatternError::Invalid(reason) => format!("is invalid, so `{name}` returns null: {reason}"),
        PatternError::Unsupported(reason) => format!("cannot run, so `{name}` fails: {reason}"),
    };
    Some(format!("the pattern {} {effect}", crate::evaluate::shown(&pattern.into())))
}

/// The compiled pattern of a call, with the flags at this argument.
fn compiled(call: &mut Call<'_, '_>, flags: usize) -> Result<Arc<Matcher>, Failure> {
    let pattern = call.text(1)?;
    let flags = if call.argument(flags).is_null() { "" } else { call.scanned_text(flags)? };
    Matcher::of(call, pattern, flags, call.dialect())
}

/// XPath does not replace or split with a pattern that matches the empty string.
fn compiled_for_all(call: &mut Call<'_, '_>, flags: usize) -> Result<Arc<Matcher>, Failure> {
    let matcher = compiled(call, flags)?;
    if call.dialect().is_dmn() && Searcher::new(&matcher, "").is_match(call)? {
        return null(format!("The pattern '{}' matches the empty string", call.text(1)?));
    }
    Ok(matcher)
}

fn matches(call: &mut Call<'_, '_>) -> Outcome {
    let text = call.text(0)?;
    let matcher = compiled(call, 2)?;
    Ok(Value::Boolean(Searcher::new(&matcher, text).is_match(call)?))
}

fn replace(call: &mut Call<'_, '_>) -> Outcome {
    let (text, replacement) = (call.text(0)?, call.scanned_text(2)?);
    let matcher = compiled_for_all(call, 3)?;
    let parts = replacement::parse(replacement, &matcher, call.dialect());
    // Java reads the replacement only if there is a match.
    if parts.is_none()
        && (call.dialect().is_dmn() || Searcher::new(&matcher, text).is_match(call)?)
    {
        return null(format!("Invalid replacement '{replacement}'"));
    }
    let (mut result, mut end) = (String::new(), 0);
    Searcher::new(&matcher, text).each_match(call, |call, found| {
        // References to empty groups take time without growing the result.
        call.evaluator.steps(replacement.len() as u64 / EXPANDED_BYTES_A_STEP)?;
        let expanded = parts.iter().flatten().map(|part| match part {
            Part::Text(text) => text.as_str(),
            Part::Group(number) => found.group(*number),
        });
        for piece in text.get(end..found.start).into_iter().chain(expanded) {
            // Counted as it grows: the result can be far larger than all arguments.
            call.evaluator.bytes(piece.len() as u64)?;
            result.push_str(piece);
        }
        end = found.end;
        Ok(())
    })?;
    result.push_str(text.get(end..).unwrap_or(""));
    call.text_value(result)
}

fn split(call: &mut Call<'_, '_>) -> Outcome {
    let text = call.text(0)?;
    let (mut parts, mut start) = (Vec::new(), 0);
    let matcher = compiled_for_all(call, 2)?;
    Searcher::new(&matcher, text).each_match(call, |call, found| {
        // An empty match at the very start splits nothing off.
        if found.end > 0 {
            parts.push(Value::from(text.get(start..found.start).unwrap_or("")));
            start = found.end;
        }
        Ok(call.evaluator.bytes(64)?)
    })?;
    parts.push(Value::from(text.get(start..).unwrap_or("")));
    call.evaluator.bytes(text.len() as u64)?;
    call.list_value(parts)
}

fn extract(call: &mut Call<'_, '_>) -> Outcome {
    let (text, mut parts) = (call.text(0)?, Vec::new());
    // The function is Camunda's, so it has Java's patterns in both dialects.
    let matcher = Matcher::of(call, call.text(1)?, "", Dialect::Camunda)?;
    Searcher::new(&matcher, text).each_match(call, |call, found| {
        parts.push(Value::from(found.group(0)));
        Ok(call.evaluator.bytes(found.group(0).len() as u64 + 64)?)
    })?;
    call.list_value(parts)
}
