//! Attribute values: static text or FEEL, and the rules for names that FEEL has to be able to read.

use std::sync::Arc;

use skep_feel::{Expression, translate};
use skep_xml::{Report, shorten};

use crate::limits::{CONTENT_BYTES_MAX, TARGET_SEGMENTS_MAX, TEXT_BYTES_MAX};
use crate::model::Value;
use crate::xml::Node;

/// Words that cannot be a mapping target or a result variable: FEEL reads them as something else
/// (rule 19 of the deployment rules). They may be a part of one: `a.if`.
const RESERVED_WORDS: [&str; 11] =
    ["null", "true", "false", "function", "if", "then", "else", "for", "between", "instance", "of"];

/// The FEEL text behind the `=`, if the text is an expression.
pub(crate) fn expression_text(text: &str) -> Option<&str> {
    text.trim_start().strip_prefix('=').map(str::trim)
}

/// Reads static text or an expression; `what` names the attribute in the reason.
pub(crate) fn value(report: &mut Report, node: Node<'_>, what: &str, text: &str) -> Option<Value> {
    value_of(report, node, what, text, TEXT_BYTES_MAX)
}

/// As [`value`] for what may be a whole document.
pub(crate) fn content(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
) -> Option<Value> {
    value_of(report, node, what, text, CONTENT_BYTES_MAX)
}

fn value_of(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
    bytes_max: usize,
) -> Option<Value> {
    if let Some(feel) = expression_text(text) {
        return parse_feel(report, node, what, feel).map(Value::Expression);
    }
    if translate::is_braced(text) {
        let shown = shorten(text);
        report
            .warn(node, format!("{what} `{shown}` is treated as static text{}", braced_hint(text)));
    }
    bounded_text(report, node, what, text, bytes_max).map(Value::Static)
}

/// What to say behind a complaint about a static text that is an expression of another engine.
pub(crate) fn braced_hint(text: &str) -> String {
    match translate::to_feel(text) {
        _ if !translate::is_braced(text) => String::new(),
        Some(feel) => format!("; it is an expression of another engine, in FEEL `={feel}`"),
        None => "; it is an expression of another engine, write it in FEEL after a `=`".to_owned(),
    }
}

/// As [`value`], and empty text is refused.
pub(crate) fn required_value(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: Option<&str>,
) -> Option<Value> {
    match text {
        Some(text) if !text.trim().is_empty() => value(report, node, what, text),
        _ => report.refused(node, format!("{what} is missing or empty; set it")),
    }
}

/// Reads what has to be an expression.
pub(crate) fn expression(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
) -> Option<Expression> {
    match expression_text(text) {
        Some(feel) => parse_feel(report, node, what, feel),
        None if text.trim().is_empty() => {
            report.refused(node, format!("{what} is missing or empty; set a FEEL expression"))
        }
        None => {
            let instead = match translate::to_feel(text) {
                Some(feel) => format!("write `={feel}`"),
                None if Expression::parse(text).is_ok() => "write `=` before it".to_owned(),
                None => {
                    "write FEEL after a `=`, such as `=total > 100 and country = \"DE\"`".to_owned()
                }
            };
            let reason = format!(
                "{what} is the static text `{}`, but has to be a FEEL expression; {instead}",
                shorten(text)
            );
            report.refused(node, reason)
        }
    }
}

/// Reads static text that names something in records.
pub(crate) fn static_text(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
) -> Option<Arc<str>> {
    bounded_text(report, node, what, text, TEXT_BYTES_MAX)
}

/// Reads static text of at most so many bytes.
pub(crate) fn bounded_text(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
    bytes_max: usize,
) -> Option<Arc<str>> {
    if text.len() > bytes_max {
        let bytes = text.len();
        let reason =
            format!("{what} has {bytes} bytes, at most {bytes_max} are allowed; shorten it");
        return report.refused(node, reason);
    }
    Some(Arc::from(text))
}

/// Reads a path of names (`order.total`) that FEEL can read as variables.
pub(crate) fn variable_path(
    report: &mut Report,
    node: Node<'_>,
    what: &str,
    text: &str,
) -> Option<Vec<Arc<str>>> {
    let text = static_text(report, node, what, text)?;
    if text.is_empty() {
        return report
            .refused(node, format!("{what} is missing or empty; name the variable to write"));
    }
    let segments: Vec<&str> = text.split('.').collect();
    if segments.len() > TARGET_SEGMENTS_MAX {
        let reason = format!("{what} nests more than {TARGET_SEGMENTS_MAX} names; flatten it");
        return report.refused(node, reason);
    }
    for segment in &segments {
        if !is_name(segment) {
            let reason = format!(
                "{what} `{}` is not a path of variable names: `{}` has to start with a letter or \
                 `_`, followed by letters, digits or `_`",
                shorten(&text),
                shorten(segment)
            );
            return report.refused(node, reason);
        }
    }
    if RESERVED_WORDS.contains(&&*text) {
        return report.refused(
            node,
            format!("{what} `{text}` is a reserved word of FEEL; choose another name"),
        );
    }
    Some(segments.into_iter().map(Arc::from).collect())
}

pub(crate) fn is_name(segment: &str) -> bool {
    let mut characters = segment.chars();
    characters.next().is_some_and(|first| first.is_ascii_alphabetic() || first == '_')
        && characters.all(|other| other.is_ascii_alphanumeric() || other == '_')
}

fn parse_feel(report: &mut Report, node: Node<'_>, what: &str, feel: &str) -> Option<Expression> {
    if feel.is_empty() {
        return report
            .refused(node, format!("{what} is an empty expression; write FEEL after the `=`"));
    }
    match Expression::parse(feel) {
        Ok(expression) if !report.is_for_deployment() => Some(expression),
        Ok(expression) => {
            // A process variable cannot hold a function.
            for warning in expression.lint(&|_| false) {
                report.warn(node, format!("in {what}, {warning}"));
            }
            Some(expression)
        }
        Err(error) => {
            let instead = translate::to_feel(feel).map_or_else(String::new, |feel| {
                format!(", but another language; write `={feel}`")
            });
            report.refused(node, format!("{what} is not valid FEEL{instead}: {error}"))
        }
    }
}
