//! Propagates errors and escalations outward from the throwing element. The first event for the code catches it: a
//! boundary event of an activity, or an event sub-process of a scope.

use bytes::Bytes;
use skep_bpmn::model::{ElementKind, EventDefinition, Value};
use skep_protocol::{ErrorType, Key, NO_KEY};

use crate::context::Context;
use crate::limits::{CALL_DEPTH_MAX, SCOPE_DEPTH_MAX};
use crate::model::current::Current;
use crate::model::problem::{Outcome, Problem};
use crate::state::Lifecycle;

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
    pub(super) fn throw_error(&mut self, key: Key, code: &str, variables: Bytes) -> Outcome {
        match self.find_catch(key, Thrown::Error(code))? {
            Ok(catch) => {
                self.trigger_event(&catch.current, &catch.event_id, variables);
                Ok(())
            }
            Err(known) => Err(unhandled(code, &known)),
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

/// The incident cause for an uncaught error.
pub(crate) fn unhandled(code: &str, known: &[String]) -> Problem {
    let available = if known.is_empty() {
        "No error events are available in the scope.".to_owned()
    } else {
        format!("Available error events are [{}]", known.join(", "))
    };
    Problem::new(
        ErrorType::UnhandledErrorEvent,
        format!(
            "Expected to throw an error event with the code '{code}', but it was not caught. {available}"
        ),
    )
}
