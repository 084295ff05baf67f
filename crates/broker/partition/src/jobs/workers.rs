//! Recently seen polling workers. They have no connection of their own, so they expire after their last poll.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::limits::{WORKER_GONE_AFTER, WORKERS_KNOWN_MAX};

/// The workers that have polled recently.
#[derive(Default)]
pub struct RecentWorkers {
    /// The time of each worker's last poll, by job type and name.
    polls: Mutex<LastPolls>,
}

#[derive(Default)]
struct LastPolls {
    types: BTreeMap<String, BTreeMap<String, Instant>>,
    count: usize,
}

impl RecentWorkers {
    /// Records a poll. Returns whether the worker was added.
    pub(crate) fn record_poll(&self, job_type: &str, worker: &str) -> bool {
        let now = Instant::now();
        let mut polls = self.polls.lock();
        if let Some(last) = polls.types.get_mut(job_type).and_then(|it| it.get_mut(worker)) {
            *last = now;
            return false;
        }
        if polls.count >= WORKERS_KNOWN_MAX {
            polls.expire(now);
        }
        let has_room = polls.count < WORKERS_KNOWN_MAX;
        if has_room {
            polls.types.entry(job_type.to_owned()).or_default().insert(worker.to_owned(), now);
            polls.count += 1;
        }
        has_room
    }

    /// The job types that were polled within this time.
    pub fn polled_within(&self, period: Duration) -> Vec<String> {
        let polls = self.polls.lock();
        let is_recent = |last: &Instant| last.elapsed() < period;
        let types = polls.types.iter().filter(|(_, workers)| workers.values().any(is_recent));
        types.map(|(job_type, _)| job_type.clone()).collect()
    }

    /// The names of the active workers, by job type.
    pub fn names(&self) -> BTreeMap<String, Vec<String>> {
        let mut polls = self.polls.lock();
        polls.expire(Instant::now());
        let names = polls.types.iter();
        names
            .map(|(job_type, workers)| (job_type.clone(), workers.keys().cloned().collect()))
            .collect()
    }
}

impl LastPolls {
    /// Removes the workers that have not polled recently.
    fn expire(&mut self, now: Instant) {
        let is_active = |last: &Instant| now.saturating_duration_since(*last) < WORKER_GONE_AFTER;
        self.types.retain(|_, workers| {
            workers.retain(|_, last| is_active(last));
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
        let workers = RecentWorkers::default();
        workers.record_poll("pay", "ada");
        workers.record_poll("pay", "ben");
        tokio::time::advance(WORKER_GONE_AFTER / 2).await;
        workers.record_poll("pay", "ben");
        workers.record_poll("pack", "ada");
        assert_eq!(workers.names()["pay"], ["ada", "ben"]);
        tokio::time::advance(WORKER_GONE_AFTER / 2).await;
        assert_eq!(workers.names()["pay"], ["ben"]);
        tokio::time::advance(WORKER_GONE_AFTER).await;
        assert!(workers.names().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_crowd_of_workers_has_a_limit() {
        let workers = RecentWorkers::default();
        for number in 0..=WORKERS_KNOWN_MAX {
            workers.record_poll("pay", &number.to_string());
        }
        assert_eq!(workers.names()["pay"].len(), WORKERS_KNOWN_MAX);
        tokio::time::advance(WORKER_GONE_AFTER).await;
        workers.record_poll("pay", "late");
        assert_eq!(workers.names()["pay"], ["late"]);
    }
}
