//! READER ACKNOWLEDGE: a reader of the log that runs on leaders needs nothing before this place any more.
//! As state of the partition its place is known to the next leader, and in backups.

use skep_protocol::{Command, NO_KEY, Payload, ReaderIntent, ReaderRecord, RejectionType};

use crate::context::Context;

pub(super) fn acknowledge(context: &mut Context<'_>, command: &Command, value: &ReaderRecord) {
    let known = context.state.readers.get(&value.name).map_or(0, |reader| reader.next_entry);
    if value.next_entry <= known {
        let reason = format!(
            "Expected reader '{}' to advance from entry {known}, but it acknowledged entry {}",
            value.name, value.next_entry
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    let payload = Payload::Reader(ReaderIntent::Acknowledged, value.clone());
    context.event(NO_KEY, payload.clone());
    context.respond_accepted(NO_KEY, payload);
}
