//! Drops the terms of deleted variables. They only cost space, because a search checks each variable that it finds.

use rusqlite::{OptionalExtension, Transaction};

use super::{Term, delete_if_empty, page};
use crate::limits::{TERM_SAMPLES, TERMS_CHECKED_PER_REMOVED, VARIABLES_LISTED_MAX};

/// Cycles through all pages, in proportion to the rate of deletions.
#[derive(Default)]
pub(crate) struct Cleaner {
    /// The last page that was checked.
    after: i64,
    /// Terms still to check; negative after a large page.
    budget: i64,
}

impl Cleaner {
    /// Checks as many pages as are due after the deletion of `removed` more rows.
    pub(crate) fn run(
        &mut self,
        transaction: &Transaction<'_>,
        removed: usize,
    ) -> rusqlite::Result<()> {
        self.budget += i64::try_from(removed * TERMS_CHECKED_PER_REMOVED).unwrap_or_default();
        let mut next = transaction
            .prepare_cached("SELECT id, terms FROM term_page WHERE id > ? ORDER BY id LIMIT 1")?;
        while self.budget > 0 {
            let decode = |row: &rusqlite::Row<'_>| {
                Ok((row.get(0)?, page::read(row.get_ref(1)?.as_blob()?).collect::<Vec<_>>()))
            };
            let Some((id, terms)) = next.query_row([self.after], decode).optional()? else {
                *self = Self::default();
                break;
            };
            self.after = id;
            self.budget -= i64::try_from(terms.len().max(1)).unwrap_or_default();
            if is_half_stale(transaction, &terms)? {
                rewrite(transaction, id, &live(transaction, terms)?)?;
            }
        }
        Ok(())
    }
}

/// Estimates from a sample. Retention deletes the oldest history, so most pages are either all live or all stale.
fn is_half_stale(transaction: &Transaction<'_>, terms: &[Term]) -> rusqlite::Result<bool> {
    let sample = terms.iter().step_by(terms.len().div_ceil(TERM_SAMPLES).max(1)).copied();
    let count = sample.len();
    Ok(2 * look_up(transaction, sample)?.len() <= count)
}

/// The terms whose variables exist.
fn live(transaction: &Transaction<'_>, mut terms: Vec<Term>) -> rusqlite::Result<Vec<Term>> {
    let keys = || terms.iter().map(|(_, key)| *key);
    let mut between = transaction.prepare_cached(
        "SELECT key FROM variable_row WHERE key BETWEEN ? AND ? ORDER BY key LIMIT ?",
    )?;
    let left =
        between.query_map((keys().min(), keys().max(), VARIABLES_LISTED_MAX), |row| row.get(0))?;
    let left = left.collect::<rusqlite::Result<Vec<u64>>>()?;
    if left.len() == VARIABLES_LISTED_MAX {
        return look_up(transaction, terms.into_iter());
    }
    terms.retain(|(_, key)| left.binary_search(key).is_ok());
    Ok(terms)
}

/// The same, with a query for each.
fn look_up(
    transaction: &Transaction<'_>,
    terms: impl Iterator<Item = Term>,
) -> rusqlite::Result<Vec<Term>> {
    let mut variable = transaction.prepare_cached("SELECT 1 FROM variable_row WHERE key = ?")?;
    let mut live = Vec::new();
    for term in terms {
        if variable.exists([term.1])? {
            live.push(term);
        }
    }
    Ok(live)
}

fn rewrite(transaction: &Transaction<'_>, id: i64, terms: &[Term]) -> rusqlite::Result<()> {
    if terms.is_empty() {
        transaction.prepare_cached("DELETE FROM term_page WHERE id = ?")?.execute([id])?;
        return delete_if_empty(transaction, id >> 32);
    }
    let mut bytes = Vec::new();
    page::write(terms, &mut bytes);
    let mut update = transaction.prepare_cached("UPDATE term_page SET terms = ? WHERE id = ?")?;
    update.execute((bytes, id)).map(drop)
}
