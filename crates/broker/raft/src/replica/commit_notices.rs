//! Piggybacks the commit index on the next append.
//!
//! openraft announces each commit with an append without entries, which doubles the messages. While entries follow each
//! other closely, such a notice is held back, and dropped when the next append supersedes it.

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::limits::{
    RAFT_APPEND_LARGE_BYTES, RAFT_COMMIT_NOTICE_DELAY, RAFT_COMMIT_NOTICE_DELAY_LARGE,
};

/// Filters the appends to one follower.
pub(super) struct CommitNotices<A> {
    /// When entries were last sent.
    last_entries: Option<Instant>,
    /// Notices are held until this time.
    busy_until: Option<Instant>,
    held: Option<A>,
    /// How soon the next entry is expected.
    delay: Duration,
}

impl<A> CommitNotices<A> {
    pub(super) fn new() -> Self {
        Self { last_entries: None, busy_until: None, held: None, delay: RAFT_COMMIT_NOTICE_DELAY }
    }

    /// Notes the size of an append with entries.
    pub(super) fn sent(&mut self, bytes: usize) {
        let is_large = bytes >= RAFT_APPEND_LARGE_BYTES;
        self.delay =
            if is_large { RAFT_COMMIT_NOTICE_DELAY_LARGE } else { RAFT_COMMIT_NOTICE_DELAY };
    }

    /// Returns the append if it is to be sent now.
    pub(super) fn pass(&mut self, append: A, has_entries: bool) -> Option<A> {
        let (now, delay) = (Instant::now(), self.delay);
        self.held = None;
        if has_entries {
            let is_busy = self.last_entries.replace(now).is_some_and(|last| now < last + delay);
            self.busy_until = is_busy.then(|| now + delay);
        } else if self.busy_until.is_some_and(|until| now < until) {
            self.held = Some(append);
            return None;
        }
        Some(append)
    }

    /// Returns the held notice when it is due; `None` at once if there is none. Cancel safe.
    pub(super) async fn overdue(&mut self) -> Option<A> {
        sleep_until(self.busy_until.filter(|_| self.held.is_some())?).await;
        self.held.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_commit_of_a_lone_entry_is_announced_at_once() {
        let mut notices = CommitNotices::new();
        for _ in 0..3 {
            assert_eq!(notices.pass("entry", true), Some("entry"));
            assert_eq!(notices.pass("commit", false), Some("commit"));
            tokio::time::advance(RAFT_COMMIT_NOTICE_DELAY).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_large_appends_may_be_further_apart() {
        for (bytes, passed) in [(100, Some("commit")), (RAFT_APPEND_LARGE_BYTES, None)] {
            let mut notices = CommitNotices::new();
            for _ in 0..2 {
                notices.pass("entry", true);
                notices.sent(bytes);
                tokio::time::advance(2 * RAFT_COMMIT_NOTICE_DELAY).await;
            }
            assert_eq!(notices.pass("commit", false), passed);
            assert_eq!(notices.overdue().await.xor(passed), Some("commit"));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn of_a_burst_only_the_last_commit_is_announced() {
        let mut notices = CommitNotices::new();
        notices.pass(1, true);
        notices.pass(2, true);
        assert_eq!(notices.pass(-1, false), None);
        assert_eq!(notices.pass(3, true), Some(3));
        assert_eq!(notices.overdue().await, None);
        let last_entry = Instant::now();
        assert_eq!((notices.pass(-2, false), notices.pass(-3, false)), (None, None));
        assert_eq!(notices.overdue().await, Some(-3));
        assert_eq!(last_entry.elapsed(), RAFT_COMMIT_NOTICE_DELAY);
        assert_eq!(notices.pass(-3, false), Some(-3));
    }
}
