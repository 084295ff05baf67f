//! Multi-instance markers.

use std::sync::Arc;

use skep_feel::Expression;
use skep_xml::Report;

use crate::model::{Collected, MultiInstance};
use crate::read::extensions::{Extensions, Host};
use crate::read::scope::is_true;
use crate::read::tag::{Tag, refused_child};
use crate::read::value::{expression, expression_text, variable_path};
use crate::xml::{Node, bpmn_child, text_of};

/// Reads the marker of an activity, if it has one.
pub(crate) fn read(report: &mut Report, node: Node<'_>, tag: Tag) -> Option<Box<MultiInstance>> {
    let marker = bpmn_child(node, "multiInstanceLoopCharacteristics")?;
    if !tag.is_activity() {
        return report.refused(marker, refused_child("multiInstanceLoopCharacteristics"));
    }
    let extensions = Extensions::read(report, marker, Host::MultiInstance);
    let Some(characteristics) = extensions.one(report, "loopCharacteristics") else {
        let reason = "needs an input collection; add a zeebe:loopCharacteristics with an \
                      inputCollection to its extension elements";
        return report.refused(marker, reason);
    };
    let text = |name: &str| characteristics.attribute(name).unwrap_or_default();
    let input_collection =
        expression(report, characteristics, "the inputCollection", text("inputCollection"));
    let input_element = match text("inputElement") {
        "" => None,
        name => {
            variable_path(report, characteristics, "the inputElement", name)?;
            Some(Arc::from(name))
        }
    };
    let output = collected(report, characteristics)?;
    let completion_condition = completion_condition(report, marker)?;
    Some(Box::new(MultiInstance {
        sequential: is_true(marker, "isSequential"),
        input_collection: input_collection?,
        input_element,
        is_output_read: output.as_ref().is_some_and(|it| reads(node, marker, &it.collection)),
        output,
        completion_condition,
    }))
}

/// Whether an expression of an activity, or of an element inside, may read a variable. Its marker and its own
/// output mappings do not count: the engine hands the collection to them directly.
fn reads(activity: Node<'_>, marker: Node<'_>, name: &str) -> bool {
    let is_own_output = |node: Node<'_>| {
        node.tag_name().name() == "output" && node.ancestors().nth(3) == Some(activity)
    };
    let has_name = |text: &str| {
        let feel = expression_text(text).filter(|feel| feel.contains(name));
        feel.is_some_and(|feel| match Expression::parse(feel) {
            Ok(expression) => expression.variables().iter().any(|variable| **variable == *name),
            // Headers are evaluated by workers, whose FEEL may be more than Skep parses.
            Err(_) => true,
        })
    };
    let parts = activity.children().filter(|child| *child != marker);
    parts.flat_map(|part| part.descendants()).filter(|node| !is_own_output(*node)).any(|node| {
        node.attributes().any(|attribute| has_name(attribute.value()))
            || node.is_text() && node.text().is_some_and(has_name)
    })
}

/// Reads `outputCollection` and `outputElement`, which come together (rule 18). `None`: refused.
pub(crate) fn collected(report: &mut Report, holder: Node<'_>) -> Option<Option<Collected>> {
    let text = |name: &str| holder.attribute(name).filter(|text| !text.trim().is_empty());
    match (text("outputCollection"), text("outputElement")) {
        (None, None) => Some(None),
        (Some(collection), Some(element)) => {
            let path = variable_path(report, holder, "the outputCollection", collection);
            let element = expression(report, holder, "the outputElement", element);
            path?;
            Some(Some(Collected { collection: Arc::from(collection), element: element? }))
        }
        (collection, _) => {
            let missing = if collection.is_some() { "outputElement" } else { "outputCollection" };
            let reason = format!(
                "outputCollection and outputElement need each other; set {missing} or remove both"
            );
            report.refused(holder, reason)
        }
    }
}

/// Reads the `bpmn:completionCondition` of a marker or an ad-hoc sub-process. `None`: refused.
pub(crate) fn completion_condition(
    report: &mut Report,
    holder: Node<'_>,
) -> Option<Option<Expression>> {
    let node = bpmn_child(holder, "completionCondition");
    let Some(node) = node.filter(|node| !text_of(*node).trim().is_empty()) else {
        return Some(None);
    };
    expression(report, node, "the completion condition", &text_of(node)).map(Some)
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_a_variable_reference_reads_the_output_collection() {
        for (source, is_read) in [
            ("count(results)", true),
            ("results[1].id", true),
            ("response.results", false),
            ("{results: 1}", false),
            ("&quot;no results&quot;", false),
            ("for results in [1] return results", false),
        ] {
            let model = format!(
                r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" targetNamespace="t"
                  xmlns:z="http://camunda.org/schema/zeebe/1.0"><process id="p" isExecutable="true">
                <startEvent id="s"/><sequenceFlow id="f" sourceRef="s" targetRef="t"/>
                <scriptTask id="t">
                  <extensionElements><z:script expression="={source}" resultVariable="r"/></extensionElements>
                  <multiInstanceLoopCharacteristics><extensionElements>
                    <z:loopCharacteristics inputCollection="=items" outputCollection="results" outputElement="=r"/>
                  </extensionElements></multiInstanceLoopCharacteristics>
                </scriptTask></process></definitions>"#
            );
            let processes = crate::parse_deployed(&model).unwrap();
            let marker = processes[0].find("t").unwrap().1.multi_instance.as_ref().unwrap();
            assert_eq!(marker.is_output_read, is_read, "{source}");
        }
    }
}
