use std::time::Duration;

use skep_protocol::{Key, RetentionOverride, RetentionRecord};

use super::*;
use crate::batch::Watermark;
use crate::database::Database;
use crate::entity::ProcessInstance;
use crate::retention::clock::RetentionTime;

const ORDER: Key = 1;
const OTHER: Key = 2;

/// A replica whose own settings keep nothing.
struct Replica {
    database: Database,
    expiry: Expiry,
}

impl Replica {
    fn new() -> Self {
        let database = Database::in_memory().unwrap();
        let rows = "INSERT INTO process_definition (key, id) VALUES (1, 'order'), (2, 'other')";
        database.transact(|it| it.execute_batch(rows)).unwrap();
        let clock = database.transact(|it| RetentionClock::load(it, RetentionTime::Log)).unwrap();
        let nothing =
            RetentionPeriods { history: Duration::ZERO.into(), audit_log: Duration::ZERO };
        Self { database, expiry: Expiry::new(nothing, clock) }
    }

    fn write(&mut self, batch: &Batch) {
        self.expiry.written(batch);
        self.database.write(batch, Watermark::default()).unwrap();
    }

    fn add(&mut self, key: Key, definition: Key, parent: Key, ended: Option<i64>) {
        let mut batch = Batch::default();
        let (definition, parent) = (Some(definition), Some(parent));
        *batch.process_instances.row(key) =
            ProcessInstance { definition, parent, ended, ..Default::default() };
        let at = ended.filter(|_| parent == Some(0));
        batch.retention.extend(at.map(|at| RetentionEvent::RootEnded { key, at }));
        self.write(&batch);
    }

    fn update(&mut self, rules: &[RetentionRule]) {
        let record = RetentionRecord { sequence: 1, rules: rules.to_vec() };
        self.write(&Batch { retention: vec![RetentionEvent::Updated(record)], ..Batch::default() });
    }

    fn delete(&mut self, key: Key) {
        self.write(&Batch { deleted: [key].into(), ..Batch::default() });
    }

    /// The instances that are left when nothing more expires.
    fn left(&mut self) -> Vec<Key> {
        while self.database.transact(|it| self.expiry.run(it, true, (2, 2))).unwrap().is_more {}
        let keys = self.database.transact(|it| {
            let mut keys = it.prepare("SELECT key FROM process_instance ORDER BY key")?;
            keys.query_map([], |row| row.get(0))?.collect()
        });
        keys.unwrap()
    }

    fn status_at(&mut self, now_ms: i64) -> ExpiryStatus {
        self.write(&Batch { times: Some((now_ms, now_ms)), ..Batch::default() });
        self.left();
        self.expiry.status().unwrap()
    }
}

fn rule(time_ms: i64, default_ms: i64, order_ms: i64) -> RetentionRule {
    let process_id = "order".to_owned();
    let order = RetentionOverride { process_id, period_ms: order_ms, ..Default::default() };
    RetentionRule { time_ms, default_ms, audit_log_ms: i64::MAX, overrides: vec![order] }
}

#[tokio::test(start_paused = true)]
async fn only_rules_delete_and_the_clock_says_when_the_next_is_due() {
    let mut replica = Replica::new();
    (10..20).for_each(|key| replica.add(key, OTHER, 0, Some(1_000)));
    replica.add(20, ORDER, 0, Some(2_000));
    assert!(replica.status_at(900_000).current.is_none());
    assert_eq!(replica.left().len(), 11);

    replica.update(&[rule(3_000, 50_000, 5_000)]);
    assert!(!replica.status_at(7_000).is_due);
    assert!(replica.status_at(7_001).is_due, "behind instances with a longer period");
    assert_eq!(replica.left().len(), 11);
    replica.update(&[rule(7_001, 50_000, 5_000)]);
    assert!(!replica.status_at(12_000).is_due);
    assert!(replica.status_at(12_001).is_due, "the time of an idle partition does not get old");
    assert_eq!(replica.left(), Vec::from_iter(10..20));

    replica.add(21, OTHER, 0, Some(7_500));
    assert!(!replica.status_at(8_000).is_due, "the rate is bounded");
    assert!(!replica.status_at(8_001).is_due, "nothing has ended since");
    replica.add(22, OTHER, 0, Some(8_001));
    assert!(replica.status_at(8_001).is_due, "the retention time follows new instances");
    assert!(replica.status_at(5_000).is_set_back);
}

#[tokio::test(start_paused = true)]
async fn the_extrapolated_time_follows_the_uptime_and_a_rule_that_is_ahead_or_far_behind() {
    let mut replica = Replica::new();
    for (rule_ms, expected_ms) in [(1_000, 1_000), (1_050, 1_100), (5_000, 5_000), (10, 10)] {
        replica.update(&[rule(rule_ms, 50, 50)]);
        assert_eq!(replica.status_at(900_000).extrapolated_ms, expected_ms);
        tokio::time::advance(Duration::from_millis(100)).await;
    }
    tokio::time::advance(Duration::from_secs(60)).await;
    assert_eq!(replica.status_at(900_000).extrapolated_ms, 60_110);
    replica.update(&[rule(50_000, 50, 50)]);
    assert_eq!(replica.status_at(900_000).extrapolated_ms, 50_000, "the uptime has drifted");
}

