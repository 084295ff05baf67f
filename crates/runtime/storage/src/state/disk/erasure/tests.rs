use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;

use skep_env::{Disk, MemoryDisk, OpenMode, Random, SeededRandom};

use super::super::node::Entries;
use super::super::{DiskStoreOptions, FILE_NAME};
use super::*;
use crate::state::{StateStore, StateView, WriteBatch};

fn open(disk: &MemoryDisk) -> DiskStore {
    DiskStore::open(disk, Path::new("/state"), &DiskStoreOptions::default()).unwrap()
}

fn name(person: u64) -> Vec<u8> {
    format!("<{person:05}>").into_bytes()
}

/// Keys are long, and a person has several. So the tree is deep, and its separators have whole names.
fn keys(person: u64) -> impl Iterator<Item = Vec<u8>> {
    (0..3).map(move |row| [name(person), vec![b'.'; 300], vec![row]].concat())
}

/// The persons whose name is anywhere in the file.
fn in_file(disk: &MemoryDisk) -> BTreeSet<u64> {
    let file = disk.open(&Path::new("/state").join(FILE_NAME), OpenMode::Read).unwrap();
    let mut bytes = vec![0; file.len_bytes().unwrap() as usize];
    file.read_exact_at(0, &mut bytes).unwrap();
    // A node stores the common prefix of its keys apart, so a name is known by its end.
    let ends = bytes.windows(6).filter(|it| it[5] == b'>');
    ends.filter_map(|it| str::from_utf8(&it[..5]).ok()?.parse().ok()).collect()
}

fn erase(store: &DiskStore, mut between: impl FnMut()) -> ErasureProgress {
    let mut progress = store.erase(ErasureStep::Begin).unwrap();
    while progress == ErasureProgress::More {
        between();
        progress = store.erase(ErasureStep::Continue).unwrap();
    }
    progress
}

fn commit(store: &DiskStore, added: &[u64], deleted: &[u64]) {
    let mut batch = WriteBatch::new();
    for person in added {
        let value = name(*person).repeat(if person % 7 == 0 { 700 } else { 1 });
        keys(*person).for_each(|key| batch.put(1, key, value.clone()));
    }
    deleted.iter().flat_map(|it| keys(*it)).for_each(|key| batch.delete(1, key));
    store.commit(batch, b"meta").unwrap();
}

/// Whether the first erasure after a start would write a row again.
fn has_stale_separator(store: &DiskStore) -> bool {
    let (next, rows) = Default::default();
    let mut check = SeparatorCheck { pages: &store.pages, next, budget_bytes: usize::MAX, rows };
    store.current.read().root.tree.inspect(|it| assert!(check.visit(*it, &[]).unwrap()));
    !check.rows.is_empty()
}

#[test]
fn deleted_rows_leave_the_file_while_commits_go_on() {
    for seed in 0..6 {
        let (random, mut disk) = (SeededRandom::new(seed), MemoryDisk::new());
        let (mut store, mut live) = (open(&disk), BTreeSet::new());
        for round in 0..6 {
            let added: Vec<u64> =
                (0..150).map(|_| 11_111 * random.below(9) + random.below(99)).collect();
            commit(&store, &added, &[]);
            live.extend(added);
            let from = random.below(99_999);
            let is_deleted = |it: &u64| random.below(3) == 0 || (from..from + 20_000).contains(it);
            let deleted: Vec<u64> = live.extract_if(.., is_deleted).collect();
            commit(&store, &[], &deleted);
            assert!(!has_stale_separator(&store));
            let rewritten: Vec<u64> = live.iter().copied().take(round % 2).collect();
            assert_eq!(erase(&store, || commit(&store, &rewritten, &[])), ErasureProgress::Done);

            assert_eq!(in_file(&disk), live, "seed {seed}, round {round}");
            if round % 3 == 2 {
                disk = disk.crash(seed);
                assert_eq!(in_file(&disk), live, "after a crash");
                store = open(&disk);
            }
            assert!(
                live.iter().flat_map(|it| keys(*it)).all(|it| store.get(1, &it).unwrap().is_some())
            );
            assert_eq!(store.meta().unwrap().unwrap(), b"meta");
        }
    }
}

#[test]
fn a_reader_of_an_older_state_blocks_it_and_reads_on() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    commit(&store, &[1, 2, 7], &[]);
    let reader = store.view().unwrap();
    commit(&store, &[], &[1, 7]);
    assert_eq!(erase(&store, || {}), ErasureProgress::Blocked);
    let mut rows = 0;
    let mut count = |_: &[u8], _: &[u8]| {
        rows += 1;
        ControlFlow::Continue(())
    };
    reader.scan(1, b"", None, &mut count).unwrap();
    assert_eq!(rows, 9);
    drop(reader);
    assert_eq!(erase(&store, || {}), ErasureProgress::Done);
    assert_eq!(in_file(&disk), [2].into());
}

#[test]
fn the_separator_that_an_earlier_release_left_is_replaced() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let writer = &mut *store.writer.lock();
    let root = store.current.read().root;
    let built = store.replace(writer, root, |writing| {
        let (mut branch, mut bytes) = (Entries::new(false), Vec::new());
        for (separator, key) in [(Vec::new(), name(11_111)), (name(22_222), name(33_333))] {
            let mut leaf = Entries::new(true);
            leaf.push([&[1], &key], Payload::Here(&[0; 2_000]));
            leaf.encode(0, 1, &mut bytes);
            branch.push([&[1], &separator], Payload::There(writing.put(&bytes)?));
        }
        branch.encode(0, 2, &mut bytes);
        Ok((Some(writing.put(&bytes)?), Some(writing.put(b"meta")?)))
    });
    built.unwrap();
    let disk = disk.crash(0);
    let store = open(&disk);
    assert!(has_stale_separator(&store) && in_file(&disk).contains(&22_222));
    assert_eq!(erase(&store, || {}), ErasureProgress::Done);
    assert_eq!(in_file(&disk), [11_111, 33_333].into());
    assert_eq!(store.meta().unwrap().unwrap(), b"meta");
}
