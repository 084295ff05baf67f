//! READER ACKNOWLEDGE: a log reader that runs on leaders no longer needs the records before this position. The position
//! is partition state, so it survives a leader change and is included in backups.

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
