//! Events. What can stand where is decided by one function for each kind of event definition.

use std::sync::Arc;

use skep_xml::{Report, shorten};

use crate::model::{
    BoundaryEvent, ConditionalEvent, ElementIndex, EventDefinition, TimerEvent, TimerKind, Value,
};
use crate::read::draft::ProcessDraft;
use crate::read::extensions::{Extensions, Host};
use crate::read::globals::{ERROR, ESCALATION, Globals, MessageUse};
use crate::read::scope::is_true_or_absent;
use crate::read::tag::{Tag, refused_child};
use crate::read::tasks::job_task;
use crate::read::value::{braced_hint, expression, required_value, static_text};
use crate::timer;
use crate::xml::{Node, bpmn_child, bpmn_children, construct_of, text_of};

/// Where an event stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Position {
    /// The start of a process.
    Start,
    /// The start of an embedded sub-process.
    SubProcessStart,
    /// The start of an event sub-process.
    EventSubProcessStart { interrupting: bool },
    /// Between others, where it waits.
    Catch,
    /// Between others, where it throws.
    Throw,
    /// At the boundary of an activity.
    Boundary { interrupting: bool },
    /// The end of a path.
    End,
}

/// An event while it is read.
struct Event<'r, 'a> {
    node: Node<'a>,
    position: Position,
    globals: &'r Globals<'a>,
    extensions: &'r Extensions<'a>,
}

/// Reads what makes an event one of its kind; refuses what cannot stand there.
pub(crate) fn definition<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    node: Node<'a>,
    position: Position,
    extensions: &Extensions<'a>,
) -> Option<EventDefinition> {
    let mut definitions = bpmn_children(node).filter(|child| {
        let name = child.tag_name().name();
        name.ends_with("EventDefinition") || name == "eventDefinitionRef"
    });
    let event = Event { node, position, globals, extensions };
    let Some(definition) = definitions.next() else { return event.none(report) };
    if definitions.next().is_some() {
        let reason = "has more than one event definition; an event can have one trigger";
        return report.refused(node, reason);
    }
    let name = definition.tag_name().name();
    if let Some(reason) = unsupported(name) {
        return report.refused(node, reason);
    }
    if position == Position::SubProcessStart {
        let reason = "a start event of an embedded sub-process cannot have a trigger; put an \
                      intermediate catch event after a none start event";
        return report.refused(node, reason);
    }
    match name {
        "messageEventDefinition" => event.message(report, definition),
        "timerEventDefinition" => event.timer(report, definition),
        "signalEventDefinition" => event.signal(report, definition),
        "errorEventDefinition" => event.error(report, definition),
        "escalationEventDefinition" => event.escalation(report, definition),
        "linkEventDefinition" => event.link(report, definition),
        "compensateEventDefinition" => event.compensation(report, definition),
        "conditionalEventDefinition" => event.conditional(report, definition),
        "terminateEventDefinition" => event.terminate(report, definition),
        _ => report.refused(node, "this event definition is not known here; remove it"),
    }
}

/// Why a kind of event definition cannot run anywhere.
fn unsupported(name: &str) -> Option<&'static str> {
    Some(match name {
        "cancelEventDefinition" => {
            "cancel events are not supported, as transactions are not; use an error event"
        }
        "eventDefinitionRef" => {
            "references to shared event definitions are not supported; put the definition into the event"
        }
        _ => return None,
    })
}

