//! Timers: when they are due, and their records.

use jiff::tz::TimeZone;
use skep_bpmn::model::{Element, EventDefinition, TimerEvent, TimerKind, Value as ModelValue};
use skep_bpmn::timer::{self, Cycle, Fired, Schedule, TimerError};
use skep_protocol::{ErrorType, Key, NO_KEY, Payload, TimerIntent, TimerRecord};

use super::Place;
use crate::context::Context;
use crate::model::current::Current;
use crate::model::expression::Site;
use crate::model::problem::{Outcome, Problem};
use crate::state::step::Step;

/// First firing of a timer and how often it fires (-1 for ever).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Firing {
    pub(crate) due_date_ms: i64,
    pub(crate) repetitions: i32,
    /// From when the intervals of a cycle are counted.
    pub(crate) counted_from_ms: Option<i64>,
}

/// The firing that a cycle goes on from. The due date of a timer that waits for another try is when it
/// is tried.
fn fired(timer: &TimerRecord) -> Fired {
    let counted_from_ms = timer.counted_from_ms.unwrap_or(timer.due_date_ms);
    let is_waiting = timer.incident_key != NO_KEY;
    Fired { due_ms: if is_waiting { counted_from_ms } else { timer.due_date_ms }, counted_from_ms }
}

/// Repetitions of a start event that waits for its first time.
pub(crate) const NOT_BEGUN: i32 = 0;

fn problem(error: &TimerError, scope_key: Key) -> Problem {
    Problem::new(ErrorType::ExtractValueError, error.to_string()).at_scope(scope_key)
}

fn timer_event(element: &Element) -> Option<&TimerEvent> {
    let EventDefinition::Timer(timer) = element.kind.event()? else { return None };
    Some(timer)
}

/// A timer that an element will wait for.
pub(super) struct Wait {
    pub(super) element_id: String,
    firing: Firing,
}

