//! A database that has caught up or merged equals one that has read the whole log.

pub(crate) mod events;

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use rusqlite::types::Value;
use skep_search::{Condition, Search, Test};

use self::events::{Events, time};
use super::sections::{Layout, Sink};
use super::sink::{Chunk, Receiver};
use crate::batch::{Batch, Watermark};
use crate::database::Database;
use crate::error::ViewError;
use crate::request::StatisticQuery;
use crate::retention::deletion;
use crate::schema::coverage::{Coverage, Gap};
use crate::search::count;
use crate::statistic::JOBS_TOGETHER;

const SEEDS: u64 = 40;

const DERIVED: [&str; 7] = [
    "SELECT * FROM state_count WHERE count != 0",
    "SELECT * FROM body_count WHERE count != 0",
    "SELECT * FROM rollup",
    "SELECT * FROM trouble",
    "SELECT * FROM job_assignment",
    "SELECT s.owner, s.is_inner, v.key FROM variable_span s CROSS JOIN new_variable v ON v.key BETWEEN s.first AND s.first + s.more
     WHERE s.owner = iif(s.is_inner, v.instance, v.scope) AND (v.scope != v.instance OR NOT s.is_inner)",
    "SELECT next_entry, position, time, is_seeding, (SELECT count(*) FROM gap), (SELECT count(*) FROM transfer) FROM place",
];

/// All rows, without those that depend on where batches end: the change log, and the snapshots of gaps in steps.
fn dump(database: &Database) -> Vec<String> {
    database.transact(|it| deletion::sweep(it, usize::MAX >> 1)).unwrap();
    let rows = database.transact(|connection| {
        let sections = Layout::of(connection)?.sections.into_iter();
        let stored = sections.filter(|it| {
            (!it.table.is_empty() && it.table != "change_log") || it.sink == Sink::TaskValue
        });
        let whole = |sql: String| {
            sql.replace("?1", "0")
                .replace("?2", &i64::MAX.to_string())
                .replace("position >= ?3", "ordinal = 0")
        };
        let mut all = Vec::new();
        for sql in stored.map(|it| whole(it.select)).chain(DERIVED.map(String::from)) {
            let mut select = connection.prepare(&sql)?;
            let count = select.column_count();
            let line = |row: &rusqlite::Row<'_>| {
                (0..count).map(|it| row.get(it)).collect::<Result<Vec<Value>, _>>()
            };
            for row in select.query_map([], line)? {
                all.push(format!("{:?} of {sql}", row?));
            }
        }
        Ok(all)
    });
    let mut rows = rows.unwrap();
    rows.sort_unstable();
    rows
}

#[track_caller]
fn assert_equal(found: &Database, expected: &Database, seed: u64) {
    if seed.is_multiple_of(4) {
        crate::zone::tests::assert_consistent(found, seed);
    }
    let (found, expected) = (dump(found), dump(expected));
    let only = |rows: &[String], other: &[String]| -> Vec<String> {
        rows.iter().filter(|it| other.binary_search(it).is_err()).cloned().collect()
    };
    let (extra, missing) = (only(&found, &expected), only(&expected, &found));
    assert!(found == expected, "seed {seed}: extra {extra:#?}, missing {missing:#?}");
}

fn position(database: &Database) -> usize {
    database.written().unwrap().position as usize
}

fn watermark(position: usize) -> Watermark {
    Watermark { next_entry: position as u64, position: position as u64, is_seeding: false }
}

/// Reads the log up to a position, in batches of random sizes.
fn read(database: &Database, events: &Events, end: usize, random: &mut SmallRng) {
    let mut next = position(database);
    while next < end {
        let (mut batch, last) = (Batch::default(), end.min(next + random.random_range(1..12)));
        events.all[next..last].iter().for_each(|event| event(&mut batch));
        database.write(&batch, watermark(last)).unwrap();
        next = last;
    }
}

/// Writes up to this many chunks. Returns their uncompressed bytes, and whether the transfer has ended.
fn transfer(
    to: &Database,
    from: &Database,
    is_merge: bool,
    chunks: usize,
) -> Result<(usize, bool), ViewError> {
    let (mut source, written, mut bytes) = (from.delta_source()?, to.written()?, 0);
    let begin = if is_merge { Receiver::merge } else { Receiver::catch_up };
    let mut receiver = to.transact(|it| begin(it, written, &source.state))?;
    for _ in 0..chunks {
        let chunk = Chunk::of(source.read(&receiver.query)?).unwrap();
        to.write_delta(&mut receiver, &chunk)?;
        bytes += chunk.len();
        if chunk.is_last() {
            return Ok((bytes, true));
        }
    }
    Ok((bytes, false))
}

