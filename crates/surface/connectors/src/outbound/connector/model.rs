//! The parts of a deployed process that its outbound jobs need.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Map, Value, json};
use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementKind};

use crate::data::feel;
use crate::secrets::Grants;

/// Empty if the model cannot be read, as without the view.
#[derive(Default)]
pub(crate) struct Model {
    /// The secrets that each element may use, by element id.
    pub(crate) grants: BTreeMap<String, Grants>,
    /// The header names that its output mappings, conditions and other expressions may read.
    pub(crate) spellings: BTreeSet<String>,
    /// The elements with a `zeebe:agentDefinition`.
    reported: BTreeSet<String>,
    /// The target and source of each input mapping, by element id.
    mappings: BTreeMap<String, Vec<(String, String)>>,
    /// By the id of an ad-hoc sub-process: its elements, as in the variable `adHocSubProcessElements`.
    containers: BTreeMap<String, Value>,
}

impl Model {
    pub(crate) fn read(xml: &str, process_id: &str) -> Self {
        let mappings = skep_bpmn::connectors::input_mappings(xml);
        let own = mappings.iter().filter(|((process, _), _)| process == process_id);
        let grants = own.map(|((_, element), it)| (element.clone(), Grants::of(it))).collect();
        let spellings = spellings(xml).map(str::to_owned).collect();
        let processes = skep_bpmn::parse_deployed(xml).unwrap_or_default();
        let Some(process) = processes.iter().find(|it| &*it.id == process_id) else {
            return Self { grants, spellings, ..Self::default() };
        };
        let container = |it: &Element| Some((it.id.to_string(), elements(process, it)?));
        Self {
            grants,
            spellings,
            reported: skep_bpmn::connectors::agent_elements(xml),
            mappings: mappings.into_iter().map(|((_, element), it)| (element, it)).collect(),
            containers: process.elements.iter().filter_map(container).collect(),
        }
    }

    pub(crate) fn is_reported(&self, element_id: &str) -> bool {
        self.reported.contains(element_id)
    }

    pub(crate) fn mappings_of(&self, element_id: &str) -> &[(String, String)] {
        self.mappings.get(element_id).map(Vec::as_slice).unwrap_or_default()
    }

    /// Whether the model could be read.
    pub(crate) fn is_known(&self) -> bool {
        !self.mappings.is_empty()
    }

    /// Whether the element is known to have no input mapping for a variable.
    pub(crate) fn omits(&self, element_id: &str, variable: &str) -> bool {
        let sets =
            |(target, _): &(String, String)| target.trim().split('.').next() == Some(variable);
        self.mappings.get(element_id).is_some_and(|it| !it.iter().any(sets))
    }

    pub(crate) fn elements_of(&self, container_id: &str) -> Result<&Value, String> {
        if !self.is_known() {
            return Err(
                "the agent cannot read its tools from the model; that needs the view, and the \
                 permission READ_PROCESS_DEFINITION"
                    .to_owned(),
            );
        }
        self.containers.get(container_id).ok_or_else(|| {
            "the input 'data.tools.containerElementId' has to be the id of an ad-hoc sub-process in this process"
                .to_owned()
        })
    }
}

/// The elements that can be activated, if it is an ad-hoc sub-process.
fn elements(process: &Process, container: &Element) -> Option<Value> {
    let ElementKind::AdHocSubProcess(ad_hoc) = &container.kind else { return None };
    let children = || container.children.iter().map(|index| (*index, process.element(*index)));
    let handlers: Vec<_> = children().filter_map(|(_, it)| it.compensation_handler).collect();
    let roots = children().filter(|(index, it)| {
        it.incoming.is_empty()
            && !handlers.contains(index)
            && !matches!(it.kind, ElementKind::EventSubProcess(_) | ElementKind::BoundaryEvent(_))
    });
    let entry = |(name, value): &(&str, skep_feel::Value)| {
        ((*name).to_owned(), feel::to_json(name, &value.to_msgpack()).unwrap_or_default())
    };
    let describe = |element: &Element| {
        let mut json = json!({"elementId": &*element.id, "elementName": &*element.name});
        if let Some(tool) = ad_hoc.tools.get(&element.id) {
            json["documentation"] = json!(tool.documentation);
            json["properties"] = json!(tool.properties);
            let parameters = tool.parameters.iter();
            json["parameters"] =
                parameters.map(|it| it.iter().map(entry).collect::<Map<_, _>>()).collect();
        }
        json
    };
    Some(roots.map(|(_, it)| describe(it)).collect())
}

/// The words of FEEL or XML that can name a header: those behind `headers`, in backticks, or with a hyphen.
pub(crate) fn spellings(text: &str) -> impl Iterator<Item = &str> {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        let behind = r#"(?:[hH]eaders(?:&#?\w+;|[\s.,\["])+|`)([\w-]+)"#;
        Regex::new(&format!(r"(?-u){behind}|(\w+(?:-\w+)+)")).expect("a valid pattern")
    });
    let names = NAME.captures_iter(text).filter_map(|it| Some(it.get(1).or(it.get(2))?.as_str()));
    names.filter(|it| it.contains(|it: char| it.is_ascii_uppercase()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_is_found_however_it_is_selected() {
        let xml = r#"<output name="DATE" source="=[r.headers.SOAPAction, h.`X-CSRF-Token`, get value(r.headers,
            &#34;DAV&#34;), get value(h, &quot;OData-EntityId&quot;), h.`x-id`]"/>"#;
        assert_eq!(
            spellings(xml).collect::<Vec<_>>(),
            ["SOAPAction", "X-CSRF-Token", "DAV", "OData-EntityId"]
        );
    }
}