impl Context<'_> {
    /// `None`: it never fires.
    pub(super) fn evaluate_timer(
        &self,
        timer: &TimerEvent,
        place: &Place<'_>,
    ) -> Outcome<Option<Wait>> {
        let element_id = place.element.id.to_string();
        let firing = self.first_firing(timer, place.scope_key.into())?;
        Ok(firing.map(|firing| Wait { element_id, firing }))
    }

    pub(super) fn open_timers(&mut self, current: &Current, waits: Vec<Wait>) {
        for Wait { element_id, firing } in waits {
            self.create_timer(TimerRecord {
                element_instance_key: current.key,
                process_instance_key: current.instance.record.process_instance_key,
                process_definition_key: current.definition.key,
                target_element_id: element_id,
                due_date_ms: firing.due_date_ms,
                repetitions: firing.repetitions,
                tenant_id: current.instance.record.tenant_id.clone(),
                counted_from_ms: firing.counted_from_ms,
                incident_key: NO_KEY,
                root_process_instance_key: current.instance.record.root_process_instance_key,
                original_due_date_ms: None,
            });
        }
    }

    pub(super) fn close_timers(
        &mut self,
        element_instance_key: Key,
        is_closed: &dyn Fn(&str) -> bool,
    ) {
        for (key, record) in self.state.timers_of(element_instance_key) {
            if is_closed(&record.target_element_id) {
                self.event(key, Payload::Timer(TimerIntent::Canceled, record));
            }
        }
    }

    /// When a timer that starts now fires first. `None`: never (a cron slot that no date has).
    pub(crate) fn first_firing(
        &self,
        event: &TimerEvent,
        site: Site<'_>,
    ) -> Outcome<Option<Firing>> {
        let zone = TimeZone::UTC;
        let once =
            |due_date_ms| Some(Firing { due_date_ms, repetitions: 1, counted_from_ms: None });
        let text = self.feel().temporal_text(&event.value, site, self.now_ms)?;
        match event.kind {
            TimerKind::Date => timer::parse_date(&text).map(once),
            TimerKind::Duration => timer::parse_duration_due(&text, self.now_ms, &zone).map(once),
            TimerKind::Cycle => Cycle::parse(&text).map(|cycle| {
                let repetitions = cycle.repetitions_or_endless();
                let counted_from_ms = Some(self.now_ms);
                cycle.first_due(self.now_ms, &zone).map(|due_date_ms| Firing {
                    due_date_ms,
                    repetitions,
                    counted_from_ms,
                })
            }),
        }
        .map_err(|error| problem(&error, site.scope_key))
    }

    /// When a cycle fires again after `timer`; the expression is evaluated anew. What was missed
    /// meanwhile is left out and no repetition.
    fn next_firing(
        &self,
        event: &TimerEvent,
        site: Site<'_>,
        timer: &TimerRecord,
    ) -> Outcome<Option<Firing>> {
        if event.kind != TimerKind::Cycle || !(timer.repetitions == -1 || timer.repetitions > 1) {
            return Ok(None);
        }
        let mut fired = fired(timer);
        // A client may have fired it early.
        let cycle = self.cycle_at(event, site, self.now_ms.max(fired.due_ms))?;
        if self.is_interval_of_now(event, site, &cycle, fired.due_ms) {
            fired = Fired { due_ms: self.now_ms, counted_from_ms: self.now_ms };
        }
        let zone = TimeZone::UTC;
        let repetitions = if timer.repetitions == -1 { -1 } else { timer.repetitions - 1 };
        let counted_from_ms = Some(cycle.counted_from(fired, &zone));
        let due = cycle.next_due(fired, self.now_ms, &zone);
        Ok(due.map(|due_date_ms| Firing { due_date_ms, repetitions, counted_from_ms }))
    }

    /// The cycle that an event has at a time.
    pub(crate) fn cycle_at(
        &self,
        event: &TimerEvent,
        site: Site<'_>,
        now_ms: i64,
    ) -> Outcome<Cycle> {
        let text = self.feel().temporal_text(&event.value, site, now_ms)?;
        Cycle::parse(&text).map_err(|error| problem(&error, site.scope_key))
    }

    /// Whether the interval of a cycle is computed from `now()`, as "until the tenth of the month": then
    /// it counts from now, not from when the timer should have fired.
    fn is_interval_of_now(
        &self,
        event: &TimerEvent,
        site: Site<'_>,
        cycle: &Cycle,
        due_ms: i64,
    ) -> bool {
        let Schedule::Every { start: None, interval } = &cycle.schedule else { return false };
        if matches!(event.value, ModelValue::Static(_)) || due_ms >= self.now_ms {
            return false;
        }
        match self.cycle_at(event, site, due_ms).map(|cycle| cycle.schedule) {
            Ok(Schedule::Every { interval: other, .. }) => other != *interval,
            _ => true,
        }
    }

    /// Creates the next timer of a cycle. A failure can be retried.
    pub(crate) fn schedule_next(&mut self, fired: &TimerRecord) -> Outcome {
        let Some(definition) = self.definition(fired.process_definition_key) else { return Ok(()) };
        let Some((_, element)) = definition.process.find(&fired.target_element_id) else {
            return Ok(());
        };
        let Some(event) = timer_event(element) else { return Ok(()) };
        let scope_key = fired.element_instance_key;
        let site = Site { scope_key, tenant_id: Some(&fired.tenant_id) };
        let firing = match (fired.incident_key, fired.repetitions) {
            (NO_KEY, _) => self.next_firing(event, site, fired),
            (_, NOT_BEGUN) => self.first_firing(event, site),
            // Its last time failed.
            (_, 1) => self
                .first_firing(event, site)
                .map(|firing| firing.map(|firing| Firing { repetitions: 1, ..firing })),
            _ => self.next_firing(event, site, fired),
        };
        let firing = firing.map_err(|problem| {
            problem.retry_with(Step::RepeatTimer {
                key: scope_key,
                element_id: fired.target_element_id.clone(),
                due_date_ms: fired.due_date_ms,
                repetitions: fired.repetitions,
                counted_from_ms: fired.counted_from_ms,
            })
        })?;
        if let Some(firing) = firing {
            self.create_timer(TimerRecord {
                due_date_ms: firing.due_date_ms,
                repetitions: firing.repetitions,
                counted_from_ms: firing.counted_from_ms,
                incident_key: NO_KEY,
                ..fired.clone()
            });
        }
        Ok(())
    }

    /// The timer that comes after one that fired, when an incident held it up.
    pub(crate) fn repeat_timer(&mut self, key: Key, fired: TimerRecord) -> Outcome {
        let Ok(current) = self.current(key) else { return Ok(()) };
        if !current.takes_triggers(&self.state) {
            return Ok(());
        }
        self.schedule_next(&TimerRecord {
            element_instance_key: key,
            process_instance_key: current.instance.record.process_instance_key,
            process_definition_key: current.definition.key,
            root_process_instance_key: current.instance.record.root_process_instance_key,
            tenant_id: current.instance.record.tenant_id.clone(),
            ..fired
        })
    }

    /// Writes TIMER CREATED.
    pub(crate) fn create_timer(&mut self, record: TimerRecord) {
        self.new_event(Payload::Timer(TimerIntent::Created, record));
    }
}
