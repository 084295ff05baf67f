//! Merges full runs, because a search by value seeks once in every run.
//!
//! A merge is too large for one transaction, so each step moves the terms with the lowest checksums from the sources to the
//! target. Every term is in exactly one valid run after each step. No progress is stored: after a restart, the target stays
//! as it is, and the rest of the sources is merged into a new one.

use rusqlite::{OptionalExtension, Transaction};

use super::{TERM_BYTES, Term, delete_if_empty, level_of, new_run, page, range, write_pages};
use crate::limits::{RUN_TERMS_MIN, RUNS_MERGED, TERM_PAGE_BYTES_MERGED_MAX};

/// The merge in progress, if any.
#[derive(Default)]
pub(crate) struct Compactor(Option<Merge>);

struct Merge {
    sources: Vec<i64>,
    target: i64,
}

/// A source during a step.
struct Source {
    run: i64,
    /// The terms of the pages that were taken out of it.
    taken: Vec<Term>,
    /// The lower half of the id of its next page: no checksum in the rest of the run is less.
    next: Option<u32>,
}

impl Compactor {
    /// Moves about `terms` terms, if there is a merge to do. Returns whether there was.
    pub(crate) fn run(
        &mut self,
        transaction: &Transaction<'_>,
        terms: usize,
    ) -> rusqlite::Result<bool> {
        let merge = match self.0.take() {
            Some(merge) => merge,
            None => match begin(transaction)? {
                Some(merge) => merge,
                None => return Ok(false),
            },
        };
        if merge.step(transaction, terms)? {
            self.0 = Some(merge);
        }
        Ok(true)
    }
}

/// Selects the oldest full runs. All terms of a checksum share a page, so frequent values limit how many.
fn begin(transaction: &Transaction<'_>) -> rusqlite::Result<Option<Merge>> {
    let level = level_of(RUN_TERMS_MIN);
    let mut full = transaction
        .prepare_cached("SELECT id FROM term_run WHERE level = ? ORDER BY id LIMIT +?")?;
    let full = full.query_map((level, RUNS_MERGED), |row| row.get(0))?;
    let full = full.collect::<rusqlite::Result<Vec<i64>>>()?;
    if full.len() < RUNS_MERGED {
        return Ok(None);
    }
    let mut largest = transaction.prepare_cached(
        "SELECT coalesce(max(length(terms)), 0) FROM term_page WHERE id BETWEEN ? AND ?",
    )?;
    let (mut sources, mut bytes) = (Vec::new(), 0);
    for run in full {
        bytes += largest.query_row(range(run), |row| row.get::<_, usize>(0))?;
        if bytes > TERM_PAGE_BYTES_MERGED_MAX && !sources.is_empty() {
            break;
        }
        sources.push(run);
    }
    Ok(Some(Merge { sources, target: new_run(transaction, level + 1)? }))
}

impl Merge {
    /// Returns whether another step is needed.
    fn step(&self, transaction: &Transaction<'_>, terms: usize) -> rusqlite::Result<bool> {
        let mut sources = Vec::new();
        for &run in &self.sources {
            sources.push(Source { run, taken: Vec::new(), next: first_sum(transaction, run)? });
        }
        let lowest = |sources: &[Source]| sources.iter().filter_map(|it| it.next).min();
        if !self.can_append(transaction, lowest(&sources))? {
            return Ok(false);
        }
        // With more pages than sources, at least one page is moved whole.
        let (mut pages, mut bytes) = (0, 0);
        while (pages <= sources.len() || bytes < terms * TERM_BYTES)
            && let Some(source) =
                sources.iter_mut().filter(|it| it.next.is_some()).min_by_key(|it| it.next)
        {
            bytes += source.take_page(transaction)?;
            pages += 1;
        }
        let end = lowest(&sources);
        let mut moved = Vec::new();
        for Source { run, taken, .. } in &sources {
            let below = taken.partition_point(|(sum, _)| end.is_none_or(|end| *sum < end));
            let (below, rest) = taken.split_at(below);
            moved.extend_from_slice(below);
            write_pages(transaction, *run, rest)?;
            delete_if_empty(transaction, *run)?;
        }
        // The stable sort merges presorted parts.
        moved.sort();
        moved.dedup();
        write_pages(transaction, self.target, &moved)?;
        delete_if_empty(transaction, self.target)?;
        Ok(end.is_some())
    }

    /// Whether the target exists and ends below this checksum. Since the last step, the cleaner may have deleted it, its
    /// transaction may have failed, or a repair may have replaced the database; and ids of runs are reused.
    fn can_append(
        &self,
        transaction: &Transaction<'_>,
        sum: Option<u32>,
    ) -> rusqlite::Result<bool> {
        let mut run = transaction.prepare_cached("SELECT 1 FROM term_run WHERE id = ?")?;
        let mut last = transaction.prepare_cached(
            "SELECT terms FROM term_page WHERE id BETWEEN ? AND ? ORDER BY id DESC LIMIT 1",
        )?;
        let last = last.query_row(range(self.target), |row| {
            Ok(page::read(row.get_ref(0)?.as_blob()?).last().map(|(sum, _)| sum))
        });
        let last = last.optional()?.flatten();
        Ok(run.exists([self.target])? && last.zip(sum).is_none_or(|(last, sum)| last < sum))
    }
}

impl Source {
    /// Deletes the next page, keeps its terms, and returns its size.
    fn take_page(&mut self, transaction: &Transaction<'_>) -> rusqlite::Result<usize> {
        let id = range(self.run).0 + i64::from(self.next.unwrap_or_default());
        let mut select = transaction.prepare_cached("SELECT terms FROM term_page WHERE id = ?")?;
        let bytes = select.query_row([id], |row| {
            let bytes = row.get_ref(0)?.as_blob()?;
            self.taken.extend(page::read(bytes));
            Ok(bytes.len())
        })?;
        transaction.prepare_cached("DELETE FROM term_page WHERE id = ?")?.execute([id])?;
        self.next = first_sum(transaction, self.run)?;
        Ok(bytes)
    }
}

/// The lower half of the id of a run's first page.
fn first_sum(transaction: &Transaction<'_>, run: i64) -> rusqlite::Result<Option<u32>> {
    let mut first = transaction
        .prepare_cached("SELECT min(id) & 0xffffffff FROM term_page WHERE id BETWEEN ? AND ?")?;
    first.query_row(range(run), |row| row.get(0))
}
