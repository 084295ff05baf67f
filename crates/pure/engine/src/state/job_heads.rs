//! Cached heads of the job queues, so that activation seeks past the jobs that were already activated.
//!
//! Not part of the state: reads fill the cache, and a missing entry is recomputed.

use std::cell::RefCell;

use skep_protocol::Key;

use super::job_queues::{JobQueue, QueueMap};

/// For each queue, a key below which it has no job without a priority.
#[derive(Default)]
pub(super) struct JobHeads(RefCell<QueueMap<Key>>);

impl JobHeads {
    /// Where to start looking.
    pub(super) fn get(&self, queue: JobQueue<'_>) -> Key {
        self.0.borrow_mut().get_mut(queue).map_or_else(Key::default, |head| *head)
    }

    /// The first job of a queue that can be activated is this one.
    pub(super) fn found(&self, queue: JobQueue<'_>, first: Key) {
        self.0.borrow_mut().with(queue, |_| false, |head| *head = first);
    }

    /// A job can be activated, be it older than the first one that was found.
    pub(super) fn activatable(&mut self, queue: JobQueue<'_>, key: Key) {
        if let Some(head) = self.0.get_mut().get_mut(queue) {
            *head = (*head).min(key);
        }
    }
}
