//! Retention of ended instances: a default period, with overrides by tenant and by process.

pub(crate) mod census;
pub(crate) mod clock;
pub(crate) mod deleted_definitions;
pub(crate) mod deletion;
pub(crate) mod erasure;
pub(crate) mod expiry;
pub(crate) mod origin;
pub(crate) mod periods;
pub(crate) mod purge;
pub(crate) mod retained;
pub(crate) mod rules;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rusqlite::Transaction;
use skep_protocol::Key;

use self::periods::RetentionPeriods;
use crate::entity::sql::tenant_of;
use crate::limits::{HISTORY_DEFAULT, RETENTION_RESCAN_MS};
use crate::schema::MINUTE_MS;

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

/// How long a root process instance is kept after its end, with all that it called. The last field that matches applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// The default.
    pub usual: Duration,
    /// By process id.
    pub of_processes: BTreeMap<String, Duration>,
    /// By tenant, the default one as `<default>`. It also applies to decisions that no process evaluated.
    pub of_tenants: BTreeMap<String, Duration>,
    /// By tenant, and then by process id.
    pub of_tenant_processes: BTreeMap<String, BTreeMap<String, Duration>>,
}

impl Default for History {
    fn default() -> Self {
        HISTORY_DEFAULT.into()
    }
}

impl From<Duration> for History {
    fn from(usual: Duration) -> Self {
        let (of_processes, of_tenants, of_tenant_processes) = Default::default();
        Self { usual, of_processes, of_tenants, of_tenant_processes }
    }
}

impl History {
    /// The periods of all overrides.
    pub fn overrides(&self) -> impl Iterator<Item = Duration> {
        let of_both = self.of_tenant_processes.values().flat_map(BTreeMap::values);
        self.of_processes.values().chain(self.of_tenants.values()).chain(of_both).copied()
    }

    /// The period for a tenant's process, or for its rows without a process.
    fn period(&self, tenant: &str, process: Option<&str>) -> Duration {
        let of_both = process.and_then(|id| self.of_tenant_processes.get(tenant)?.get(id));
        let of_process = process.and_then(|id| self.of_processes.get(id));
        *of_both.or(self.of_tenants.get(tenant)).or(of_process).unwrap_or(&self.usual)
    }

    /// Whether an instance with this end is still kept at a time.
    fn keeps(&self, tenant: &str, process: Option<&str>, ended: i64, now_ms: i64) -> bool {
        ended >= Self::cutoff(self.period(tenant, process), now_ms)
    }

    /// The cutoff of a period: rows that ended before it have expired.
    pub(crate) fn cutoff(period: Duration, now_ms: i64) -> i64 {
        now_ms.saturating_sub(millis(period))
    }
}

/// Rows that ended before `?1`, oldest first, after the cursor `(?2, ?3)`: key, end, if `?5` tenant and process id, and
/// whether another query has the row.
const ROOT_INSTANCES: &str = concat!(
    "SELECT i.key, i.ended, iif(?5, ",
    tenant_of!("i.definition"),
    ", ''), iif(?5, (SELECT id FROM process_definition WHERE key = i.definition), NULL),
     EXISTS (SELECT 1 FROM retention_origin WHERE key = i.key) FROM process_instance i
     WHERE i.ended IS NOT NULL AND coalesce(i.parent, 0) = 0 AND i.ended < ?1 AND (i.ended, i.key) > (?2, ?3)
     ORDER BY i.ended, i.key LIMIT +?4"
);

/// Like [`ROOT_INSTANCES`], for those with an [`origin`].
const ORIGINS: &str = concat!(
    "SELECT o.key, o.ended, iif(?5, ",
    tenant_of!("o.definition"),
    ", ''), iif(?5, (SELECT id FROM process_definition WHERE key = o.definition), NULL), 0
     FROM retention_origin o CROSS JOIN process_instance i ON i.key = o.key
     WHERE o.ended < ?1 AND (o.ended, o.key) > (?2, ?3) ORDER BY o.ended, o.key LIMIT +?4"
);

