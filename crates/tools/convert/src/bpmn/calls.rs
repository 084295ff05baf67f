//! Call activities, with the variables that they pass in and out.

use skep_feel::translate;
use skep_xml::Node;

use super::mappings::{Mapping, is_identity};
use super::{Element, feel};
use crate::xml::{self, Zeebe};

impl<'a> Element<'a, '_> {
    pub(super) fn call(&mut self) {
        let Some(process) = self.editor.take_standard(self.node, "calledElement") else { return };
        let called = Zeebe::new("calledElement")
            .with("processId", self.value("the called element", process));
        let called = self.binding("calledElement", called);
        let (parameters, has_outputs) =
            (self.mappings.inputs.len(), !self.mappings.outputs.is_empty());
        let (mut passes_all, mut returns_all, mut returned) = (false, false, Vec::new());
        let mut business_id = String::new();
        for node in xml::extensions(self.node, "in").chain(xml::extensions(self.node, "out")) {
            let (is_all, is_local) = (
                node.attribute("variables") == Some("all"),
                node.attribute("local") == Some("true"),
            );
            match (xml::name(node), xml::attribute(node, "businessKey")) {
                ("in", Some(key)) => business_id = self.value("the business key", key),
                // The local variables of a call activity are always passed.
                ("in", None) if is_all => passes_all |= !is_local,
                ("out", _) if is_all && !is_local => returns_all = true,
                (direction, _) => {
                    match self.passed(node).filter(|_| direction == "in" || !is_local) {
                        Some(mapping) if direction == "in" => self.mappings.inputs.push(mapping),
                        Some(mapping) => returned.push(mapping),
                        None => continue,
                    }
                }
            }
            self.editor.remove(node);
        }
        self.check_order(parameters);
        if passes_all {
            let passed = self.mappings.inputs.split_off(parameters);
            self.mappings.inputs.extend(passed.into_iter().filter(|it| !is_identity(it)));
        }
        returned.retain(|it| !(returns_all && is_identity(it)));
        self.check_returned(returns_all, has_outputs, &returned);
        // A result that the called instance lacks is null. Without a local one, the mapping would read the caller's.
        let sources =
            returned.iter().filter(|_| !passes_all).filter_map(|it| it.0.strip_prefix('='));
        for name in sources.filter(|it| translate::name(it).as_deref() == Some(it)) {
            if self.mappings.inputs.iter().all(|it| it.1 != name) {
                self.mappings.inputs.push(("=null".to_owned(), name.to_owned()));
            }
        }
        self.mappings.outputs.splice(..0, returned);
        // Without the attribute, a called instance inherits the business id.
        let business_id =
            Some(business_id).filter(|it| it != "=camunda.processInstance.businessId");
        let called = called.with_some("businessId", business_id);
        let called = called.with("propagateAllChildVariables", returns_all.to_string());
        self.add(called.with_some("propagateAllParentVariables", (!passes_all).then_some("false")));
    }

    /// The mapping of a `camunda:in` or `camunda:out` that names one variable.
    pub(super) fn passed(&mut self, node: Node<'a>) -> Option<Mapping> {
        let target = xml::attribute(node, "target")?.to_owned();
        let source =
            match (xml::attribute(node, "source"), xml::attribute(node, "sourceExpression")) {
                (Some(name), _) if !translate::has_juel(name) => {
                    let juel = format!("${{execution.getVariable({})}}", super::string(name));
                    self.expression("the source", name, feel(&juel))
                }
                (_, juel) => self.expression("the source", juel?, feel(juel?.trim())),
            };
        Some((source, target))
    }

    fn check_returned(&mut self, returns_all: bool, has_outputs: bool, returned: &[Mapping]) {
        if returns_all && (has_outputs || !returned.is_empty()) {
            self.todo("with output mappings, the called instance returns no other variables; add a mapping for each that a later step needs");
        } else if returns_all && !self.mappings.inputs.is_empty() {
            let names: Vec<&str> = self.mappings.inputs.iter().map(|it| it.1.as_str()).collect();
            self.todo(format!(
                "the inputs `{}` are local, so they do not come back with the other variables; if a later step needs \
                 them, list all results as output mappings",
                names.join("`, `")
            ));
        }
        let id = xml::id(self.node);
        let siblings =
            self.node.parent().into_iter().flat_map(|it| xml::children(it, "boundaryEvent"));
        let mut attached = siblings.filter(|it| it.attribute("attachedToRef") == Some(id));
        let catches = |it| {
            xml::child(it, "errorEventDefinition")
                .or(xml::child(it, "escalationEventDefinition"))
                .is_some()
        };
        if (returns_all || !returned.is_empty()) && attached.any(catches) {
            self.todo("Camunda 7 also returned the variables with an error or an escalation, and Skep does not; check that the handler needs none");
        }
    }
}
