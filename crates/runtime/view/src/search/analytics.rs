//! Serves an analytics query from the rollups. Its cost depends on the range and the model, not on the number of instances.

use prost::Message;
use rusqlite::{Connection, OptionalExtension, Row};
use skep_protocol::Key;

use super::caller::Caller;
use crate::aggregate::delta::{PROCESS_ID, WIDTHS, floor, read_counts, read_metrics};
use crate::aggregate::rollups::rolled_up_from;
use crate::analytics::{Analytics, AnalyticsQuery, Counts};
use crate::entity::access::READ_INSTANCE;
use crate::error::ViewError;
use crate::limits::RESPONSE_BYTES_MAX;
use crate::request::ViewResponse;
use crate::schema::coverage::Coverage;

const ALL_ELEMENTS: &str =
    "SELECT started, completed, canceled, incidents, durations, element_id FROM rollup
    WHERE width = ? AND start = ? AND definition = ?";
const PROCESS_ONLY: &str = "SELECT started, completed, canceled, incidents FROM rollup
    WHERE width = ? AND start = ? AND definition = ? AND element_id = ''";

/// This partition's part. It is empty if the definition is unknown, or the caller may not read its instances.
pub(crate) fn run(
    connection: &Connection,
    query: &AnalyticsQuery,
    caller: Option<&Caller<'_>>,
) -> Result<ViewResponse, ViewError> {
    if !query.is_valid() {
        return Err(ViewError::Unknown);
    }
    let definition = query.definition;
    let is_readable = match caller {
        Some(caller) => caller.definitions(READ_INSTANCE).binary_search(&definition).is_ok(),
        None => connection
            .prepare_cached("SELECT 1 FROM process_definition WHERE key = ?")?
            .exists([definition.cast_signed()])?,
    };
    if !is_readable {
        return Ok(ViewResponse::default());
    }
    if rolled_up_from(connection)? > 0 {
        return Err(ViewError::Backfilling);
    }
    let mut result = Analytics {
        history_since_ms: connection.query_row("SELECT since FROM place", [], |row| row.get(0))?,
        is_incomplete: !Coverage::load(connection)?.is_complete(),
        ..Analytics::default()
    };
    scan(connection, ALL_ELEMENTS, definition, (query.from_ms, query.to_ms), |row| {
        result.elements.entry(row.get(5)?).or_default().add(&read_metrics(row)?);
        Ok(())
    })?;
    result.process = result.elements.remove(PROCESS_ID).unwrap_or_default();
    for bucket in query.buckets() {
        let mut counts = Counts::default();
        scan(connection, PROCESS_ONLY, definition, bucket, |row| {
            read_counts(row).map(|more| counts.add(more))
        })?;
        result.series.push(counts);
    }
    if result.encoded_len() > RESPONSE_BYTES_MAX {
        return Err(ViewError::TooManyGroups { groups: result.elements.len() });
    }
    Ok(ViewResponse { analytics: Some(Box::new(result)), ..ViewResponse::default() })
}

/// Visits the rollups of a definition that cover a range exactly once. A skip scan passes over other definitions.
fn scan(
    connection: &Connection,
    sql: &str,
    definition: Key,
    (from, to): (i64, i64),
    mut visit: impl FnMut(&Row<'_>) -> rusqlite::Result<()>,
) -> rusqlite::Result<()> {
    let mut rollups = connection.prepare_cached(sql)?;
    let mut next = connection.prepare_cached(
        "SELECT start FROM rollup WHERE width = ? AND start >= ? AND start < ? ORDER BY start LIMIT 1",
    )?;
    for (width, mut from, to) in cover(from, to) {
        while from < to
            && let Some(start) =
                next.query_row((width, from, to), |row| row.get::<_, i64>(0)).optional()?
        {
            let mut rows = rollups.query((width, start, definition))?;
            while let Some(row) = rows.next()? {
                visit(row)?;
            }
            from = start + width;
        }
    }
    Ok(())
}

/// Splits a range of whole minutes into runs of the widest buckets that fit: width, start and end of each.
fn cover(mut from: i64, mut to: i64) -> Vec<(i64, i64, i64)> {
    let [mut width, wider @ ..] = WIDTHS;
    let mut runs = Vec::new();
    for wider in wider {
        let (inner_from, inner_to) = (floor(from + wider - 1, wider), floor(to, wider));
        if inner_from >= inner_to {
            break;
        }
        runs.extend([(width, from, inner_from), (width, inner_to, to)]);
        (width, from, to) = (wider, inner_from, inner_to);
    }
    runs.push((width, from, to));
    runs
}
