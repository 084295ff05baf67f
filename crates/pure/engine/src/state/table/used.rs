//! Which tables of a state need attention. A command uses few of them, and the work after it skips the others.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Sets of table numbers that the tables of one state share. They are on one thread; atomics only make them `Send`.
#[derive(Clone, Default)]
pub(crate) struct UsedTables(Arc<Sets>);

#[derive(Default)]
struct Sets {
    uncommitted: Set,
    failed: Set,
}

type Set = [AtomicU64; 4];

impl UsedTables {
    /// A table has something to commit: a write, or a cached row.
    #[inline]
    pub(super) fn add(&self, table: u8) {
        insert(&self.0.uncommitted, table);
    }

    /// A read of a table has failed.
    pub(super) fn add_failed(&self, table: u8) {
        insert(&self.0.failed, table);
    }

    /// The tables that were added since the last call, ascending.
    #[inline]
    pub(crate) fn take(&self) -> impl Iterator<Item = u8> + use<> {
        let numbers = numbers(&self.0.uncommitted);
        self.0.uncommitted.iter().for_each(|word| word.store(0, Relaxed));
        numbers
    }

    /// The tables that have ever failed, ascending.
    #[inline]
    pub(crate) fn failed(&self) -> impl Iterator<Item = u8> + use<> {
        numbers(&self.0.failed)
    }
}

#[inline]
#[allow(clippy::indexing_slicing, reason = "four words have a bit for every `u8`")]
fn insert(set: &Set, table: u8) {
    let (word, bit) = (&set[usize::from(table / 64)], 1_u64 << (table % 64));
    word.store(word.load(Relaxed) | bit, Relaxed);
}

#[inline]
fn numbers(set: &Set) -> impl Iterator<Item = u8> + use<> {
    let mut words = set.each_ref().map(|word| word.load(Relaxed));
    std::iter::from_fn(move || {
        let (at, word) = words.iter_mut().enumerate().find(|(_, word)| **word != 0)?;
        let number = at as u8 * 64 + word.trailing_zeros() as u8;
        *word &= *word - 1;
        Some(number)
    })
}
