use std::collections::BTreeMap;
use std::ops::Bound;
use std::panic::{AssertUnwindSafe, catch_unwind};

use prost::Message;

use super::*;
use crate::state::Name;

/// A store whose disk is gone.
struct Gone;

impl Backing for Gone {
    fn get(&self, _: u8, _: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        Err(BackingError("the disk is gone".to_owned()))
    }

    fn scan(
        &self,
        _: u8,
        _: &[u8],
        _: Option<&[u8]>,
        _: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        Err(BackingError("the disk is gone".to_owned()))
    }

    fn last_key(&self, _: u8) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(Some(vec![255; 8]))
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(None)
    }
}

/// The rows of one table.
struct Stored(BTreeMap<Vec<u8>, Vec<u8>>);

impl Backing for Stored {
    fn get(&self, _: u8, key: &[u8]) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(self.0.get(key).cloned())
    }

    fn scan(
        &self,
        _: u8,
        from: &[u8],
        to: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), BackingError> {
        let mut rows = self
            .0
            .range(from.to_vec()..)
            .take_while(|(key, _)| to.is_none_or(|to| key.as_slice() < to));
        let _ = rows.try_for_each(|(key, value)| visit(key, value));
        Ok(())
    }

    fn last_key(&self, _: u8) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(self.0.keys().next_back().cloned())
    }

    fn meta(&self) -> Result<Option<Vec<u8>>, BackingError> {
        Ok(None)
    }
}

fn open<K: TableKey, V: TableValue, L: Layer<K, V>>(
    backing: &Arc<dyn Backing>,
) -> TypedTable<K, V, L> {
    let last_key = backing.last_key(1).unwrap();
    TypedTable::new(1, backing, last_key, &UsedTables::default(), &RowMeter::default())
}

#[test]
fn a_scan_while_a_checkpoint_is_written_sees_every_row_once() {
    let stored = (0..900_u64).step_by(3).map(|key| (key.bytes(), 1_u32.encode_to_vec()));
    let backing: Arc<dyn Backing> = Arc::new(Stored(stored.collect()));
    let mut table: TypedTable<u64, u32> = open(&backing);
    let mut expected: BTreeMap<u64, u32> = (0..900).step_by(3).map(|key| (key, 1)).collect();
    let mut write = |table: &mut TypedTable<u64, u32>, keys: Vec<u64>, value: u32| {
        for key in keys {
            if key % 5 == 0 {
                expected.remove(&key);
                table.remove_if_there(&key);
            } else {
                expected.insert(key, value);
                table.insert(key, value);
            }
        }
        table.commit();
    };
    write(&mut table, (100..2_000).step_by(2).collect(), 2);
    assert!(table.freeze().is_some());
    write(&mut table, (0..3_000).step_by(7).collect(), 3);
    let mut seen = Vec::new();
    table.scan(&0, None, &mut |key, value| {
        seen.push((*key, *value));
        ControlFlow::Continue(())
    });
    assert_eq!(seen, expected.into_iter().collect::<Vec<_>>());
    // Whoever wants one row does not pay for all.
    assert!(table.rows_below(Bound::Included(&0), None, 16).rows.len() <= 32);
}

#[test]
fn a_row_that_cannot_be_read_is_a_failure_of_the_disk_and_no_contradiction() {
    let backing: Arc<dyn Backing> = Arc::new(Gone);
    let mut table: TypedTable<u64, u32> = open(&backing);
    table.update(&7, |value| *value += 1);
    assert_eq!(table.take_failure().unwrap().0, "the disk is gone");
    let expected = catch_unwind(AssertUnwindSafe(|| table.expect(&7)));
    assert_eq!(
        expected.unwrap_err().downcast_ref::<String>().unwrap(),
        "the state could not be read"
    );
    assert!(table.take_failure().is_some());
}

/// A table with the rows 1 and 2 stored, 3 in a checkpoint that is being written, and 4 in memory.
fn layered() -> TypedTable<u64, u32> {
    let stored = [1_u64, 2].map(|key| (key.bytes(), 1_u32.encode_to_vec()));
    let backing: Arc<dyn Backing> = Arc::new(Stored(stored.into()));
    let mut table = open(&backing);
    table.insert(3, 1);
    table.commit();
    table.freeze();
    table.insert(4, 1);
    table.commit();
    table
}

fn keys(table: &TypedTable<u64, u32>) -> Vec<u64> {
    let mut keys = Vec::new();
    table.scan(&0, None, &mut |key, _| {
        keys.push(*key);
        ControlFlow::Continue(())
    });
    keys
}

