//! Random histories: the analytics equal a plain count over the rows, whatever has happened to them.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use skep_protocol::{ElementType, Key};

use super::*;
use crate::aggregate::rollups;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::error::ViewError;
use crate::retention::{deletion, purge};
use crate::schema::row::Id;
use crate::search;

/// Histories span three days from here.
const EPOCH_MS: i64 = 20_000 * 24 * 60 * MINUTE_MS;
const MINUTES: i64 = 3 * 24 * 60;
const DEFINITIONS: [Key; 2] = [1, 2];

/// One change of an instance, as the fold leaves it in a batch.
fn change(random: &mut SmallRng, batch: &mut Batch, instances: &mut Key) {
    let now = Some(EPOCH_MS + random.random_range(0..MINUTES * MINUTE_MS));
    let definition = Some(random.random_range(1..=2));
    let id = Some(["a", "b"][random.random_range(0..2)].to_owned());
    let state = Some(random.random_range(1..=2));
    let key = 10 * random.random_range(1..=(*instances).max(1));
    match if *instances == 0 { 0 } else { random.random_range(0..7) } {
        0 | 1 => {
            *instances += 1;
            let key = 10 * *instances;
            let row = batch.process_instances.row(key);
            (row.definition, row.state, row.started) = (definition, Some(0), now);
            for (offset, kind) in [(1, ElementType::Task), (2, ElementType::MultiInstanceBody)] {
                let row = batch.element_instances.row(key + offset);
                (row.instance, row.definition, row.kind) =
                    (Some(key), definition, Some(kind as i32));
                (row.element_id, row.state, row.started) =
                    (id.as_deref().map(Id::new), Some(0), now);
            }
            if random.random_bool(0.3) {
                let row = batch.incidents.entry(key + 3).or_default();
                (row.instance, row.definition) = (Some(key), definition);
                (row.element_id, row.created) = (id, now);
            }
        }
        2 | 3 => {
            let row = batch.process_instances.row(key);
            (row.state, row.ended) = (state, now);
        }
        4 | 5 => {
            let row = batch.element_instances.row(key + random.random_range(1..=2));
            (row.state, row.ended) = (state, now);
        }
        _ => {
            batch.process_instances.row(key).definition = definition;
            let row = batch.element_instances.row(key + 1);
            (row.definition, row.element_id) = (definition, id.as_deref().map(Id::new));
            let row = batch.incidents.entry(key + 3).or_default();
            (row.instance, row.definition, row.element_id) = (Some(key), definition, id);
        }
    }
}

fn deploy(batch: &mut Batch) {
    for key in DEFINITIONS {
        batch.process_definitions.entry(key).or_default().id = Some("p".to_owned());
    }
}

fn analytics(database: &Database, query: &AnalyticsQuery) -> Result<Analytics, ViewError> {
    database.read(|it| search::analytics::run(it, query, None)).map(|it| *it.analytics.unwrap())
}

/// The numbers that a query finds in the rows of a definition (`?1`) and a range (`?2`, `?3`).
fn numbers(database: &Database, sql: &str, definition: Key, (from, to): (i64, i64)) -> Vec<i64> {
    let found = database.read(|connection| {
        let mut statement = connection.prepare_cached(sql)?;
        let rows = statement.query_map((definition, from, to), |row| row.get(0))?;
        Ok(rows.collect::<rusqlite::Result<_>>()?)
    });
    found.unwrap()
}

/// Counts and sorted durations from the rows; those of the process without an element.
fn scanned(
    database: &Database,
    definition: Key,
    range: (i64, i64),
    element: Option<&str>,
) -> (Counts, Vec<i64>) {
    let of_element = element.map(|id| format!("element_id = '{id}' AND")).unwrap_or_default();
    let (rows, timed) = match element {
        Some(_) => (format!("all_element WHERE kind != 19 AND {of_element}"), "1"),
        None => ("process_instance WHERE".to_owned(), "state = 1"),
    };
    let find = |what: &str, rows: &str, time: &str, condition: &str| {
        let sql = format!(
            "SELECT {what} FROM {rows} definition = ?1 AND {time} >= ?2 AND {time} < ?3 AND {condition} ORDER BY 1"
        );
        numbers(database, &sql, definition, range)
    };
    let counts = Counts {
        started: find("count(*)", &rows, "started", "1")[0],
        completed: find("count(*)", &rows, "ended", "state = 1")[0],
        canceled: find("count(*)", &rows, "ended", "state = 2")[0],
        incidents: find("count(*)", &format!("incident WHERE {of_element}"), "created", "1")[0],
    };
    (counts, find("max(0, ended - started)", &rows, "ended", &format!("started > 0 AND {timed}")))
}

