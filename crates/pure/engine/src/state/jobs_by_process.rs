//! An in-memory index of job queues by process and lease, for workers that may take only some of the jobs.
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

/// The process id of a job, and whether it was ever leased.
type Group = (String, bool);

fn group_of(job: &JobRecord) -> Group {
    (job.bpmn_process_id.clone(), !job.lease_token.is_empty())
}

/// The jobs that a worker may take.
#[derive(Clone, Copy)]
pub(crate) struct Eligibility<'a> {
    pub(crate) processes: &'a Ids,
    /// A job that was once leased goes only to workers that ask for a lease.
    pub(crate) takes_leased: bool,
}

impl Eligibility<'_> {
    pub(crate) fn allows(self, job: &JobRecord) -> bool {
        self.allows_group(&job.bpmn_process_id, !job.lease_token.is_empty())
    }

    pub(super) fn allows_group(self, process_id: &str, is_leased: bool) -> bool {
        self.processes.contains(process_id) && (self.takes_leased || !is_leased)
    }
}

#[derive(Default)]
pub(super) struct Indexes(QueueMap<Index>);

struct Index {
    /// Exactly the jobs before this position are indexed.
    end: Position,
    /// No set is empty.
    processes: BTreeMap<Group, BTreeSet<Position>>,
}

impl Default for Index {
    fn default() -> Self {
        Self { end: START, processes: BTreeMap::new() }
    }
}

impl Index {
    fn first(&self, eligibility: Eligibility<'_>, jobs_max: usize) -> Vec<Key> {
        let queues = self
            .processes
            .iter()
            .filter(|((id, is_leased), _)| eligibility.allows_group(id, *is_leased));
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
            index.processes.entry(group_of(job)).or_default().insert(position);
        }
    }

    /// Returns whether the job was indexed.
    pub(super) fn remove(&mut self, job: &JobRecord, key: Key) -> bool {
        let Some(index) = self.0.get_mut(JobQueue::of(job)) else { return false };
        let group = group_of(job);
        let Some(jobs) = index.processes.get_mut(&group) else { return false };
        let was_indexed = jobs.remove(&position(job, key));
        if jobs.is_empty() {
            index.processes.remove(&group);
        }
        was_indexed
    }
}

impl State {
    pub(crate) fn is_job_leased(&self, key: Key) -> bool {
        self.jobs.read(&key, |job| !job.record.lease_token.is_empty()) == Some(true)
    }

    /// The first jobs of a queue that a worker may take, and whether the result is complete.
    ///
    /// It indexes at most `budget` more jobs, and subtracts them.
    pub(crate) fn first_jobs_of(
        &self,
        queue: JobQueue<'_>,
        eligibility: Eligibility<'_>,
        jobs_max: usize,
        budget: &mut usize,
    ) -> (Vec<Key>, bool) {
        let select = |index: &mut Index| {
            let mut jobs = index.first(eligibility, jobs_max);
            if jobs.len() < jobs_max && index.end != END && *budget > 0 {
                let next = self.jobs_from(queue, index.end, *budget);
                index.end = match next.last() {
                    Some((rank, key)) if next.len() == *budget => (*rank, key + 1),
                    _ => END,
                };
                *budget -= next.len();
                for position in next {
                    let group = self.jobs.read(&position.1, |job| group_of(&job.record));
                    index.processes.entry(group.unwrap_or_default()).or_default().insert(position);
                }
                jobs = index.first(eligibility, jobs_max);
            }
            let is_complete = jobs.len() == jobs_max || index.end == END;
            (jobs, is_complete)
        };
        self.caches.jobs_by_process.borrow_mut().0.with(
            queue,
            |index| !index.processes.is_empty(),
            select,
        )
    }

    /// Replaces the record of a migrated job, which may belong to another process now.
    pub(crate) fn migrate_job(&mut self, key: Key, record: &JobRecord) {
        let indexes = self.caches.jobs_by_process.get_mut();
        self.jobs.update(&key, |job| {
            if indexes.remove(&job.record, key) {
                indexes.insert(record, key);
            }
            job.record = record.clone();
        });
    }
}
