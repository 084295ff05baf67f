use super::*;

use skep_env::{DiskOperation, remove_tree};

fn marked(name: &str, is_expected: bool) -> JournalOptions {
    let path = PathBuf::from("/data/skep.journal");
    JournalOptions {
        mark: Some(MarkOptions { path, name: name.to_owned(), is_expected }),
        ..options()
    }
}

fn try_open(disk: &MemoryDisk, options: JournalOptions) -> Result<Journal, JournalError> {
    Journal::open(Arc::new(disk.clone()), folder(), options).map(|(journal, _)| journal)
}

/// A journal of some segments.
fn fill(journal: &Journal) {
    let stream = journal.stream(1);
    for _ in 0..12 {
        append(&stream, &[&[7; 5000]]);
    }
}

fn refused(disk: &MemoryDisk) -> String {
    let files = disk.files();
    let error = try_open(disk, marked("b", true)).expect_err("refused");
    assert!(matches!(error, JournalError::NotTheOne { .. }), "{error}");
    assert_eq!(disk.files(), files, "nothing was changed");
    error.to_string()
}

#[test]
fn a_journal_that_is_gone_or_another_is_noticed_at_every_start() {
    let mut disk = MemoryDisk::new();
    disk.create_dir(Path::new("/data")).expect("folder");
    let journal = try_open(&disk, marked("a", false)).expect("new");
    let early = disk.fork();
    fill(&journal);
    drop(journal);
    for seed in 0..5 {
        disk = disk.crash(seed);
        drop(try_open(&disk, marked("b", true)).expect("the same journal"));
    }

    let without = disk.fork();
    remove_tree(&without, folder()).expect("remove");
    assert!(refused(&without).contains("missing or empty"));
    without.create_dir(folder()).expect("an empty folder");
    assert!(refused(&without).contains("missing or empty"));

    let newest = segments_on(&disk).pop().expect("segments");
    assert!(newest > 2);
    let shorter = disk.fork();
    shorter.remove(&segment(newest)).expect("remove");
    assert!(refused(&shorter).contains("the newest segments were removed"));

    let other = MemoryDisk::new();
    other.create_dir(Path::new("/data")).expect("folder");
    drop(try_open(&other, marked("other", false)).expect("new"));
    for (from, text) in [(&other, "'other', expected 'a'"), (&early, "an older copy")] {
        let exchanged = disk.fork();
        remove_tree(&exchanged, folder()).expect("remove");
        exchanged.create_dir(folder()).expect("folder");
        for name in from.list(folder()).expect("list") {
            let path = folder().join(name);
            let file = exchanged.open(&path, OpenMode::Create).expect("open");
            file.write_at(0, &file_bytes(from, &path)).expect("write");
        }
        let error = refused(&exchanged);
        assert!(error.contains(text), "{error}");
    }
}

#[test]
fn a_journal_that_was_never_marked_is_marked_when_it_is_there() {
    let disk = MemoryDisk::new();
    fill(&open(&disk));
    drop(try_open(&disk, marked("a", true)).expect("taken over"));
    let without = disk.fork();
    remove_tree(&without, folder()).expect("remove");
    refused(&without);
    let never = MemoryDisk::new();
    never.create_dir(Path::new("/data")).expect("folder");
    refused(&never);
}

#[test]
fn a_power_failure_before_the_folder_is_flushed_leaves_no_mark_of_a_lost_segment() {
    for failing in 1..5 {
        let disk = MemoryDisk::new();
        let faulty = FaultyDisk::new(Arc::new(disk.clone()));
        let faults = faulty.faults();
        let opened = Journal::open(Arc::new(faulty), folder(), marked("a", false));
        let (journal, _) = opened.expect("open");
        faults.fail_nth(DiskOperation::SyncDir, failing, io::ErrorKind::Other);
        let stream = journal.stream(1);
        for _ in 0..12 {
            drop(try_append(&stream, &[&[7; 5000]]));
        }
        for seed in 0..8 {
            let after = disk.crash(seed);
            try_open(&after, marked("b", true)).expect("the journal is the right one");
        }
    }
}
