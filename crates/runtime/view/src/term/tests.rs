use super::clean::Cleaner;
use super::compaction::Compactor;
use super::*;
use crate::database::Database;

/// How many runs there are, and how many terms in them.
fn size(connection: &Connection) -> (usize, usize) {
    let runs = connection.query_row("SELECT count(*) FROM term_run", [], |row| row.get(0));
    let mut pages = connection.prepare("SELECT terms FROM term_page").unwrap();
    let pages = pages.query_map([], |row| Ok(read(&row.get::<_, Vec<u8>>(0)?).count()));
    (runs.unwrap(), pages.unwrap().map(Result::unwrap).sum())
}

fn found(connection: &Connection, sum: u32, is_scan: bool) -> Vec<Key> {
    let mut found = connection.prepare(&variables_with("?1", is_scan)).unwrap();
    let found = found.query_map([format!("[{sum},2]")], |row| row.get(0)).unwrap();
    let mut found: Vec<Key> = found.map(Result::unwrap).collect();
    found.sort_unstable();
    found
}

#[test]
fn terms_are_found_in_whatever_run_they_are() {
    let database = Database::in_memory().unwrap();
    // Many have the same checksum, and some keys are far away.
    let key = |number: u64| {
        if number.is_multiple_of(100) { number << 40 } else { 5_000_000 + number }
    };
    let sum = |number: u64| {
        [0, 7, u32::MAX, (number as u32).wrapping_mul(0x9E37_79B9)][number as usize % 4]
    };
    for commit in 0..40 {
        let terms = (commit * 3_000..(commit + 1) * 3_000).map(|it| (sum(it), key(it)));
        database.transact(|it| add(it, terms.collect())).unwrap();
    }
    // Not as a search, which has to end in time.
    database
        .transact(|connection| {
            let (runs, terms) = size(connection);
            assert_eq!(terms, 120_000);
            assert!(runs < 2 * RUNS_MERGED, "{runs}");
            for wanted in [0, 7, u32::MAX, 1, sum(3), sum(119_999)] {
                let all = (0..120_000).filter(|it| sum(*it) == wanted);
                let mut all: Vec<Key> = all.map(key).collect();
                all.sort_unstable();
                for is_scan in [false, true] {
                    assert_eq!(found(connection, wanted, is_scan), all, "{wanted}");
                }
            }
            Ok(())
        })
        .unwrap();
}

fn spread(key: Key) -> u32 {
    (key as u32).wrapping_mul(0x9E37_79B9)
}

fn keep_variables(database: &Database, keys: impl Iterator<Item = Key>) {
    database
        .transact(|it| {
            it.execute_batch("DELETE FROM variable_row")?;
            let mut insert = it.prepare("INSERT INTO variable_row (key) VALUES (?)")?;
            keys.into_iter().try_for_each(|key| insert.execute([key]).map(drop))
        })
        .unwrap();
}

#[test]
fn terms_of_variables_that_are_gone_are_forgotten() {
    let database = Database::in_memory().unwrap();
    let mut cleaner = Cleaner::default();
    let mut size_with = |keys: Vec<Key>| {
        keep_variables(&database, keys.into_iter());
        // Two passes, in steps.
        for _ in 0..20 {
            database.transact(|it| cleaner.run(it, 1_200)).unwrap();
        }
        database.transact(|it| Ok(size(it))).unwrap()
    };
    let sum = |key: Key| if key.is_multiple_of(4) { 7 } else { spread(key) };
    let terms: Vec<Term> = (0..20_000).map(|key| (sum(key), key)).collect();
    database.transact(|it| add(it, terms.clone())).unwrap();
    assert_eq!(size_with((0..20_000).collect()), (1, 20_000));
    let (runs, terms) = size_with((18_000..20_000).collect());
    assert!(runs == 1 && (2_000..4_000).contains(&terms), "{runs} {terms}");
    assert_eq!(database.transact(|it| Ok(found(it, 7, false).len())).unwrap(), 500);
    assert_eq!(size_with(vec![18_017, 19_999]), (1, 2));
    assert_eq!(size_with(vec![]), (0, 0));
}

/// Adds runs that count as full, and returns their terms. A quarter have the checksum 7.
fn add_full_runs(database: &Database, runs: std::ops::Range<u64>, each: u64) -> Vec<Term> {
    let sum = |key: Key| [7, u32::MAX, spread(key), spread(key / 4 % 500)][key as usize % 4];
    let mut all = Vec::new();
    for run in runs {
        let terms: Vec<Term> = (run * each..(run + 1) * each).map(|key| (sum(key), key)).collect();
        let full = |it: &Transaction<'_>| {
            let mut terms = terms.clone();
            terms.sort_unstable();
            write_pages(it, new_run(it, level_of(RUN_TERMS_MIN))?, &terms)
        };
        database.transact(full).unwrap();
        all.extend(terms);
    }
    all
}

fn assert_found(database: &Database, terms: &[Term]) {
    let check = |connection: &Transaction<'_>| {
        assert_eq!(size(connection).1, terms.len());
        for (wanted, _) in terms.iter().step_by(terms.len() / 12 + 1) {
            let keys: Vec<Key> = terms.iter().filter(|it| it.0 == *wanted).map(|it| it.1).collect();
            assert_eq!(found(connection, *wanted, false), keys, "{wanted}");
        }
        Ok(())
    };
    database.transact(check).unwrap();
}

#[test]
fn every_term_is_found_after_each_step_of_a_compaction_and_across_restarts() {
    let database = Database::in_memory().unwrap();
    let mut terms = add_full_runs(&database, 0..15, 4_001);
    let mut compactor = Compactor::default();
    assert!(!database.transact(|it| compactor.run(it, 1)).unwrap(), "too few runs");
    terms.extend(add_full_runs(&database, 15..17, 4_001));
    let mut steps = 0;
    while database.transact(|it| compactor.run(it, 1)).unwrap() {
        assert_found(&database, &terms);
        steps += 1;
        if steps == 2 {
            compactor = Compactor::default();
        }
    }
    assert!(steps > 3, "{steps}");
    // What was merged before the restart, what was merged after it, and the newest run.
    assert_eq!(database.transact(|it| Ok(size(it).0)).unwrap(), 3);
}

#[test]
fn a_compaction_survives_the_replacement_of_its_database() {
    let mut compactor = Compactor::default();
    for _ in 0..2 {
        let database = Database::in_memory().unwrap();
        let terms = add_full_runs(&database, 0..17, 4_001);
        for _ in 0..3 {
            assert!(database.transact(|it| compactor.run(it, 1)).unwrap());
            assert_found(&database, &terms);
        }
    }
}

#[test]
fn a_compaction_does_not_grow_the_page_of_a_frequent_value_beyond_the_limit() {
    let database = Database::in_memory().unwrap();
    let terms = add_full_runs(&database, 0..16, 12_001);
    let mut compactor = Compactor::default();
    while database.transact(|it| compactor.run(it, 1)).unwrap() {}
    assert_found(&database, &terms);
    let largest = "SELECT max(length(terms)) FROM term_page";
    let largest: usize =
        database.transact(|it| it.query_row(largest, [], |row| row.get(0))).unwrap();
    // Keys further apart take a byte more each.
    let limit = crate::limits::TERM_PAGE_BYTES_MERGED_MAX;
    assert!((limit / 2..limit * 3 / 2).contains(&largest), "{largest}");
}
