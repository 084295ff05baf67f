//! Quiet streams beside a busy one.

use super::*;

/// Writes this many more segments to stream 2, which keeps none of it.
fn churn(journal: &Journal, segments: u64) {
    let (busy, rolls) = (journal.stream(2), journal.flushed_stats().rolls + segments);
    while journal.flushed_stats().rolls < rolls {
        append(&busy, &[&[5; 1000]]);
        busy.purge_to(busy.next_index() - 1);
    }
    settle(journal);
}

#[test]
fn a_quiet_stream_does_not_pin_the_segments_of_a_busy_one() {
    let disk = MemoryDisk::new();
    let journal = open(&disk);
    let quiet = journal.stream(1);
    // The stream begins and ends in the middle of a frame.
    append(&quiet, &[b"purged", b"a"]);
    append(&quiet, &[b"b", b"truncated"]);
    quiet.purge_to(0);
    truncate(&quiet, 3);
    churn(&journal, 20);
    assert!(segments_on(&disk).len() <= 3, "{:?}", segments_on(&disk));
    append(&quiet, &[b"c"]);
    drop((quiet, journal));

    let expected = (1, vec![b"a".to_vec(), b"b".to_vec(), b"c".to_vec()]);
    let journal = open(&disk);
    assert_eq!(content(&journal.stream(1)), expected);
    // A reopened stream has no cache, so this reads the copy.
    churn(&journal, 5);
    assert_eq!(content(&journal.stream(1)), expected);
    assert!(segments_on(&disk).len() <= 3, "{:?}", segments_on(&disk));
}

#[test]
fn more_quiet_streams_than_fit_into_one_segment_are_relocated_in_turn() {
    let disk = MemoryDisk::new();
    let journal = open(&disk);
    let entry = vec![7; SEGMENT_BYTES_MIN as usize / 10];
    (10..16).for_each(|id| append(&journal.stream(id), &[&entry]));
    churn(&journal, 30);
    assert!(segments_on(&disk).len() <= 6, "{:?}", segments_on(&disk));
    drop(journal);
    let journal = open(&disk);
    (10..16).for_each(|id| assert_eq!(content(&journal.stream(id)), (0, vec![entry.clone()])));
}

#[test]
fn a_stream_that_is_too_large_to_relocate_is_charged_for_what_it_pins() {
    let disk = MemoryDisk::new();
    let journal = open(&disk);
    let (large, segment_bytes) = (journal.stream(1), u64::from(SEGMENT_BYTES_MIN));
    append(&large, &[&vec![7; SEGMENT_BYTES_MIN as usize / 3]]);
    assert_eq!(large.retained_bytes(0), large.bytes());
    churn(&journal, 10);
    assert_eq!(large.pinned_bytes(0), 10 * segment_bytes);
    assert_eq!(large.retained_bytes(0), 9 * segment_bytes);
    assert_eq!(large.retained_bytes(1), 0);
}
