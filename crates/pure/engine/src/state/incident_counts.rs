//! Incident counts by error type.
//!
//! Derived from the table, so they work with data of any release. After a start the rows are scanned in slices, in key
//! order. A change below the scan's cursor updates the counts immediately; any other is counted when the scan reaches
//! it.

use std::ops::ControlFlow;

use skep_protocol::{ErrorType, IncidentRecord, Key};

use super::Table;

/// Error types that there are; their numbers are dense.
const TYPES: usize = ErrorType::ResourceNotFound as usize + 1;

/// The counts, and how far the counting is.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct IncidentCounts {
    by_type: [u64; TYPES],
    /// Every incident below this key is counted.
    counted_below: Key,
    complete: bool,
}

impl IncidentCounts {
    /// The counts of an empty table.
    pub(super) fn empty() -> Self {
        Self { complete: true, ..Self::default() }
    }

    /// An incident was raised.
    pub(crate) fn created(&mut self, key: Key, error_type: i32) {
        if self.covers(key) {
            self.change(error_type, |count| count + 1);
        }
    }

    /// An incident has ended.
    pub(crate) fn resolved(&mut self, key: Key, error_type: i32) {
        if self.covers(key) {
            self.change(error_type, |count| {
                assert!(count > 0, "an incident of type {error_type} ends, but none is counted");
                count - 1
            });
        }
    }

    fn covers(&self, key: Key) -> bool {
        self.complete || key < self.counted_below
    }

    fn change(&mut self, error_type: i32, change: impl FnOnce(u64) -> u64) {
        let index = usize::try_from(error_type).unwrap_or_default();
        if let Some(count) = self.by_type.get_mut(index) {
            *count = change(*count);
        }
    }

    /// Whether all incidents are counted.
    pub(crate) fn is_complete(&self) -> bool {
        self.complete
    }

    /// Counts so many rows more.
    pub(super) fn count(&mut self, incidents: &Table<Key, IncidentRecord>, rows_max: usize) {
        let mut left = rows_max;
        let mut next = None;
        let first = self.counted_below;
        incidents.scan(&first, None, &mut |key, incident| {
            if left == 0 {
                next = Some(*key);
                return ControlFlow::Break(());
            }
            left -= 1;
            self.change(incident.error_type, |count| count + 1);
            ControlFlow::Continue(())
        });
        match next {
            Some(next) => self.counted_below = next,
            None => self.complete = true,
        }
    }

    /// The counts of all error types.
    pub(crate) fn by_type(&self) -> Vec<(ErrorType, u64)> {
        let types = (0..).map_while(|number| ErrorType::try_from(number).ok());
        let mut counts = Vec::with_capacity(TYPES);
        counts.extend(types.zip(self.by_type));
        counts
    }

    /// How many there are together.
    pub(crate) fn total(&self) -> u64 {
        self.by_type.iter().sum()
    }
}
