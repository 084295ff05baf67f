//! The start events of a process model.

use skep_bpmn::Process;
use skep_bpmn::model::{ElementIndex, ElementKind, EventDefinition, Value as ModelValue};
use skep_feel::{Environment, Expression, NoVariables, Value};

use super::definitions::Definition;

/// The none start event of a process.
pub(crate) fn none_start(definition: &Definition) -> Option<ElementIndex> {
    match &definition.process.root().kind {
        ElementKind::Process(scope) => scope.none_start,
        _ => None,
    }
}

pub(crate) fn start_messages(process: &Process) -> impl Iterator<Item = (&str, String)> {
    process.start_events().filter_map(|(id, event)| match event {
        EventDefinition::Message(message) => Some((id, constant_text(&message.name)?)),
        _ => None,
    })
}

pub(crate) fn start_signals(process: &Process) -> impl Iterator<Item = (&str, String)> {
    process.start_events().filter_map(|(id, event)| match event {
        EventDefinition::Signal(signal) => Some((id, constant_text(&signal.name)?)),
        _ => None,
    })
}

pub(crate) fn start_conditions(process: &Process) -> impl Iterator<Item = (&str, &Expression)> {
    process.start_events().filter_map(|(id, event)| match event {
        EventDefinition::Conditional(event) => Some((id, &event.condition)),
        _ => None,
    })
}

/// A name that needs no variables; validation made sure that it is one.
fn constant_text(value: &ModelValue) -> Option<String> {
    match value {
        ModelValue::Static(text) => Some(text.to_string()),
        ModelValue::Expression(expression) => {
            match expression.evaluate(&NoVariables, &Environment::at(0)).ok()?.value {
                Value::String(text) => Some(text.to_string()),
                _ => None,
            }
        }
    }
}
