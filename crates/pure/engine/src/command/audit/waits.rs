//! Audit log details of commands on timers and buffered messages, which name their target only by its key.

use jiff::Timestamp;
use skep_protocol::{AuditRecord, Command, MessageIntent, Payload, TimerIntent};

use crate::state::{State, target};

/// Adds the name of a message, or the process, event and due dates of a timer.
pub(super) fn describe(entry: &mut AuditRecord, state: &State, command: &Command) {
    let resource_id = || target::read(state, command, |it| it.resource_id.to_owned());
    match &command.payload {
        Payload::Message(MessageIntent::Delete, _) => {
            entry.entity_description = resource_id().unwrap_or_default();
        }
        Payload::Timer(intent @ (TimerIntent::Update | TimerIntent::Fire), value) => {
            let Some(timer) = state.timers.get(&(value.element_instance_key, command.key)) else {
                return;
            };
            entry.bpmn_process_id = resource_id().unwrap_or_default();
            entry.process_definition_key = timer.process_definition_key;
            let (event, due) = (&timer.target_element_id, time(timer.due_date_ms));
            entry.entity_description = match intent {
                TimerIntent::Update => {
                    format!("{event}, from {due} to {}", time(value.due_date_ms))
                }
                _ => format!("{event}, due {due}"),
            };
        }
        _ => {}
    }
}

fn time(epoch_ms: i64) -> String {
    Timestamp::from_millisecond(epoch_ms).map_or_else(|_| epoch_ms.to_string(), |it| it.to_string())
}
