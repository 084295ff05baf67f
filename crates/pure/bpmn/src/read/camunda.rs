//! Checks the paths below the reserved FEEL variable `camunda`, which would otherwise evaluate to null.

use std::sync::Arc;

use skep_feel::{Expression, VariablePath};
use skep_xml::{Purpose, Report, Violation, Violations, shorten};

use crate::model::Value;
use crate::read::camunda7;
use crate::read::value::expression_text;
use crate::secrets::{PREFIX, ROOT, is_name, name_in};
use crate::xml::{BPMN, BPMN_FILE, Node, ZEEBE, text_of};

/// BPMN elements whose text is an expression.
const EXPRESSION_ELEMENTS: [&str; 6] = [
    "conditionExpression",
    "condition",
    "completionCondition",
    "timeDate",
    "timeDuration",
    "timeCycle",
];

/// Checks every expression below a node, except input mappings.
pub(crate) fn check(report: &mut Report, top: Node<'_>) {
    for node in top.descendants().filter(Node::is_element) {
        let attributes = node.attributes().map(|it| it.value());
        match (node.tag_name().namespace(), node.tag_name().name()) {
            // Inbound connectors resolve the references in their properties.
            (Some(ZEEBE), "input" | "property") => {}
            (Some(ZEEBE), "header") => check_header(report, node),
            (Some(ZEEBE), _) | (Some(BPMN), "message" | "signal" | "error" | "escalation") => {
                attributes.for_each(|text| check_text(report, node, text));
            }
            (Some(BPMN), name) if EXPRESSION_ELEMENTS.contains(&name) => {
                check_text(report, node, &text_of(node));
            }
            _ => {}
        }
    }
}

fn check_header(report: &mut Report, header: Node<'_>) {
    if header.attribute("value").is_some_and(|text| text.contains(PREFIX)) {
        let text = "secret references in task headers are not resolved, so the worker gets this text; \
                    move the reference to an input mapping";
        report.warn(header, text);
    }
}

fn check_text(report: &mut Report, node: Node<'_>, text: &str) {
    let feel = expression_text(text).filter(|feel| feel.contains(ROOT));
    // The reader of the attribute reports syntax errors.
    let Some(Ok(expression)) = feel.map(Expression::parse) else { return };
    refuse_secrets(report, node, &expression);
}

/// Checks the FEEL in a DMN file, whose decisions see the same variable `camunda`, and returns the warnings.
///
/// # Errors
/// The file is no XML, or has secret references or open decisions of `skep convert`.
pub fn check_decisions(xml: &str) -> Result<Vec<Violation>, Violations> {
    // Most files have the word only in their namespaces.
    if !xml.contains("secrets")
        && !xml.contains(camunda7::TODO_PROPERTY)
        && xml.split("camunda.").skip(1).all(|it| it.starts_with("org/") || it.starts_with("com/"))
    {
        return Ok(Vec::new());
    }
    let document = skep_xml::read(xml, &BPMN_FILE)?;
    let mut report = Report::new(xml, &BPMN_FILE, Purpose::Deploy);
    let is_feel = |node: &Node<'_>| {
        let parent = node.parent().map_or("", |it| it.tag_name().name());
        node.tag_name().name() == "text" && !["textAnnotation", "annotationEntry"].contains(&parent)
    };
    for node in document.descendants().filter(is_feel) {
        let text = text_of(node);
        if text.contains(ROOT)
            && let Ok(expression) =
                Expression::parse(&text).or_else(|_| Expression::parse_unary_tests(&text))
        {
            refuse_secrets(&mut report, node, &expression);
        }
    }
    let todos = document.descendants().filter(|it| camunda7::is_todo(*it));
    todos.for_each(|it| camunda7::refuse_todo(&mut report, it));
    let warnings = report.take_warnings();
    report.finish().map(|()| warnings)
}

