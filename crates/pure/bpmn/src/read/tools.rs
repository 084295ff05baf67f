//! Tool descriptions of the elements in an ad-hoc sub-process.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_feel::{Expression, Value};
use skep_xml::Report;

use crate::model::Tool;
use crate::xml::{Node, ZEEBE, bpmn_child, bpmn_children, extension_lists, text_of};

/// The arguments of `fromAi()` after the value.
const DETAILS: [&str; 4] = ["description", "type", "schema", "options"];

pub(crate) fn read(report: &mut Report, ad_hoc: Node<'_>) -> BTreeMap<Arc<str>, Tool> {
    bpmn_children(ad_hoc)
        .filter_map(|node| Some((node.attribute("id")?.into(), tool(report, node))))
        .collect()
}

fn tool(report: &mut Report, node: Node<'_>) -> Tool {
    let documentation = bpmn_child(node, "documentation");
    let properties = extensions(node, "property").filter_map(|property| {
        let name = property.attribute("name").filter(|name| !name.is_empty())?;
        Some((name.to_owned(), property.attribute("value").unwrap_or_default().to_owned()))
    });
    Tool {
        documentation: documentation.map(text_of).unwrap_or_default(),
        properties: properties.collect(),
        parameters: parameters(report, node),
    }
}

fn parameters(report: &mut Report, node: Node<'_>) -> Vec<Vec<(&'static str, Value)>> {
    let (mut parameters, mut names) = (Vec::new(), BTreeSet::new());
    for input in extensions(node, "input") {
        let source = input.attribute("source").and_then(|text| text.trim_start().strip_prefix('='));
        // The reader of mappings reports syntax errors.
        let Some(Ok(source)) = source.map(Expression::parse) else { continue };
        for call in source.calls_of("fromAi") {
            let is_path = |name: &str| Expression::parse(name).is_ok_and(|value| value.is_path());
            let Some((name, details)) = call.split_first().filter(|(name, _)| is_path(name)) else {
                report.warn(input, "the value of fromAi() is not a path like toolCall.name, so it is not offered as a parameter");
                continue;
            };
            let mut parameter = vec![("name", Value::from(*name))];
            for (detail, text) in DETAILS.into_iter().zip(details) {
                match Expression::parse(text).ok().and_then(|it| it.as_literal().cloned()) {
                    Some(Value::Null) => {}
                    Some(value) => parameter.push((detail, value)),
                    None => report.warn(
                        input,
                        format!("the {detail} of fromAi({name}) is ignored; make it a constant"),
                    ),
                }
            }
            if names.insert((*name).to_owned()) {
                parameters.push(parameter);
            }
        }
    }
    parameters
}

/// The Zeebe extension elements of this name that belong to the node itself.
fn extensions<'a>(node: Node<'a>, name: &'static str) -> impl Iterator<Item = Node<'a>> {
    let nested = extension_lists(node).flat_map(|list| list.descendants());
    nested.filter(move |child| child.has_tag_name((ZEEBE, name)))
}