#[test]
fn a_replica_that_skips_a_short_period_deletes_the_same() {
    let (short, long) = (rule(100, 10, 10), rule(110, 1_000, 1_000));
    for lags in [false, true] {
        let mut replica = Replica::new();
        replica.add(10, OTHER, 0, Some(89));
        replica.add(11, OTHER, 0, Some(90));
        replica.update(std::slice::from_ref(&short));
        if !lags {
            assert_eq!(replica.left(), [11]);
        }
        replica.update(&[short.clone(), long.clone()]);
        assert_eq!(replica.left(), [11]);
    }
}

#[test]
fn an_end_that_a_slow_clock_has_stamped_counts_from_the_retention_time() {
    let mut replica = Replica::new();
    replica.update(&[rule(1_000, 50, 50)]);
    replica.add(10, OTHER, 0, Some(5));
    replica.update(&[rule(1_050, 50, 50)]);
    assert_eq!(replica.left(), [10]);
    replica.update(&[rule(1_051, 50, 50)]);
    assert_eq!(replica.left(), [0; 0]);

    // This time it was the retention time that was wrong.
    replica.add(11, OTHER, 0, Some(5));
    replica.update(&[rule(10, 50, 50)]);
    assert_eq!(replica.left(), [11]);
    replica.update(&[rule(61, 50, 50)]);
    assert_eq!(replica.left(), [0; 0]);
}

#[test]
fn so_do_audit_entries_evaluations_and_batch_operations() {
    let mut replica = Replica::new();
    let rule = |time_ms| RetentionRule { audit_log_ms: 50, ..rule(time_ms, 50, 50) };
    replica.update(&[rule(1_000)]);
    let mut batch = Batch::default();
    batch.audit_log.entry(10).or_default().time = Some(5);
    batch.batch_operations.entry(11).or_default().ended = Some(5);
    let row = batch.decision_instances.entry("12-1".to_owned()).or_default();
    (row.evaluation, row.instance, row.evaluated) = (Some(12), Some(0), Some(5));
    batch.retention.extend((10..13).map(|key| RetentionEvent::Standalone { key, at: 5 }));
    replica.write(&batch);
    for (time_ms, rows) in [(1_050, 1), (1_051, 0)] {
        replica.update(&[rule(time_ms)]);
        (0..3).for_each(|_| _ = replica.left());
        for table in [
            "audit_log",
            "batch_operation",
            "decision_instance",
            "retention_postponed WHERE key = 10",
        ] {
            let sql = format!("SELECT count(*) FROM {table}");
            let count = replica.database.transact(|it| it.query_row(&sql, [], |row| row.get(0)));
            assert_eq!(count.ok(), Some(rows), "{table} at {time_ms}");
        }
    }
}

#[test]
fn called_instances_expire_with_their_root_whichever_callers_are_deleted() {
    for deleted in [&[10][..], &[11], &[10, 11], &[11, 10], &[]] {
        for (default_ms, order_ms) in [(5_000, 50), (5, 50)] {
            let mut replica = Replica::new();
            replica.add(10, ORDER, 0, Some(100));
            replica.add(11, OTHER, 10, Some(20));
            replica.add(12, OTHER, 11, Some(10));
            replica.update(&[rule(150, default_ms, order_ms)]);
            assert_eq!(replica.left(), [10, 11, 12]);
            match deleted {
                [] => {
                    replica.write(&Batch { deleted_definitions: vec![ORDER], ..Batch::default() })
                }
                keys => keys.iter().for_each(|key| replica.delete(*key)),
            }
            assert_eq!(replica.left().last(), Some(&12), "{deleted:?}");
            replica.update(&[rule(151, default_ms, order_ms)]);
            assert_eq!(replica.left(), [0; 0], "{deleted:?}");
        }
    }
}

#[test]
fn a_called_instance_stays_while_its_root_runs() {
    for deletes_root in [false, true] {
        let mut replica = Replica::new();
        replica.add(10, ORDER, 0, None);
        replica.add(11, OTHER, 10, Some(20));
        replica.add(12, OTHER, 11, Some(10));
        replica.delete(11);
        replica.update(&[rule(1_000, 5, 50)]);
        assert_eq!(replica.left(), [10, 12]);
        replica.add(10, ORDER, 0, Some(2_000));
        if deletes_root {
            replica.delete(10);
        }
        replica.update(&[rule(2_050, 5, 50)]);
        assert_eq!(replica.left().last(), Some(&12));
        replica.update(&[rule(2_051, 5, 50)]);
        assert_eq!(replica.left(), [0; 0]);
    }
}

#[test]
fn the_rules_survive_a_purge() {
    let mut replica = Replica::new();
    replica.update(&[rule(100, 10, 10)]);
    replica.write(&Batch { is_purge: true, ..Batch::default() });
    assert_eq!(replica.database.transact(|it| rules::load(it)).unwrap().rules, [rule(100, 10, 10)]);
}
