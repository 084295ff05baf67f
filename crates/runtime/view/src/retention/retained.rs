//! The queries of the expiry audit, over the root instances that the retention rules keep for some more minutes.

use rusqlite::Connection;
use skep_protocol::{Key, RetentionRecord, RetentionRule};

use super::periods::RetentionPeriods;
use super::{millis, rules};
use crate::entity::sql::tenant_of;
use crate::error::ViewError;
use crate::limits::EXPIRY_AUDIT_MARGIN;
use crate::request::{RetainedQuery, ViewResponse};

/// The key, the end, the tenant and the process id of the roots in a range. Whether a called instance has lost its caller does
/// not matter, because earlier releases gave it another period. Each replica removes those of a deleted definition at its own pace.
const ROOTS: &str = concat!(
    "SELECT i.key, i.ended, ",
    tenant_of!("i.definition"),
    ", (SELECT id FROM process_definition WHERE key = i.definition) FROM process_instance i
     WHERE i.ended > ? AND i.ended <= ? AND coalesce(i.parent, 0) = 0 AND coalesce(i.root, i.key) = i.key
       AND NOT EXISTS (SELECT 1 FROM deleted_definition WHERE key = i.definition)
     ORDER BY i.ended, i.key"
);

/// Visits the key and the end of each root that ended in a range and is retained, until that returns false. True if it never does.
fn all(
    connection: &Connection,
    record: &RetentionRecord,
    (after_ms, until_ms): (i64, i64),
    mut visit: impl FnMut(Key, i64) -> rusqlite::Result<bool>,
) -> rusqlite::Result<bool> {
    let later = |rule: &RetentionRule| rule.time_ms.saturating_add(millis(EXPIRY_AUDIT_MARGIN));
    let rules: Vec<_> =
        record.rules.iter().map(|it| (RetentionPeriods::from(it).history, later(it))).collect();
    let mut select = connection.prepare_cached(ROOTS)?;
    for root in select.query_map([after_ms, until_ms], |row| row.try_into())? {
        let (key, ended, tenant, process): (Key, i64, String, Option<String>) = root?;
        let is_kept = rules
            .iter()
            .all(|(history, time_ms)| history.keeps(&tenant, process.as_deref(), ended, *time_ms));
        if is_kept && !visit(key, ended)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The earliest retained roots of a range, up to the query's limit.
pub(crate) fn list(
    connection: &Connection,
    query: &RetainedQuery,
) -> Result<ViewResponse, ViewError> {
    let position = connection.query_row("SELECT position FROM place", [], |row| row.get(0))?;
    let (mut keys, mut ends_ms) = (Vec::new(), Vec::new());
    all(connection, &query.record, (query.after_ms, query.until_ms), |key, ended| {
        keys.push(key);
        ends_ms.push(ended.cast_unsigned());
        Ok((keys.len() as u64) < query.limit)
    })?;
    Ok(ViewResponse { position, keys, ends_ms, ..ViewResponse::default() })
}

/// Whether a copy has each root of the local database that its own rules retain. True if it has no rules.
pub(crate) fn includes(copy: &Connection, local: &Connection) -> rusqlite::Result<bool> {
    let record = rules::load(copy)?;
    let mut known = copy.prepare("SELECT 1 FROM process_instance WHERE key = ?")?;
    Ok(record.rules.is_empty()
        || all(local, &record, (i64::MIN, i64::MAX), |key, _| known.exists([key]))?)
}

#[cfg(test)]
mod tests {
    use skep_protocol::RetentionOverride;

    use super::*;
    use crate::batch::RetentionEvent;
    use crate::database::Database;

    const HOUR: i64 = 3_600_000;

    #[test]
    fn only_roots_are_listed_that_their_own_period_keeps_beyond_the_margin() {
        let database = Database::in_memory().unwrap();
        let rows = "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'other');
            INSERT INTO process_instance (key, definition, parent, root, ended) VALUES
              (10, 1, 0, 10, 1), (11, 1, 10, 10, 1), (12, 1, 0, 9, 1), (13, 2, 0, 13, 1), (14, 2, 0, 14, 3601000),
              (15, 2, 0, 15, 4000000), (16, 2, 0, 16, 5000000), (17, 2, 0, 17, NULL), (18, 3, 0, 18, 4000000);
            INSERT INTO deleted_definition VALUES (3, 1)";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        let order = RetentionOverride {
            process_id: "order".to_owned(),
            period_ms: 9 * HOUR,
            ..Default::default()
        };
        let rule = RetentionRule {
            time_ms: 2 * HOUR,
            default_ms: HOUR,
            audit_log_ms: HOUR,
            overrides: vec![order],
        };
        let record = RetentionRecord { sequence: 1, rules: vec![rule] };
        for (after_ms, limit, keys) in [(0, 9, &[10, 15][..]), (1, 9, &[15]), (0, 1, &[10])] {
            let query =
                RetainedQuery { record: record.clone(), after_ms, until_ms: 4_000_000, limit };
            assert_eq!(database.read(|it| list(it, &query)).unwrap().keys, keys);
        }

        let copy = Database::in_memory().unwrap();
        let includes = |sql: &str| {
            copy.transact(|copy| {
                copy.execute_batch(sql).map(|()| database.transact(|it| includes(copy, it)))
            })
            .unwrap()
            .unwrap()
        };
        copy.transact(|it| rules::write(it, &[RetentionEvent::Updated(record)])).unwrap();
        assert!(
            !includes("INSERT INTO process_instance (key) VALUES (15), (16)"),
            "the old order is missing"
        );
        assert!(includes("INSERT INTO process_instance (key) VALUES (10)"));
    }
}
