//! Builds the zones of the rows that a database had before, the newest first, and tells how far that has come.

use rusqlite::{Connection, OptionalExtension};

use super::changes::note_sql;
use super::source::{INSTANCE, INSTANCES, SOURCES, Source};
use crate::limits::{ZONE_KEY_BITS, ZONE_ROWS_PER_INSTANCE};

/// Drops all zones, and begins to build them.
pub(crate) fn restart(connection: &Connection) -> rusqlite::Result<()> {
    connection
        .execute_batch("DELETE FROM zone; DELETE FROM zone_tally; DELETE FROM zone_progress")?;
    for source in SOURCES {
        let end_zone = zone_of_row(connection, source, i64::MAX, "DESC", 0)?.map_or(0, |it| it + 1);
        let sql = "INSERT INTO zone_progress VALUES (?1, ?2, ?3, ?3)";
        connection.execute(sql, (source.number, source.fingerprint(), end_zone))?;
    }
    Ok(())
}

/// Restarts if a release with other sources has built the zones.
pub(crate) fn restart_if_outdated(connection: &mut Connection) -> rusqlite::Result<()> {
    let transaction = connection.transaction()?;
    let sql = "SELECT fingerprint FROM zone_progress ORDER BY source";
    let stored: Vec<u32> =
        transaction.prepare(sql)?.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?;
    if stored != SOURCES.map(Source::fingerprint) {
        restart(&transaction)?;
    }
    transaction.commit()
}

/// For each source, the zone from which on its rows are summarised; `None` below schema 7.
pub(super) fn first_zones(connection: &Connection) -> rusqlite::Result<Option<Vec<i64>>> {
    let mut select =
        connection.prepare_cached("SELECT first_zone FROM zone_progress ORDER BY source")?;
    let zones: Vec<i64> = select.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?;
    Ok((zones.len() == SOURCES.len()).then_some(zones))
}

/// Whether the zones of a source have all its rows.
pub(crate) fn is_complete(connection: &Connection, source: &Source) -> rusqlite::Result<bool> {
    let sql = "SELECT 1 FROM zone_progress WHERE source = ? AND first_zone = 0";
    connection.prepare_cached(sql)?.exists([source.number])
}

/// The zone of the row at an offset among those below a key.
fn zone_of_row(
    connection: &Connection,
    source: &Source,
    end: i64,
    direction: &str,
    offset: usize,
) -> rusqlite::Result<Option<i64>> {
    let Source { rows, alias, key, .. } = source;
    let sql = format!(
        "SELECT {key} FROM {rows} {alias} WHERE {key} < ? ORDER BY 1 {direction} LIMIT 1 OFFSET ?"
    );
    let key = connection.prepare_cached(&sql)?.query_row((end, offset), |row| row.get::<_, i64>(0));
    Ok(key.optional()?.map(|key| key >> ZONE_KEY_BITS))
}

/// Summarises about so many rows, in a transaction that changes no others. False if none were left.
pub(crate) fn step(connection: &Connection, mut rows_left: usize) -> rusqlite::Result<bool> {
    let mut has_worked = false;
    for (source, end) in SOURCES.into_iter().zip(first_zones(connection)?.unwrap_or_default()) {
        if end == 0 || rows_left == 0 {
            continue;
        }
        let weight = if source.number == INSTANCES.number { ZONE_ROWS_PER_INSTANCE } else { 1 };
        let end = end << ZONE_KEY_BITS;
        let first = zone_of_row(connection, source, end, "DESC", rows_left / weight)?.unwrap_or(0);
        let Source { rows, alias, key, condition, .. } = source;
        let mut facts = source.facts();
        // These elements are not new, so they do not change the tallies of their instances.
        "NULL".clone_into(&mut facts[INSTANCE]);
        let note = note_sql(source, 1, &facts);
        let sql = format!(
            "SELECT count({note}) FROM {rows} {alias} WHERE {key} >= ? AND {key} < ? AND {condition}"
        );
        let mut select = connection.prepare_cached(&sql)?;
        let noted: usize = select.query_row((first << ZONE_KEY_BITS, end), |row| row.get(0))?;
        rows_left = rows_left.saturating_sub(noted * weight);
        let sql = "UPDATE zone_progress SET first_zone = ? WHERE source = ?";
        connection.prepare_cached(sql)?.execute((first, source.number))?;
        has_worked = true;
    }
    Ok(has_worked)
}

/// The share of the work that is done, estimated by ranges of keys. It is 1 only at the end.
#[allow(clippy::cast_precision_loss, reason = "an estimate")]
pub(crate) fn ratio(connection: &Connection) -> rusqlite::Result<f64> {
    let sql = "SELECT first_zone, end_zone FROM zone_progress WHERE end_zone > 0 AND source = ?";
    let (mut left, mut all) = (0, 1);
    for source in SOURCES {
        let zones =
            connection.prepare_cached(sql)?.query_row([source.number], |row| row.try_into());
        let Some((first, end)): Option<(i64, i64)> = zones.optional()? else { continue };
        let lowest = zone_of_row(connection, source, i64::MAX, "ASC", 0)?.unwrap_or(end).min(end);
        left += (first - lowest).max(first.min(1));
        all += end - lowest + 1;
    }
    Ok(1.0 - left as f64 / all as f64)
}
