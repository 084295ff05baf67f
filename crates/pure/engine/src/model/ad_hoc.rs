//! The model of an ad-hoc sub-process, and `adHocSubProcessElements`: its elements as tools for a worker.

use bytes::Bytes;
use skep_bpmn::model::{AdHocSubProcess, Collected, Element, ElementIndex, ElementKind, Tool};
use skep_feel::{Value, msgpack};

use super::current::Current;
use super::expression::encode;
use super::problem::{Outcome, Problem};
use crate::value::document;

pub(crate) fn elements(current: &Current, ad_hoc: &AdHocSubProcess) -> Bytes {
    let process = &current.definition.process;
    let all = current.element().children.iter().map(|index| process.element(*index));
    let tools = all.filter(|element| activatable(current, &element.id).is_some());
    list(&tools.map(|element| describe(element, ad_hoc.tools.get(&element.id))).collect::<Vec<_>>())
}

/// Empty entries are left out.
fn describe(element: &Element, tool: Option<&Tool>) -> Bytes {
    let text = |name: &str, text: &str| (name.to_owned(), encode(&Value::from(text)));
    let mut entries = vec![text("elementId", &element.id), text("elementName", &element.name)];
    let Some(tool) = tool else { return document::build(&entries) };
    if !tool.documentation.is_empty() {
        entries.push(text("documentation", &tool.documentation));
    }
    if !tool.properties.is_empty() {
        let properties: Vec<_> =
            tool.properties.iter().map(|(name, value)| text(name, value)).collect();
        entries.push(("properties".to_owned(), document::build(&properties)));
    }
    if !tool.parameters.is_empty() {
        let parameters = tool.parameters.iter().map(|parameter| {
            let entries: Vec<_> =
                parameter.iter().map(|(name, value)| ((*name).to_owned(), encode(value))).collect();
            document::build(&entries)
        });
        entries.push(("parameters".to_owned(), list(&parameters.collect::<Vec<_>>())));
    }
    document::build(&entries)
}

fn list(items: &[Bytes]) -> Bytes {
    let mut list = Vec::new();
    msgpack::write_array(items.len(), &mut list);
    list.extend(items.iter().flatten());
    list.into()
}

pub(crate) fn ad_hoc_of(current: &Current) -> Outcome<&AdHocSubProcess> {
    if let ElementKind::AdHocSubProcess(ad_hoc) = &current.element().kind {
        return Ok(ad_hoc);
    }
    Err(Problem::internal("the element is no longer an ad-hoc sub-process"))
}

/// The output definition for a path. The results of event sub-processes are collected only for a worker.
pub(crate) fn output_of<'a>(ad_hoc: &'a AdHocSubProcess, path: &Current) -> Option<&'a Collected> {
    ad_hoc.output.as_ref().filter(|_| path.is_ad_hoc_path() || ad_hoc.job.is_some())
}

/// Finds an activatable child element: one without incoming sequence flows.
pub(crate) fn activatable(current: &Current, id: &str) -> Option<ElementIndex> {
    let process = &current.definition.process;
    let (index, element) = process.find(id)?;
    let can = element.scope == Some(current.index)
        && element.incoming.is_empty()
        && !(process.has_compensation
            && process.elements.iter().any(|it| it.compensation_handler == Some(index)))
        && !matches!(element.kind, ElementKind::EventSubProcess(_) | ElementKind::BoundaryEvent(_));
    can.then_some(index)
}