/// Removes what ended before a position, and sweeps only a part of it.
fn expire(database: &Database, before: usize) {
    let expired = database.transact(|it| {
        let mut ended = it.prepare(
            "SELECT key FROM process_instance p LEFT JOIN retention_origin o USING (key)
             WHERE parent = 0 AND coalesce(o.ended, p.ended) < ?",
        )?;
        for key in
            ended.query_map([time(before)], |row| row.get(0))?.collect::<Result<Vec<_>, _>>()?
        {
            deletion::doom(it, key)?;
        }
        deletion::sweep(it, 10)?;
        deletion::expire_standalone(it, time(before), 10_000)
    });
    expired.unwrap();
}

#[test]
fn an_interrupted_catch_up_resumes_from_any_replica_at_a_later_position() {
    for seed in 0..SEEDS {
        let (mut random, mut events) = (SmallRng::seed_from_u64(seed), Events::new(seed));
        let [receiver, late, sources @ ..] = [(); 4].map(|()| Database::packing());
        events.add(60);
        read(&receiver, &events, random.random_range(1..60), &mut random);
        read(&late, &events, random.random_range(1..60), &mut random);
        let mut expired = 0;
        for attempt in 0.. {
            if random.random_ratio(1, 25) {
                events.purge();
            }
            events.add(random.random_range(0..30));
            let source = &sources[random.random_range(0..2)];
            read(source, &events, events.all.len(), &mut random);
            if random.random_bool(0.3) {
                expired = events.all.len().saturating_sub(20);
                expire(source, expired);
            }
            let chunks = if attempt < 5 { random.random_range(1..120) } else { usize::MAX };
            if transfer(&receiver, source, false, chunks).unwrap().1 {
                break;
            }
            assert!(receiver.written().unwrap().is_seeding && receiver.delta_source().is_err());
        }
        events.add(20);
        for database in [&receiver, &sources[0]] {
            read(database, &events, events.all.len(), &mut random);
        }
        // The receiver can pass on what it has received.
        transfer(&late, &receiver, false, usize::MAX).unwrap();
        for database in [&receiver, &late, &sources[0]] {
            expire(database, expired);
        }
        assert_equal(&receiver, &sources[0], seed);
        assert_equal(&late, &sources[0], seed);
    }
}

#[test]
fn a_catch_up_costs_what_was_missed_and_an_interruption_repeats_nothing() {
    let bytes = [(100, usize::MAX), (1_000, usize::MAX), (1_000, 40)].map(|(before, chunks)| {
        let (mut random, mut events) = (SmallRng::seed_from_u64(1), Events::new(1));
        let [receiver, source] = [(); 2].map(|()| Database::packing());
        events.add(before);
        let missed_from = events.settle();
        events.add(100);
        for (database, end) in
            [(&receiver, missed_from), (&source, missed_from), (&source, events.all.len())]
        {
            read(database, &events, end, &mut random);
        }
        let mut total = 0;
        loop {
            let (bytes, is_done) = transfer(&receiver, &source, false, chunks).unwrap();
            total += bytes;
            if is_done {
                break total;
            }
        }
    });
    assert!(bytes[1] < 2 * bytes[0] && bytes[2] < 5 * bytes[1] / 4, "{bytes:?}");
}

/// Skips the log up to a position at which nothing runs.
fn skip(database: &Database, last: usize) {
    let gap = Gap { after: position(database) as u64, last: last as u64 };
    database.transact(|it| Coverage::load(it)?.with_gap(gap).store_gaps(it)).unwrap();
    database
        .write(&Batch::default(), Watermark { is_seeding: true, ..Watermark::default() })
        .unwrap();
    database.write(&Batch::default(), watermark(last)).unwrap();
}

#[test]
fn replicas_with_different_gaps_complete_each_other_and_nothing_deleted_returns() {
    for seed in 0..SEEDS {
        let (mut random, mut events) = (SmallRng::seed_from_u64(seed), Events::new(seed));
        let [whole, first, second] = [(); 3].map(|()| Database::packing());
        for (database, other) in [(&first, &second), (&second, &first)] {
            events.add(30);
            let settled = events.settle();
            read(database, &events, settled, &mut random);
            events.deploy();
            events.add(30);
            events.delete();
            skip(database, events.settle());
            events.deploy();
            read(other, &events, events.all.len(), &mut random);
        }
        for (to, from) in [(&first, &second), (&second, &first)] {
            let mut is_done = false;
            while !is_done {
                events.add(3);
                for database in [&whole, to, from] {
                    read(database, &events, events.all.len(), &mut random);
                }
                is_done = transfer(to, from, true, 150).unwrap().1;
                assert!(!to.written().unwrap().is_seeding);
            }
            assert_equal(to, &whole, seed);
        }
    }
}

