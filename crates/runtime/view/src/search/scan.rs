//! A search that has to read much of the history, in slices.
//!
//! Each slice is a read transaction of its own, so the WAL can be checkpointed meanwhile. A row is in one range of keys, and is
//! seen as it is when that range is read. A row that matches all the time is never missed.

use rusqlite::OptionalExtension;
use skep_search::Search;

use super::Context;
use super::page::{Page, Rank, Term};
use super::range::{RangeReader, Rows};
use super::visits::{self, Visits};
use super::zoned::Zones;
use crate::entity::Values;
use crate::error::ViewError;
use crate::limits::{SLICE_COST_KEYS, VARIABLE_RANGE_KEYS};
use crate::request::ViewResponse;
use crate::zone::backfill;
use crate::zone::source::Source;
use crate::zone::summary::Scalar;

/// The state of a scan between its slices.
pub(crate) struct Scan {
    ranges: Ranges,
    goal: Goal,
}

/// A range of keys, with a lower limit for the ranks of its rows.
pub(super) type Range = (Rank, (i64, i64));

/// The ranges that are left.
enum Ranges {
    /// Those that the zones do not rule out, the best one last. The first slice lists them.
    Zones(&'static Source, Option<Vec<Range>>),
    /// All variables from a key on; `None` at the end.
    Variables { next: Option<i64>, is_descending: bool },
}

/// What a scan computes.
pub(super) enum Goal {
    Page { page: Page, total: u64, count_max: u64 },
    Visits(Visits),
}

impl Goal {
    /// A page, and the number of matches unless that is known.
    pub(super) fn page(search: &Search, values: Option<Values>, total: Option<u64>) -> Self {
        let (page, count_max) = (Page::new(search, values), total.unwrap_or(search.count_max));
        Self::Page { page, total: total.unwrap_or(0), count_max }
    }

    /// Whether no row from this rank on can change it.
    fn is_reached(&self, rank: &Rank) -> bool {
        matches!(self, Self::Page { page, total, count_max } if total >= count_max && !page.has_room_for(rank))
    }
}

const VARIABLE_KEY: &str = "v.key";

impl Scan {
    pub(super) fn of_zones(source: &'static Source, goal: Goal) -> Self {
        Self { ranges: Ranges::Zones(source, None), goal }
    }

    pub(super) fn of_variables(search: &Search, values: Option<Values>) -> Self {
        let by_key = search.order.first().filter(|it| it.field == 0);
        let is_descending = by_key.is_some_and(|it| it.descending);
        let start = match search.after.first().map(|it| it.cell()) {
            Some(skep_search::Cell::Number(key)) if by_key.is_some() && search.count_max == 0 => {
                key
            }
            _ if is_descending => i64::MAX,
            _ => i64::MIN,
        };
        let ranges = Ranges::Variables { next: Some(start), is_descending };
        Self { ranges, goal: Goal::page(search, values, None) }
    }

    /// Reads one slice. True at the end.
    fn advance(&mut self, context: Context<'_>) -> Result<bool, ViewError> {
        let (key, identity) = match self.ranges {
            Ranges::Zones(source, _) => (source.key, source.identity),
            Ranges::Variables { .. } => (VARIABLE_KEY, VARIABLE_KEY),
        };
        let mut reader = match self.goal {
            Goal::Page { .. } => RangeReader::of_ranks(context, Rows::InRange(key), identity)?,
            Goal::Visits(_) => RangeReader::new(context, Rows::InRange(key), &visits::sql("1"))?,
        };
        let (mut cost, mut is_done) = (0, false);
        while cost < SLICE_COST_KEYS && !is_done {
            match self.ranges.next(context)?.filter(|(rank, _)| !self.goal.is_reached(rank)) {
                None => is_done = true,
                Some((_, keys)) => {
                    cost += reader.cost(keys);
                    reader.read(keys, |row| match &mut self.goal {
                        Goal::Page { page, total, count_max } => {
                            *total = (*total + 1).min(*count_max);
                            page.offer(row)
                        }
                        Goal::Visits(visits) => visits.add_row(row, visits::Part::All),
                    })?;
                }
            }
        }
        if let Goal::Page { page, .. } = &mut self.goal {
            page.load(context, identity)?;
        }
        Ok(is_done)
    }
}

impl Ranges {
    fn next(&mut self, context: Context<'_>) -> Result<Option<Range>, ViewError> {
        match self {
            Self::Zones(_, Some(ranges)) => Ok(ranges.pop()),
            Self::Zones(source, ranges) => {
                // They were complete in the last transaction.
                let is_complete = backfill::is_complete(context.connection, source)?;
                let zones = Zones::new(context, source, usize::MAX)?.filter(|_| is_complete);
                Ok(ranges.insert(zones.ok_or(ViewError::Closed)?.ranges()?).pop())
            }
            Self::Variables { next, is_descending } => {
                let Some(from) = next.take() else { return Ok(None) };
                let (sql, step) = if *is_descending {
                    ("SELECT key FROM all_variable WHERE key <= ? ORDER BY key DESC LIMIT 1", -1)
                } else {
                    ("SELECT key FROM all_variable WHERE key >= ? ORDER BY key LIMIT 1", 1)
                };
                let mut select = context.connection.prepare_cached(sql)?;
                let start = select.query_row([from], |row| row.get::<_, i64>(0)).optional()?;
                let Some(start) = start else { return Ok(None) };
                let end = start.saturating_add(step * VARIABLE_RANGE_KEYS);
                *next = end.checked_add(step);
                let by_key = context.search.order.first().filter(|it| it.field == 0);
                let rank = Vec::from_iter(by_key.map(|it| Term::of(*it, Scalar::Number(start))));
                Ok(Some((rank, (start.min(end), start.max(end)))))
            }
        }
    }
}

/// Reads the next slice of a scan. After the last one it takes the scan, and returns its result.
pub(super) fn resume(
    context: Context<'_>,
    slot: &mut Option<Scan>,
) -> Result<Option<ViewResponse>, ViewError> {
    // A slice that fails has read a part of its rows, so the scan does not survive it.
    let Some(mut scan) = slot.take() else { return Err(ViewError::Closed) };
    if !scan.advance(context)? {
        *slot = Some(scan);
        return Ok(None);
    }
    match scan.goal {
        Goal::Page { page, total, .. } => Ok(Some(page.response(total))),
        Goal::Visits(visits) => visits.response().map(Some),
    }
}
