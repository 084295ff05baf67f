//! The agent settings of a deployed model.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use skep_bpmn::Process;
use skep_bpmn::model::{Element, ElementKind};

use crate::feel;

/// Empty if the model cannot be read, as without the view.
#[derive(Default)]
pub(in crate::outbound) struct Agents {
    /// The elements with a `zeebe:agentDefinition`.
    reported: BTreeSet<String>,
    /// The target and source of each input mapping, by element id.
    mappings: BTreeMap<String, Vec<(String, String)>>,
    /// By the id of an ad-hoc sub-process: its elements, as in the variable `adHocSubProcessElements`.
    containers: BTreeMap<String, Value>,
}

impl Agents {
    pub(in crate::outbound) fn read(xml: &str, process_id: &str) -> Self {
        let processes = skep_bpmn::parse_deployed(xml).unwrap_or_default();
        let Some(process) = processes.iter().find(|it| &*it.id == process_id) else {
            return Self::default();
        };
        let containers = process.elements.iter();
        let mappings = skep_bpmn::connectors::input_mappings(xml).into_iter();
        Self {
            reported: skep_bpmn::connectors::agent_elements(xml),
            mappings: mappings.map(|((_, element), mappings)| (element, mappings)).collect(),
            containers: containers
                .filter_map(|it| Some((it.id.to_string(), elements(process, it)?)))
                .collect(),
        }
    }

    pub(super) fn is_reported(&self, element_id: &str) -> bool {
        self.reported.contains(element_id)
    }

    pub(in crate::outbound) fn mappings_of(&self, element_id: &str) -> &[(String, String)] {
        self.mappings.get(element_id).map(Vec::as_slice).unwrap_or_default()
    }

    /// Whether the model could be read.
    pub(in crate::outbound) fn is_known(&self) -> bool {
        !self.mappings.is_empty()
    }

    /// Whether the element is known to have no input mapping for a variable.
    pub(in crate::outbound) fn omits(&self, element_id: &str, variable: &str) -> bool {
        let sets =
            |(target, _): &(String, String)| target.trim().split('.').next() == Some(variable);
        self.mappings.get(element_id).is_some_and(|it| !it.iter().any(sets))
    }

    pub(super) fn elements_of(&self, container_id: &str) -> Result<&Value, String> {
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