fn assert_equals_rows(database: &Database, random: &mut SmallRng, context: &str) {
    let from = random.random_range(-60..MINUTES / 2);
    let to = random.random_range(from + 1..MINUTES + 60);
    let query = AnalyticsQuery {
        definition: random.random_range(1..=2),
        from_ms: EPOCH_MS + from * MINUTE_MS,
        to_ms: EPOCH_MS + to * MINUTE_MS,
        step_ms: random.random_range(600..3_000) * MINUTE_MS,
    };
    let found = analytics(database, &query).unwrap();
    let scan = |range, element| scanned(database, query.definition, range, element);
    let series: Vec<Counts> = query.buckets().map(|bucket| scan(bucket, None).0).collect();
    assert_eq!(found.series, series, "{context}");
    for element in [None, Some("a"), Some("b")] {
        let metrics = element.map_or(Some(&found.process), |id| found.elements.get(id));
        let Metrics { counts, durations } = metrics.cloned().unwrap_or_default();
        let (expected, sorted) = scan((query.from_ms, query.to_ms), element);
        assert_eq!(counts, expected, "{context}, {element:?}");
        assert_eq!(durations.sum_ms(), sorted.iter().sum::<i64>(), "{context}, {element:?}");
        assert_eq!(usize::try_from(durations.count()), Ok(sorted.len()), "{context}");
        for percent in [1, 50, 90, 100].into_iter().filter(|_| !sorted.is_empty()) {
            let exact = sorted[(sorted.len() * usize::from(percent)).div_ceil(100) - 1];
            let error = durations.percentile_ms(percent).unwrap() - exact;
            assert!(error.abs() <= exact / 128, "{context}, p{percent} of {element:?}");
        }
    }
}

fn rollup_rows(database: &Database) -> i64 {
    let sql = "SELECT (SELECT count(*) FROM rollup) + (SELECT count(*) FROM rollup_deleted)";
    database.read(|it| Ok(it.query_row(sql, [], |row| row.get(0))?)).unwrap()
}

#[test]
fn analytics_equal_the_rows_through_migration_deletion_backfill_and_purge() {
    for seed in 0..8 {
        let mut random = SmallRng::seed_from_u64(seed);
        let database = Database::packing();
        let mut instances = 0;
        for step in 0..40 {
            let mut batch = Batch { is_purge: step == 10 && seed % 4 == 1, ..Batch::default() };
            deploy(&mut batch);
            for _ in 0..random.random_range(1..12) {
                change(&mut random, &mut batch, &mut instances);
            }
            if random.random_bool(0.3) {
                batch.deleted.insert(10 * random.random_range(1..=instances));
            }
            database.write(&batch, Watermark::default()).unwrap();
            if random.random_bool(0.1) {
                // Seeding repeats rows that the view has.
                database
                    .write(&batch, Watermark { is_seeding: true, ..Watermark::default() })
                    .unwrap();
            }
            database.transact(|it| deletion::sweep(it, 2)).unwrap();
            if step == 15 && seed % 2 == 0 {
                // The database as schema 5 finds it. Writes and deletions go on during the backfill.
                let sql =
                    format!("DELETE FROM rollup; UPDATE place SET rolled_up_from = {instances}9");
                database.transact(|it| it.execute_batch(&sql)).unwrap();
                let all =
                    AnalyticsQuery { definition: 1, from_ms: 0, to_ms: 60_000, step_ms: 60_000 };
                assert!(matches!(analytics(&database, &all), Err(ViewError::Backfilling)));
            }
            if !database.transact(|it| rollups::backfill(it, 5)).unwrap() {
                assert_equals_rows(&database, &mut random, &format!("seed {seed}, step {step}"));
            }
        }
        assert_eq!(database.transact(|it| rollups::rolled_up_from(it)).unwrap(), 0);
        assert!(rollup_rows(&database) > 0);
        if seed < 4 {
            database.transact(purge::clear).unwrap();
        } else {
            database
                .transact(|it| (1..=instances).try_for_each(|n| deletion::doom(it, 10 * n)))
                .unwrap();
            while database.transact(|it| deletion::sweep(it, 100)).unwrap() > 0 {}
        }
        assert_eq!(rollup_rows(&database), 0, "seed {seed}: rollups outlive their rows");
    }
}

#[test]
fn a_batch_writes_each_rollup_once() {
    let database = Database::in_memory().unwrap();
    let mut batch = Batch::default();
    for key in 1..=1_000 {
        let row = batch.process_instances.row(key);
        (row.definition, row.state) = (Some(1), Some(1));
        (row.started, row.ended) = (Some(EPOCH_MS), Some(EPOCH_MS + key.cast_signed()));
    }
    let written = database.transact(|it| {
        let before = it.total_changes();
        rollups::apply(it, &batch, false)?;
        Ok(it.total_changes() - before)
    });
    assert_eq!(written.unwrap(), 3, "a minute, an hour and a day");
}
