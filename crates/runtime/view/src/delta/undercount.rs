//! The table `undercount`. A transfer keeps the greater of two counts, which is too low for a minute of which both sides
//! have missed a part. Usage is counted again from the rows, but those lack what was deleted.

use std::collections::BTreeSet;

use rusqlite::{Connection, Transaction};

use super::change_log::{Changes, List};
use crate::batch::counters::UsageKind;
use crate::schema::MINUTE_MS;
use crate::schema::coverage::Gap;

/// Records the minutes in which both sides have missed records. The change log must have the entries of both.
pub(super) fn record(
    transaction: &Transaction<'_>,
    own: &[Gap],
    of_source: &[Gap],
) -> rusqlite::Result<()> {
    let of_source = minutes(transaction, of_source)?;
    if !of_source.is_empty() {
        let mut insert = transaction.prepare("INSERT OR IGNORE INTO undercount VALUES (?)")?;
        for minute in minutes(transaction, own)?.intersection(&of_source) {
            insert.execute([minute])?;
        }
    }
    Ok(())
}

fn minutes(connection: &Connection, gaps: &[Gap]) -> rusqlite::Result<BTreeSet<u64>> {
    let mut minutes = BTreeSet::new();
    for gap in gaps {
        minutes.extend(Changes::during(connection, *gap)?.list(List::Minutes));
    }
    Ok(minutes)
}

/// Raises the usage counts to the numbers of stored rows. An imported instance was counted at its import, not at its start.
pub(super) fn recount_usage(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let [started, ended, decided] =
        [UsageKind::Instance, UsageKind::Ended, UsageKind::Decision].map(|it| it as u8);
    let mut select = transaction.prepare(&format!(
        "WITH root AS NOT MATERIALIZED (SELECT * FROM process_instance WHERE parent = 0 AND root = key),
        event (time, kind, definition) AS (
            SELECT started, {started}, definition FROM root WHERE key NOT IN (SELECT key FROM imported_key)
            UNION ALL SELECT ended, {ended}, definition FROM root
            UNION ALL SELECT evaluated, {decided}, root_decision FROM decision_instance)
        SELECT count(*), time / {MINUTE_MS}, kind, tenant_id
        FROM event LEFT JOIN definition_tenant ON definition_key = definition WHERE time IS NOT NULL GROUP BY 2, 3, 4"
    ))?;
    for row in select.query_map([], |row| <(u64, i64, u8, Option<String>)>::try_from(row))? {
        let row = row?;
        let (table, tenant) =
            if row.3.is_some() { ("tenant_usage", "tenant") } else { ("usage", "NULL") };
        let sql = format!(
            "UPDATE {table} SET count = max(count, ?) WHERE (minute, kind, name) = (?, ?, '') AND {tenant} IS ?"
        );
        transaction.prepare_cached(&sql)?.execute(row)?;
    }
    Ok(())
}
