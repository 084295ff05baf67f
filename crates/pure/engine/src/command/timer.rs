//! TIMER TRIGGER: a timer is due.

use bytes::Bytes;
use skep_protocol::{Command, NO_KEY, Payload, RejectionType, TimerIntent, TimerRecord};

use crate::behavior::creation::NewInstance;
use crate::context::Context;

pub(super) fn trigger(context: &mut Context<'_>, command: &Command, value: &TimerRecord) {
    let id = (value.element_instance_key, command.key);
    let Some(mut timer) = context.state.timers.get(&id) else {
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
    context.event(command.key, Payload::Timer(TimerIntent::Triggered, timer.clone()));
    // All times of a cycle during a suspension fire once, as one repetition.
    let is_held = context.holds_firing_of(&timer);
    if is_held && timer.repetitions > 0 {
        timer.repetitions = timer.repetitions.saturating_add(1);
    }
    // Before what it triggers can change anything.
    if let Err(problem) = context.schedule_next(&timer) {
        match timer.element_instance_key {
            NO_KEY => context.stop_start_timer(&timer, problem),
            key => context.stop_at(key, problem),
        }
    }
    if timer.element_instance_key == NO_KEY {
        start_instance(context, &timer);
    } else if !is_held {
        context.trigger(timer.element_instance_key, &timer.target_element_id, Bytes::new());
    }
}

fn start_instance(context: &mut Context<'_>, timer: &TimerRecord) {
    // Earlier releases deleted tenants with start timers. The cycle goes on, in case the tenant is created again.
    if context.state.is_tenant_deleted(&timer.tenant_id) {
        return;
    }
    let Some(definition) = context.definition(timer.process_definition_key) else { return };
    let Some((start, _)) = definition.process.find(&timer.target_element_id) else { return };
    let key = context.next_key();
    let new = NewInstance { start: Some((start, Bytes::new())), ..NewInstance::default() };
    context.create_instance(key, &definition, new);
}
