//! What only a store on a disk can do wrong: crashes, damage, full disks, and files that grow and shrink.

use super::*;
use skep_env::{DiskOperation, FaultyDisk, MemoryDisk, Random, SeededRandom};
use std::collections::BTreeMap;
use std::ops::ControlFlow;

type Rows = BTreeMap<(u8, Vec<u8>), Vec<u8>>;

fn folder() -> &'static Path {
    Path::new("/partition-1/state")
}

fn open(disk: &dyn Disk) -> DiskStore {
    try_open(disk).expect("open")
}

fn try_open(disk: &dyn Disk) -> Result<DiskStore, StateError> {
    // A small cache, so that most of what is read comes from the disk.
    DiskStore::open(disk, folder(), &DiskStoreOptions { cache_bytes: 16 * BLOCK_BYTES })
}

fn file(disk: &dyn Disk) -> Arc<dyn DiskFile> {
    disk.open(&folder().join(FILE_NAME), OpenMode::ReadWrite).expect("file")
}

fn read_all(store: &dyn StateView) -> Result<Rows, StateError> {
    let mut rows = Rows::new();
    for table in 0..=u8::MAX {
        store.scan(table, b"", None, &mut |key, value| {
            rows.insert((table, key.to_vec()), value.to_vec());
            ControlFlow::Continue(())
        })?;
    }
    Ok(rows)
}

/// Rows as a partition has them: keys that ascend, some that begin alike, values of all sizes.
fn random_batch(random: &SeededRandom, rows: &mut Rows, changes: u64) -> WriteBatch {
    let mut batch = WriteBatch::new();
    for _ in 0..changes {
        let table = random.below(3) as u8;
        let number = random.below(4000).to_be_bytes();
        let key = match random.below(10) {
            0 => [&[7; 600][..], &number].concat(),
            1 => [&[b'k'; 40][..], &number[7..]].concat(),
            _ => number.to_vec(),
        };
        if random.below(3) == 0 {
            rows.remove(&(table, key.clone()));
            batch.delete(table, key);
            continue;
        }
        let bytes = if random.below(20) == 0 { 9000 } else { 200 };
        let value = vec![random.below(256) as u8; random.below(bytes) as usize];
        rows.insert((table, key.clone()), value.clone());
        batch.put(table, key, value);
    }
    batch
}

/// No block is used twice and none is lost: what is not free is the tree, the meta bytes, the map and the root records.
fn check_space(store: &DiskStore) {
    let root = store.current.read().root;
    let mut used = vec![(0, ROOT_BLOCKS)];
    let mut places: Vec<Place> = [root.tree, root.meta, root.space].into_iter().flatten().collect();
    let tree = root.tree;
    while let Some(place) = places.pop() {
        used.push((place.block, place.blocks()));
        let is_node = Some(place) != root.meta && Some(place) != root.space;
        if !is_node || tree.is_none() {
            continue;
        }
        let Some(node) = node::Node::parse(store.pages.read(place).expect("intact")) else {
            continue;
        };
        places.extend((0..node.len()).filter_map(|at| match node.payload(at) {
            node::Payload::There(place) => Some(place),
            node::Payload::Here(_) => None,
        }));
    }
    used.sort_unstable();
    let mut runs: Vec<Blocks> = Vec::new();
    for (start, length) in used {
        match runs.last_mut() {
            Some(last) if last.0 + last.1 == start => last.1 += length,
            Some(last) if last.0 + last.1 > start => panic!("block {start} is used twice"),
            _ => runs.push((start, length)),
        }
    }
    assert_eq!(store.writer.lock().space.used(0), runs);
}

#[test]
fn random_commits_survive_crashes_whole_or_not_at_all() {
    for seed in 0..16 {
        let random = SeededRandom::new(seed);
        let mut disk = MemoryDisk::new();
        let mut rows = Rows::new();
        let mut store = open(&disk);
        for round in 0..20_u8 {
            let before = rows.clone();
            let changes = if random.below(5) == 0 { 2000 } else { 30 };
            let batch = random_batch(&random, &mut rows, changes);
            let faulty = random.below(3) == 0;
            if !faulty {
                store.commit(batch, &[round]).expect("commit");
                assert!(read_all(&store).expect("read") == rows, "seed {seed}, round {round}");
                check_space(&store);
                if random.below(3) == 0 {
                    disk = disk.crash(random.next_u64());
                    store = open(&disk);
                    assert!(read_all(&store).expect("read") == rows, "seed {seed}, round {round}");
                    check_space(&store);
                }
                continue;
            }
            // A crash at any write or flush of the commit.
            drop(store);
            let broken = FaultyDisk::new(Arc::new(disk.clone()));
            let store_before = open(&broken);
            let operation =
                [DiskOperation::Write, DiskOperation::SyncData][random.below(2) as usize];
            broken.faults().fail_nth(operation, 1 + random.below(4), io::ErrorKind::Other);
            let committed = store_before.commit(batch, &[round]).is_ok();
            if !committed {
                let now = read_all(&store_before).expect("read");
                assert!(now == before, "a commit that failed changed something");
            }
            disk = disk.crash(random.next_u64());
            store = open(&disk);
            let found = read_all(&store).expect("read");
            assert!(found == rows || (!committed && found == before), "seed {seed}, round {round}");
            rows = found;
            check_space(&store);
        }
    }
}