impl<'a> Event<'_, 'a> {
    fn refuse_here(
        &self,
        report: &mut Report,
        what: &str,
        instead: &str,
    ) -> Option<EventDefinition> {
        let position = construct_of(self.node);
        report.refused(self.node, format!("a {position} cannot have {what}; {instead}"))
    }

    fn none(&self, report: &mut Report) -> Option<EventDefinition> {
        let reason = match self.position {
            Position::Start | Position::SubProcessStart | Position::Throw | Position::End => {
                return Some(EventDefinition::None);
            }
            Position::Catch => {
                "an intermediate catch event needs a trigger; add a message, timer or signal event definition"
            }
            Position::EventSubProcessStart { .. } => {
                "the start event of an event sub-process needs a trigger; add a message, timer, signal, error or escalation event definition"
            }
            Position::Boundary { .. } => {
                "a boundary event needs a trigger; add a message, timer, signal or error event definition"
            }
        };
        report.refused(self.node, reason)
    }

    fn message(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        let used_by = match self.position {
            Position::Start | Position::SubProcessStart => MessageUse::ProcessStart,
            Position::EventSubProcessStart { .. } | Position::Catch | Position::Boundary { .. } => {
                MessageUse::Catch
            }
            Position::Throw | Position::End => {
                check_definition(report, definition, &[]);
                let job = job_task(report, self.node, self.extensions)?;
                return Some(EventDefinition::MessageJob(job));
            }
        };
        check_definition(report, definition, &[]);
        let message = self.globals.message(report, self.node, definition, used_by)?;
        Some(EventDefinition::Message(message))
    }

    fn timer(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        let (unfit, reason) = match self.position {
            Position::Start | Position::SubProcessStart => (
                Some(TimerKind::Duration),
                "a start event cannot have a timeDuration, as it has no reference time; use \
                 timeDate or timeCycle",
            ),
            Position::EventSubProcessStart { interrupting: true } => (
                Some(TimerKind::Cycle),
                "an interrupting start event cannot have a timeCycle, as it fires once; use timeDuration or timeDate, or set isInterrupting to false",
            ),
            Position::Catch => (
                Some(TimerKind::Cycle),
                "an intermediate catch event cannot have a timeCycle, as it fires once; use timeDuration or timeDate",
            ),
            Position::Boundary { interrupting: true } => (
                Some(TimerKind::Cycle),
                "an interrupting boundary event cannot have a timeCycle, as it fires once; use timeDuration or timeDate, or set cancelActivity to false",
            ),
            Position::EventSubProcessStart { interrupting: false }
            | Position::Boundary { interrupting: false } => (None, ""),
            Position::Throw => {
                return self.refuse_here(report, "a timer", "use an intermediate catch event");
            }
            Position::End => {
                let instead = "put an intermediate catch event before the end event";
                return self.refuse_here(report, "a timer", instead);
            }
        };
        let timer = timer_event(report, self.node, definition)?;
        if Some(timer.kind) == unfit {
            return report.refused(self.node, reason);
        }
        Some(EventDefinition::Timer(timer))
    }

    fn signal(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        let used_by = match self.position {
            Position::Start | Position::SubProcessStart => MessageUse::ProcessStart,
            Position::EventSubProcessStart { .. }
            | Position::Catch
            | Position::Boundary { .. }
            | Position::Throw
            | Position::End => MessageUse::Catch,
        };
        check_definition(report, definition, &[]);
        let signal = self.globals.signal(report, self.node, definition, used_by)?;
        Some(EventDefinition::Signal(signal))
    }

    fn error(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        match self.position {
            Position::Start | Position::SubProcessStart | Position::Catch => {
                let instead = "errors are caught by boundary events";
                self.refuse_here(report, "an error trigger", instead)
            }
            Position::Throw => self.refuse_here(report, "an error", "use an error end event"),
            Position::EventSubProcessStart { interrupting }
            | Position::Boundary { interrupting } => {
                check_definition(report, definition, &[]);
                if !interrupting {
                    let reason = "an event that catches errors is always interrupting; remove cancelActivity or isInterrupting";
                    report.refuse(self.node, reason);
                }
                let code = self.globals.caught_code(report, self.node, definition, &ERROR)?;
                Some(EventDefinition::Error { code })
            }
            Position::End => {
                check_definition(report, definition, &[]);
                let code = self.globals.thrown_code(report, self.node, definition, &ERROR)?;
                Some(EventDefinition::Error { code: Some(code) })
            }
        }
    }

    fn escalation(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        check_definition(report, definition, &[]);
        match self.position {
            Position::EventSubProcessStart { .. } | Position::Boundary { .. } => {
                let code = self.globals.caught_code(report, self.node, definition, &ESCALATION)?;
                Some(EventDefinition::Escalation { code })
            }
            Position::Throw | Position::End => {
                let code = self.globals.thrown_code(report, self.node, definition, &ESCALATION)?;
                Some(EventDefinition::Escalation { code: Some(code) })
            }
            Position::Start | Position::SubProcessStart | Position::Catch => {
                let instead = "escalations are caught by boundary events and event sub-processes";
                self.refuse_here(report, "an escalation trigger", instead)
            }
        }
    }

    fn link(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        check_definition(report, definition, &["source", "target"]);
        if !matches!(self.position, Position::Catch | Position::Throw) {
            let instead = "links lead from intermediate throw events to intermediate catch events";
            return self.refuse_here(report, "a link", instead);
        }
        let name = definition.attribute("name").unwrap_or_default();
        if name.trim().is_empty() {
            return report.refused(
                self.node,
                "the link has no name; set the same name on its throw and catch events",
            );
        }
        let name = static_text(report, self.node, "the name of the link", name)?;
        Some(EventDefinition::Link { name })
    }

    fn compensation(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        check_definition(report, definition, &[]);
        if !is_true_or_absent(definition, "waitForCompletion") {
            let reason =
                "a compensation throw event always waits for completion; remove waitForCompletion";
            report.refuse(self.node, reason);
        }
        match self.position {
            Position::Boundary { .. } => Some(EventDefinition::Compensation { activity: None }),
            Position::Throw | Position::End => {
                let activity = definition.attribute("activityRef").filter(|id| !id.is_empty());
                Some(EventDefinition::Compensation { activity: activity.map(Arc::from) })
            }
            Position::Start
            | Position::SubProcessStart
            | Position::EventSubProcessStart { .. }
            | Position::Catch => {
                let instead = "compensation is caught by boundary events";
                self.refuse_here(report, "a compensation trigger", instead)
            }
        }
    }

    fn conditional(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        if matches!(self.position, Position::SubProcessStart | Position::Throw | Position::End) {
            let instead = "use an intermediate catch event";
            return self.refuse_here(report, "a condition", instead);
        }
        let extensions = Extensions::read(report, definition, Host::Condition);
        let text = bpmn_child(definition, "condition").map(text_of).unwrap_or_default();
        let condition = expression(report, self.node, "the condition", &text)?;
        let filter = extensions.one(report, "conditionalFilter");
        let list = |name: &str| -> Vec<Arc<str>> {
            let text = filter.and_then(|filter| filter.attribute(name)).unwrap_or_default();
            let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
            names.map(Arc::from).collect()
        };
        let events = list("variableEvents");
        if let Some(event) = events.iter().find(|event| !matches!(&***event, "create" | "update")) {
            let event = shorten(event);
            let reason = format!("variableEvents has `{event}`; use `create`, `update` or both");
            return report.refused(self.node, reason);
        }
        let on = |event: &str| events.is_empty() || events.iter().any(|one| **one == *event);
        Some(EventDefinition::Conditional(ConditionalEvent {
            condition,
            variable_names: list("variableNames"),
            on_create: on("create"),
            on_update: on("update"),
        }))
    }

    fn terminate(&self, report: &mut Report, definition: Node<'a>) -> Option<EventDefinition> {
        match self.position {
            Position::End => {
                check_definition(report, definition, &[]);
                Some(EventDefinition::Terminate)
            }
            Position::Start
            | Position::SubProcessStart
            | Position::EventSubProcessStart { .. }
            | Position::Catch
            | Position::Throw
            | Position::Boundary { .. } => {
                self.refuse_here(report, "a terminate trigger", "use an end event")
            }
        }
    }
}

