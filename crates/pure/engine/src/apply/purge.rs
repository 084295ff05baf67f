//! PURGE.

use skep_protocol::{Key, PurgeIntent, PurgeRecord};

use crate::state::{LastPurge, State};

pub(crate) fn apply(state: &mut State, key: Key, intent: PurgeIntent, value: &PurgeRecord) {
    match intent {
        PurgeIntent::Purged => {
            let last = state.purge_id();
            assert!(value.purge_id > last, "purge {} after {last}", value.purge_id);
            state.purge(LastPurge { record: value.clone(), key });
        }
        PurgeIntent::Purge
        | PurgeIntent::Ignored
        | PurgeIntent::Distribute
        | PurgeIntent::Status
        | PurgeIntent::StatusResponse => {}
    }
}