/// The next process reads what the system has in memory, which need not be on the disk yet.
#[test]
fn a_process_that_is_killed_in_a_commit_and_a_power_cut_soon_after_lose_nothing() {
    for seed in 0..40 {
        let random = SeededRandom::new(seed);
        let mut disk = MemoryDisk::new();
        let mut rows = Rows::new();
        for round in 0..3 {
            let batch = random_batch(&random, &mut rows, 300);
            open(&disk).commit(batch, &[round]).expect("commit");
        }
        for nth in [2, 1] {
            // The second flush is that of the root record, the first that of everything else.
            let faulty = FaultyDisk::new(Arc::new(disk.clone()));
            let store = open(&faulty);
            rows = read_all(&store).expect("read");
            faulty.faults().fail_nth(DiskOperation::SyncData, nth, io::ErrorKind::Other);
            let batch = random_batch(&random, &mut rows.clone(), 300);
            store.commit(batch, b"").expect_err("injected");
            disk = disk.kill();
        }
        let disk = disk.crash(seed);
        assert!(read_all(&open(&disk)).expect("intact") == rows, "seed {seed}");
    }
}

#[test]
fn a_store_goes_on_after_writes_that_failed() {
    for (operation, nth) in [
        (DiskOperation::Write, 1),
        (DiskOperation::Write, 2),
        (DiskOperation::SyncData, 1),
        (DiskOperation::SyncData, 2),
    ] {
        let memory = MemoryDisk::new();
        let disk = FaultyDisk::new(Arc::new(memory.clone()));
        let store = open(&disk);
        let random = SeededRandom::new(5);
        let mut rows = Rows::new();
        store.commit(random_batch(&random, &mut rows, 500), b"1").expect("commit");
        let before = rows.clone();
        disk.faults().fail_nth(operation, nth, io::ErrorKind::Other);
        let batch = random_batch(&random, &mut rows, 500);
        let error = store.commit(batch.clone(), b"2").expect_err("injected");
        assert!(matches!(error, StateError::Io { .. }), "{error}");
        assert!(read_all(&store).expect("read") == before);
        disk.faults().clear();
        store.commit(batch, b"2").expect("without a restart");
        assert!(read_all(&store).expect("read") == rows);
        check_space(&store);
        let disk = memory.crash(1);
        assert!(read_all(&open(&disk)).expect("read") == rows);
    }
}

#[test]
fn a_full_disk_leaves_the_state_and_its_space_as_they_were() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let random = SeededRandom::new(6);
    let mut rows = Rows::new();
    store.commit(random_batch(&random, &mut rows, 2000), b"1").expect("commit");
    let used = disk.used_bytes();
    disk.set_capacity(Some(used + 100_000));
    let mut batch = WriteBatch::new();
    batch.put(9, "large", vec![1; 300_000]);
    let error = store.commit(batch.clone(), b"2").expect_err("full");
    assert!(matches!(error, StateError::Full { .. }), "{error}");
    assert_eq!(disk.used_bytes(), used, "nothing is kept of it");
    assert!(read_all(&store).expect("read") == rows);
    disk.set_capacity(None);
    store.commit(batch, b"2").expect("there is space again");
    check_space(&store);
}

#[test]
fn every_flipped_bit_is_noticed_or_means_nothing() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let random = SeededRandom::new(7);
    let mut rows = Rows::new();
    for round in 0..4 {
        store.commit(random_batch(&random, &mut rows, 400), &[round]).expect("commit");
    }
    drop(store);
    let file = file(&disk);
    let len = file.len_bytes().expect("len");
    let mut noticed = 0;
    for _ in 0..1500 {
        let at = if random.below(4) == 0 { random.below(16_384) } else { random.below(len) };
        let mut byte = [0];
        file.read_exact_at(at, &mut byte).expect("read");
        file.write_at(at, &[byte[0] ^ 1 << random.below(8)]).expect("write");
        // One copy of the newest root record is enough, and what is free does not matter.
        match try_open(&disk).and_then(|store| Ok((read_all(&store)?, store.meta()?))) {
            Ok((found, meta)) => assert!(found == rows && meta == Some(vec![3]), "byte {at}"),
            Err(StateError::Corrupt { .. } | StateError::UnsupportedVersion { .. }) => noticed += 1,
            Err(error) => panic!("{error}"),
        }
        file.write_at(at, &byte).expect("write");
    }
    assert!(noticed > 500, "{noticed}");
}

