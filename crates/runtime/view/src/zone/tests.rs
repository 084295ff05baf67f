//! Zones that follow the changes equal those that are built from the rows.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::source::{INSTANCES, SOURCES};
use super::*;
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::delta::tests::events::Events;
use crate::retention::deletion;

fn nodes(database: &Database, source: &Source) -> Vec<Node> {
    let nodes = database.transact(|it| {
        it.prepare(NODES)?.query_map([source.number], |row| Node::read(row, source))?.collect()
    });
    nodes.unwrap()
}

fn complete(database: &Database) {
    while database.transact(|it| backfill::step(it, 20)).unwrap() {}
}

/// Builds the zones again. The counts are the same, and the bounds were no narrower.
#[track_caller]
pub(crate) fn assert_consistent(database: &Database, seed: u64) {
    complete(database);
    let kept = SOURCES.map(|source| nodes(database, source));
    database.transact(|it| backfill::restart(it)).unwrap();
    complete(database);
    for (source, kept) in SOURCES.into_iter().zip(kept) {
        let built = nodes(database, source);
        let counts = |nodes: &[Node]| -> Vec<_> {
            let counts =
                |it: &Node| (it.id, it.summary.count, Vec::from_iter(it.summary.counters.iter()));
            nodes.iter().map(counts).collect()
        };
        assert_eq!(counts(&kept), counts(&built), "seed {seed}: {}", source.entity.name);
        for (kept, built) in kept.iter().zip(&built) {
            let mut union = kept.summary.clone();
            union.merge(&built.summary);
            assert_eq!(union.bounds, kept.summary.bounds, "seed {seed}: {:?}", kept.id);
            if let Some(index) = source.erased_bound() {
                assert_eq!(
                    kept.summary.bounds[index].range, built.summary.bounds[index].range,
                    "seed {seed}"
                );
            }
        }
    }
}

/// Writes the events from a position on, in batches of random sizes. Between them it calls `between`.
pub(crate) fn write(
    database: &Database,
    events: &Events,
    mut next: usize,
    random: &mut SmallRng,
    mut between: impl FnMut(&mut SmallRng),
) {
    while next < events.all.len() {
        let (mut batch, last) =
            (Batch::default(), events.all.len().min(next + random.random_range(1..30)));
        events.all[next..last].iter().for_each(|event| event(&mut batch));
        database.write(&batch, Watermark::default()).unwrap();
        next = last;
        between(random);
    }
}

#[test]
fn zones_follow_writes_deletions_and_purges_during_their_backfill() {
    for seed in 0..30 {
        let (mut random, mut events) = (SmallRng::seed_from_u64(seed), Events::new(seed));
        let database = Database::packing();
        events.add(150);
        if seed % 5 == 0 {
            events.purge();
        }
        events.add(150);
        write(&database, &events, 0, &mut random, |random| {
            let step = |it: &rusqlite::Transaction<'_>| match random.random_range(0..12) {
                0 => backfill::restart(it),
                1 => deletion::evict(it, 2).map(drop),
                2 | 3 => deletion::sweep(it, 5).map(drop),
                _ => backfill::step(it, 30).map(drop),
            };
            database.transact(step).unwrap();
        });
        assert_consistent(&database, seed);
    }
}

#[test]
fn no_zone_keeps_the_business_id_of_a_deleted_instance() {
    let (database, mut batch) = (Database::packing(), Batch::default());
    for (key, id) in [(1, "ada"), (2, "max"), (9, "zoe")] {
        let row = batch.process_instances.row(key);
        (row.definition, row.state, row.ended) = (Some(1), Some(1), Some(5));
        row.business_id = Some(id.to_owned());
    }
    let is_kept = |id: &str| {
        let sql = "SELECT 1 FROM zone WHERE instr(summary, CAST(? AS BLOB))";
        database.transact(|it| it.prepare(sql)?.exists([id])).unwrap()
    };
    database.write(&batch, Watermark::default()).unwrap();
    assert_eq!(["ada", "max", "zoe"].map(is_kept), [true; 3]);
    database
        .write(&Batch { deleted: [1, 9].into(), ..Batch::default() }, Watermark::default())
        .unwrap();
    assert_eq!(["ada", "max", "zoe"].map(is_kept), [false, true, false]);
}

#[test]
fn a_failed_transaction_changes_no_zone() {
    let database = Database::packing();
    let insert = "INSERT INTO process_instance (key, definition, state) VALUES (1, 1, 0);";
    assert!(database.transact(|it| it.execute_batch(&insert.repeat(2))).is_err());
    database.transact(|it| it.execute_batch(insert)).unwrap();
    assert_eq!(
        Vec::from_iter(nodes(&database, &INSTANCES).iter().map(|it| it.summary.count)),
        [1; 3]
    );
}

#[test]
fn a_backfill_survives_a_restart_and_reports_its_progress() {
    let (folder, mut events) = (tempfile::tempdir().unwrap(), Events::new(1));
    let path = folder.path().join("view.sqlite");
    let database = Database::open(&path).unwrap();
    database.start_packing().unwrap();
    events.add(400);
    write(&database, &events, 0, &mut SmallRng::seed_from_u64(1), |_| {});
    database.start_zones().unwrap();
    drop(database);

    let database = Database::open(&path).unwrap();
    let ratio = || database.transact(|it| backfill::ratio(it)).unwrap();
    let mut ratios = vec![ratio()];
    while database.transact(|it| backfill::step(it, 50)).unwrap() {
        ratios.push(ratio());
    }
    assert!(ratios.len() > 3 && ratios.is_sorted_by(|one, next| one < next), "{ratios:?}");
    assert!(ratios[0] > 0.0 && ratios.last() == Some(&1.0), "{ratios:?}");
    assert_consistent(&database, 1);

    database.transact(|it| it.execute_batch("UPDATE zone_progress SET fingerprint = 0")).unwrap();
    drop(database);
    let database = Database::open(&path).unwrap();
    assert!(
        !database.transact(|it| backfill::is_complete(it, &INSTANCES)).unwrap(),
        "of another release"
    );
}

#[test]
fn sources_are_numbered_by_their_place_and_name_fields_that_exist() {
    for (number, source) in SOURCES.into_iter().enumerate() {
        assert_eq!(source.number, number);
        let fields = source.entity.fields();
        for name in source.constant.iter().chain(source.by_element) {
            assert!(fields.iter().any(|it| it.name == *name), "{name} of {}", source.entity.name);
        }
    }
}
