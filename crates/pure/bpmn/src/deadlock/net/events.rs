//! Which events can occur, and which event catches an error or an escalation.

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::Certainty;
use crate::deadlock::graph::Graph;
use crate::model::{ElementIndex, ElementKind, EventDefinition, TimerKind, Value};
use crate::timer::Interval;

/// What becomes of a thrown error or escalation.
pub(super) enum Throw {
    Caught(ElementIndex),
    Ignored,
    /// Its code is computed, or a calling process may catch it.
    Unknown,
}

/// The events of a process.
pub(super) struct Events<'a> {
    graph: &'a Graph<'a>,
    /// The names of the signals that it throws; `None` is a computed one.
    signals: BTreeSet<Option<&'a str>>,
    /// It has a compensation throw event.
    pub(super) compensates: bool,
}

fn constant(value: &Value) -> Option<&str> {
    match value {
        Value::Static(text) => Some(text),
        Value::Expression(it) => it.as_literal()?.as_str(),
    }
}

/// The code of an error or escalation event; `None` for any other event.
fn code_of(event: &EventDefinition) -> Option<Option<&Value>> {
    match event {
        EventDefinition::Error { code } | EventDefinition::Escalation { code } => {
            Some(code.as_ref())
        }
        _ => None,
    }
}

/// The milliseconds of a timer with a constant duration. Months vary too much to be compared.
fn duration_ms(event: &EventDefinition) -> Option<i64> {
    let EventDefinition::Timer(timer) = event else { return None };
    let text = constant(&timer.value).filter(|_| timer.kind == TimerKind::Duration)?;
    let interval = Interval::parse(text).ok().filter(|it| it.months == 0)?;
    interval.days.checked_mul(86_400_000)?.checked_add(interval.time_ms)
}

impl<'a> Events<'a> {
    pub(super) fn new(graph: &'a Graph<'a>) -> Self {
        let mut events = Self { graph, signals: BTreeSet::new(), compensates: false };
        for (_, element) in graph.elements() {
            if let ElementKind::IntermediateThrowEvent(event) | ElementKind::EndEvent(event) =
                &element.kind
            {
                if let EventDefinition::Signal(signal) = event {
                    events.signals.insert(constant(&signal.name));
                }
                events.compensates |= matches!(event, EventDefinition::Compensation { .. });
            }
        }
        events
    }

    fn definition(&self, event: ElementIndex) -> &'a EventDefinition {
        self.graph.element(event).kind.event().unwrap_or(&EventDefinition::None)
    }

    /// Whether an event ends the wait for its siblings.
    pub(super) fn interrupts(&self, event: ElementIndex) -> bool {
        match (
            &self.graph.element(event).kind,
            &self.graph.element(self.graph.scope_of(event)).kind,
        ) {
            (ElementKind::BoundaryEvent(it), _) => it.interrupting,
            (ElementKind::StartEvent(_), ElementKind::EventSubProcess(it)) => it.interrupting,
            _ => true,
        }
    }

    /// The start events of the event sub-processes directly in an element.
    fn starts(&self, host: ElementIndex) -> Vec<ElementIndex> {
        let scope = self.graph.element(host).kind.scope();
        let start = |index: &ElementIndex| match &self.graph.element(*index).kind {
            ElementKind::EventSubProcess(it) => Some(it.start),
            _ => None,
        };
        scope.into_iter().flat_map(|it| &it.event_sub_processes).filter_map(start).collect()
    }

    /// Those of several events that can occur: no timer after an interrupting one, and no condition that is false.
    pub(super) fn contenders(&self, events: &[ElementIndex]) -> Vec<ElementIndex> {
        let duration = |event: &ElementIndex| duration_ms(self.definition(*event));
        let deadline = events.iter().filter(|it| self.interrupts(**it)).filter_map(duration).min();
        let can_occur = |event: &ElementIndex| match self.definition(*event) {
            EventDefinition::Conditional(it) => {
                it.condition.as_literal().is_none_or(|value| value.as_bool() == Some(true))
            }
            _ => duration(event).zip(deadline).is_none_or(|(own, deadline)| own <= deadline),
        };
        events.iter().copied().filter(can_occur).collect()
    }

    /// The events of an activity or a process that occur without a throw event in it.
    pub(super) fn of(&self, host: ElementIndex) -> Vec<(ElementIndex, Certainty)> {
        let mut events = self.contenders(&self.starts(host));
        events.extend(self.contenders(&self.graph.element(host).boundary_events));
        events.into_iter().filter_map(|it| Some((it, self.certainty(host, it)?))).collect()
    }

    fn certainty(&self, host: ElementIndex, event: ElementIndex) -> Option<Certainty> {
        match self.definition(event) {
            EventDefinition::Timer(_) => Some(Certainty::Certain),
            EventDefinition::Signal(signal) => {
                let is_thrown = match constant(&signal.name) {
                    None => !self.signals.is_empty(),
                    name => self.signals.contains(&name) || self.signals.contains(&None),
                };
                Some(if is_thrown { Certainty::Certain } else { Certainty::Possible })
            }
            EventDefinition::Message(_) | EventDefinition::Conditional(_) => {
                Some(Certainty::Possible)
            }
            definition => {
                let code = code_of(definition)?.and_then(constant);
                let budget = self.graph.budget;
                let mut inside = self.graph.descendants(host).take_while(|_| !budget.is_spent());
                let is_thrown = inside.any(|it| {
                    self.can_throw(it, definition)
                        && self.catch(it, definition, code) == Some(event)
                });
                is_thrown.then_some(Certainty::Thrown)
            }
        }
    }

    /// Workers throw errors, and called processes escalations too.
    fn can_throw(&self, index: ElementIndex, thrown: &EventDefinition) -> bool {
        self.graph.budget.spend(1);
        let kind = &self.graph.element(index).kind;
        matches!(kind, ElementKind::CallActivity(_))
            || kind.has_job() && matches!(thrown, EventDefinition::Error { .. })
    }

    pub(super) fn throw(&self, from: ElementIndex, thrown: &EventDefinition) -> Throw {
        let Some(code) = code_of(thrown).flatten().and_then(constant) else {
            return Throw::Unknown;
        };
        match self.catch(from, thrown, Some(code)) {
            Some(event) => Throw::Caught(event),
            None if matches!(thrown, EventDefinition::Escalation { .. }) => Throw::Ignored,
            None => Throw::Unknown,
        }
    }

    /// The innermost event that catches a code; `None` is a code that no event names. On each level, an event for the code
    /// comes before a catch-all, and an event sub-process before a boundary event.
    fn catch(
        &self,
        from: ElementIndex,
        thrown: &EventDefinition,
        code: Option<&str>,
    ) -> Option<ElementIndex> {
        let mut is_interrupted = false;
        for index in self.graph.ancestors(from) {
            let element = self.graph.element(index);
            let mut events = if is_interrupted { Vec::new() } else { self.starts(index) };
            events.extend(&element.boundary_events);
            self.graph.budget.spend(1 + events.len());
            events.retain(|it| discriminant(self.definition(*it)) == discriminant(thrown));
            let catching = |wanted: Option<&str>| {
                let caught =
                    |it: &ElementIndex| code_of(self.definition(*it)).flatten().and_then(constant);
                events.iter().copied().find(|it| caught(it) == wanted)
            };
            if let Some(event) = catching(code).or_else(|| catching(None)) {
                return Some(event);
            }
            is_interrupted =
                matches!(&element.kind, ElementKind::EventSubProcess(it) if it.interrupting);
        }
        None
    }
}