#[test]
fn a_file_that_was_cut_short_or_emptied_is_refused_and_left_as_it_is() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    store.commit(random_batch(&SeededRandom::new(8), &mut Rows::new(), 500), b"").expect("commit");
    drop(store);
    let file = file(&disk);
    let len = file.len_bytes().expect("len");
    for cut in [len - 1, len / 2, 16_384, 16_383, 5000, 1, 0] {
        file.set_len(cut).expect("cut");
        let error = try_open(&disk).err().expect("refused");
        let text = error.to_string();
        assert!(matches!(error, StateError::Corrupt { .. }), "{text}");
        assert!(text.contains("is truncated") && text.contains("skep restore"), "{text}");
        assert_eq!(file.len_bytes().expect("len"), cut);
    }
    file.write_at(0, &[7; 20_000]).expect("write");
    let error = try_open(&disk).err().expect("refused");
    assert!(error.to_string().contains("has no valid root record"), "{error}");
}

#[test]
fn an_unknown_version_is_refused_with_what_to_do() {
    let disk = MemoryDisk::new();
    drop(open(&disk));
    for copy in 0..4 {
        file(&disk).write_at(copy * BLOCK_BYTES as u64, b"SKEPSTAT\x03\0\0\0").expect("write");
    }
    let error = try_open(&disk).err().expect("refused");
    assert!(error.to_string().contains("start the release that wrote it"), "{error}");
    assert!(matches!(error, StateError::UnsupportedVersion { found: 3, supported: 2, .. }));
}

#[test]
fn space_comes_back_to_the_disk_when_most_of_it_is_free() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let commit = |from: u64, to: u64, value: Option<usize>| {
        let mut batch = WriteBatch::new();
        for number in from..to {
            match value {
                Some(bytes) => batch.put(1, number.to_be_bytes(), vec![number as u8; bytes]),
                None => batch.delete(1, number.to_be_bytes()),
            }
        }
        store.commit(batch, b"").expect("commit");
    };
    // A wave of instances, with some between them that stay.
    for wave in 0..20 {
        commit(wave * 1000, wave * 1000 + 1000, Some(3000));
    }
    let full = store.bytes().expect("bytes");
    for wave in 0..20 {
        commit(wave * 1000, wave * 1000 + 990, None);
    }
    for _ in 0..3 {
        commit(20_000, 20_001, Some(10));
    }
    let bytes = store.bytes().expect("bytes");
    assert!(bytes < full / 10, "{bytes} of {full} bytes are left");
    check_space(&store);
    let rows = read_all(&store).expect("read");
    assert_eq!(rows.len(), 201);
    assert!(rows.iter().all(|((_, key), value)| value[0] == key[7]));
    assert_eq!(read_all(&open(&disk.crash(1))).expect("read"), rows);
}

#[test]
fn a_store_that_gives_space_back_may_be_interrupted_anywhere() {
    for seed in 0..8 {
        let random = SeededRandom::new(seed);
        let mut disk = MemoryDisk::new();
        let mut rows = Rows::new();
        let store = open(&disk);
        let mut gone = WriteBatch::new();
        for wave in 0..8 {
            let mut batch = random_batch(&random, &mut rows, 100);
            for number in 0..100 {
                batch.put(9, [wave, number], vec![wave; 12_000]);
                gone.delete(9, [wave, number]);
            }
            store.commit(batch, b"").expect("commit");
        }
        store.commit(gone, b"").expect("commit");
        let full = store.bytes().expect("bytes");
        drop(store);
        for round in 0..6 {
            let faulty = FaultyDisk::new(Arc::new(disk.clone()));
            let store = open(&faulty);
            let operation =
                [DiskOperation::Write, DiskOperation::SyncData][random.below(2) as usize];
            faulty.faults().fail_nth(operation, 1 + random.below(4), io::ErrorKind::Other);
            let mut after = rows.clone();
            let batch = random_batch(&random, &mut after, 20);
            let committed = store.commit(batch, b"").is_ok();
            disk = if random.below(3) == 0 { disk.kill() } else { disk.crash(random.next_u64()) };
            let store = open(&disk);
            let found = read_all(&store).expect("read");
            assert!(found == after || (!committed && found == rows), "seed {seed}, round {round}");
            rows = found;
            check_space(&store);
        }
        let store = open(&disk);
        for _ in 0..3 {
            store.commit(random_batch(&random, &mut rows, 1), b"").expect("commit");
        }
        let bytes = store.bytes().expect("bytes");
        assert!(bytes < full / 3, "seed {seed}: {bytes} of {full} bytes are left");
        assert!(read_all(&store).expect("read") == rows);
    }
}