/// Like [`ROOT_INSTANCES`], for decisions that no process evaluated.
const STANDALONE_DECISIONS: &str = concat!(
    "SELECT i.rowid, i.evaluated, iif(?5, ",
    tenant_of!("i.decision"),
    ", ''), NULL, EXISTS (SELECT 1 FROM retention_postponed WHERE key = i.evaluation) FROM decision_instance i
     WHERE i.instance = 0 AND i.evaluated < ?1 AND (i.evaluated, i.rowid) > (?2, ?3) ORDER BY i.evaluated, i.rowid LIMIT +?4"
);

/// Like [`STANDALONE_DECISIONS`], for those that are postponed.
const POSTPONED_DECISIONS: &str = concat!(
    "SELECT i.rowid, p.time, iif(?5, ",
    tenant_of!("i.decision"),
    ", ''), NULL, 0 FROM retention_postponed p CROSS JOIN decision_instance i ON i.evaluation = p.key
     WHERE p.time < ?1 AND p.time >= ?2 AND (p.time, i.rowid) > (?2, ?3) ORDER BY p.time, i.rowid LIMIT +?4"
);

const DECISIONS: [&str; 2] = [STANDALONE_DECISIONS, POSTPONED_DECISIONS];

/// Finds and deletes the history that has expired by one set of periods.
struct Retention {
    periods: Arc<RetentionPeriods>,
    /// For each query and period: the end and key of the last row that was skipped because it has another period.
    cursors: BTreeMap<(&'static str, Duration), (i64, Key)>,
    /// The time of the last pass.
    last_ms: i64,
    /// When `cursors` was last cleared.
    rescanned_ms: i64,
}

/// The result of a bounded pass.
#[derive(Default)]
pub(crate) struct Removed {
    pub(crate) rows: usize,
    /// It has stopped at its limit.
    pub(crate) is_more: bool,
}

/// Expired rows, each with its end and key.
#[derive(Default)]
struct Expired {
    rows: Vec<(i64, Key)>,
    is_more: bool,
}

impl Retention {
    fn new(periods: impl Into<Arc<RetentionPeriods>>) -> Self {
        let (periods, cursors) = (periods.into(), BTreeMap::new());
        Self { periods, cursors, last_ms: i64::MIN, rescanned_ms: i64::MIN }
    }

    /// Scans again from this end time on.
    fn rewind(&mut self, ended: i64) {
        self.cursors.values_mut().for_each(|cursor| *cursor = (*cursor).min((ended, 0)));
    }

    fn rescan_origins(&mut self) {
        self.cursors.retain(|(sql, _), _| *sql != ORIGINS);
    }

    /// Instances may end before the cursors after the clock was set back, or appear there after a salvage.
    fn rescan_if_due(&mut self, now_ms: i64) {
        let is_set_back =
            std::mem::replace(&mut self.last_ms, now_ms).saturating_sub(now_ms) > MINUTE_MS;
        if is_set_back || now_ms.saturating_sub(self.rescanned_ms) > RETENTION_RESCAN_MS {
            self.cursors.clear();
            self.rescanned_ms = now_ms;
        }
    }

    /// The cutoffs of the default period and of the audit log.
    fn cutoffs(&self, now_ms: i64) -> (i64, i64) {
        let RetentionPeriods { history, audit_log } = &*self.periods;
        (History::cutoff(history.usual, now_ms), History::cutoff(*audit_log, now_ms))
    }

    /// The cutoff of the longest period. Evicted instances no longer count as missing once they would have expired.
    fn last_cutoff(&self, now_ms: i64) -> i64 {
        let history = &self.periods.history;
        History::cutoff(history.overrides().fold(history.usual, Duration::max), now_ms)
    }

    /// Deletes some of all that has expired at a time. The rows of instances are left to the sweep, and not counted.
    fn apply(
        &mut self,
        transaction: &Transaction<'_>,
        now_ms: i64,
        (instances_max, rows_max): (usize, usize),
    ) -> rusqlite::Result<Removed> {
        let is_more = self.expire(transaction, now_ms, instances_max)?;
        let (usual, audit_log) = self.cutoffs(now_ms);
        let mut rows = deletion::expire_standalone(transaction, usual, rows_max)?
            + deletion::expire_audit_log(transaction, audit_log, rows_max)?;
        let is_more = self.expire_decisions(transaction, now_ms, rows_max)? || is_more;
        if rows == 0 && !is_more {
            let before = audit_log.min(self.last_cutoff(now_ms));
            rows = origin::expire_standalone(transaction, before, rows_max)?;
        }
        Ok(Removed { rows, is_more })
    }

