//! Event definitions, and the messages, signals, errors and escalations that they refer to.

use skep_feel::translate;
use skep_xml::{Node, text_of};

use super::{Element, feel, script_feel, string, variables};
use crate::xml::{self, Zeebe};

impl<'a> Element<'a, '_> {
    /// A message needs a correlation key too, which Camunda 7 does not model. Lint asks for it.
    pub(super) fn global(&mut self) {
        let attribute = match xml::name(self.node) {
            "error" => "errorCode",
            "escalation" => "escalationCode",
            _ => "name",
        };
        if let Some(text) = self.node.attribute(attribute) {
            let value = self.value(&format!("the {attribute}"), text);
            self.editor.set_attribute(self.node, attribute, &value);
        }
        self.editor.drop_attribute(self.node, "errorMessage");
    }

    pub(super) fn event(&mut self, definition: Node<'a>) {
        let throws = matches!(xml::name(self.node), "intermediateThrowEvent" | "endEvent");
        match xml::name(definition) {
            "messageEventDefinition" if throws => self.service(definition),
            "signalEventDefinition" if throws => {
                for node in xml::extensions(definition, "in") {
                    if let Some(mapping) = self.passed(node) {
                        self.mappings.inputs.push(mapping);
                        self.editor.remove(node);
                    }
                }
            }
            "messageEventDefinition" | "signalEventDefinition" => self.mappings.receives = true,
            "timerEventDefinition" => {
                definition.children().filter(Node::is_element).for_each(|it| self.timer(it))
            }
            "conditionalEventDefinition" => self.conditional(definition),
            "errorEventDefinition" => self.error_variables(definition),
            _ => {}
        }
    }

    /// Lint rejects a static value that Skep cannot read.
    fn timer(&mut self, node: Node<'a>) {
        let (name, text) = (xml::name(node), text_of(node));
        if name.starts_with("time") && translate::has_juel(&text) {
            let value = self.value(&format!("the {name}"), &text);
            self.editor.set_text(node, &value);
        } else if name == "timeCycle" && text.contains(' ') {
            self.todo(format!(
                "the cron expression `{text}` now uses UTC instead of the JVM's time zone, and day 1 of the week is \
                 Monday instead of Sunday; adjust it"
            ));
        }
    }

    fn conditional(&mut self, definition: Node<'a>) {
        let [name, events] =
            ["variableName", "variableEvents"].map(|it| self.editor.take(definition, it));
        // Variables cannot be deleted.
        let events = events.map(|it| it.split(',').map(str::trim).filter(|it| *it != "delete"));
        let events = events.map(|it| it.collect::<Vec<_>>().join(","));
        if events.as_ref().is_some_and(String::is_empty) {
            self.todo("the event waits for the deletion of a variable, which Skep does not have; set it to null instead");
        }
        let filter = Zeebe::new("conditionalFilter")
            .with_some("variableNames", name)
            .with_some("variableEvents", events);
        self.editor.add_unless_empty(definition, filter);
        let Some(condition) = xml::child(definition, "condition") else { return };
        let Some(mut feel) = self.condition_feel(condition) else { return };
        // In Camunda 7, JUEL that reads a missing variable does not hold.
        let is_juel =
            !condition.has_attribute("language") && !text_of(condition).contains("getVariable");
        let unguarded = feel.replace("!= null", "");
        let may_hold = ["!=", "not(", "= null", "[null", "or else", "if "]
            .iter()
            .any(|it| unguarded.contains(it));
        match variables(&feel).as_slice() {
            _ if !is_juel || !may_hold => {}
            [] => {}
            [name] if !feel.contains("null") && translate::name(name).as_ref() == Some(name) => {
                feel = format!("{name} != null and ({feel})");
            }
            _ => self.todo("in Camunda 7 this condition was false while a variable was missing; add `!= null` for those that may be"),
        }
        self.editor.set_text(condition, &format!("={feel}"));
    }

    /// Nothing if the condition has to stay as it is, which lint rejects.
    pub(super) fn condition_feel(&mut self, condition: Node<'a>) -> Option<String> {
        let text = text_of(condition);
        let feel = match xml::attribute(condition, "language") {
            Some(language) => script_feel(language, &text),
            None => feel(&text).filter(|it| *it != string(&text)),
        };
        feel.inspect(|_| _ = self.editor.take_standard(condition, "language"))
    }

    fn error_variables(&mut self, definition: Node<'a>) {
        for name in ["errorCodeVariable", "errorMessageVariable"] {
            let Some(variable) = self.editor.take(definition, name) else { continue };
            let property =
                Zeebe::new("property").with("name", format!("skep.{name}")).with("value", variable);
            self.add(Zeebe::new("properties").containing([property]));
            let errors = xml::children(self.editor.root, "error");
            let is_caught = |it: &Node<'_>| {
                definition.attribute("errorRef").is_none_or(|id| id == xml::id(*it))
            };
            let has_message = |it: Node<'_>| it.attributes().any(|it| it.name() == "errorMessage");
            if name == "errorMessageVariable" && errors.filter(is_caught).any(has_message) {
                self.todo(format!("`{variable}` gets a worker's message, but not that of the bpmn:error; map it where the error is thrown"));
            }
        }
    }
}
