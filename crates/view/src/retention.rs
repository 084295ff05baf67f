//! How long what has ended is kept: a time for all, and others for some processes.

use std::collections::BTreeMap;
use std::time::Duration;

use rusqlite::Transaction;
use skep_protocol::Key;

use crate::erase;
use crate::limits::{HISTORY_DEFAULT, INSTANCES_EXPIRED_MAX, RETENTION_RESCAN_MS};
use crate::tally::MINUTE_MS;

/// How long after its end a process instance that nobody called is kept, with all that it called.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// All but those of `of_processes`.
    pub usual: Duration,
    /// Instances of processes with these ids.
    pub of_processes: BTreeMap<String, Duration>,
}

impl Default for History {
    fn default() -> Self {
        HISTORY_DEFAULT.into()
    }
}

impl From<Duration> for History {
    fn from(usual: Duration) -> Self {
        Self { usual, of_processes: BTreeMap::new() }
    }
}

impl History {
    /// What ended before this time is to go.
    pub(crate) fn begins(of: Duration, now_ms: i64) -> i64 {
        now_ms.saturating_sub(i64::try_from(of.as_millis()).unwrap_or(i64::MAX))
    }
}

/// Forgets what is too old.
pub(crate) struct Retention {
    history: History,
    /// For each time: the last instance that was looked at and has another one, so that none is looked at again and again.
    passed: BTreeMap<String, (i64, Key)>,
    /// The time of the last look.
    last_ms: i64,
    /// When `passed` was last cleared.
    rescanned_ms: i64,
}

/// An instance that is old enough.
struct Old {
    key: Key,
    ended: i64,
    process: String,
}

impl Retention {
    pub(crate) fn new(history: History) -> Self {
        Self { history, passed: BTreeMap::new(), last_ms: i64::MIN, rescanned_ms: i64::MIN }
    }

    /// The time for all.
    pub(crate) fn usual(&self) -> Duration {
        self.history.usual
    }

    /// Some instances whose time is over go, the oldest first. True when there may be more.
    pub(crate) fn expire(
        &mut self,
        transaction: &Transaction<'_>,
        now_ms: i64,
    ) -> rusqlite::Result<bool> {
        // Instances may end before those that were passed: after the clock was set back, or when their caller is deleted.
        let is_set_back =
            std::mem::replace(&mut self.last_ms, now_ms).saturating_sub(now_ms) > MINUTE_MS;
        if is_set_back || now_ms.saturating_sub(self.rescanned_ms) > RETENTION_RESCAN_MS {
            self.passed.clear();
            self.rescanned_ms = now_ms;
        }
        // What was evicted is not missing any more when it would have expired.
        let longest = self.history.of_processes.values().copied().fold(self.usual(), Duration::max);
        let mut forget =
            transaction.prepare_cached("UPDATE place SET evicted = NULL WHERE evicted < ?")?;
        forget.execute([History::begins(longest, now_ms)])?;
        let usual = (String::new(), self.history.usual);
        let others = self.history.of_processes.iter().map(|(id, time)| (id.clone(), *time));
        let mut is_more = false;
        for (process, time) in std::iter::once(usual).chain(others) {
            let before = History::begins(time, now_ms);
            let passed = self.passed.get(&process).copied().unwrap_or((i64::MIN, 0));
            let old = old(transaction, passed, before)?;
            is_more |= old.len() == INSTANCES_EXPIRED_MAX;
            let is_own = |id: &str| match process.as_str() {
                "" => !self.history.of_processes.contains_key(id),
                own => id == own,
            };
            let (own, others): (Vec<_>, Vec<_>) = old.iter().partition(|one| is_own(&one.process));
            for one in &own {
                erase::doom(transaction, one.key)?;
            }
            if let Some(last) = own.last() {
                erase::note_since(transaction, last.ended)?;
            }
            if let (Some(last), false) = (old.last(), others.is_empty()) {
                self.passed.insert(process, (last.ended, last.key));
            }
        }
        Ok(is_more)
    }
}

/// The oldest instances that nobody called, behind one of them.
fn old(
    transaction: &Transaction<'_>,
    passed: (i64, Key),
    before: i64,
) -> rusqlite::Result<Vec<Old>> {
    let mut oldest = transaction.prepare_cached(
        "SELECT i.key, i.ended, (SELECT id FROM process_definition WHERE key = i.definition) FROM process_instance i
         WHERE i.ended IS NOT NULL AND coalesce(i.parent, 0) = 0 AND i.ended < ?1 AND (i.ended, i.key) > (?2, ?3)
         ORDER BY i.ended, i.key LIMIT ?4",
    )?;
    let parameters = (before, passed.0, passed.1, INSTANCES_EXPIRED_MAX);
    let found = oldest.query_map(parameters, |row| {
        let process: Option<String> = row.get(2)?;
        Ok(Old { key: row.get(0)?, ended: row.get(1)?, process: process.unwrap_or_default() })
    })?;
    found.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::database::Database;

    const SECOND: Duration = Duration::from_secs(1);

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
        database.change(|it| it.execute_batch(rows)).unwrap();
        let of_processes =
            BTreeMap::from([("order".to_owned(), 90 * SECOND), ("ping".to_owned(), SECOND)]);
        let mut retention = Retention::new(History { usual: 10 * SECOND, of_processes });
        let mut expire = |now_ms| database.change(|it| retention.expire(it, now_ms)).unwrap();
        assert!(!expire(5_000));
        assert_eq!(left(&database), [10, 12, 13, 14, 15, 16], "only a ping is too old");
        assert!(!expire(62_000));
        assert_eq!(left(&database), [10, 13, 15, 16]);
        assert!(!expire(92_000));
        assert_eq!(left(&database), [13, 16], "the order goes, though it was passed before");
    }

    #[test]
    fn what_stays_longer_is_passed_once() {
        let database = Database::in_memory().unwrap();
        let count = i64::try_from(INSTANCES_EXPIRED_MAX).unwrap() * 2;
        let rows = format!(
            "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'other');
             WITH RECURSIVE n (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM n WHERE n < {count})
             INSERT INTO process_instance (key, definition, ended) SELECT n, 1, 5 FROM n;
             INSERT INTO process_instance (key, definition, ended) VALUES (100000, 2, 5);"
        );
        database.change(|it| it.execute_batch(&rows)).unwrap();
        let of_processes = BTreeMap::from([("order".to_owned(), 1_000 * SECOND)]);
        let mut retention = Retention::new(History { usual: SECOND, of_processes });
        let mut rounds = 1;
        while database.change(|it| retention.expire(it, 2_000)).unwrap() {
            rounds += 1;
        }
        assert_eq!(rounds, 3);
        assert_eq!(left(&database).len(), 2 * INSTANCES_EXPIRED_MAX, "only the other one went");
    }
}
