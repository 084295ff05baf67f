//! Skep's own task headers and extension properties, whose names start with `skep.`. Camunda ignores them.

use std::sync::Arc;

use skep_xml::{Report, ZEEBE, shorten};

use crate::model::{ElementKind, ErrorVariables, EventDefinition};
use crate::read::value::is_name;
use crate::retry_policy::{BACKOFF, BACKOFF_MAX, BACKOFF_MULTIPLIER, RetryPolicy, TIMEOUTS_MAX};
use crate::xml::{Node, extensions, zeebe_children};

const PREFIX: &str = "skep.";
const ERROR_CODE: &str = "skep.errorCodeVariable";
const ERROR_MESSAGE: &str = "skep.errorMessageVariable";
const TRACE_CONTEXT: &str = "skep.traceContext";
/// The view reads it.
const VARIABLE_HISTORY: &str = "skep.variableHistory";

/// The settings in the properties of one element.
#[derive(Debug, Default)]
pub(crate) struct Settings {
    pub(crate) error_variables: Option<Box<ErrorVariables>>,
    pub(crate) propagates_trace: bool,
}

/// Reads the properties of an element. `kind` is `None` for a scope, and for an element that was rejected.
pub(crate) fn of_element(
    report: &mut Report,
    node: Node<'_>,
    is_process: bool,
    kind: Option<&ElementKind>,
) -> Settings {
    let catches_error =
        matches!(kind, Some(ElementKind::StartEvent(_) | ElementKind::BoundaryEvent(_)))
            && matches!(kind.and_then(ElementKind::event), Some(EventDefinition::Error { .. }));
    let mut settings = Settings::default();
    for property in extensions(node, "properties").flat_map(zeebe_children) {
        let name = property.attribute("name").unwrap_or_default();
        let value = property.attribute("value").unwrap_or_default().trim();
        match name {
            ERROR_CODE | ERROR_MESSAGE if catches_error => {
                if !is_name(value) {
                    refuse_value(report, property, name, "a variable name", value);
                    continue;
                }
                let variables = settings.error_variables.get_or_insert_default();
                if variables.has(value) {
                    refuse_value(report, property, name, "a variable of its own", value);
                }
                let slot =
                    if name == ERROR_CODE { &mut variables.code } else { &mut variables.message };
                *slot = Some(Arc::from(value));
            }
            TRACE_CONTEXT if is_process => match value.parse() {
                Ok(is_on) => settings.propagates_trace = is_on,
                Err(_) => refuse_value(report, property, name, "true or false", value),
            },
            VARIABLE_HISTORY if is_process => {}
            crate::TODO_PROPERTY => {}
            _ => warn_ignored(report, property, "property", name),
        }
    }
    settings
}

/// Checks the headers in a `zeebe:taskHeaders`.
pub(crate) fn check_headers(report: &mut Report, holder: Node<'_>) {
    // The connector of a template checks its own fields.
    let has_template =
        holder.ancestors().take(3).any(|it| it.has_attribute((ZEEBE, "modelerTemplate")));
    let mut policy = RetryPolicy::default();
    for header in zeebe_children(holder) {
        let key = header.attribute("key").unwrap_or_default();
        let Some(value) = header.attribute("value").filter(|it| !it.is_empty()) else { continue };
        match (key, policy.set(key, value)) {
            // Workers may have a header of this name, with a format of their own.
            (BACKOFF, Err(expected)) if !has_template => report.warn(
                header,
                format!("the header `{key}` is not {expected}, so only the worker can apply it"),
            ),
            (BACKOFF, _) | (BACKOFF_MAX | BACKOFF_MULTIPLIER | TIMEOUTS_MAX, Ok(())) => {}
            (_, Err(expected)) => refuse_value(report, header, key, expected, value),
            (_, Ok(())) => warn_ignored(report, header, "header", key),
        }
    }
    if policy.lacks_backoff() {
        let reason = format!(
            "`{BACKOFF_MULTIPLIER}` and `{BACKOFF_MAX}` need the header `{BACKOFF}` with a duration; add it"
        );
        report.refuse_deployment(holder, reason);
    }
}

fn refuse_value(report: &mut Report, node: Node<'_>, name: &str, expected: &str, value: &str) {
    let reason = format!("`{name}` has to be {expected}, but is `{}`", shorten(value));
    report.refuse_deployment(node, reason);
}

/// Warns of a name with Skep's prefix that has no effect at this place.
fn warn_ignored(report: &mut Report, node: Node<'_>, what: &str, name: &str) {
    let advice = match name {
        _ if !name.starts_with(PREFIX) => return,
        ERROR_CODE | ERROR_MESSAGE => "make it a property of an error boundary or start event",
        TRACE_CONTEXT | VARIABLE_HISTORY => "make it a property of the process",
        BACKOFF_MAX | BACKOFF_MULTIPLIER | TIMEOUTS_MAX => "make it a task header",
        _ => "check its spelling",
    };
    report.warn(node, format!("the {what} `{}` has no effect here; {advice}", shorten(name)));
}