#[test]
fn a_union_has_what_either_side_has_expired_and_nothing_that_was_deleted_since() {
    for seed in 0..SEEDS {
        let (mut random, mut events) = (SmallRng::seed_from_u64(seed), Events::new(seed));
        let [whole, local, copy] = [(); 3].map(|()| Database::packing());
        events.add(90);
        let end = events.settle();
        for (database, half) in [(&local, 0), (&copy, 1)] {
            read(database, &events, end, &mut random);
            let expire_half = |it: &rusqlite::Transaction<'_>| {
                let mut roots =
                    it.prepare("SELECT key FROM process_instance WHERE key = root ORDER BY key")?;
                let roots =
                    roots.query_map([], |row| row.get(0))?.collect::<Result<Vec<_>, _>>()?;
                assert!(roots.len() >= 2, "seed {seed}");
                roots.into_iter().skip(half).step_by(2).try_for_each(|key| deletion::doom(it, key))
            };
            database.transact(expire_half).unwrap();
        }
        if seed % 4 != 0 {
            events.add(30);
            events.delete();
        }
        for database in [&whole, &copy] {
            read(database, &events, events.all.len(), &mut random);
        }
        assert!(!crate::recovery::union::unite(&copy, &local, &|| false).unwrap(), "a full disk");
        assert!(crate::recovery::union::unite(&copy, &local, &|| true).unwrap());
        assert_equal(&copy, &whole, seed);
    }
}

#[test]
fn a_merge_keeps_packed_rows_packed_and_reports_instances_whose_first_steps_are_lost() {
    let (mut random, mut events) = (SmallRng::seed_from_u64(0), Events::new(0));
    let [first, second] = [(); 2].map(|()| Database::packing());
    events.add(100);
    let end = events.settle();
    for (database, after) in [(&first, 5), (&second, 15)] {
        read(database, &events, end, &mut random);
        let gap = Gap { after, last: after + 1 };
        let lose = "INSERT INTO process_instance (key, ended) VALUES (77, 1)";
        database
            .transact(|it| {
                Coverage::default().with_gap(gap).store_gaps(it).and(it.execute(lose, []))
            })
            .unwrap();
    }
    let plain =
        "SELECT (SELECT count(*) FROM element_instance) + (SELECT count(*) FROM variable_row)";
    let plain =
        || first.transact(|it| it.query_row(plain, [], |row| row.get::<_, u64>(0))).unwrap();
    let before = plain();
    transfer(&first, &second, true, usize::MAX).unwrap();
    assert_eq!((plain(), first.coverage().unwrap().gaps), (before, vec![Gap::UNVERIFIED]));
}

#[test]
fn a_source_refuses_a_catch_up_across_a_hole_in_its_change_log() {
    let (mut random, mut events) = (SmallRng::seed_from_u64(0), Events::new(0));
    events.add(200);
    let by_earlier_release = "DELETE FROM change_log WHERE after < 100 AND last >= 100".to_owned();
    let by_age = "UPDATE change_log SET minute = 0 WHERE last < 150".to_owned();
    for hole in [by_earlier_release, by_age, "INSERT INTO gap VALUES (20, 30)".to_owned()] {
        let [early, late, source] = [(); 3].map(|()| Database::packing());
        for (database, end) in [(&early, 5), (&late, 190), (&source, 150)] {
            read(database, &events, end, &mut random);
        }
        source.transact(|it| it.execute_batch(&hole)).unwrap();
        read(&source, &events, events.all.len(), &mut random);
        assert!(
            matches!(transfer(&early, &source, false, 1), Err(ViewError::NoChanges { after: 5 })),
            "{hole}"
        );
        assert!(!early.written().unwrap().is_seeding);
        assert!(transfer(&late, &source, false, usize::MAX).unwrap().1);
    }
}

#[test]
fn a_catch_up_reports_the_expiry_that_it_has_missed() {
    let (mut random, mut events) = (SmallRng::seed_from_u64(1), Events::new(1));
    let [receiver, source] = [(); 2].map(|()| Database::packing());
    events.add(60);
    read(&receiver, &events, 10, &mut random);
    read(&source, &events, events.all.len(), &mut random);
    source.transact(|it| it.execute("UPDATE place SET since = ?", [time(40)])).unwrap();
    transfer(&receiver, &source, false, usize::MAX).unwrap();
    assert_eq!(receiver.since().unwrap(), Some(time(40)));
}

