//! How fast a state store commits, opens and reads: `cargo run --release -p skep-storage --example state_probe [FOLDER]`.
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_macros,
    clippy::unwrap_used,
    reason = "a program for the terminal that measures real time"
)]

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::Instant;

use skep_env::{OsDisk, Random, SeededRandom};
use skep_storage::state::{DiskStore, DiskStoreOptions};
use skep_storage::{StateStore, StateView, WriteBatch};

fn open(folder: &Path) -> impl StateStore {
    DiskStore::open(&OsDisk, folder, &DiskStoreOptions::default()).unwrap()
}

/// Runs something and prints how long each of `count` took, in microseconds.
fn measure<T>(what: &str, count: u64, run: impl FnOnce() -> T) -> T {
    let started = Instant::now();
    let result = run();
    let each_us = started.elapsed().as_secs_f64() * 1e6 / count as f64;
    println!("{what:<44} {each_us:>12.2} us");
    result
}

fn main() {
    let folder = std::env::args().nth(1).map_or_else(std::env::temp_dir, PathBuf::from);
    let folder = folder.join(format!("state-probe-{}", std::process::id()));
    let random = SeededRandom::new(1);
    let rows = 1_000_000_u64;
    let value = vec![7; 200];
    {
        let store = open(&folder);
        measure("row of a checkpoint of new ones", rows, || {
            for checkpoint in 0..20 {
                let mut batch = WriteBatch::new();
                for row in checkpoint * rows / 20..(checkpoint + 1) * rows / 20 {
                    batch.put(1, row.to_be_bytes(), value.clone());
                }
                store.commit(batch, b"meta").unwrap();
            }
        });
        measure("row of a checkpoint of changes anywhere", 20 * 5_000, || {
            for _ in 0..20 {
                let mut batch = WriteBatch::new();
                for _ in 0..5_000 {
                    batch.put(1, random.below(rows).to_be_bytes(), value.clone());
                }
                store.commit(batch, b"meta").unwrap();
            }
        });
        measure("checkpoint of one row", 50, || {
            for _ in 0..50 {
                let mut batch = WriteBatch::new();
                batch.put(1, random.below(rows).to_be_bytes(), value.clone());
                store.commit(batch, b"meta").unwrap();
            }
        });
    }
    let store = measure("open", 1, || open(&folder));
    measure("last key", 52, || {
        for table in 0..52 {
            store.last_key(table).unwrap();
        }
    });
    measure("get, anywhere", 1_000_000, || {
        for _ in 0..1_000_000 {
            assert!(store.get(1, &random.below(rows).to_be_bytes()).unwrap().is_some());
        }
    });
    measure("get, among 10 000 rows", 1_000_000, || {
        for _ in 0..1_000_000 {
            assert!(store.get(1, &random.below(10_000).to_be_bytes()).unwrap().is_some());
        }
    });
    measure("scan of 16 rows, anywhere", 200_000, || {
        for _ in 0..200_000 {
            let mut left = 16;
            let from = random.below(rows).to_be_bytes();
            let mut visit = |_: &[u8], _: &[u8]| {
                left -= 1;
                if left == 0 { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            store.scan(1, &from, None, &mut visit).unwrap();
        }
    });
    measure("row of a scan of all", rows, || {
        store.scan(1, b"", None, &mut |_, _| ControlFlow::Continue(())).unwrap();
    });
    println!("{:<44} {:>12} MB", "file", store.bytes().unwrap() >> 20);
    for count in [1_000_u32, 10_000, 100_000] {
        let key = |number: u32| [&[b'k'; 600][..], &number.to_be_bytes()].concat();
        let mut batch = WriteBatch::new();
        for number in 0..count {
            batch.put(2, key(number), "");
        }
        store.commit(batch, b"meta").unwrap();
        measure(&format!("get among {count} keys that begin alike"), 100, || {
            for number in 0..100 {
                store.get(2, &key(number * count / 100)).unwrap().unwrap();
            }
        });
        measure(&format!("scan of one among {count}"), 20, || {
            for number in 0..20 {
                let from = key(number * count / 20);
                store.scan(2, &from, None, &mut |_, _| ControlFlow::Break(())).unwrap();
            }
        });
    }
    drop(store);
    std::fs::remove_dir_all(folder).unwrap();
}
