//! Key ranges that hold only tombstones. Scans discover them, and later scans seek past them.
//!
//! A queue is read from its front, where the deleted rows are until the next checkpoint. Without these ranges each read
//! would pass all of them.

use std::collections::BTreeMap;

use crate::limits::TOMBSTONE_RUN_MIN;
use crate::state::key::KeyBytes;

/// Disjoint ranges without a live row, as start to end. Both bounds are exclusive. Derived, never stored.
pub(super) struct EmptyRanges(BTreeMap<KeyBytes, KeyBytes>);

/// Consecutive tombstones that a scan has passed.
pub(super) struct Run {
    start: KeyBytes,
    end: KeyBytes,
    /// In tombstones; a seek counts as several.
    cost: usize,
}

impl EmptyRanges {
    pub(super) const fn new() -> Self {
        Self(BTreeMap::new())
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    /// Adds a tombstone to a run. Returns the key at which the scan should continue, if it can skip rows.
    pub(super) fn pass(&self, run: &mut Option<Run>, key: &KeyBytes) -> Option<&[u8]> {
        let known = self.0.range::<KeyBytes, _>(..=key).next_back().filter(|(_, end)| key < *end);
        let (start, end) = known.unwrap_or((key, key));
        let run =
            run.get_or_insert_with(|| Run { start: start.clone(), end: end.clone(), cost: 0 });
        run.end.clone_from(end);
        run.cost += if known.is_some() { TOMBSTONE_RUN_MIN / 2 } else { 1 };
        known.map(|(_, end)| end.as_slice())
    }

    /// Remembers a run that has ended, if skipping it pays. It covers every known range that it has touched.
    pub(super) fn add(&mut self, Run { start, end, cost }: Run) {
        if cost < TOMBSTONE_RUN_MIN {
            return;
        }
        self.0.extract_if(&start..&end, |_, _| true).for_each(drop);
        self.0.insert(start, end);
    }

    /// Splits the range around a key that may be live now.
    pub(super) fn split(&mut self, key: KeyBytes) {
        let before = self.0.range_mut::<KeyBytes, _>(..&key).next_back();
        if let Some((_, end)) = before.filter(|it| key < *it.1) {
            let end = std::mem::replace(end, key.clone());
            self.0.insert(key, end);
        }
    }
}
