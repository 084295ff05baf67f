//! The last RETENTION UPDATED event.

use skep_protocol::RetentionRecord;

use super::State;

/// Key of the only row of `last_retention`.
const ROW: u8 = 0;

impl State {
    /// The retention of the history; it has no rules before the first update.
    pub(crate) fn retention(&self) -> RetentionRecord {
        self.last_retention.get(&ROW).unwrap_or_default()
    }

    pub(crate) fn set_retention(&mut self, record: RetentionRecord) {
        self.last_retention.insert(ROW, record);
    }
}
