//! Drops the terms of deleted variables. They only cost space, because a search checks each variable that it finds.

use std::ops::Range;

use rusqlite::{OptionalExtension, Transaction};
use skep_protocol::Key;

use super::{Term, delete_if_empty, page};
use crate::limits::{TERM_LOOKUPS_MAX, TERM_SAMPLES, TERMS_CHECKED_PER_REMOVED};

/// Cycles through all pages, in proportion to the rate of deletions.
#[derive(Default)]
pub(crate) struct Cleaner {
    /// The last page that was checked.
    after: i64,
    /// Terms still to check; negative after a large page.
    budget: i64,
}

impl Cleaner {
    /// Checks as many pages as are due after the deletion of `removed` more rows. True if it has left some for the
    /// next call, because writes wait for this one.
    pub(crate) fn run(
        &mut self,
        transaction: &Transaction<'_>,
        removed: usize,
    ) -> rusqlite::Result<bool> {
        self.budget += i64::try_from(removed * TERMS_CHECKED_PER_REMOVED).unwrap_or_default();
        let mut next = transaction
            .prepare_cached("SELECT id, terms FROM term_page WHERE id > ? ORDER BY id LIMIT 1")?;
        let mut lookups = 0;
        while self.budget > 0 && lookups < TERM_LOOKUPS_MAX {
            let Some((id, terms)) = next.query_row([self.after], page::decode).optional()? else {
                *self = Self::default();
                break;
            };
            self.after = id;
            self.budget -= i64::try_from(terms.len().max(1)).unwrap_or_default();
            lookups += TERM_SAMPLES;
            if is_half_stale(transaction, &terms)? {
                let (count, kept) = (terms.len(), live(transaction, terms)?);
                // At most two for each gap.
                lookups += 2 * kept.len().min(count - kept.len());
                rewrite(transaction, id, &kept)?;
            }
        }
        Ok(self.budget > 0)
    }
}

/// Estimates from a sample. Retention deletes the oldest history, so most pages are either all live or all stale.
fn is_half_stale(transaction: &Transaction<'_>, terms: &[Term]) -> rusqlite::Result<bool> {
    let mut variable = transaction.prepare_cached("SELECT 1 FROM new_variable WHERE key = ?")?;
    let sample = terms.iter().step_by(terms.len().div_ceil(TERM_SAMPLES).max(1));
    let (count, mut live) = (sample.len(), 0);
    for (_, key) in sample {
        live += usize::from(variable.exists([key])?);
    }
    Ok(2 * live <= count)
}

/// The terms without those in gaps of `new_variable`. One lookup finds the end of a gap, and the search gallops over live
/// variables, so some stale terms may stay for a later pass.
pub(super) fn live(
    transaction: &Transaction<'_>,
    mut terms: Vec<Term>,
) -> rusqlite::Result<Vec<Term>> {
    let mut keys: Vec<Key> = terms.iter().map(|(_, key)| *key).collect();
    keys.sort_unstable();
    let mut next = transaction
        .prepare_cached("SELECT key FROM new_variable WHERE key >= ? ORDER BY key LIMIT 1")?;
    let (mut rest, mut stride) = (keys.as_slice(), 0);
    let mut gaps: Vec<Range<Key>> = Vec::new();
    while let Some(&key) = rest.first() {
        let end = next.query_row([key], |row| row.get(0)).optional()?.unwrap_or(Key::MAX);
        let count = if end == key {
            stride = (2 * stride).max(1);
            stride
        } else {
            stride = 0;
            gaps.push(key..end);
            rest.partition_point(|it| *it < end)
        };
        rest = rest.get(count..).unwrap_or_default();
    }
    terms.retain(|(_, key)| {
        gaps.get(gaps.partition_point(|gap| gap.end <= *key)).is_none_or(|gap| !gap.contains(key))
    });
    Ok(terms)
}

pub(super) fn rewrite(
    transaction: &Transaction<'_>,
    id: i64,
    terms: &[Term],
) -> rusqlite::Result<()> {
    if terms.is_empty() {
        transaction.prepare_cached("DELETE FROM term_page WHERE id = ?")?.execute([id])?;
        return delete_if_empty(transaction, id >> 32);
    }
    let mut bytes = Vec::new();
    page::write(terms, &mut bytes);
    let mut update = transaction.prepare_cached("UPDATE term_page SET terms = ? WHERE id = ?")?;
    update.execute((bytes, id)).map(drop)
}
