//! A merge: the union of two databases at one position, without what either has seen deleted.

use rusqlite::{Connection, Transaction};
use skep_protocol::{ElementType, Key};

use super::rows::{Values, get};
use crate::batch::counters::UsageKind;
use crate::delta::change_log::{Changes, List};
use crate::delta::sections::{Section, Sink};
use crate::request::SourceState;
use crate::retention::{deleted_definitions, deletion};
use crate::schema::MINUTE_MS;
use crate::schema::coverage::{Coverage, Gap};

/// Seeding drops the ended rows of running instances. One without a start event has lost them on both sides.
const TRUNCATED: &str = "SELECT 1 FROM process_instance p WHERE key NOT IN (SELECT key FROM imported_key)
    AND NOT EXISTS (SELECT 1 FROM all_element WHERE instance = p.key AND +kind = ? AND +scope = p.key)";

/// The receiver's changes during the gaps of the source, which has missed the deletions among them.
pub(super) struct Merge(Changes);

impl Merge {
    pub(super) fn new(connection: &Connection, source: &Coverage) -> rusqlite::Result<Self> {
        let changes = source.gaps.first().map(|gap| Changes::since(connection, gap.after, 0));
        Ok(Self(changes.transpose()?.unwrap_or_default()))
    }

    /// The rows to write, in runs that are written one after the other.
    pub(super) fn wanted<'a>(
        &self,
        transaction: &Transaction<'_>,
        section: &Section,
        mut rows: Vec<Values<'a>>,
    ) -> rusqlite::Result<Vec<Vec<Values<'a>>>> {
        let is_deleted =
            |list, row: Values<'_>| get(row[0]).is_ok_and(|key| self.0.list(list).contains(&key));
        match section.table {
            "process_instance" => rows.retain(|row| !is_deleted(List::DeletedInstances, row)),
            "decision_instance" => rows.retain(|row| !is_deleted(List::DeletedEvaluations, row)),
            _ => {}
        }
        let mut instances =
            transaction.prepare_cached("SELECT 1 FROM process_instance WHERE key = ?")?;
        let mut owned = Vec::new();
        for row in rows {
            let owner: Option<Key> = section.owner.map_or(Ok(None), |index| get(row[index]))?;
            if owner.filter(|it| *it != 0).map_or(Ok(true), |it| instances.exists([it]))? {
                owned.push(row);
            }
        }
        match section.sink {
            Sink::Element | Sink::Job | Sink::Variable => differing(transaction, section, &owned),
            _ => Ok(vec![owned]),
        }
    }
}

/// Leaves out the rows that are stored already, because writing a packed row unpacks it. A run of variables has no stored
/// one between its keys, because the spans of an instance must not overlap.
fn differing<'a>(
    transaction: &Transaction<'_>,
    section: &Section,
    rows: &[Values<'a>],
) -> rusqlite::Result<Vec<Vec<Values<'a>>>> {
    let (Some(first), Some(last)) = (rows.first(), rows.last()) else { return Ok(Vec::new()) };
    let mut select = transaction.prepare_cached(&section.select)?;
    let mut stored = select.query([get::<Key>(first[0])?, get(last[0])?])?;
    let (mut rows, mut runs, mut run) = (rows.iter().copied().peekable(), Vec::new(), Vec::new());
    // Seeding dates a job back to its creation.
    let updated = section.columns.iter().position(|it| it == "updated").map(|index| index + 1);
    while let Some(stored) = stored.next()? {
        let key: i64 = stored.get(0)?;
        while let Some(row) = rows.next_if(|row| row[0].as_i64().is_ok_and(|it| it <= key)) {
            let is_stored =
                row.iter().enumerate().all(|(index, it)| stored.get_ref(index) == Ok(*it));
            let is_older = match updated.filter(|_| row[0].as_i64() == Ok(key)) {
                Some(index) => get::<Option<i64>>(row[index])? < stored.get(index)?,
                None => false,
            };
            run.extend((!is_stored && !is_older).then_some(row));
        }
        if section.sink == Sink::Variable && !run.is_empty() {
            runs.push(std::mem::take(&mut run));
        }
    }
    run.extend(rows);
    runs.push(run);
    Ok(runs)
}

/// Raises the usage counts to the numbers of stored rows: in a minute in which both sides have a gap, both counts are too low.
/// An imported instance was counted at its import, not at its start.
fn recount_usage(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let [started, ended, decided] =
        [UsageKind::Instance, UsageKind::Ended, UsageKind::Decision].map(|it| it as u8);
    let counted = format!(
        "WITH root AS NOT MATERIALIZED (SELECT * FROM process_instance WHERE parent = 0 AND root = key),
        event (time, kind, definition) AS (
            SELECT started, {started}, definition FROM root WHERE key NOT IN (SELECT key FROM imported_key)
            UNION ALL SELECT ended, {ended}, definition FROM root
            UNION ALL SELECT evaluated, {decided}, root_decision FROM decision_instance)
        SELECT time / {MINUTE_MS} AS minute, kind, tenant_id, count(*) AS count
        FROM event LEFT JOIN definition_tenant ON definition_key = definition GROUP BY 1, 2, 3"
    );
    for (table, tenant) in [("usage", "NULL"), ("tenant_usage", "u.tenant")] {
        transaction.execute_batch(&format!(
            "UPDATE {table} AS u SET count = c.count FROM ({counted}) c
             WHERE (u.minute, u.kind, u.name) = (c.minute, c.kind, '') AND c.tenant_id IS {tenant} AND u.count < c.count"
        ))?;
    }
    Ok(())
}

/// Reduces the gaps to those that the source has too.
pub(super) fn finish(transaction: &Transaction<'_>, source: &SourceState) -> rusqlite::Result<()> {
    let mut deleted = transaction.prepare("SELECT key FROM deleted_definition")?;
    for key in deleted.query_map([], |row| row.get(0))?.collect::<Result<Vec<Key>, _>>()? {
        deleted_definitions::delete(transaction, key)?;
    }
    deletion::doom_orphans(transaction)?;
    if !source.coverage.gaps.is_empty() {
        recount_usage(transaction)?;
    }
    let mut coverage = Coverage::load(transaction)?;
    coverage.gaps = coverage.shared_gaps(&source.coverage);
    if coverage.gaps.is_empty()
        && !source.coverage.gaps.is_empty()
        && transaction.prepare(TRUNCATED)?.exists([ElementType::StartEvent as i32])?
    {
        coverage.gaps.push(Gap::TRUNCATED);
    }
    coverage.store_gaps(transaction)?;
    transaction
        .execute("UPDATE place SET since = coalesce(min(since, ?1), since, ?1)", [source.since_ms])
        .map(drop)
}
