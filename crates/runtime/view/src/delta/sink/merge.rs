//! A merge: the union of two databases at one position, without what either has seen deleted.

use rusqlite::{Connection, Transaction};
use skep_protocol::{BatchOperationType, ElementType, Key};

use super::rows::{Values, get};
use crate::delta::change_log::{Changes, List};
use crate::delta::sections::{Section, Sink};
use crate::delta::undercount;
use crate::entity::ProcessInstance;
use crate::request::SourceState;
use crate::retention::{deleted_definitions, deletion, origin};
use crate::schema::coverage::{Coverage, Gap};
use crate::schema::row::Row;

/// Seeding drops the ended rows of running instances. One without a start event has lost them on both sides.
const TRUNCATED: &str = "SELECT 1 FROM process_instance p WHERE key NOT IN (SELECT key FROM imported_key)
    AND NOT EXISTS (SELECT 1 FROM all_element WHERE instance = p.key AND +kind = ? AND +scope = p.key)";

/// The keys that a kind of batch operation, or an audited action, has deleted.
const RECORDED_DELETIONS: &str = "SELECT i.item FROM batch_operation o JOIN batch_item i ON i.operation = o.key
    WHERE o.kind = ? AND i.error_message = ''
    UNION SELECT CAST(entity AS INTEGER) FROM audit_log WHERE action = ? AND reason IS NULL AND entity IS NOT NULL";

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
            "process_instance" => {
                for row in rows.extract_if(.., |row| is_deleted(List::DeletedInstances, row)) {
                    origin::remember(
                        transaction,
                        get(row[0])?,
                        &ProcessInstance::read(&row[1..])?,
                    )?;
                }
            }
            // The origin of a deleted caller is passed on at the end, when the other orphaned rows are swept.
            "retention_origin" => return Ok(vec![rows]),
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

/// Repeats the deletions that batch operations and the audit log have recorded.
fn replay_recorded_deletions(transaction: &Transaction<'_>) -> rusqlite::Result<()> {
    let keys = |kind: BatchOperationType, action: &str| -> rusqlite::Result<Vec<Key>> {
        let mut select = transaction.prepare(RECORDED_DELETIONS)?;
        select.query_map((kind as i32, action), |row| row.get(0))?.collect()
    };
    for key in keys(BatchOperationType::DeleteProcessInstance, "delete_instance")? {
        deletion::delete(transaction, key)?;
    }
    for key in keys(BatchOperationType::DeleteDecisionInstance, "delete_decision_instance")? {
        deletion::delete_evaluation(transaction, key)?;
    }
    Ok(())
}

/// Reduces the gaps to those that the source has too, and to [`Gap::UNVERIFIED`] if the union may be wrong.
pub(super) fn finish(transaction: &Transaction<'_>, source: &SourceState) -> rusqlite::Result<()> {
    let (mut coverage, other) = (Coverage::load(transaction)?, &source.coverage);
    let mut deleted = transaction.prepare("SELECT key FROM deleted_definition")?;
    for key in deleted.query_map([], |row| row.get(0))?.collect::<Result<Vec<Key>, _>>()? {
        deleted_definitions::delete(transaction, key)?;
    }
    let mut are_deletions_known = true;
    if !other.gaps.is_empty() {
        for gap in coverage.gaps.iter().chain(&other.gaps) {
            are_deletions_known &= Changes::during(transaction, *gap)?.covered_to >= gap.last;
        }
        if !are_deletions_known {
            replay_recorded_deletions(transaction)?;
        }
        undercount::record(transaction, &coverage.gaps, &other.gaps)?;
        undercount::recount_usage(transaction)?;
    }
    deletion::doom_orphans(transaction)?;
    coverage.gaps = coverage.shared_gaps(other);
    if coverage.gaps.is_empty() && !other.gaps.is_empty() {
        let is_truncated =
            transaction.prepare(TRUNCATED)?.exists([ElementType::StartEvent as i32])?;
        if is_truncated || !are_deletions_known {
            tracing::warn!(is_truncated, are_deletions_known, "the merged history is not verified");
            coverage.gaps.push(Gap::UNVERIFIED);
        }
    }
    coverage.store_gaps(transaction)?;
    transaction
        .execute("UPDATE place SET since = coalesce(min(since, ?1), since, ?1)", [source.since_ms])
        .map(drop)
}