/// Refuses unknown children of an event definition; `known` are its own ones.
fn check_definition(report: &mut Report, definition: Node<'_>, known: &[&str]) {
    Extensions::read(report, definition, Host::Other);
    for child in bpmn_children(definition) {
        let name = child.tag_name().name();
        if !known.contains(&name) && !matches!(name, "documentation" | "extensionElements") {
            report.refuse(child, refused_child(name));
        }
    }
}

/// Reads a boundary event; the activity that it is attached to is in the same scope.
pub(crate) fn boundary_event<'a>(
    report: &mut Report,
    globals: &Globals<'a>,
    draft: &ProcessDraft<'a>,
    event: Node<'a>,
    scope: Option<ElementIndex>,
    extensions: &Extensions<'a>,
) -> Option<BoundaryEvent> {
    let attached_to = attached_activity(report, draft, event, scope);
    let interrupting = event
        .attribute("cancelActivity")
        .is_none_or(|value| !matches!(value.trim(), "false" | "0"));
    let position = Position::Boundary { interrupting };
    let definition = definition(report, globals, event, position, extensions)?;
    Some(BoundaryEvent { attached_to: attached_to?, interrupting, definition })
}

fn attached_activity<'a>(
    report: &mut Report,
    draft: &ProcessDraft<'a>,
    event: Node<'a>,
    scope: Option<ElementIndex>,
) -> Option<ElementIndex> {
    let reference = event.attribute("attachedToRef").unwrap_or_default();
    let found = crate::read::scope::find_by_reference(&draft.elements_by_id, reference)
        .and_then(|index| Some((index, draft.element(index)?)));
    match found {
        Some((index, activity)) if activity.scope == scope && activity.tag.is_activity() => {
            Some(index)
        }
        // What it is attached to is refused; that is enough.
        Some((_, activity)) if activity.tag == Tag::Unsupported => None,
        Some((_, activity)) => {
            let reason = format!(
                "is attached to `{reference}` ({}), which is not an activity of the same scope; attach it to a task, sub-process or call activity",
                construct_of(activity.node)
            );
            report.refused(event, reason)
        }
        None => {
            let reason = format!(
                "is attached to `{}`, which is not an element of this process; set attachedToRef to an activity",
                shorten(reference)
            );
            report.refused(event, reason)
        }
    }
}