fn refuse_secrets(report: &mut Report, node: Node<'_>, expression: &Expression) {
    for path in secret_paths(report, node, expression) {
        let reason = format!(
            "`{}` is a secret reference, which is resolved only in the input mapping of a task with a job; \
             move it there",
            shown(&path)
        );
        report.refuse_deployment(node, reason);
    }
}

/// Warns of unknown paths, and returns those below `camunda.secrets`.
fn secret_paths(report: &mut Report, node: Node<'_>, expression: &Expression) -> Vec<VariablePath> {
    let mut paths = expression.paths_into(ROOT);
    paths.retain(|path| {
        let keys: Vec<&str> = path.keys.iter().map(|key| &**key).collect();
        let known = match keys.as_slice() {
            ["secrets", ..] => return true,
            [] => {
                check_whole_root(report, node, expression);
                return false;
            }
            ["vars" | "processInstance"] => return false,
            ["vars", "env" | "cluster" | "tenant", ..] => return false,
            ["processInstance", "key" | "businessId"] => return false,
            ["vars", ..] => "`camunda.vars` has `env`, `cluster` and `tenant`",
            ["processInstance", ..] => "`camunda.processInstance` has `key` and `businessId`",
            _ => "`camunda` has `vars`, `secrets` and `processInstance`",
        };
        report.warn(node, format!("`{}` is unknown and evaluates to null; {known}", shown(path)));
        false
    });
    paths
}

/// Only a written path is a secret reference, so the value of `camunda` has no secrets. A process variable may have
/// that name too, which is why most uses only get a warning.
fn check_whole_root(report: &mut Report, node: Node<'_>, expression: &Expression) {
    let text = "`camunda` as a whole has no secrets, so reading one through it gives null; write the full path, such \
                as `camunda.secrets.NAME`";
    if expression.text().contains("secrets") {
        report.refuse_deployment(node, text);
    } else {
        report.warn(node, text);
    }
}

fn shown(path: &VariablePath) -> String {
    shorten(&format!("{ROOT}.{}", path.keys.join(".")))
}

/// Checks the source of an input mapping, and returns the names of its secrets.
pub(crate) fn read_input(
    report: &mut Report,
    node: Node<'_>,
    source: &Value,
    has_job: bool,
) -> Vec<Arc<str>> {
    if has_literal_reference(source) {
        let reason = "a secret reference in static text or in a string literal is not resolved; write it as \
                      an expression, such as `=\"Bearer \" + camunda.secrets.TOKEN`";
        report.refuse_deployment(node, reason);
    }
    let Value::Expression(expression) = source else { return Vec::new() };
    let mut names = Vec::new();
    for path in secret_paths(report, node, expression) {
        let reference = shown(&path);
        let Some(name) = name_in(&path).filter(|name| is_name(name)) else {
            let reason = format!(
                "`{reference}` does not name one secret; write `camunda.secrets.NAME`, with a name of letters, \
                 digits, `_` and `-`, in backticks if it has a `-`"
            );
            report.refuse_deployment(node, reason);
            continue;
        };
        if !has_job {
            let reason = format!(
                "`{reference}` is not resolved here, because this element has no job; map it on the task whose \
                 worker needs it"
            );
            report.refuse_deployment(node, reason);
        } else if !path.is_copied {
            let reason = format!(
                "this expression would see the placeholder of `{reference}`, not its value; only copy or \
                 concatenate it. A name with a `-` needs backticks"
            );
            report.refuse_deployment(node, reason);
        }
        names.push(Arc::clone(name));
    }
    names
}

fn has_literal_reference(source: &Value) -> bool {
    match source {
        Value::Static(text) => text.contains(PREFIX),
        Value::Expression(expression) => {
            expression.text().contains(PREFIX)
                && expression
                    .leaves()
                    .iter()
                    .flat_map(|it| &it.strings)
                    .any(|it| it.contains(PREFIX))
        }
    }
}
