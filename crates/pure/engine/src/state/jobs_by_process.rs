//! An in-memory index of job queues by process, for workers that may work on some processes only.
//!
//! It is no state, and exists only for the queues that such workers poll. It is built from the front of a queue, a
//! bounded number of jobs per activation, and the appliers keep it current. A backlog of forbidden jobs is therefore
//! read once, in slices. Until then an activation may return fewer jobs than there are, and says so.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::access::Ids;
use skep_protocol::{JobRecord, Key};

use super::State;
use super::job_queues::{JobQueue, Position, QueueMap, START, position};

/// Follows every job.
const END: Position = (i64::MAX, Key::MAX);

#[derive(Default)]
pub(super) struct Indexes(QueueMap<Index>);

struct Index {
    /// Exactly the jobs before this position are indexed.
    end: Position,
    /// No set is empty.
    processes: BTreeMap<String, BTreeSet<Position>>,
}

impl Default for Index {
    fn default() -> Self {
        Self { end: START, processes: BTreeMap::new() }
    }
}

impl Index {
    fn first(&self, permitted: &Ids, jobs_max: usize) -> Vec<Key> {
        let queues = self.processes.iter().filter(|(id, _)| permitted.contains(id));
        let mut jobs: Vec<&Position> =
            queues.flat_map(|(_, jobs)| jobs.iter().take(jobs_max)).collect();
        jobs.sort_unstable();
        jobs.into_iter().take(jobs_max).map(|(_, key)| *key).collect()
    }
}

impl Indexes {
    pub(super) fn insert(&mut self, job: &JobRecord, key: Key) {
        let position = position(job, key);
        if let Some(index) = self.0.get_mut(JobQueue::of(job)).filter(|it| position < it.end) {
            index.processes.entry(job.bpmn_process_id.clone()).or_default().insert(position);
        }
    }

    /// Returns whether the job was indexed.
    pub(super) fn remove(&mut self, job: &JobRecord, key: Key) -> bool {
        let Some(index) = self.0.get_mut(JobQueue::of(job)) else { return false };
        let Some(jobs) = index.processes.get_mut(&job.bpmn_process_id) else { return false };
        let was_indexed = jobs.remove(&position(job, key));
        if jobs.is_empty() {
            index.processes.remove(&job.bpmn_process_id);
        }
        was_indexed
    }
}

impl State {
    /// The first jobs of a queue that belong to these processes, and whether the result is complete.
    ///
    /// It indexes at most `budget` more jobs, and subtracts them.
    pub(crate) fn first_jobs_of(
        &self,
        queue: JobQueue<'_>,
        processes: &Ids,
        jobs_max: usize,
        budget: &mut usize,
    ) -> (Vec<Key>, bool) {
        let select = |index: &mut Index| {
            let mut jobs = index.first(processes, jobs_max);
            if jobs.len() < jobs_max && index.end != END && *budget > 0 {
                let next = self.jobs_from(queue, index.end, *budget);
                index.end = match next.last() {
                    Some((rank, key)) if next.len() == *budget => (*rank, key + 1),
                    _ => END,
                };
                *budget -= next.len();
                for position in next {
                    let id = self.jobs.read(&position.1, |job| job.record.bpmn_process_id.clone());
                    index.processes.entry(id.unwrap_or_default()).or_default().insert(position);
                }
                jobs = index.first(processes, jobs_max);
            }
            let is_complete = jobs.len() == jobs_max || index.end == END;
            (jobs, is_complete)
        };
        self.jobs_by_process.borrow_mut().0.with(queue, |index| !index.processes.is_empty(), select)
    }

    /// Replaces the record of a migrated job, which may belong to another process now.
    pub(crate) fn migrate_job(&mut self, key: Key, record: &JobRecord) {
        let indexes = self.jobs_by_process.get_mut();
        self.jobs.update(&key, |job| {
            if indexes.remove(&job.record, key) {
                indexes.insert(record, key);
            }
            job.record = record.clone();
        });
    }
}