/// Reads a timer. Static values are checked now, expressions when they are evaluated.
fn timer_event<'a>(
    report: &mut Report,
    event: Node<'a>,
    definition: Node<'a>,
) -> Option<TimerEvent> {
    check_definition(report, definition, &["timeDate", "timeDuration", "timeCycle"]);
    let kind_of = |node: Node<'a>| match node.tag_name().name() {
        "timeDate" => Some(TimerKind::Date),
        "timeDuration" => Some(TimerKind::Duration),
        "timeCycle" => Some(TimerKind::Cycle),
        _ => None,
    };
    let mut found = bpmn_children(definition).filter_map(|node| Some((kind_of(node)?, node)));
    let (Some((kind, node)), None) = (found.next(), found.next()) else {
        let reason = "a timer needs exactly one of timeDate, timeDuration and timeCycle";
        return report.refused(event, reason);
    };
    let what = format!("the {}", node.tag_name().name());
    let value = required_value(report, event, &what, Some(&text_of(node)))?;
    if let Value::Static(text) = &value {
        let checked = match kind {
            TimerKind::Date => timer::parse_date(text).map(|_| ()),
            TimerKind::Duration => timer::Interval::parse(text).map(|_| ()),
            TimerKind::Cycle => timer::Cycle::parse(text).map(|_| ()),
        };
        if let Err(error) = checked {
            return report
                .refused(event, format!("{what} is not valid: {error}{}", braced_hint(text)));
        }
    }
    Some(TimerEvent { kind, value })
}
