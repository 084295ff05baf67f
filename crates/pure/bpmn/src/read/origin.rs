//! Where a file comes from, when it is not what was expected.

use skep_xml::shorten;

use super::camunda7::NAMESPACES;
use crate::xml::{BPMN, Node, ZEEBE, construct_of};

/// Namespace of what the modeler notes about a file for itself.
const MODELER: &str = "http://camunda.org/schema/modeler/1.0";

/// Why a file with this root is refused, and what it seems to be.
pub(crate) fn no_bpmn(root: Node<'_>) -> String {
    let namespace = root.tag_name().namespace().unwrap_or_default();
    let name = root.tag_name().name();
    let seems = match name {
        "definitions" if namespace.contains("/spec/DMN/") => {
            ": it is a DMN file; use the file extension .dmn"
        }
        "definitions" if namespace.contains("/spec/CMMN/") => {
            ": it is a CMMN file, which is not supported; model the case as a process"
        }
        "Package" if namespace.contains("wfmc.org") => {
            ": it is an XPDL file; save the model as BPMN 2.0"
        }
        "svg" => ": it is an SVG image of a model; save the model itself",
        "html" => ": it is an HTML page, perhaps downloaded instead of the raw file",
        _ => "",
    };
    if !seems.is_empty() {
        return format!("this is not a BPMN 2.0 file{seems}");
    }
    let found = shorten(&construct_of(root));
    format!(
        "this is not a BPMN 2.0 file: its root is `{found}`, not `definitions` of the namespace {BPMN}"
    )
}

/// Whether the model was made for Camunda 7: the modeler says so, or it has extensions of that engine
/// and none of Zeebe.
pub(crate) fn is_camunda_7(definitions: Node<'_>) -> bool {
    if let Some(platform) = definitions.attribute((MODELER, "executionPlatform")) {
        return platform == "Camunda Platform";
    }
    let has = |wanted: &str| {
        definitions.descendants().any(|node| {
            node.tag_name().namespace() == Some(wanted)
                || node.attributes().any(|attribute| attribute.namespace() == Some(wanted))
        })
    };
    NAMESPACES.iter().any(|(namespace, _)| has(namespace)) && !has(ZEEBE)
}
