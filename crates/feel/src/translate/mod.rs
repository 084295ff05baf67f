//! Translates expressions of other languages into FEEL.
//!
//! Text in `${...}` or `#{...}` is JUEL, the language of Camunda 7. Its translation has the same result, also where an
//! operand is null: JUEL treats null as `false` or 0, and FEEL does not. It does not convert between strings, numbers and
//! booleans as JUEL does, so operands of different types give null.
//!
//! Other text is taken as the common core of JavaScript, Java and Groovy, and only its syntax is translated.

mod members;
mod operators;
mod parser;
mod term;
#[cfg(test)]
mod tests;
mod tokens;

use self::operators::Language;
use self::term::{Kind, Precedence, Term};
use crate::Expression;

/// Levels of nesting that are translated. The parser recurses for each.
const DEPTH_MAX: u32 = 20;

/// Bytes of the longest expression that is translated.
const TEXT_BYTES_MAX: usize = 2_000;

/// Bytes of the longest translation. A null check repeats its operand, so nested ones grow exponentially.
const FEEL_BYTES_MAX: usize = 16_000;

/// The FEEL that means the same as this text of another language. Nothing when the text is FEEL
/// already, and when it cannot be told for sure.
pub fn to_feel(text: &str) -> Option<String> {
    let text = text.trim();
    let (inner, language) = unwrapped(text);
    let feel = parser::parse(inner, language)?.text;
    (feel != text && Expression::parse(&feel).is_ok()).then_some(feel)
}

/// As [`to_feel`] for the cell of a decision table that tests an input.
pub fn to_unary_tests(text: &str) -> Option<String> {
    let text = text.trim();
    let (inner, language) = unwrapped(text);
    let negated = inner.trim().strip_prefix("!=");
    let rest = negated.or_else(|| inner.trim().strip_prefix("==")).unwrap_or(inner);
    let feel = parser::parse(rest, language)?.text;
    let feel = if negated.is_some() { format!("not({feel})") } else { feel };
    (feel != text && Expression::parse_unary_tests(&feel).is_ok()).then_some(feel)
}

/// The FEEL for a text of Camunda 7: one JUEL expression, static text, or a template such as `order-${id}`. Nothing if
/// it has no exact translation, such as a call of a bean.
pub fn from_juel(template: &str) -> Option<String> {
    let mut parts = Vec::new();
    let mut rest = template;
    while let Some(start) = expression_start(rest) {
        let (text, inner) = (rest.get(..start)?, rest.get(start + 2..)?);
        if text.ends_with('\\') {
            return None;
        }
        parts.extend((!text.is_empty()).then(|| Term::string(text)));
        let end = tokens::closing_brace(inner)?;
        parts.push(parser::parse(inner.get(..end)?, Language::Juel)?);
        rest = inner.get(end + 1..)?;
    }
    parts.extend((!rest.is_empty() || parts.is_empty()).then(|| Term::string(rest)));
    let feel = match parts.as_slice() {
        [only] => only.text.clone(),
        _ => parts.iter().map(as_string).collect::<Option<Vec<_>>>()?.join(" + "),
    };
    Expression::parse(&feel).is_ok().then_some(feel)
}

/// A part of a template, in which null is empty.
fn as_string(part: &Term) -> Option<String> {
    Some(match (part.kind, &part.null_if) {
        (Kind::Time, _) => return None,
        (Kind::String, None) => part.at(Precedence::Product),
        (_, None) => format!("string({})", part.text),
        (_, Some(_)) => format!("string(get or else({}, \"\"))", part.text),
    })
}

/// Whether the text stands in `${...}` or `#{...}`, which no FEEL does.
pub fn is_braced(text: &str) -> bool {
    unwrapped(text.trim()).1 == Language::Juel
}

/// Whether the text has `${...}` or `#{...}` anywhere.
pub fn has_juel(text: &str) -> bool {
    expression_start(text).and_then(|start| text.get(start..)).is_some_and(|it| it.contains('}'))
}

/// How FEEL writes the name of a variable or an entry: in backticks, if it needs them.
pub fn name(name: &str) -> Option<String> {
    const KEYWORDS: &str = "null true false function if then else for between instance of and or in not return some \
                            every satisfies";
    let is_plain = name.starts_with(|first: char| first.is_alphabetic() || first == '_')
        && name.chars().all(|other| other.is_alphanumeric() || other == '_')
        && KEYWORDS.split(' ').all(|keyword| keyword != name);
    match is_plain {
        true => Some(name.to_owned()),
        false => (!name.is_empty() && !name.contains(['`', '\n'])).then(|| format!("`{name}`")),
    }
}

fn expression_start(text: &str) -> Option<usize> {
    let braces = text.match_indices('{').filter_map(|(at, _)| at.checked_sub(1));
    braces.into_iter().find(|at| matches!(text.as_bytes().get(*at), Some(b'$' | b'#')))
}

/// The expression in a text, and its language.
fn unwrapped(text: &str) -> (&str, Language) {
    let inner = text.strip_prefix("${").or_else(|| text.strip_prefix("#{"));
    let inner = inner.and_then(|it| it.strip_suffix('}')).filter(|it| !it.contains(['{', '}']));
    inner.map_or((text, Language::Other), |inner| (inner, Language::Juel))
}
