//! Reads a range of a table: the frozen layer and the backing in pages, merged with the recent changes.

use std::ops::{Bound, ControlFlow};

use super::layer::Slot;
use super::rows::StoredValue;
use super::{Layer, TypedTable, own_key};
use crate::state::TableKey;
use crate::state::backing::BackingError;

/// Sees a row, or a tombstone as `None`.
type SlotVisitor<'a, K, V> = dyn FnMut(&K, Option<&V>) -> ControlFlow<()> + 'a;

impl<K: TableKey, V: StoredValue, L: Layer<K, V>> TypedTable<K, V, L> {
    /// Visits the entries in `from..to` (to the end without `to`), ascending.
    pub(crate) fn scan(
        &self,
        from: &K,
        to: Option<&K>,
        visit: &mut dyn FnMut(&K, &V) -> ControlFlow<()>,
    ) {
        if self.is_above_older_layers(from) {
            if !self.recent.has_slots() {
                return;
            }
            let upper = to.map_or(Bound::Unbounded, Bound::Excluded);
            for (key, slot) in self.recent.slots(Bound::Included(from), upper) {
                self.meter.charge();
                if let Some(value) = &slot.value
                    && visit(key, value).is_break()
                {
                    break;
                }
            }
            return;
        }
        let (mut run, mut seek) = (None, Some(from.clone()));
        while let Some(from) = seek.take() {
            self.scan_layers(from, to, &mut |key, value| {
                self.meter.charge();
                let Some(value) = value else {
                    seek = self.empty_ranges.borrow().pass(&mut run, &key.encoded()).map(own_key);
                    return if seek.is_some() {
                        ControlFlow::Break(())
                    } else {
                        ControlFlow::Continue(())
                    };
                };
                if let Some(run) = run.take() {
                    self.empty_ranges.borrow_mut().add(run);
                }
                visit(key, value)
            });
        }
        if let Some(run) = run {
            self.empty_ranges.borrow_mut().add(run);
        }
    }

    /// Visits the rows and tombstones of all layers in `from..to`.
    fn scan_layers(&self, from: K, to: Option<&K>, visit: &mut SlotVisitor<'_, K, V>) {
        let upper = to.map_or(Bound::Unbounded, Bound::Excluded);
        let mut lower = Bound::Included(from);
        let mut rows_max = Self::PAGE_ROWS_MIN;
        while !is_empty_range(lower.as_ref(), upper) {
            let page = self.rows_below(lower.as_ref(), to, rows_max);
            let page_upper = page.next.as_ref().map_or(upper, Bound::Included);
            let above = self.recent.slots(lower.as_ref(), page_upper);
            if merge(above, &page.rows, visit).is_break() {
                return;
            }
            match page.next {
                Some(last) => lower = Bound::Excluded(last),
                None => return,
            }
            rows_max = (rows_max * 4).min(Self::PAGE_ROWS_MAX);
        }
    }

    /// Rows that a scan reads from below at first, and at most, before it looks at them: most scans
    /// stop early or find little.
    const PAGE_ROWS_MIN: usize = 16;
    const PAGE_ROWS_MAX: usize = 4096;
    /// Bytes of values after which a page ends: large variables are read a few at a time.
    const PAGE_BYTES_MAX: usize = 1024 * 1024;

    /// Slots of the frozen layer and the backing, merged, at most so many of each. Empty at no cost for ranges above
    /// everything that was ever checkpointed.
    pub(super) fn rows_below(
        &self,
        lower: Bound<&K>,
        to: Option<&K>,
        rows_max: usize,
    ) -> Page<K, V> {
        let upper = to.map_or(Bound::Unbounded, Bound::Excluded);
        let mut page = self.rows_of_backing(lower, to, rows_max);
        let Some(frozen) = &self.frozen else { return page };
        let last_stored = page.next.clone();
        let upper = last_stored.as_ref().map_or(upper, Bound::Included);
        let mut frozen = frozen.slots(lower, upper).peekable();
        if frozen.peek().is_none() {
            return page;
        }
        // A linear merge. A map would be a second B-tree to compile for every table.
        let mut merged = Vec::with_capacity(page.rows.len());
        let mut stored = page.rows.into_iter().peekable();
        for (key, slot) in frozen.by_ref().take(rows_max) {
            while let Some(row) = stored.next_if(|(other, _)| other <= key) {
                if row.0 != *key {
                    merged.push(row);
                }
            }
            merged.push((key.clone(), slot.value.clone()));
        }
        if frozen.peek().is_some() {
            // Later keys belong to the next page, whichever layer they are in.
            page.next = merged.last().map(|(key, _)| key.clone());
        } else {
            merged.extend(stored);
        }
        page.rows = merged;
        page
    }

    fn rows_of_backing(&self, lower: Bound<&K>, to: Option<&K>, rows_max: usize) -> Page<K, V> {
        let mut page = Page { rows: Vec::new(), next: None };
        let Some(last) = &self.backing_last else { return page };
        let from = match lower {
            Bound::Included(key) => key.bytes(),
            Bound::Excluded(key) => {
                let mut bytes = key.bytes();
                bytes.push(0);
                bytes
            }
            Bound::Unbounded => Vec::new(),
        };
        if from > last.bytes {
            return page;
        }
        let to_bytes = to.map(TableKey::bytes);
        let (mut seen, mut bytes) = (0, 0);
        let result = self.backing.scan(self.id, &from, to_bytes.as_deref(), &mut |key, value| {
            let mut rest = key;
            let Some(key) = K::decode(&mut rest).filter(|_| (self.row_type.is_key)(key)) else {
                self.fail(BackingError(format!(
                    "table {} contains a key that cannot be decoded",
                    self.id
                )));
                return ControlFlow::Break(());
            };
            seen += 1;
            bytes += value.len();
            let stop = seen >= rows_max || bytes >= Self::PAGE_BYTES_MAX;
            if stop {
                page.next = Some(key.clone());
            }
            if let Some(value) = self.decode(value) {
                page.rows.push((key, Some(value)));
            }
            if stop { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        if let Err(error) = result {
            self.fail(error);
        }
        page
    }
}

/// Rows from below, up to and including `next` when there may be more.
pub(super) struct Page<K, V> {
    pub(super) rows: Vec<(K, Option<V>)>,
    next: Option<K>,
}

fn is_empty_range<K: Ord>(lower: Bound<&K>, upper: Bound<&K>) -> bool {
    match (lower, upper) {
        (Bound::Included(lower), Bound::Excluded(upper)) => lower >= upper,
        (Bound::Excluded(lower), Bound::Excluded(upper)) => lower >= upper,
        _ => false,
    }
}

/// Visits two sorted sequences as one; `above` wins, and its empty slots hide rows below.
fn merge<'a, K: Ord + 'a, V: 'a>(
    above: impl Iterator<Item = (&'a K, &'a Slot<V>)>,
    below: &[(K, Option<V>)],
    visit: &mut SlotVisitor<'_, K, V>,
) -> ControlFlow<()> {
    let mut above = above.peekable();
    let mut below = below.iter().peekable();
    loop {
        let take_above = match (above.peek(), below.peek()) {
            (None, None) => return ControlFlow::Continue(()),
            (Some(_), None) => true,
            (None, Some(_)) => false,
            (Some((key, _)), Some((other, _))) => {
                if *key == other {
                    below.next();
                    true
                } else {
                    *key < other
                }
            }
        };
        if take_above {
            if let Some((key, slot)) = above.next() {
                visit(key, slot.value.as_ref())?;
            }
        } else if let Some((key, value)) = below.next() {
            visit(key, value.as_ref())?;
        }
    }
}
