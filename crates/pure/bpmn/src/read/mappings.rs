//! `zeebe:ioMapping`.

use skep_feel::Expression;
use skep_xml::Report;

use crate::model::{Mapping, Value};
use crate::read::camunda;
use crate::read::extensions::{Extensions, check_extension_attributes};
use crate::read::tag::Tag;
use crate::read::value::{content, expression_text, variable_path};
use crate::xml::{Node, zeebe_children};

/// Reads the inputs and outputs of an element.
pub(crate) fn read(
    report: &mut Report,
    extensions: &Extensions<'_>,
    tag: Tag,
) -> (Vec<Mapping>, Vec<Mapping>) {
    let (mut inputs, mut outputs) = (Vec::new(), Vec::new());
    let Some(holder) = extensions.one(report, "ioMapping") else { return (inputs, outputs) };
    check_extension_attributes(report, holder, &[]);
    let has_job =
        extensions.has("taskDefinition") || tag == Tag::UserTask && !extensions.has("userTask");
    for child in zeebe_children(holder) {
        let is_input = match child.tag_name().name() {
            "input" => true,
            "output" => false,
            _ => {
                report.refuse(child, "this Zeebe extension is not known here; remove it");
                continue;
            }
        };
        if is_input && matches!(tag, Tag::StartEvent | Tag::BoundaryEvent) {
            let reason =
                "start and boundary events cannot have input mappings; use an output mapping";
            report.refuse(child, reason);
        }
        check_extension_attributes(report, child, &["source", "target"]);
        let source = source(report, child, is_input);
        let target = child.attribute("target").unwrap_or_default();
        let target = variable_path(report, child, "the target", target);
        if let (Some(source), Some(target)) = (source, target) {
            if is_input {
                let secrets = camunda::read_input(report, child, &source, has_job);
                inputs.push(Mapping { source, target, secrets });
            } else {
                outputs.push(Mapping { source, target, secrets: Vec::new() });
            }
        }
    }
    (inputs, outputs)
}

/// Reads where a value comes from. An input without a source is null: that is how modelers write a
/// variable that is only declared.
fn source(report: &mut Report, mapping: Node<'_>, is_input: bool) -> Option<Value> {
    let text = mapping.attribute("source").unwrap_or_default();
    let is_empty = text.trim().is_empty() || expression_text(text) == Some("");
    match is_empty {
        true if is_input => Expression::parse("null").ok().map(Value::Expression),
        true => report.refused(mapping, "the source is missing or empty; set it"),
        false => content(report, mapping, "the source", text),
    }
}
