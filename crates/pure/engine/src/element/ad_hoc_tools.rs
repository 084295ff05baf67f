//! The value of `adHocSubProcessElements`: the elements that can be activated, described as tools for a worker.

use bytes::Bytes;
use skep_bpmn::model::{AdHocSubProcess, Element, Tool};
use skep_feel::{Value, msgpack};

use super::Current;
use super::ad_hoc::find;
use crate::behavior::expression::encode;
use crate::document;

pub(super) fn elements(current: &Current, ad_hoc: &AdHocSubProcess) -> Bytes {
    let process = &current.definition.process;
    let all = current.element().children.iter().map(|index| process.element(*index));
    let tools = all.filter(|element| find(current, &element.id).is_some());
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
