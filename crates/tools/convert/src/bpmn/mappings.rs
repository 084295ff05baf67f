//! Input and output parameters.

use skep_xml::{Node, text_of};

use super::{Element, REWRITE, feel, script_feel, string, variables};
use crate::xml::{self, Zeebe};

/// The source and the target.
pub(super) type Mapping = (String, String);

/// The mappings of one element, which several rules add to.
#[derive(Default)]
pub(super) struct Mappings {
    pub(super) inputs: Vec<Mapping>,
    pub(super) outputs: Vec<Mapping>,
    /// The variable that a script or decision sets, and the FEEL that reshapes it.
    pub(super) result: Option<(String, Option<String>)>,
    /// A worker, a user or a message can give it any variables.
    pub(super) receives: bool,
}

pub(super) fn is_identity((source, target): &Mapping) -> bool {
    source.strip_prefix('=') == Some(target)
}

/// The FEEL for a parameter, or for an entry of one.
fn parameter_feel(parameter: Node<'_>) -> Option<String> {
    match (parameter.first_element_child(), text_of(parameter)) {
        (Some(value), _) => value_feel(value),
        (None, text) if text.is_empty() => Some("null".to_owned()),
        (None, text) => feel(&text),
    }
}

/// The limit on the depth of XML bounds this recursion.
fn value_feel(value: Node<'_>) -> Option<String> {
    let items = value.children().filter(Node::is_element);
    match xml::name(value) {
        "value" => parameter_feel(value),
        "list" => {
            Some(format!("[{}]", items.map(value_feel).collect::<Option<Vec<_>>>()?.join(", ")))
        }
        "map" => {
            let entry = |it: Node<'_>| {
                let key = it.attribute("key").filter(|it| !skep_feel::translate::has_juel(it))?;
                Some((key.to_owned(), parameter_feel(it)?))
            };
            let entries = items.map(entry).collect::<Option<Vec<_>>>()?;
            let hides = |at: usize| {
                entries[..at].iter().any(|it| variables(&entries[at].1).contains(&it.0))
            };
            // In a FEEL context, an entry hides the variable of its name from the later ones.
            if entries.len() > MAP_ENTRIES_MAX || (0..entries.len()).any(hides) {
                let pairs = entries
                    .iter()
                    .map(|(key, it)| format!("{{key: {}, value: {it}}}", string(key)));
                return Some(format!("context([{}])", pairs.collect::<Vec<_>>().join(", ")));
            }
            let entries = entries.iter().map(|(key, it)| format!("{}: {it}", string(key)));
            Some(format!("{{{}}}", entries.collect::<Vec<_>>().join(", ")))
        }
        "script" if !value.has_attribute("resource") => {
            script_feel(value.attribute("scriptFormat")?, &text_of(value))
        }
        _ => None,
    }
}

/// Entries of a map that are compared with each other. A larger one gets the form that needs no comparison.
const MAP_ENTRIES_MAX: usize = 30;

impl<'a> Element<'a, '_> {
    pub(super) fn parameters(&mut self) {
        for holder in xml::extensions(self.node, "inputOutput") {
            for parameter in holder.children().filter(Node::is_element) {
                let name = parameter.attribute("name").unwrap_or_default();
                let Some(source) = parameter_feel(parameter) else {
                    let text =
                        format!("the parameter `{name}` has no exact translation; {REWRITE}");
                    self.editor.keep(self.node, parameter, text);
                    continue;
                };
                self.editor.remove(parameter);
                let mapping = (format!("={source}"), name.to_owned());
                match xml::name(parameter) {
                    "inputParameter" => self.mappings.inputs.push(mapping),
                    _ => self.mappings.outputs.push(mapping),
                }
            }
            self.editor.remove_if_emptied(holder);
        }
        self.check_order(0);
    }

    /// In Camunda 7, the inputs from this position on do not see each other.
    pub(super) fn check_order(&mut self, first: usize) {
        let mut earlier = std::collections::BTreeSet::new();
        let inputs = self.mappings.inputs[first..].to_vec();
        for mapping in inputs {
            let read = variables(mapping.0.trim_start_matches('='));
            if let Some(name) = read.into_iter().find(|it| earlier.contains(it)) {
                self.todo(format!(
                    "the input `{}` now reads the input `{name}`, and read the outer variable before; move it before \
                     that one if it should",
                    mapping.1
                ));
            }
            earlier.extend((!is_identity(&mapping)).then_some(mapping.1));
        }
    }

    pub(super) fn write_mappings(&mut self) {
        let Mappings { inputs, mut outputs, result, receives } = std::mem::take(&mut self.mappings);
        let is_local = |name: &String| inputs.iter().any(|it| it.1 == *name);
        if receives && outputs.iter().all(|it| is_identity(it) && !is_local(&it.1)) {
            // Without mappings, all variables of the result are kept, as in Camunda 7.
            outputs.clear();
        } else if receives {
            self.todo(
                "with output mappings, the other variables of this element's result are dropped, and Camunda 7 kept \
                 them; add a mapping for each that a later step needs",
            );
        }
        if let Some((name, shaped)) =
            result.filter(|(_, shaped)| shaped.is_some() || !outputs.is_empty())
        {
            outputs.insert(0, (format!("={}", shaped.as_ref().unwrap_or(&name)), name));
        }
        if !outputs.is_empty()
            && xml::child(self.node, "multiInstanceLoopCharacteristics").is_some()
        {
            self.todo(
                "the output mappings of a multi-instance activity stay in each instance; collect the results with \
                 outputCollection and outputElement",
            );
        }
        for (_, target) in inputs.iter().chain(&outputs).filter(|it| it.1.contains('.')) {
            self.todo(format!("`{target}` was the name of one variable, and is a path now; rename it, or read it as a path"));
        }
        let all =
            [("input", inputs), ("output", outputs)].into_iter().flat_map(|(name, mappings)| {
                mappings.into_iter().map(move |(source, target)| {
                    Zeebe::new(name).with("source", source).with("target", target)
                })
            });
        self.add_unless_empty(Zeebe::new("ioMapping").containing(all));
    }
}
