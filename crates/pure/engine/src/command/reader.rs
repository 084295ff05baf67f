//! READER ACKNOWLEDGE: a reader of the log that runs on leaders needs nothing before this place any more.
//! As state of the partition its place is known to the next leader, and in backups.

use skep_protocol::{NO_KEY, Payload, ReaderIntent, ReaderRecord};

use super::rejection::{Verdict, invalid_state};
use crate::context::Context;

pub(super) fn acknowledge(context: &mut Context<'_>, value: &ReaderRecord) -> Verdict {
    let known = context.state.readers.get(&value.name).map_or(0, |reader| reader.next_entry);
    if value.next_entry <= known {
        return Err(invalid_state(format!(
            "Expected reader '{}' to advance from entry {known}, but it acknowledged entry {}",
            value.name, value.next_entry
        )));
    }
    context.accept(NO_KEY, Payload::Reader(ReaderIntent::Acknowledged, value.clone()));
    Ok(())
}