    /// A dry run of [`Self::apply`] that stops at the first row.
    fn probe(
        &mut self,
        transaction: &Transaction<'_>,
        now_ms: i64,
        rows_max: usize,
    ) -> rusqlite::Result<Removed> {
        self.rescan_if_due(now_ms);
        let mut evicted = transaction.prepare_cached("SELECT 1 FROM place WHERE evicted < ?")?;
        let mut is_found = evicted.exists([self.last_cutoff(now_ms)])?
            || deletion::has_expired_rows(transaction, self.cutoffs(now_ms))?;
        let mut is_more = false;
        for sql in [ROOT_INSTANCES, ORIGINS].into_iter().chain(DECISIONS) {
            let expired = self.scan(transaction, sql, now_ms, rows_max, true)?;
            is_found |= !expired.rows.is_empty();
            is_more |= expired.is_more;
        }
        Ok(Removed { rows: is_found.into(), is_more })
    }

    /// Deletes some expired instances, the oldest first. True when there may be more.
    fn expire(
        &mut self,
        transaction: &Transaction<'_>,
        now_ms: i64,
        instances_max: usize,
    ) -> rusqlite::Result<bool> {
        self.rescan_if_due(now_ms);
        let mut forget =
            transaction.prepare_cached("UPDATE place SET evicted = NULL WHERE evicted < ?")?;
        forget.execute([self.last_cutoff(now_ms)])?;
        let mut is_more = false;
        for sql in [ROOT_INSTANCES, ORIGINS] {
            let expired = self.scan(transaction, sql, now_ms, instances_max, false)?;
            deletion::bulk::doom(transaction, expired.rows.iter().map(|(_, key)| *key).collect())?;
            if let Some((ended, _)) = expired.rows.iter().max() {
                deletion::note_since(transaction, *ended)?;
            }
            is_more |= expired.is_more;
        }
        Ok(is_more)
    }

    /// Deletes some expired decisions that no process evaluated. True when there may be more.
    fn expire_decisions(
        &mut self,
        transaction: &Transaction<'_>,
        now_ms: i64,
        rows_max: usize,
    ) -> rusqlite::Result<bool> {
        let mut delete =
            transaction.prepare_cached("DELETE FROM decision_instance WHERE rowid = ?")?;
        let mut is_more = false;
        for sql in DECISIONS {
            let expired = self.scan(transaction, sql, now_ms, rows_max, false)?;
            for (_, row) in &expired.rows {
                delete.execute([row])?;
            }
            is_more |= expired.is_more;
        }
        Ok(is_more)
    }

