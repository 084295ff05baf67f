//! Appends that are written on the caller's thread.

use std::sync::atomic::AtomicU64;
use std::thread::{self, ThreadId};

use skep_env::{DiskOperation, OsDisk};

use super::*;
use crate::limits::INLINE_FLUSH_US_MAX;

/// Moves only when a test says so.
#[derive(Debug, Default)]
struct ManualClock(AtomicU64);

impl Clock for ManualClock {
    fn now_ms(&self) -> i64 {
        0
    }

    fn monotonic_us(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

fn open_with(disk: Arc<dyn Disk>, folder: &Path, clock: Arc<ManualClock>) -> Journal {
    Journal::open(disk, folder, JournalOptions { clock, ..options() }).expect("open").0
}

/// Returns the result, and the thread that has written.
fn try_inline(stream: &StreamHandle, entry: &[u8]) -> (io::Result<()>, ThreadId) {
    let (sender, receiver) = sync_channel(1);
    let done = move |result| drop(sender.send((result, thread::current().id())));
    stream.append_inline(stream.next_index(), vec![Bytes::copy_from_slice(entry)], Box::new(done));
    receiver.recv().expect("called")
}

/// Appends until an entry is written inline, which shows that the writer's thread is asleep.
fn append_until_inline(stream: &StreamHandle) {
    let is_inline = |_| {
        let (result, writer) = try_inline(stream, b"entry");
        result.expect("append");
        writer == thread::current().id()
    };
    assert!((0..100_000).any(is_inline), "nothing was written inline");
}

#[test]
fn an_inline_append_survives_a_crash() {
    let disk = MemoryDisk::new();
    let journal = open_with(Arc::new(disk.clone()), folder(), Arc::default());
    let stream = journal.stream(1);
    append_until_inline(&stream);
    for seed in 0..8 {
        assert_eq!(content(&open(&disk.crash(seed)).stream(1)), content(&stream));
    }
}

#[test]
fn an_inline_append_does_not_overtake_a_delayed_one() {
    let memory = MemoryDisk::new();
    let disk = FaultyDisk::new(Arc::new(memory.clone()));
    let journal = open_with(Arc::new(disk.clone()), folder(), Arc::default());
    let stream = journal.stream(1);
    append_until_inline(&stream);
    disk.faults().sync_latency(std::time::Duration::from_millis(200));
    let (done, delayed) = done();
    stream.append(stream.next_index(), vec![Bytes::from_static(b"delayed")], done);
    while !journal.shared.queue.lock().operations.is_empty() {
        thread::yield_now();
    }
    // The writer reads the latency under its lock.
    drop(journal.shared.writer.get().unwrap().upgrade().unwrap().lock());
    disk.faults().clear();
    try_inline(&stream, b"next").0.expect("append");
    delayed.try_recv().expect("in order").expect("append");
    assert_eq!(content(&open(&memory.crash(0)).stream(1)), content(&stream));
}

#[test]
fn a_failed_inline_flush_poisons_the_journal() {
    let disk = FaultyDisk::new(Arc::new(MemoryDisk::new()));
    let faults = disk.faults();
    let journal = open_with(Arc::new(disk), folder(), Arc::default());
    let stream = journal.stream(1);
    append_until_inline(&stream);
    faults.fail_always(DiskOperation::SyncData, io::ErrorKind::Other);
    assert!(try_inline(&stream, b"lost").0.is_err());
    faults.clear();
    assert!(try_inline(&stream, b"later").0.is_err());
    assert_eq!(journal.health(), JournalHealth::Poisoned);
}

#[test]
fn a_slow_disk_is_left_to_the_writers_thread_until_it_is_fast_again() {
    let (disk, clock) =
        (FaultyDisk::new(Arc::new(MemoryDisk::new())), Arc::<ManualClock>::default());
    let faults = disk.faults();
    let journal = open_with(Arc::new(disk), folder(), clock.clone());
    let stream = journal.stream(1);
    append_until_inline(&stream);
    faults.before_sync(move || _ = clock.0.fetch_add(10 * INLINE_FLUSH_US_MAX, Ordering::Relaxed));
    try_inline(&stream, b"shows that the disk is slow").0.unwrap();
    for _ in 0..20 {
        assert_ne!(try_inline(&stream, b"slow").1, thread::current().id());
    }
    faults.clear();
    append_until_inline(&stream);
}

/// On a real file system, so with direct I/O where it has that.
#[test]
fn inline_and_queued_appends_of_several_streams_keep_their_order_across_segments() {
    let folder = tempfile::tempdir().unwrap();
    let open = || open_with(Arc::new(OsDisk), &folder.path().join("journal"), Arc::default());
    let entry = |id: u32, index: usize| vec![(id as usize + index) as u8; 1 + index * 97 % 5_000];
    let (journal, count) = (open(), 200);
    let first = journal.stream(1).next_index();
    thread::scope(|scope| {
        for id in 1..=2 {
            let stream = journal.stream(id);
            scope.spawn(move || {
                for index in 0..count {
                    match index % 3 {
                        // Not awaited, so that the next one could overtake it.
                        0 => stream.append(
                            stream.next_index(),
                            vec![entry(id, index).into()],
                            done().0,
                        ),
                        _ => try_inline(&stream, &entry(id, index)).0.unwrap(),
                    }
                }
            });
        }
    });
    drop(journal);
    let journal = open();
    for id in 1..=2 {
        let expected: Vec<_> = (0..count).map(|index| entry(id, index)).collect();
        assert!(content(&journal.stream(id)) == (first, expected), "stream {id}");
    }
}
