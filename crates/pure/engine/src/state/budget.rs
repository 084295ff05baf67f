//! The budget of one command (ADR 43).
//!
//! Every table read, every record and every expression is charged where it happens, so no loop can avoid it. At a *slice
//! limit* the remaining steps continue in a later command. At a *hard limit* the command unwinds and is rolled back.

use std::cell::Cell;
use std::fmt;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use skep_protocol::codec::ENTRY_RECORDS_MAX;

use crate::limits::{
    OUTCOME_BYTES_MAX, REQUEST_ROWS_MAX, SLICE_BYTES_MAX, SLICE_RECORDS_MAX, SLICE_ROWS_MAX,
    SLICE_WORK_MAX,
};

/// A hard limit that a command has reached.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Exceeded {
    /// Its records do not fit a log entry.
    Entry { records: usize, bytes: usize },
    /// See [`REQUEST_ROWS_MAX`].
    Rows,
}

impl Exceeded {
    /// Unwinds to [`crate::Engine::process`], without the panic hook.
    #[cold]
    fn abort(self) -> ! {
        resume_unwind(Box::new(self))
    }
}

impl fmt::Display for Exceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Entry { records, bytes } => write!(
                f,
                "Expected the command to produce at most {ENTRY_RECORDS_MAX} records of {OUTCOME_BYTES_MAX} \
                 bytes, but it produces at least {records} of {bytes}. Use fewer or smaller variables: store large \
                 documents elsewhere and pass a reference."
            ),
            Self::Rows => write!(
                f,
                "Expected the command to read at most {REQUEST_ROWS_MAX} rows of the state, but it needs more. Split \
                 it into smaller requests, or name element instances by key."
            ),
        }
    }
}

/// Counts the rows that the tables of one state read. They are on one thread; atomics only make them `Send`.
#[derive(Clone, Default)]
pub(crate) struct RowMeter(Arc<RowCounts>);

#[derive(Default)]
struct RowCounts {
    read: AtomicU64,
    /// The count that aborts the command; 0 for none.
    limit: AtomicU64,
}

impl RowMeter {
    /// Charges one row or tombstone.
    #[inline]
    pub(crate) fn charge(&self) {
        let read = self.total() + 1;
        self.0.read.store(read, Relaxed);
        if read == self.0.limit.load(Relaxed) {
            Exceeded::Rows.abort();
        }
    }

    #[inline]
    pub(crate) fn total(&self) -> u64 {
        self.0.read.load(Relaxed)
    }

    /// Allows so many more rows, or any number. Returns the previous allowance.
    pub(crate) fn allow(&self, rows: Option<u64>) -> Option<u64> {
        let (next, limit) = (self.total() + 1, self.0.limit.load(Relaxed));
        self.0.limit.store(rows.map_or(0, |rows| next + rows), Relaxed);
        limit.checked_sub(next)
    }
}

/// The resource usage of one command.
pub(crate) struct Budget {
    /// Estimated bytes of its records.
    pub(crate) bytes: usize,
    /// Steps of its expressions.
    pub(crate) work: Cell<u64>,
    /// Off while a failed command's rejection is written.
    pub(crate) has_hard_limits: bool,
    /// The last attempt of a command that did not fit an entry: it omits optional copies of variables.
    pub(crate) omits_copies: bool,
    records: usize,
    rows_before: u64,
}

impl Budget {
    pub(crate) fn new(rows: &RowMeter) -> Self {
        Self {
            bytes: 0,
            work: Cell::new(0),
            has_hard_limits: false,
            omits_copies: false,
            records: 0,
            rows_before: rows.total(),
        }
    }

    pub(crate) fn charge_record(&mut self, bytes: usize) {
        (self.records, self.bytes) = (self.records + 1, self.bytes + bytes);
        if self.has_hard_limits
            && (self.records > ENTRY_RECORDS_MAX || self.bytes > OUTCOME_BYTES_MAX)
        {
            Exceeded::Entry { records: self.records, bytes: self.bytes }.abort();
        }
    }

    /// Fails the command before it builds a value that no record could hold.
    pub(crate) fn check_value(&self, bytes: usize) {
        if bytes > OUTCOME_BYTES_MAX {
            Exceeded::Entry { records: self.records + 1, bytes }.abort();
        }
    }

    /// Variables for a record that only repeats them.
    pub(crate) fn optional_copy(&self, variables: &Bytes) -> Bytes {
        if self.omits_copies { Bytes::new() } else { variables.clone() }
    }

    pub(crate) fn is_slice_spent(&self, rows: &RowMeter) -> bool {
        self.records >= SLICE_RECORDS_MAX
            || self.bytes >= SLICE_BYTES_MAX
            || self.work.get() >= SLICE_WORK_MAX
            || rows.total() - self.rows_before >= SLICE_ROWS_MAX
    }
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;

    use super::*;

    #[test]
    fn a_suspended_allowance_resumes_where_it_was() {
        let meter = RowMeter::default();
        assert_eq!(meter.allow(Some(2)), None);
        meter.charge();
        let rest = meter.allow(None);
        (0..10).for_each(|_| meter.charge());
        meter.allow(rest);
        meter.charge();
        assert!(catch_unwind(|| meter.charge()).unwrap_err().is::<Exceeded>());
    }
}
