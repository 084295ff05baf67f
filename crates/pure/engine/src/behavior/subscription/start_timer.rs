//! Timer start events whose next due date cannot be computed, because their expression or the engine has failed.
//!
//! There is no instance for an incident. So the start event gets an incident of its own, and a timer that only retries
//! periodically. Resolving the incident retries at once.

use skep_protocol::{Key, NO_KEY, Payload, TimerIntent, TimerRecord};

use crate::context::Context;
use crate::limits::START_TIMER_RETRY_MS;
use crate::model::problem::Problem;

impl Context<'_> {
    /// Shows the problem of a start event and waits for the next try. `timer` is the one that fired last
    /// or that waited for a try.
    pub(crate) fn stop_start_timer(&mut self, timer: &TimerRecord, problem: Problem) {
        let incident_key = match timer.incident_key {
            NO_KEY => self.raise_for_start_event(timer, problem),
            key => key,
        };
        self.create_timer(TimerRecord {
            due_date_ms: self.now_ms.saturating_add(START_TIMER_RETRY_MS),
            counted_from_ms: timer.counted_from_ms.or(Some(timer.due_date_ms)),
            incident_key,
            original_due_date_ms: None,
            ..timer.clone()
        });
    }

    /// Tries again to find the next time of a start event.
    pub(crate) fn retry_start_timer(&mut self, key: Key, timer: &TimerRecord) {
        self.event(key, Payload::Timer(TimerIntent::Canceled, timer.clone()));
        match self.schedule_next(timer) {
            Ok(()) => self.resolve_incident(timer.incident_key),
            Err(problem) => self.stop_start_timer(timer, problem),
        }
    }

    /// Retries at once, because the incident was resolved.
    pub(crate) fn resume_start_timer(&mut self, definition_key: Key, incident_key: Key) {
        let timers = self.state.start_event_rows(&self.state.timers, definition_key);
        for (key, timer) in timers.into_iter().filter(|(_, it)| it.incident_key == incident_key) {
            self.event(key, Payload::Timer(TimerIntent::Canceled, timer.clone()));
            if let Err(problem) = self.schedule_next(&timer) {
                self.stop_start_timer(&TimerRecord { incident_key: NO_KEY, ..timer }, problem);
            }
        }
    }

    /// Cancels the timers of the start events of a definition.
    pub(crate) fn cancel_start_timers(&mut self, definition_key: Key) {
        for (key, timer) in self.state.start_event_rows(&self.state.timers, definition_key) {
            let incident_key = timer.incident_key;
            self.event(key, Payload::Timer(TimerIntent::Canceled, timer));
            self.resolve_incident(incident_key);
        }
    }
}