/// Begins a checkpoint: the keys in it, and whether each is written or deleted.
fn checkpoint(table: &mut TypedTable<u64, u32>) -> Vec<(u64, bool)> {
    let mut changes = Vec::new();
    table.freeze().unwrap().visit(&mut |_, key, value| {
        changes.push((<u64 as TableKey>::decode(&mut key.as_slice()).unwrap(), value.is_some()));
    });
    changes
}

#[test]
fn a_clear_is_undone_with_the_writes_around_it() {
    let mut table = layered();
    table.remove(&1);
    for _ in 0..2 {
        table.clear();
        table.insert(9, 2);
        assert_eq!((keys(&table), table.first()), (vec![9], Some((9, 2))));
    }
    table.rollback();
    assert_eq!((keys(&table), table.first()), (vec![1, 2, 3, 4], Some((1, 1))));
    table.thaw().unwrap();
    assert_eq!(checkpoint(&mut table), [(4, true)]);
}

#[test]
fn the_checkpoint_after_a_clear_deletes_the_stored_rows_even_after_failed_attempts() {
    for is_written in [true, false] {
        let mut table = layered();
        table.clear();
        table.insert(2, 2);
        table.commit();
        if is_written {
            table.thaw().unwrap()
        } else {
            table.unfreeze()
        }
        for _attempt in 0..2 {
            assert_eq!((keys(&table), table.get(&1)), (vec![2], None));
            assert_eq!(checkpoint(&mut table), [(1, false), (2, true)]);
            assert_eq!(keys(&table), [2]);
            table.unfreeze();
        }
    }
}

#[test]
fn a_clear_does_not_read_the_store_and_its_checkpoint_reports_that_it_cannot() {
    let backing: Arc<dyn Backing> = Arc::new(Gone);
    let mut table: TypedTable<u64, u32> = open(&backing);
    table.clear();
    table.commit();
    assert_eq!((keys(&table), table.take_failure()), (vec![], None));
    let section = table.freeze().unwrap();
    section.visit(&mut |_, _, _| {});
    assert_eq!(section.failure().unwrap().0, "the disk is gone");
}

#[test]
fn scans_that_skip_tombstones_agree_with_a_plain_set() {
    for seed in 0..30 {
        let mut chance = skep_random::Chance::new(seed);
        let mut expected: BTreeSet<u64> = (0..600).step_by(2).collect();
        let stored = expected.iter().map(|key| (key.bytes(), 1_u32.encode_to_vec()));
        let backing: Arc<dyn Backing> = Arc::new(Stored(stored.collect()));
        let mut table: TypedTable<u64, u32> = open(&backing);
        let mut committed = expected.clone();
        for _ in 0..300 {
            let key = chance.below(600) as u64;
            match chance.below(12) {
                0..2 => {
                    let gone = expected.extract_if(key..key + 80, |_| true);
                    gone.for_each(|key| table.remove(&key));
                }
                2..8 => {
                    table.insert(key, 2);
                    expected.insert(key);
                }
                8 => {
                    table.rollback();
                    expected.clone_from(&committed);
                }
                kind => {
                    table.commit();
                    committed.clone_from(&expected);
                    if kind == 9 {
                        table.unfreeze();
                        table.freeze();
                    }
                }
            }
            let (from, most, mut seen) = (chance.below(600) as u64, 1 + chance.below(40), vec![]);
            table.scan(&from, None, &mut |key, _| {
                seen.push(*key);
                if seen.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            });
            assert!(seen.iter().eq(expected.range(from..).take(most)), "seed {seed}");
            assert_eq!(table.first().map(|it| it.0), expected.first().copied(), "seed {seed}");
        }
    }
}

#[test]
fn an_empty_queue_is_not_read_again() {
    let mut table = layered();
    (1..=4).for_each(|key| table.remove(&key));
    assert_eq!(table.first(), None);
    let rows = table.meter.total();
    assert_eq!((table.first(), table.meter.total()), (None, rows));
    table.insert(9, 2);
    assert_eq!(table.first(), Some((9, 2)));
    table.rollback();
    assert_eq!(table.first(), Some((1, 1)));
}

type Scoped = (u64, Name);

type ScopeTable = TypedTable<Scoped, u32, ByScope<u32>>;

fn scoped(scope: usize, name: usize) -> Scoped {
    (scope as u64, Name::new(&format!("n{name}")))
}

