//! HISTORY_DELETION.

use skep_protocol::{HistoryDeletionIntent, HistoryDeletionRecord};

use crate::state::State;

pub(crate) fn apply(
    state: &mut State,
    intent: HistoryDeletionIntent,
    value: &HistoryDeletionRecord,
) {
    let id = (value.resource_key, value.partition_id);
    match intent {
        // A repeated request replaces the row.
        HistoryDeletionIntent::Awaiting => state.history_deletions.insert(id, value.clone()),
        HistoryDeletionIntent::Confirmed => state.history_deletions.remove(&id),
        HistoryDeletionIntent::Delete
        | HistoryDeletionIntent::Deleted
        | HistoryDeletionIntent::Confirm => {}
    }
}
