//! Recently seen polling workers. They have no connection of their own, so they expire after their last poll.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{WORKER_GONE_AFTER, WORKERS_KNOWN_MAX};

/// The workers that have polled recently.
#[derive(Default)]
pub struct Workers {
    /// The time of each worker's last poll, by job type and name.
    asked: Mutex<LastPolls>,
}

#[derive(Default)]
struct LastPolls {
    types: BTreeMap<String, BTreeMap<String, Instant>>,
    count: usize,
}

impl Workers {
    /// Records a poll. Returns whether the worker was added.
    pub(crate) fn ask(&self, job_type: &str, worker: &str) -> bool {
        let now = Instant::now();
        let mut asked = self.asked.lock();
        if let Some(last) = asked.types.get_mut(job_type).and_then(|it| it.get_mut(worker)) {
            *last = now;
            return false;
        }
        if asked.count >= WORKERS_KNOWN_MAX {
            asked.forget(now);
        }
        let has_room = asked.count < WORKERS_KNOWN_MAX;
        if has_room {
            asked.types.entry(job_type.to_owned()).or_default().insert(worker.to_owned(), now);
            asked.count += 1;
        }
        has_room
    }

    /// The names of the active workers, by job type.
    pub fn names(&self) -> BTreeMap<String, Vec<String>> {
        let mut asked = self.asked.lock();
        asked.forget(Instant::now());
        let names = asked.types.iter();
        names
            .map(|(job_type, workers)| (job_type.clone(), workers.keys().cloned().collect()))
            .collect()
    }
}

impl LastPolls {
    /// Removes the workers that have not polled recently.
    fn forget(&mut self, now: Instant) {
        let is_there = |last: &Instant| now.saturating_duration_since(*last) < WORKER_GONE_AFTER;
        self.types.retain(|_, workers| {
            workers.retain(|_, last| is_there(last));
            !workers.is_empty()
        });
        self.count = self.types.values().map(BTreeMap::len).sum();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_does_not_ask_any_more_is_gone() {
        let workers = Workers::default();
        workers.ask("pay", "ada");
        workers.ask("pay", "ben");
        tokio::time::advance(WORKER_GONE_AFTER / 2).await;
        workers.ask("pay", "ben");
        workers.ask("pack", "ada");
        assert_eq!(workers.names()["pay"], ["ada", "ben"]);
        tokio::time::advance(WORKER_GONE_AFTER / 2).await;
        assert_eq!(workers.names()["pay"], ["ben"]);
        tokio::time::advance(WORKER_GONE_AFTER).await;
        assert!(workers.names().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_crowd_of_workers_has_a_limit() {
        let workers = Workers::default();
        for number in 0..=WORKERS_KNOWN_MAX {
            workers.ask("pay", &number.to_string());
        }
        assert_eq!(workers.names()["pay"].len(), WORKERS_KNOWN_MAX);
        tokio::time::advance(WORKER_GONE_AFTER).await;
        workers.ask("pay", "late");
        assert_eq!(workers.names()["pay"], ["late"]);
    }
}