/// What a partition asks of its store is asked from inside of a commit: whatever waits for that would wait for ever.
#[test]
fn nobody_who_reads_or_asks_for_room_waits_for_a_commit() {
    let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
    let store = Arc::new(open(&disk));
    let commit = |value: &str| {
        let mut batch = WriteBatch::new();
        batch.put(1, "key", value);
        store.commit(batch, b"").expect("commit");
    };
    commit("before");
    let (reader, asked) = (store.clone(), Arc::new(AtomicU64::new(0)));
    let count = asked.clone();
    disk.faults().before_sync(move || {
        assert_eq!(reader.get(1, b"key").expect("get"), Some(b"before".to_vec()));
        assert_eq!(reader.last_key(1).expect("last"), Some(b"key".to_vec()));
        assert_eq!(read_all(&*reader.view().expect("view")).expect("read").len(), 1);
        assert!(reader.meta().expect("meta").is_some());
        reader.room_bytes().and_then(|_| reader.bytes()).expect("room");
        count.fetch_add(1, Ordering::Relaxed);
    });
    commit("after");
    disk.faults().clear();
    assert_eq!(asked.load(Ordering::Relaxed), 2);
}

#[test]
fn what_a_view_sees_is_not_written_over() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let random = SeededRandom::new(9);
    let mut rows = Rows::new();
    store.commit(random_batch(&random, &mut rows, 1000), b"").expect("commit");
    let (view, seen) = (store.view().expect("view"), rows.clone());
    for _ in 0..10 {
        store.commit(random_batch(&random, &mut rows, 300), b"").expect("commit");
    }
    let (later, seen_later) = (store.view().expect("view"), rows.clone());
    store.clear().expect("clear");
    for _ in 0..5 {
        store.commit(random_batch(&random, &mut Rows::new(), 1000), b"").expect("commit");
    }
    assert!(read_all(&*view).expect("read") == seen);
    drop(view);
    store.commit(WriteBatch::new(), b"").expect("commit");
    assert!(read_all(&*later).expect("read") == seen_later);
    drop(later);
    store.clear().expect("clear");
    check_space(&store);
    store.commit(WriteBatch::new(), b"").expect("commit");
    assert!(store.bytes().expect("bytes") < 100_000);
}

/// Keys that begin alike, or are long, cost no more than others: what is read is counted.
#[test]
fn the_shape_of_keys_does_not_matter() {
    let disk = MemoryDisk::new();
    let store = open(&disk);
    let beginning = vec![b'k'; 600];
    let key = |number: u32| [&beginning[..], &number.to_be_bytes()].concat();
    let mut batch = WriteBatch::new();
    for number in 0..20_000 {
        batch.put(1, key(number), "value");
    }
    batch.put(2, vec![b'v'; 300_000], "long");
    store.commit(batch, b"").expect("commit");
    assert!(store.bytes().expect("bytes") < 4_000_000, "the beginning is not kept 20 000 times");
    assert_eq!(store.get(1, &key(777)).expect("get"), Some(b"value".to_vec()));
    assert_eq!(store.last_key(1).expect("last"), Some(key(19_999)));
    assert_eq!(store.last_key(2).expect("last").map(|key| key.len()), Some(300_000));
    let mut height = 0;
    let mut next = store.current.read().root.tree;
    while let Some(place) = next {
        height += 1;
        let node = store.pages.node(place).expect("node");
        next = (!node.is_leaf()).then(|| node.child(node.way_to(&read::tree_key(1, &key(777)))));
    }
    assert!(height <= 4, "{height} levels");
}

#[test]
fn the_file_of_a_killed_process_survives_a_later_power_failure() {
    for seed in 0..20 {
        let memory = MemoryDisk::new();
        let disk = FaultyDisk::new(Arc::new(memory.clone()));
        disk.faults().fail_always(DiskOperation::SyncDir, io::ErrorKind::Other);
        try_open(&disk).err().expect("injected");
        let disk = memory.kill();
        let mut batch = WriteBatch::new();
        batch.put(1, b"key".to_vec(), b"value".to_vec());
        open(&disk).commit(batch, b"meta").expect("commit");
        assert_eq!(read_all(&open(&disk.crash(seed))).expect("read").len(), 1, "seed {seed}");
    }
}
