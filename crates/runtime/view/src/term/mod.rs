//! An inverted index of variables by name and value, organized as an LSM tree.
//!
//! A term is the checksum of a name and a value, with the variable's key. Each commit adds a sorted run of terms, and enough
//! runs of one level are merged into one of the next. So each term is written a few times in long rows, where a b-tree index
//! would dirty a page for each. [`compaction`] merges full runs once more, in steps; [`clean`] drops the terms of deleted
//! variables where that is worth it, and [`erase`] drops all of them.

pub(crate) mod clean;
pub(crate) mod compaction;
pub(crate) mod erase;
mod page;

use page::read;
use rusqlite::{Connection, Transaction};
use skep_protocol::Key;

use crate::limits::{
    RUN_TERMS_MIN, RUNS_MERGED, TERM_BYTES_MAX, TERM_PAGE_BYTES, TERMS_SOUGHT_MIN,
};
use crate::radix;

pub(crate) use page::keys;

/// A checksum, and the key of a variable that has it.
pub(crate) type Term = (u32, Key);

/// The maximum size of an encoded term, unless very old variables are updated.
const TERM_BYTES: usize = 5;

/// The checksum under which a variable is indexed; `None` if it is too long.
pub(crate) fn term(name: &str, value: &str) -> Option<u32> {
    (name.len() + value.len() <= TERM_BYTES_MAX)
        .then(|| of_joined(format!("{name}\0{value}").as_bytes()))?
}

/// Like [`term`], for a name, a zero byte and a value. No name contains that byte.
pub(crate) fn of_joined(text: &[u8]) -> Option<u32> {
    (text.len() <= TERM_BYTES_MAX + 1).then(|| crc32c::crc32c(text))
}

/// The keys of variables that may have one of some checksums; `sums` names a parameter with them as a JSON array.
pub(crate) fn variables_with(sums: &str, reads_all_pages: bool) -> String {
    let of_pages = if reads_all_pages {
        format!("term_page page CROSS JOIN json_each(variables_with_any(page.terms, {sums})) found")
    } else {
        format!(
            "json_each({sums}) sought CROSS JOIN term_run r CROSS JOIN term_page page ON page.id = \
             (SELECT max(id) FROM term_page WHERE id BETWEEN r.id << 32 AND (r.id << 32) + sought.value) \
             CROSS JOIN json_each(variables_with(page.terms, sought.value)) found"
        )
    };
    format!(
        "SELECT found.value FROM {of_pages} \
         UNION ALL SELECT variable FROM (SELECT 1 FROM old_term LIMIT 1) \
         CROSS JOIN json_each({sums}) sought CROSS JOIN old_term ON sum = sought.value"
    )
}

/// Whether reading every page once is faster than seeking `sums` checksums in each run.
pub(crate) fn is_scan_faster(connection: &Connection, sums: usize) -> rusqlite::Result<bool> {
    if sums <= TERMS_SOUGHT_MIN {
        return Ok(false);
    }
    let mut levels = connection.prepare_cached("SELECT level FROM term_run")?;
    let (mut seeks, mut pages) = (0, 0);
    for level in levels.query_map([], |row| row.get(0))? {
        // The middle of the lengths that runs of this level have.
        let terms = RUNS_MERGED.saturating_pow(level?).saturating_mul(RUNS_MERGED.isqrt());
        pages += terms.div_ceil(TERM_PAGE_BYTES / TERM_BYTES);
        seeks += sums;
    }
    Ok(pages < seeks)
}

/// Adds terms, which must be sorted by key.
pub(crate) fn add(transaction: &Transaction<'_>, mut terms: Vec<Term>) -> rusqlite::Result<()> {
    if terms.is_empty() {
        return Ok(());
    }
    radix::sort_by_key(&mut terms, |(sum, _)| (*sum).into());
    let mut level = write_run(transaction, &terms)?;
    while level < level_of(RUN_TERMS_MIN) {
        let mut runs = transaction.prepare_cached("SELECT id FROM term_run WHERE level = ?")?;
        let runs = runs.query_map([level], |row| row.get(0))?;
        let runs = runs.collect::<rusqlite::Result<Vec<i64>>>()?;
        if runs.len() < RUNS_MERGED {
            break;
        }
        level = merge(transaction, &runs)?;
    }
    Ok(())
}

/// Merges runs into one, and returns its level.
fn merge(transaction: &Transaction<'_>, runs: &[i64]) -> rusqlite::Result<u32> {
    let mut terms = Vec::new();
    let mut pages =
        transaction.prepare_cached("SELECT terms FROM term_page WHERE id BETWEEN ? AND ?")?;
    for run in runs {
        let mut pages = pages.query(range(*run))?;
        while let Some(page) = pages.next()? {
            terms.extend(read(page.get_ref(0)?.as_blob()?));
        }
        transaction
            .prepare_cached("DELETE FROM term_page WHERE id BETWEEN ? AND ?")?
            .execute(range(*run))?;
        transaction.prepare_cached("DELETE FROM term_run WHERE id = ?")?.execute([run])?;
    }
    // The stable sort merges presorted parts.
    terms.sort();
    terms.dedup();
    write_run(transaction, &terms)
}

/// Writes sorted terms as a new run, and returns its level.
fn write_run(transaction: &Transaction<'_>, terms: &[Term]) -> rusqlite::Result<u32> {
    let level = level_of(terms.len());
    write_pages(transaction, new_run(transaction, level)?, terms)?;
    Ok(level)
}

fn new_run(transaction: &Transaction<'_>, level: u32) -> rusqlite::Result<i64> {
    transaction.prepare_cached("INSERT INTO term_run (level) VALUES (?)")?.insert([level])
}

/// Adds sorted terms to a run that has none in the range of their checksums.
fn write_pages(transaction: &Transaction<'_>, run: i64, terms: &[Term]) -> rusqlite::Result<()> {
    let mut insert = transaction.prepare_cached("INSERT INTO term_page VALUES (?, ?)")?;
    let mut rest = terms;
    while let Some((first, _)) = rest.first() {
        let (page, count) = page::first(rest);
        insert.execute(((run << 32) + i64::from(*first), page))?;
        rest = rest.get(count..).unwrap_or_default();
    }
    Ok(())
}

/// Deletes a run if it has no page.
fn delete_if_empty(transaction: &Transaction<'_>, run: i64) -> rusqlite::Result<()> {
    let mut delete = transaction.prepare_cached(
        "DELETE FROM term_run WHERE id = ?1 >> 32 AND NOT EXISTS (SELECT 1 FROM term_page WHERE id BETWEEN ?1 AND ?2)",
    )?;
    delete.execute(range(run)).map(drop)
}

/// Runs of one level are about equally long, and those of the next [`RUNS_MERGED`] times longer.
fn level_of(terms: usize) -> u32 {
    terms.max(1).ilog(RUNS_MERGED)
}

/// The ids of the pages of a run.
fn range(run: i64) -> (i64, i64) {
    (run << 32, (run << 32) + i64::from(u32::MAX))
}

#[cfg(test)]
mod tests;