#[test]
fn a_merge_recounts_the_usage_of_a_minute_in_which_both_have_a_gap() {
    let [first, second] = [(); 2].map(|()| Database::packing());
    for (database, after, own) in [(&first, 1, 10), (&second, 3, 20)] {
        database.write(&Batch::default(), watermark(5)).unwrap();
        // Instance 1 is in no gap. Each side also has a root, its child, and a root of another tenant.
        let rows = format!(
            "INSERT INTO gap VALUES ({after}, {after} + 1);
             INSERT INTO definition_tenant VALUES (8, 'acme');
             INSERT INTO process_instance (key, definition, parent, root, started) VALUES (1, 7, 0, 1, 60001),
                ({own}, 7, 0, {own}, 60002), ({own} + 1, 7, {own}, {own}, 60003), ({own} + 2, 8, 0, {own} + 2, 60004);
             INSERT INTO usage VALUES (1, 0, '', 2), (2, 0, '', 9);
             INSERT INTO tenant_usage VALUES (1, 0, '', 1, 'acme')"
        );
        database.transact(|it| it.execute_batch(&rows)).unwrap();
    }
    transfer(&first, &second, true, usize::MAX).unwrap();
    let sql = "SELECT group_concat(count, ' ' ORDER BY tenant, minute) FROM all_usage";
    let counts: String = first.transact(|it| it.query_row(sql, [], |row| row.get(0))).unwrap();
    assert_eq!(counts, "3 9 2");
}

/// Writes one transaction, which ends at a position.
fn write(database: &Database, position: usize, change: impl FnOnce(&mut Batch)) {
    let mut batch = Batch::default();
    change(&mut batch);
    database.write(&batch, watermark(position)).unwrap();
}

/// Whether the job counts up to a time are reported as incomplete.
fn is_undercounted(database: &Database, to_ms: i64) -> bool {
    let field = JOBS_TOGETHER.over.fields().into_iter().find(|it| it.name == "to").unwrap().number;
    let to = Condition {
        field,
        test: Test::In.into(),
        operands: vec![to_ms.into()],
        ..Condition::default()
    };
    let search = Search { conditions: vec![to], ..Search::default() };
    let request = StatisticQuery {
        statistic: JOBS_TOGETHER.name.to_owned(),
        search,
        ..StatisticQuery::default()
    };
    database.read(|it| count::run(it, &request, None)).unwrap().is_incomplete
}

#[test]
fn a_count_of_a_minute_of_which_both_sides_have_missed_a_part_is_reported() {
    for (is_merge, last_minute) in [(true, 1), (false, 1), (true, 2), (false, 2)] {
        let [first, second] = [(); 2].map(|()| Database::packing());
        let create = |minute: i64| {
            move |batch: &mut Batch| {
                batch.counters.job(7, "pay", minute * 60_000, "").created.add(1, 0)
            }
        };
        [&first, &second].into_iter().for_each(|it| write(it, 1, create(0)));
        write(&first, 2, create(1));
        skip(&second, 2);
        write(&second, 3, create(last_minute));
        if is_merge {
            skip(&first, 3);
        }
        assert!(transfer(&first, &second, is_merge, usize::MAX).unwrap().1);
        assert!(first.coverage().unwrap().is_complete());
        assert_eq!(is_undercounted(&first, 600_000), last_minute == 1, "merge: {is_merge}");
        assert!(!is_undercounted(&first, 60_000));
    }
}

#[test]
fn a_merge_across_a_gap_without_a_change_log_repeats_the_recorded_deletions_and_says_so() {
    let [first, second] = [(); 2].map(|()| Database::packing());
    for database in [&first, &second] {
        write(database, 1, |batch| {
            for key in 10..15 {
                batch.process_instances.row(key).ended = Some(1);
                batch.imported_keys.entry(key).or_default().instance = Some(key);
            }
        });
    }
    skip(&first, 2);
    write(&second, 2, |batch| batch.deleted.extend([10, 11]));
    let records = "DELETE FROM change_log;
        INSERT INTO batch_operation (key, kind, ended) VALUES (1, 4, 1), (2, 1, 1);
        INSERT INTO batch_item (key, operation, item, error_message) VALUES ('a', 1, 10, ''), ('b', 1, 12, 'no'), ('c', 2, 13, '');
        INSERT INTO audit_log (key, action, entity, reason) VALUES (20, 'delete_instance', '11', NULL), (21, 'delete_instance', '14', 'no')";
    second.transact(|it| it.execute_batch(records)).unwrap();
    write(&first, 3, |_| ());
    skip(&second, 3);
    for (to, from) in [(&second, &first), (&first, &second)] {
        transfer(to, from, true, usize::MAX).unwrap();
        let sql = "SELECT group_concat(key) FROM process_instance";
        let keys: String = to.transact(|it| it.query_row(sql, [], |row| row.get(0))).unwrap();
        assert_eq!(
            (keys.as_str(), to.coverage().unwrap().gaps),
            ("12,13,14", vec![Gap::UNVERIFIED])
        );
    }
}
