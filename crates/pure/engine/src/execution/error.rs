//! Propagates errors and escalations outward from the throwing element. The first event for the code catches it: a
//! boundary event of an activity, or an event sub-process of a scope.

use bytes::Bytes;
use skep_bpmn::model::{ElementKind, ErrorVariables, EventDefinition, Value};
use skep_protocol::{ErrorType, Key, NO_KEY};

use crate::behavior::variables;
use crate::context::Context;
use crate::limits::{CALL_DEPTH_MAX, SCOPE_DEPTH_MAX};
use crate::model::current::Current;
use crate::model::expression::encode;
use crate::model::problem::{Outcome, Problem};
use crate::state::Lifecycle;
use crate::value::document;

/// The catching element instance, and its event.
pub(crate) struct Catch {
    pub(crate) current: Current,
    pub(crate) event_id: String,
    pub(crate) interrupting: bool,
}

/// A thrown error or escalation, with its code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Thrown<'a> {
    Error(&'a str),
    Escalation(&'a str),
}

/// How well an event fits what is thrown.
enum Fit<'a> {
    Not,
    /// It catches another code.
    Other(&'a str),
    /// It catches every code.
    All,
    Exactly,
}

impl Thrown<'_> {
    fn fit<'e>(self, event: &'e EventDefinition) -> Fit<'e> {
        let (thrown, caught) = match (self, event) {
            (Thrown::Error(thrown), EventDefinition::Error { code })
            | (Thrown::Escalation(thrown), EventDefinition::Escalation { code }) => (thrown, code),
            (
                Thrown::Error(_) | Thrown::Escalation(_),
                EventDefinition::Error { .. }
                | EventDefinition::Escalation { .. }
                | EventDefinition::None
                | EventDefinition::Message(_)
                | EventDefinition::MessageJob(_)
                | EventDefinition::Timer(_)
                | EventDefinition::Signal(_)
                | EventDefinition::Link { .. }
                | EventDefinition::Compensation { .. }
                | EventDefinition::Conditional(_)
                | EventDefinition::Terminate,
            ) => return Fit::Not,
        };
        match caught.as_ref().and_then(Value::as_static) {
            Some(caught) if **caught == *thrown => Fit::Exactly,
            Some(caught) => Fit::Other(caught),
            None => Fit::All,
        }
    }
}

impl Context<'_> {
    /// Throws an error from an element: interrupts who catches it, or says what would have been caught.
    pub(super) fn throw_error(
        &mut self,
        key: Key,
        code: &str,
        message: &str,
        variables: Bytes,
    ) -> Outcome {
        let catch = self.find_catch(key, Thrown::Error(code))?;
        let catch = catch.map_err(|known| unhandled(code, message, &known))?;
        let event = catch.current.definition.find(&catch.event_id);
        let variables = match event.and_then(|(_, event)| event.error_variables.as_deref()) {
            Some(names) => with_error(&variables, names, code, message)?,
            None => variables,
        };
        self.trigger_event(&catch.current, &catch.event_id, variables);
        Ok(())
    }

    /// Moves the code and the message out of the variables of an error catch event. They become local to its flow scope,
    /// so the whole handler sees them, and concurrent scopes do not overwrite each other's.
    pub(super) fn set_error_variables(
        &mut self,
        event: &Current,
        entries: &mut Vec<(String, Bytes)>,
    ) {
        if let Some(names) = &event.element().error_variables {
            let error = entries.extract_if(.., |(name, _)| names.has(name)).collect();
            self.set_local_all(event.flow_scope_key(), error);
        }
    }

    /// Searches from the throwing element outward, through call activities. The inner error lists
    /// the codes that would be caught.
    pub(crate) fn find_catch(
        &mut self,
        key: Key,
        thrown: Thrown<'_>,
    ) -> Outcome<Result<Catch, Vec<String>>> {
        let mut known = Vec::new();
        // The job of an ad-hoc sub-process throws from inside it.
        let (mut at, mut inside) = (key, true);
        for _ in 0..SCOPE_DEPTH_MAX * CALL_DEPTH_MAX.max(self.limits.call_depth) as usize {
            let Ok(current) = self.current(at) else { break };
            // The thrower is about to be terminated with all that is in this scope or call activity.
            if current.instance.is(Lifecycle::Terminating) || at != key && !current.instance.runs()
            {
                break;
            }
            if let Some((event_id, interrupting)) = catching(&current, inside, thrown, &mut known) {
                return Ok(Ok(Catch { current, event_id, interrupting }));
            }
            inside = current.flow_scope_key() != NO_KEY;
            at = match current.flow_scope_key() {
                NO_KEY => current.instance.record.parent_element_instance_key,
                scope => scope,
            };
            if at == NO_KEY {
                break;
            }
        }
        Ok(Err(known))
    }
}

/// The event of an element instance that catches: at its boundary, or an event sub-process for what comes from inside. One
/// for the code goes before one for all, then an event sub-process before a boundary event.
fn catching(
    current: &Current,
    inside: bool,
    thrown: Thrown<'_>,
    known: &mut Vec<String>,
) -> Option<(String, bool)> {
    let process = &current.definition.process;
    let hears = inside && current.instance.runs() && !current.instance.event_taken;
    let starts = current.event_sub_processes().filter(|_| hears);
    let starts = starts.filter_map(|event| {
        Some((event.start.id.as_ref(), event.interrupting, event.start.kind.event()?))
    });
    let boundaries = current.boundary_events().iter().filter_map(|index| {
        let element = process.element(*index);
        let ElementKind::BoundaryEvent(boundary) = &element.kind else { return None };
        Some((element.id.as_ref(), boundary.interrupting, &boundary.definition))
    });
    let mut for_all = None;
    for (id, interrupting, event) in starts.chain(boundaries) {
        match thrown.fit(event) {
            Fit::Exactly => return Some((id.to_owned(), interrupting)),
            Fit::All => for_all = for_all.or(Some((id, interrupting))),
            Fit::Other(code) => known.push(code.to_owned()),
            Fit::Not => {}
        }
    }
    for_all.map(|(id, interrupting)| (id.to_owned(), interrupting))
}

/// The variables of an error, with its code and its message under these names. No message is null.
fn with_error(thrown: &Bytes, names: &ErrorVariables, code: &str, message: &str) -> Outcome<Bytes> {
    let mut entries = variables::entries(thrown)?;
    entries.retain(|(name, _)| !names.has(name));
    let message = Some(message.to_owned()).filter(|it| !it.is_empty());
    for (name, value) in [(&names.code, code.into()), (&names.message, message.into())] {
        entries.extend(name.as_deref().map(|name| (name.to_owned(), encode(&value))));
    }
    Ok(document::build(&entries))
}

/// The incident cause for an uncaught error.
pub(crate) fn unhandled(code: &str, message: &str, known: &[String]) -> Problem {
    let message =
        if message.is_empty() { String::new() } else { format!(" with message '{message}'") };
    let available = if known.is_empty() {
        "No error events are available in the scope.".to_owned()
    } else {
        format!("Available error events are [{}]", known.join(", "))
    };
    Problem::new(
        ErrorType::UnhandledErrorEvent,
        format!(
            "Expected to throw an error event with the code '{code}'{message}, but it was not caught. {available}"
        ),
    )
}
