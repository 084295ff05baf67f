//! HISTORY_DELETION.

use skep_protocol::{HistoryDeletionIntent as Intent, HistoryDeletionRecord};

use crate::state::State;

pub(crate) fn apply(state: &mut State, intent: Intent, value: &HistoryDeletionRecord) {
    let id = (value.resource_key, value.partition_id);
    match intent {
        // A repeated request replaces the row.
        Intent::Awaiting => state.history_deletions.insert(id, value.clone()),
        Intent::Confirmed => state.history_deletions.remove(&id),
        Intent::Delete | Intent::Deleted | Intent::Confirm => {}
    }
}
