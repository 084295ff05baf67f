//! An in-memory cache of the newest committed entries, for log readers.

use std::collections::VecDeque;

use parking_lot::Mutex;
use skep_env::watch;
use skep_feed::{Entry, Place};
use skep_raft::limits::FEED_READ_BYTES;
use tokio::sync::Notify;

use crate::limits;

/// The end of the committed log and the replica's role, which readers watch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Head {
    /// Everything before this position is committed.
    pub(crate) end: Place,
    /// This replica leads.
    pub(crate) leads: bool,
    /// Counts how often it became leader. A leader-only reader runs for one value, because another leader may have
    /// written in between.
    pub(crate) leadership: u64,
    /// The replica has stopped: no more entries follow.
    pub(crate) has_ended: bool,
}

/// The newest committed entries of a replica. The partition appends, and never waits for a reader.
pub(crate) struct CommittedLog {
    cache: Mutex<Cache>,
    head: watch::Sender<Head>,
    /// Wakes the backfill, which does not watch `head` because that changes with every entry.
    replaced: Notify,
    ended: Notify,
}

#[derive(Default)]
struct Cache {
    entries: VecDeque<Entry>,
    bytes: usize,
    /// The position of the last checkpoint or installed snapshot.
    stored: Place,
    /// The first index that may be read from the journal. Entries before an installed snapshot may never have been
    /// committed.
    begins: u64,
}

impl CommittedLog {
    pub(crate) fn new() -> Self {
        let (cache, replaced, ended) = Default::default();
        Self { cache, head: watch::Sender::new(Head::default()), replaced, ended }
    }

    /// Appends a committed entry, and evicts the oldest ones beyond the size limit.
    pub(crate) fn push(&self, entry: Entry) {
        let end = entry.end();
        let mut cache = self.cache.lock();
        cache.bytes += cost(&entry);
        cache.entries.push_back(entry);
        while cache.bytes > skep_env::knob!(limits::FEED_BYTES)
            && let Some(oldest) = cache.entries.pop_front()
        {
            cache.bytes -= cost(&oldest);
        }
        drop(cache);
        self.head.send_modify(|head| head.end = end);
    }

    /// Sets the position of the checkpoint that the replica starts from.
    pub(crate) fn begin(&self, place: Place) {
        self.cache.lock().stored = place;
        self.head.send_modify(|head| head.end = place);
    }

    /// Records the position of a new checkpoint or an installed snapshot. A snapshot past the head clears the cache.
    pub(crate) fn stored(&self, place: Place) {
        let mut cache = self.cache.lock();
        cache.stored = place;
        let is_ahead = place > self.head.borrow().end;
        if is_ahead {
            (cache.entries, cache.bytes) = (VecDeque::new(), 0);
            cache.begins = place.next;
        }
        drop(cache);
        if is_ahead {
            self.head.send_modify(|head| head.end = place);
            self.replaced.notify_one();
        }
    }

    pub(crate) fn set_leading(&self, leads: bool) {
        self.head.send_modify(|head| {
            head.leads = leads;
            head.leadership += u64::from(leads);
        });
    }

    /// Signals that the replica has stopped.
    pub(crate) fn end(&self) {
        self.head.send_modify(|head| head.has_ended = true);
        self.ended.notify_one();
    }

    /// Resolves when a snapshot has replaced the log since the last call. Supports only one waiter.
    pub(super) async fn replaced(&self) {
        self.replaced.notified().await;
    }

    /// Resolves when the replica has stopped. Supports only one waiter.
    pub(super) async fn ended(&self) {
        self.ended.notified().await;
    }

    pub(super) fn head(&self) -> watch::Receiver<Head> {
        self.head.subscribe()
    }

    /// The position of the last checkpoint or snapshot, where a reader resumes if its log was compacted.
    pub(super) fn last_stored(&self) -> Place {
        self.cache.lock().stored
    }

    /// The first entry that may be read from the journal.
    pub(super) fn begins(&self) -> u64 {
        self.cache.lock().begins
    }

    /// A size-limited batch of cached entries from index `next`; `None` if they are only in the journal.
    pub(super) fn cached(&self, next: u64) -> Option<Vec<Entry>> {
        let cache = self.cache.lock();
        let first = cache.entries.front()?.index;
        let skipped = usize::try_from(next.checked_sub(first)?).ok()?;
        let mut bytes = 0;
        let entries = cache.entries.iter().skip(skipped).take_while(|entry| {
            let fits = bytes < FEED_READ_BYTES;
            bytes += cost(entry);
            fits
        });
        Some(entries.cloned().collect())
    }
}

/// The memory of a cached entry, in bytes.
fn cost(entry: &Entry) -> usize {
    size_of::<Entry>() + entry.batch.len()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn entry(index: u64, bytes: usize) -> Entry {
        Entry { term: 1, index, position: index + 1, batch: Bytes::from(vec![0; bytes]) }
    }

    #[test]
    fn the_newest_entries_are_kept_and_the_rest_is_in_the_journal() {
        let log = CommittedLog::new();
        assert_eq!(log.cached(0), None);
        // Nearly half of what is read at a time: eight of them are kept, and three are read.
        let bytes = FEED_READ_BYTES / 2 - 100;
        (0..20).for_each(|index| log.push(entry(index, bytes)));
        assert_eq!(log.cached(11), None);
        let read = log.cached(12).unwrap();
        assert_eq!(read.iter().map(|entry| entry.index).collect::<Vec<_>>(), [12, 13, 14]);
        assert_eq!(log.cached(19).unwrap().len(), 1);
        assert_eq!(log.head().borrow().end, Place { next: 20, position: 20 });
    }

    #[test]
    fn a_state_that_was_taken_over_leaves_nothing_before_it() {
        let log = CommittedLog::new();
        log.begin(Place::default());
        log.push(entry(0, 1));
        assert_eq!(log.begins(), 0);
        log.stored(Place { next: 7, position: 20 });
        assert_eq!((log.cached(0), log.cached(7), log.begins()), (None, None, 7));
        assert_eq!(log.head().borrow().end, Place { next: 7, position: 20 });
        // A checkpoint of what was read before changes nothing for readers.
        log.push(entry(7, 1));
        log.stored(Place { next: 7, position: 20 });
        assert_eq!(log.cached(7).unwrap().len(), 1);
    }
}
