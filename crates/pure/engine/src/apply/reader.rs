//! READER.

use skep_protocol::{ReaderIntent, ReaderRecord};

use crate::state::State;

pub(crate) fn apply(state: &mut State, intent: ReaderIntent, value: &ReaderRecord) {
    match intent {
        ReaderIntent::Acknowledged => state.readers.insert(value.name.clone(), value.clone()),
        ReaderIntent::Acknowledge => {}
    }
}
