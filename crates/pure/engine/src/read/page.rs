//! Pagination: search results, and the top-k selection of their rows during a scan.

use std::fmt::Debug;

use prost::Message;

use skep_search::{Cell, Row, Search, Value, compare};

use super::lookup::Lookup;
use crate::limits::{FOUND_BYTES_MAX, FOUND_ROWS_MAX};

/// A page of search results.
#[derive(Clone, PartialEq, Message)]
pub struct Page<T: Message + Default + Debug> {
    /// In the order that was asked for.
    #[prost(message, repeated, tag = "1")]
    pub rows: Vec<T>,
    /// The number of matching rows, as far as they were counted.
    #[prost(uint64, tag = "2")]
    pub total: u64,
    /// There may be more behind the last row.
    #[prost(bool, tag = "3")]
    pub more: bool,
}

/// A page builder. Every matching row is offered to it.
pub(super) struct Draft<T> {
    pub(super) search: Search,
    /// The rows come in the order of the page: a full page is complete.
    in_order: bool,
    counting: bool,
    total: u64,
    /// The best rows so far. Up to twice as many as are wanted: they are sorted when there are so many.
    best: Vec<T>,
    limit: usize,
    more: bool,
    /// Rows that were handed out to be completed, and their bytes.
    completed: usize,
    bytes: usize,
}

impl<T: Row + Message + Default + Debug> Draft<T> {
    pub(super) fn new(search: Search, in_order: bool) -> Self {
        let limit = (search.limit as usize).min(FOUND_ROWS_MAX);
        let counting = search.count_max > 0;
        Self {
            search,
            in_order,
            counting,
            total: 0,
            best: Vec::new(),
            limit,
            more: false,
            completed: 0,
            bytes: 0,
        }
    }

    /// Sets a total that is already known, and stops counting.
    pub(super) fn count_is(&mut self, total: u64) {
        self.total = total;
        self.counting = false;
    }

    /// The cursor key that the scan may seek past. Only if rows arrive in key order and are not being counted.
    pub(super) fn begins_behind(&self) -> Option<u64> {
        match self.search.after.first().map(Value::cell) {
            Some(Cell::Number(key)) if self.in_order && !self.counting => Some(key.cast_unsigned()),
            _ => None,
        }
    }

    /// A row that fulfils the conditions; `keep` makes it one of the page.
    pub(super) fn offer(&mut self, row: &impl Row, keep: impl FnOnce() -> T) {
        if self.counting {
            self.total += 1;
            self.counting = self.total < self.search.count_max;
        }
        let is_full = self.in_order && self.best.len() > self.limit;
        if self.limit == 0 || is_full || !self.search.is_behind(row) {
            return;
        }
        self.best.push(keep());
        if !self.in_order && self.best.len() > self.limit * 2 {
            self.keep_the_best();
        }
    }

    /// One row more than wanted shows that there are more.
    fn keep_the_best(&mut self) {
        if !self.in_order {
            self.best.sort_by(|one, other| compare(&self.search.order, one, other));
        }
        self.best.truncate(self.limit + 1);
    }

    /// Whether no other row can change the page.
    pub(super) fn has_all(&self) -> bool {
        !self.counting && (self.limit == 0 || (self.in_order && self.best.len() > self.limit))
    }

    /// All rows were offered.
    pub(super) fn finish(&mut self) {
        self.keep_the_best();
        self.more = self.best.len() > self.limit;
        self.best.truncate(self.limit);
    }

    /// After [`Draft::finish`]: the next row to complete. `None`: all that the page has room for are complete.
    pub(super) fn next(&mut self) -> Option<&mut T> {
        let last = self.completed.checked_sub(1);
        if let Some((last, row)) = last.and_then(|last| Some((last, self.best.get(last)?))) {
            self.bytes += row.encoded_len();
            // The first one always fits.
            if last > 0 && self.bytes > FOUND_BYTES_MAX {
                self.more = true;
                self.best.truncate(last);
            }
        }
        self.completed += 1;
        self.best.get_mut(self.completed - 1)
    }

    /// After [`Draft::finish`]: completes rows for a slice; gives the page when all are.
    pub(super) fn complete(
        &mut self,
        lookup: &mut Lookup<'_>,
        complete: impl Fn(&mut T, &mut Lookup<'_>),
    ) -> Option<Page<T>> {
        while !lookup.is_over() {
            let Some(row) = self.next() else { return Some(self.page()) };
            complete(row, lookup);
            lookup.spend(1);
        }
        None
    }

    /// The page, when all rows are complete.
    pub(super) fn page(&mut self) -> Page<T> {
        Page { rows: std::mem::take(&mut self.best), total: self.total, more: self.more }
    }
}
