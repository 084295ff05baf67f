//! Drops every term of a deleted variable: a checksum lets whoever has the file confirm a guess of the value.

use std::collections::BTreeMap;

use rusqlite::{OptionalExtension, Transaction};
use skep_protocol::Key;

use super::{Term, clean, level_of, page, range};
use crate::limits::{RUN_TERMS_MIN, TERMS_ERASED};

/// The words of a [`KeySet`]'s bitmap that are allocated together.
const CHUNK_WORDS: usize = 512;

/// A sparse bitmap. The keys of a partition are dense, but may jump after a restore.
#[derive(Debug, Default)]
pub(crate) struct KeySet(BTreeMap<Key, Box<[u64; CHUNK_WORDS]>>);

impl KeySet {
    /// The chunk, the word in it, and the bit.
    fn locate(key: Key) -> (Key, usize, u64) {
        let word = key / u64::from(u64::BITS);
        (
            word / CHUNK_WORDS as u64,
            (word % CHUNK_WORDS as u64) as usize,
            1 << (key % u64::from(u64::BITS)),
        )
    }

    pub(crate) fn insert(&mut self, key: Key) {
        let (chunk, word, bit) = Self::locate(key);
        self.0.entry(chunk).or_insert_with(|| Box::new([0; CHUNK_WORDS]))[word] |= bit;
    }

    fn contains(&self, key: Key) -> bool {
        let (chunk, word, bit) = Self::locate(key);
        self.0.get(&chunk).is_some_and(|it| it[word] & bit != 0)
    }
}

/// One pass over all pages.
pub(crate) struct Eraser {
    /// Variables whose terms stay without a lookup.
    live: KeySet,
    /// The last page that was checked; `None` before the first step.
    after: Option<i64>,
}

impl Eraser {
    pub(crate) fn new(live: KeySet) -> Self {
        Self { live, after: None }
    }

    /// Checks some pages. True if there are more.
    pub(crate) fn step(&mut self, transaction: &Transaction<'_>) -> rusqlite::Result<bool> {
        let Some(after) = self.after else {
            // A write merges short runs into one that may have a lower id. A compaction moves terms only to higher ids.
            let mut short =
                transaction.prepare_cached("SELECT id FROM term_run WHERE level < ?")?;
            let short = short.query_map([level_of(RUN_TERMS_MIN)], |row| row.get(0))?;
            for (first, last) in short.collect::<rusqlite::Result<Vec<_>>>()?.into_iter().map(range)
            {
                self.check(transaction, first - 1, last, usize::MAX)?;
            }
            transaction.execute(
                "DELETE FROM old_term WHERE variable NOT IN (SELECT key FROM old_variable)",
                [],
            )?;
            self.after = Some(-1);
            return Ok(true);
        };
        self.after = self.check(transaction, after, i64::MAX, TERMS_ERASED)?;
        Ok(self.after.is_some())
    }

    /// Checks the pages in a range of ids, until it has seen about so many terms. Returns the last one, if more may follow.
    fn check(
        &self,
        transaction: &Transaction<'_>,
        mut after: i64,
        last: i64,
        mut budget: usize,
    ) -> rusqlite::Result<Option<i64>> {
        let mut next = transaction.prepare_cached(
            "SELECT id, terms FROM term_page WHERE id > ? AND id <= ? ORDER BY id LIMIT 1",
        )?;
        while budget > 0 {
            let Some((id, terms)) = next.query_row([after, last], page::decode).optional()? else {
                return Ok(None);
            };
            (after, budget) = (id, budget.saturating_sub(terms.len().max(1)));
            let (mut kept, unknown): (Vec<Term>, _) =
                terms.iter().partition(|it| self.live.contains(it.1));
            // They may be of variables that were written later.
            kept.extend(clean::live(transaction, unknown)?);
            if kept.len() < terms.len() {
                kept.sort_unstable();
                clean::rewrite(transaction, id, &kept)?;
                // Writing a page takes much longer than reading it.
                budget = budget.saturating_sub(TERMS_ERASED / 100);
            }
        }
        Ok(Some(after))
    }
}