/// Checks the reads of a table against a plain map, and its estimate of memory against its slots.
fn assert_agrees(table: &ScopeTable, expected: &BTreeMap<Scoped, u32>, from: &Scoped, to: &Scoped) {
    let mut seen = Vec::new();
    table.scan(from, Some(to), &mut |key, value| {
        seen.push((key.clone(), *value));
        ControlFlow::Continue(())
    });
    let rows = expected.iter().map(|(key, value)| (key.clone(), *value));
    assert_eq!(seen, Vec::from_iter(rows.clone().filter(|row| *from <= row.0 && row.0 < *to)));
    assert_eq!(table.get(from).as_ref(), expected.get(from));
    seen.clear();
    table.scan_scope(from.0, |name, value| {
        seen.push(((from.0, name.clone()), *value));
        ControlFlow::Continue(())
    });
    assert_eq!(seen, Vec::from_iter(rows.filter(|row| row.0.0 == from.0)));
    assert!(seen.is_empty() || !table.is_new_scope(from.0));
    if let Some(mut cursor) = table.cursor(from.0) {
        assert_eq!(cursor.find(from.1.as_bytes()), expected.get(from));
        assert!(seen.iter().all(|(key, value)| cursor.find(key.1.as_bytes()) == Some(value)));
    }
    let slots = table.recent.slots(Bound::Unbounded, Bound::Unbounded);
    assert_eq!(table.recent_bytes, slots.map(|(_, slot)| slot.weight as usize).sum::<usize>());
}

#[test]
fn a_table_by_scope_agrees_with_a_plain_map_across_layers_and_rollbacks() {
    for seed in 0..20 {
        let mut chance = skep_random::Chance::new(seed);
        let mut expected: BTreeMap<Scoped, u32> =
            (0..60).map(|n| (scoped(n % 3, n / 3), 1)).collect();
        let stored: BTreeMap<_, _> =
            expected.iter().map(|(key, value)| (key.bytes(), value.encode_to_vec())).collect();
        let backing: Arc<dyn Backing> = Arc::new(Stored(stored.clone()));
        let mut table: ScopeTable = open(&backing);
        let mut committed = expected.clone();
        for value in 2..300 {
            let key = scoped(chance.below(8), chance.below(24));
            match chance.below(20) {
                0..3 => {
                    table.remove_scope(key.0);
                    expected.retain(|other, _| other.0 != key.0);
                }
                3 | 4 => {
                    table.rollback();
                    expected.clone_from(&committed);
                }
                kind @ 5..9 => {
                    table.commit();
                    committed.clone_from(&expected);
                    table.unfreeze();
                    if kind == 5
                        && let Some(section) = table.freeze()
                    {
                        let mut written = stored.clone();
                        section.visit(&mut |_, key, value| match value {
                            Some(value) => drop(written.insert(key, value)),
                            None => drop(written.remove(&key)),
                        });
                        let rows = expected.iter().map(|it| (it.0.bytes(), it.1.encode_to_vec()));
                        assert!(written.into_iter().eq(rows), "seed {seed}");
                    }
                }
                kind @ 9..13 => {
                    // Unsorted, with repeated names, and sometimes too many to insert in front of.
                    let names = if kind == 9 && chance.percent(20) { 300 } else { 12 };
                    let mut batch = ScopeBatch::default();
                    for value in value..value + names {
                        let name = scoped(0, chance.below(names as usize)).1;
                        batch.push(key.0, &name, value);
                        expected.insert((key.0, name), value);
                    }
                    table.insert_batch(batch);
                }
                _ => {
                    table.insert_in_scope(key.clone(), value);
                    expected.insert(key, value);
                }
            }
            let from = scoped(chance.below(8), chance.below(24));
            let to = scoped(from.0 as usize + 1 + chance.below(2), chance.below(3));
            assert_agrees(&table, &expected, &from, &to);
        }
    }
}

#[test]
fn a_scope_that_ends_before_a_checkpoint_leaves_nothing_and_is_reported_as_written() {
    let backing: Arc<dyn Backing> = Arc::new(Stored(BTreeMap::new()));
    let mut table: ScopeTable = open(&backing);
    table.watch();
    let written = |table: &mut ScopeTable| {
        table.commit();
        let mut rows = Vec::new();
        table.take_written(&mut |_, _, value| rows.push(value.is_some()));
        rows
    };
    let mut batch = ScopeBatch::default();
    batch.push(7, "b", 1_u32);
    batch.push(7, "a", 2);
    table.insert_batch(batch);
    assert!(table.undo.is_empty(), "no undo entry for a row");
    assert_eq!(written(&mut table), [true, true]);
    table.remove_scope(7);
    assert_eq!(written(&mut table), [false, false]);
    assert_eq!(table.recent_bytes(), 0);
    assert!(table.freeze().is_none());
}
