//! TIMER commands: TRIGGER when a timer is due, and UPDATE and FIRE from clients.
//!
//! A client changes only one firing. A cycle keeps its schedule, and continues after the original due date (ADR 63).

use bytes::Bytes;
use skep_protocol::{
    Command, Key, NO_KEY, Payload, Rejection, RejectionType, TimerIntent, TimerRecord,
};

use crate::behavior::creation::NewInstance;
use crate::context::Context;

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: TimerIntent,
    value: &TimerRecord,
) {
    let result = match intent {
        TimerIntent::Trigger => return trigger(context, command, value),
        TimerIntent::Update => update(context, command.key, value),
        TimerIntent::Fire => fire_now(context, command.key, value),
        _ => return super::unknown(context, command, &command.payload),
    };
    match result {
        Ok(event) => context.respond_accepted(command.key, event),
        Err(rejection) => context.reject(command, rejection.kind, rejection.reason),
    }
}

fn expected(intent: TimerIntent, key: Key) -> String {
    format!("Expected to {} timer with key '{key}'", intent.name().to_lowercase())
}

/// The reason of a client's command whose key is unknown.
pub(crate) fn not_found(intent: TimerIntent, key: Key) -> String {
    format!(
        "{}, but no such timer is pending. It may have fired or been canceled; each repetition of a cycle has a new key.",
        expected(intent, key)
    )
}

fn conflict(intent: TimerIntent, key: Key, cause: &str) -> Rejection {
    Rejection::new(RejectionType::InvalidState, format!("{}, but {cause}", expected(intent, key)))
}

/// The timer that a client's command names.
fn pending(
    context: &Context<'_>,
    intent: TimerIntent,
    key: Key,
    value: &TimerRecord,
) -> Result<TimerRecord, Rejection> {
    let Some(timer) = context.state.timers.get(&(value.element_instance_key, key)) else {
        return Err(Rejection::new(RejectionType::NotFound, not_found(intent, key)));
    };
    if timer.incident_key != NO_KEY {
        let cause = format!(
            "its start event has no next due date. Resolve incident '{}' first.",
            timer.incident_key
        );
        return Err(conflict(intent, key, &cause));
    }
    Ok(timer)
}

fn update(context: &mut Context<'_>, key: Key, value: &TimerRecord) -> Result<Payload, Rejection> {
    let timer = pending(context, TimerIntent::Update, key, value)?;
    let timer = reschedule(context, key, timer, value.due_date_ms);
    Ok(Payload::Timer(TimerIntent::Updated, timer))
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
    key: Key,
    value: &TimerRecord,
) -> Result<Payload, Rejection> {
    let mut timer = pending(context, TimerIntent::Fire, key, value)?;
    if let Some(cause) = obstacle(context, &timer) {
        return Err(conflict(TimerIntent::Fire, key, &cause));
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
    let is_awaited = current.is_ok_and(|it| context.takes_trigger(&it, &timer.target_element_id));
    (!is_awaited).then(|| "its element is ending, and no longer waits for it.".to_owned())
}

fn trigger(context: &mut Context<'_>, command: &Command, value: &TimerRecord) {
    let id = (value.element_instance_key, command.key);
    let Some(timer) = context.state.timers.get(&id) else {
        let reason = format!(
            "Expected to trigger timer with key '{}', but no such timer was found",
            command.key
        );
        return context.reject(command, RejectionType::NotFound, reason);
    };
    if timer.due_date_ms > context.now_ms {
        let reason = format!("Expected timer with key '{}' to be due, but it is not", command.key);
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    if timer.incident_key != NO_KEY {
        return context.retry_start_timer(command.key, &timer);
    }
    fire(context, command.key, timer);
}

/// Fires a timer that is due. Returns the process instance that it starts, if any.
fn fire(context: &mut Context<'_>, key: Key, mut timer: TimerRecord) -> Option<Key> {
    context.event(key, Payload::Timer(TimerIntent::Triggered, timer.clone()));
    if let Some(original_ms) = timer.original_due_date_ms.take() {
        timer.due_date_ms = original_ms;
    }
    // All times of a cycle during a suspension fire once, as one repetition.
    let is_held = context.holds_firing_of(&timer);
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
        return start_instance(context, &timer);
    }
    if !is_held {
        context.trigger(timer.element_instance_key, &timer.target_element_id, Bytes::new());
    }
    None
}

fn start_instance(context: &mut Context<'_>, timer: &TimerRecord) -> Option<Key> {
    // Earlier releases deleted tenants with start timers. The cycle goes on, in case the tenant is created again.
    if context.state.is_tenant_deleted(&timer.tenant_id) {
        return None;
    }
    let definition = context.definition(timer.process_definition_key)?;
    let (start, _) = definition.process.find(&timer.target_element_id)?;
    let key = context.next_key();
    let new = NewInstance { start: Some((start, Bytes::new())), ..NewInstance::default() };
    context.create_instance(key, &definition, new);
    Some(key)
}