    /// Reads up to `rows_max` rows for each period, and returns those that have this period. A dry run stops at the
    /// first, so that no cursor passes it.
    fn scan(
        &mut self,
        transaction: &Transaction<'_>,
        sql: &'static str,
        now_ms: i64,
        rows_max: usize,
        is_dry_run: bool,
    ) -> rusqlite::Result<Expired> {
        let history = &self.periods.history;
        let mut periods = BTreeSet::from([history.usual]);
        if DECISIONS.contains(&sql) {
            periods.extend(history.of_tenants.values());
        } else {
            periods.extend(history.overrides());
        }
        let mut oldest = transaction.prepare_cached(sql)?;
        let mut expired = Expired::default();
        let has_overrides = history.overrides().next().is_some();
        for period in periods {
            let (ended, key) = self.cursors.get(&(sql, period)).copied().unwrap_or((i64::MIN, 0));
            let before = History::cutoff(period, now_ms);
            let mut rows = oldest.query((before, ended, key, rows_max, has_overrides))?;
            let mut count = 0;
            while let Some(row) = rows.next()? {
                count += 1;
                let found = (row.get(1)?, row.get(0)?);
                let (tenant, process) =
                    (row.get_ref(2)?.as_str()?, row.get_ref(3)?.as_str_or_null()?);
                if history.period(tenant, process) != period || row.get(4)? {
                    self.cursors.insert((sql, period), found);
                } else if is_dry_run {
                    return Ok(Expired { rows: vec![found], is_more: false });
                } else {
                    expired.rows.push(found);
                }
            }
            expired.is_more |= count == rows_max;
        }
        Ok(expired)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    const SECOND: Duration = Duration::from_secs(1);
    const AT_ONCE: usize = 500;

    fn retention(history: History) -> Retention {
        Retention::new(RetentionPeriods { history, audit_log: SECOND })
    }

    fn left(database: &Database) -> Vec<Key> {
        let keys = database.read(|connection| {
            let mut keys = connection.prepare("SELECT key FROM process_instance ORDER BY key")?;
            let keys = keys.query_map([], |row| row.get(0))?;
            Ok(keys.collect::<rusqlite::Result<Vec<Key>>>()?)
        });
        keys.unwrap()
    }

    #[test]
    fn each_process_has_its_time() {
        let database = Database::in_memory().unwrap();
        let rows = "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'ping'), (3, 'other');
          INSERT INTO process_instance (key, definition, ended) VALUES
            (10, 1, 1000), (11, 2, 1000), (12, 3, 1000), (13, 1, 60000), (14, 2, 60000), (15, 3, 60000), (16, 3, NULL);";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        let of_processes =
            BTreeMap::from([("order".to_owned(), 90 * SECOND), ("ping".to_owned(), SECOND)]);
        let mut retention = retention(History { of_processes, ..(10 * SECOND).into() });
        let mut expire =
            |now_ms| database.transact(|it| retention.expire(it, now_ms, AT_ONCE)).unwrap();
        assert!(!expire(5_000));
        assert_eq!(left(&database), [10, 12, 13, 14, 15, 16], "only a ping is too old");
        assert!(!expire(62_000));
        assert_eq!(left(&database), [10, 13, 15, 16]);
        assert!(!expire(92_000));
        assert_eq!(left(&database), [13, 16], "the order goes, though it was passed before");
    }

    #[test]
    fn a_tenant_overrides_a_process_and_its_own_process_overrides_both() {
        let database = Database::in_memory().unwrap();
        let rows = "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'other'), (3, 'order'), (4, 'ping');
            INSERT INTO definition_tenant VALUES (3, 'red'), (4, 'red'), (6, 'red');
            INSERT INTO process_instance (key, definition, ended) VALUES (11, 1, 0), (12, 2, 0), (13, 3, 0), (14, 4, 0);
            INSERT INTO decision_instance (key, instance, decision, evaluated) VALUES ('a', 0, 5, 0), ('b', 0, 6, 0);";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        let one = |name: &str, seconds: u32| BTreeMap::from([(name.to_owned(), seconds * SECOND)]);
        let mut retention = retention(History {
            usual: 10 * SECOND,
            of_processes: one("order", 20),
            of_tenants: one("red", 30),
            of_tenant_processes: BTreeMap::from([("red".to_owned(), one("ping", 1))]),
        });
        for (now_ms, instances, decisions) in [
            (2_000, vec![11, 12, 13], "a,b"),
            (11_000, vec![11, 13], "b"),
            (21_000, vec![13], "b"),
            (31_000, vec![], ""),
        ] {
            let found: String = database
                .transact(|it| {
                    retention.expire(it, now_ms, AT_ONCE)?;
                    retention.expire_decisions(it, now_ms, 10)?;
                    let keys = "SELECT coalesce(group_concat(key), '') FROM decision_instance";
                    it.query_row(keys, [], |row| row.get(0))
                })
                .unwrap();
            assert_eq!((left(&database), found.as_str()), (instances, decisions), "at {now_ms}");
        }
    }

    #[test]
    fn what_stays_longer_is_passed_once() {
        let database = Database::in_memory().unwrap();
        let count = i64::try_from(AT_ONCE).unwrap() * 2;
        let rows = format!(
            "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'other');
             WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < {count})
             INSERT INTO process_instance (key, definition, ended) SELECT n, 1, 5 FROM n;
             INSERT INTO process_instance (key, definition, ended) VALUES (100000, 2, 5);"
        );
        database.transact(|it| it.execute_batch(&rows)).unwrap();
        let of_processes = BTreeMap::from([("order".to_owned(), 1_000 * SECOND)]);
        let mut retention = retention(History { of_processes, ..SECOND.into() });
        let mut rounds = 1;
        while database.transact(|it| retention.expire(it, 2_000, AT_ONCE)).unwrap() {
            rounds += 1;
        }
        assert_eq!(rounds, 3);
        assert_eq!(left(&database).len(), 2 * AT_ONCE, "only the other one went");
    }
}
