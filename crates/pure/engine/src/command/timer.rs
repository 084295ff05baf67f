//! TIMER commands: TRIGGER when a timer is due, and UPDATE and FIRE from clients.
//!
//! A client changes only one firing. A cycle keeps its schedule, and continues after the original due date (ADR 63).

use bytes::Bytes;
use skep_protocol::{Command, Key, NO_KEY, Payload, Rejection, TimerIntent, TimerRecord};

use super::rejection::{Verdict, invalid_state, missing_target, not_found, unknown_command};
use crate::context::Context;
use crate::state::State;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: TimerIntent,
    value: &TimerRecord,
) -> Verdict {
    let key = command.key;
    let event = match intent {
        TimerIntent::Trigger => return trigger(context, command, value),
        TimerIntent::Update => {
            let timer = pending(&context.state, command, value)?;
            Payload::Timer(TimerIntent::Updated, reschedule(context, key, timer, value.due_date_ms))
        }
        TimerIntent::Fire => fire_now(context, command, value)?,
        _ => return Err(unknown_command(command)),
    };
    context.respond_accepted(key, event);
    Ok(())
}

fn conflict(command: &Command, cause: &str) -> Rejection {
    let (verb, key) = (command.payload.intent_name().to_lowercase(), command.key);
    invalid_state(format!("Expected to {verb} timer with key '{key}', but {cause}"))
}

/// The timer that a client's command names.
fn pending(
    state: &State,
    command: &Command,
    value: &TimerRecord,
) -> Result<TimerRecord, Rejection> {
    let timer = state.timers.get(&(value.element_instance_key, command.key));
    let timer = timer.ok_or_else(|| missing_target(command))?;
    if timer.incident_key != NO_KEY {
        let cause = format!(
            "its start event has no next due date. Resolve incident '{}' first.",
            timer.incident_key
        );
        return Err(conflict(command, &cause));
    }
    Ok(timer)
}

/// Writes TIMER UPDATED.
fn reschedule(
    context: &mut Context<'_>,
    key: Key,
    timer: TimerRecord,
    due_date_ms: i64,
) -> TimerRecord {
    let original_ms = timer.original_due_date_ms.unwrap_or(timer.due_date_ms);
    let original_due_date_ms = (original_ms != due_date_ms).then_some(original_ms);
    let timer = TimerRecord { due_date_ms, original_due_date_ms, ..timer };
    context.event(key, Payload::Timer(TimerIntent::Updated, timer.clone()));
    timer
}

/// The response of a start event's timer has the key of the new instance.
fn fire_now(
    context: &mut Context<'_>,
    command: &Command,
    value: &TimerRecord,
) -> Result<Payload, Rejection> {
    let (key, mut timer) = (command.key, pending(&context.state, command, value)?);
    if let Some(cause) = obstacle(context, &timer) {
        return Err(conflict(command, &cause));
    }
    // Readers of the log never see a timer fire before its due date.
    let now_ms = context.now_ms;
    if timer.due_date_ms > now_ms {
        timer = reschedule(context, key, timer, now_ms);
    }
    if let Some(started) = fire(context, key, timer.clone()) {
        timer.process_instance_key = started;
    }
    Ok(Payload::Timer(TimerIntent::Triggered, timer))
}

/// Why firing would have no effect now.
fn obstacle(context: &mut Context<'_>, timer: &TimerRecord) -> Option<String> {
    if timer.element_instance_key == NO_KEY {
        let is_deleted = context.state.is_tenant_deleted(&timer.tenant_id);
        return is_deleted.then(|| format!("its tenant '{}' is deleted.", timer.tenant_id));
    }
    let instance = timer.process_instance_key;
    if context.state.is_suspended(instance) {
        return Some(format!("process instance '{instance}' is suspended. Resume it first."));
    }
    let current = context.current(timer.element_instance_key);
    let is_awaited =
        current.is_ok_and(|it| it.takes_trigger(&context.state, &timer.target_element_id));
    (!is_awaited).then(|| "its element is ending, and no longer waits for it.".to_owned())
}

fn trigger(context: &mut Context<'_>, command: &Command, value: &TimerRecord) -> Verdict {
    let id = (value.element_instance_key, command.key);
    let Some(timer) = context.state.timers.get(&id) else {
        return Err(not_found(format!(
            "Expected to trigger timer with key '{}', but no such timer was found",
            command.key
        )));
    };
    if timer.due_date_ms > context.now_ms {
        return Err(invalid_state(format!(
            "Expected timer with key '{}' to be due, but it is not",
            command.key
        )));
    }
    if timer.incident_key != NO_KEY {
        context.retry_start_timer(command.key, &timer);
        return Ok(());
    }
    fire(context, command.key, timer);
    Ok(())
}

/// Fires a timer that is due. Returns the process instance that it starts, if any.
fn fire(context: &mut Context<'_>, key: Key, mut timer: TimerRecord) -> Option<Key> {
    context.event(key, Payload::Timer(TimerIntent::Triggered, timer.clone()));
    if let Some(original_ms) = timer.original_due_date_ms.take() {
        timer.due_date_ms = original_ms;
    }
    // All times of a cycle during a suspension fire once, as one repetition.
    let is_held = context.state.holds_firing_of(&timer);
    if is_held && timer.repetitions > 0 {
        timer.repetitions = timer.repetitions.saturating_add(1);
    }
    // Before what it triggers can change anything.
    if let Err(problem) = context.schedule_next(&timer) {
        match timer.element_instance_key {
            NO_KEY => context.stop_start_timer(&timer, problem),
            element => context.stop_at(element, problem),
        }
    }
    if timer.element_instance_key == NO_KEY {
        let (definition, event) = (timer.process_definition_key, &timer.target_element_id);
        return context.start_at(&timer.tenant_id, definition, event, Bytes::new());
    }
    if !is_held {
        context.trigger(timer.element_instance_key, &timer.target_element_id, Bytes::new());
    }
    None
}
