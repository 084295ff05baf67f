//! Activatable jobs: one queue per tenant and job type, ordered by priority and then by age.
//!
//! The default tenant has the tables `jobs_activatable` and `jobs_by_priority`, which predate tenants. All other
//! tenants share `tenant_jobs_activatable`.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use skep_protocol::{JobRecord, Key, NO_KEY};

use super::job_limits::JobStage;
use super::{Name, State};
use crate::limits::JOB_QUEUES_CACHED_MAX;

/// Names a queue.
#[derive(Clone, Copy)]
pub(crate) struct JobQueue<'a> {
    /// Empty for the default tenant.
    pub(crate) tenant_id: &'a str,
    pub(crate) job_type: &'a str,
}

impl<'a> JobQueue<'a> {
    pub(super) fn of(job: &'a JobRecord) -> Self {
        Self { tenant_id: &job.tenant_id, job_type: &job.job_type }
    }
}

/// The order within a queue: the negated priority, and the key.
pub(crate) type Position = (i64, Key);

/// Precedes every job.
pub(super) const START: Position = (i64::MIN, NO_KEY);

pub(crate) fn position(job: &JobRecord, key: Key) -> Position {
    (-i64::from(job.priority), key)
}

impl State {
    /// A job can be activated, once it has a permit if its type has a limit.
    pub(crate) fn insert_activatable(&mut self, job: &JobRecord, key: Key, is_new: bool) {
        if !self.is_suspended(job.process_instance_key)
            && !self.enter_pool(job, key, JobStage::Held)
        {
            self.enqueue_job(job, key, is_new);
        }
    }

    pub(super) fn enqueue_job(&mut self, job: &JobRecord, key: Key, is_new: bool) {
        let (job_type, (rank, _)) = (job.job_type.as_str(), position(job, key));
        self.caches.jobs_by_process.get_mut().insert(job, key);
        if rank == 0 {
            self.caches.job_heads.activatable(JobQueue::of(job), key);
        }
        if !job.tenant_id.is_empty() {
            self.tenant_jobs_activatable
                .insert((job.tenant_id.clone(), job_type.to_owned(), rank, key), ());
        } else if rank != 0 {
            self.jobs_by_priority.insert((job_type.to_owned(), rank, key), ());
        } else if is_new {
            self.jobs_activatable.insert_new((Name::new(job_type), key), ());
        } else {
            self.jobs_activatable.insert((Name::new(job_type), key), ());
        }
    }

    /// A job cannot be activated any more.
    pub(crate) fn remove_activatable(&mut self, job: &JobRecord, key: Key) {
        if self.is_suspended(job.process_instance_key) || self.leave_pool(key) {
            return;
        }
        let (job_type, (rank, _)) = (job.job_type.as_str(), position(job, key));
        self.caches.jobs_by_process.get_mut().remove(job, key);
        if !job.tenant_id.is_empty() {
            self.tenant_jobs_activatable.remove(&(
                job.tenant_id.clone(),
                job_type.to_owned(),
                rank,
                key,
            ));
        } else if rank != 0 {
            self.jobs_by_priority.remove(&(job_type.to_owned(), rank, key));
        } else {
            self.jobs_activatable.remove(&(Name::new(job_type), key));
        }
    }

    /// The first jobs of a queue.
    pub(crate) fn first_jobs(&self, queue: JobQueue<'_>, jobs_max: usize) -> Vec<Key> {
        self.jobs_from(queue, START, jobs_max).into_iter().map(|(_, key)| key).collect()
    }

    /// At most `jobs_max` jobs of a queue, beginning at a position.
    pub(super) fn jobs_from(
        &self,
        queue: JobQueue<'_>,
        from: Position,
        jobs_max: usize,
    ) -> Vec<Position> {
        let mut jobs = Vec::with_capacity(jobs_max.min(64));
        self.scan_queue(queue, from, (0, NO_KEY), jobs_max, &mut jobs);
        let (urgent, head) = (jobs.len(), (0, self.caches.job_heads.get(queue)));
        self.scan_queue(queue, from.max(head), (0, Key::MAX), jobs_max, &mut jobs);
        if let Some((_, first)) = jobs.get(urgent).filter(|_| from <= head) {
            self.caches.job_heads.found(queue, *first);
        }
        self.scan_queue(queue, from.max((1, NO_KEY)), (i64::MAX, NO_KEY), jobs_max, &mut jobs);
        jobs
    }

    /// Appends the jobs in `from..to`. Either all of them have a priority, or none has.
    fn scan_queue(
        &self,
        JobQueue { tenant_id, job_type }: JobQueue<'_>,
        from: Position,
        to: Position,
        jobs_max: usize,
        jobs: &mut Vec<Position>,
    ) {
        if from >= to || jobs.len() >= jobs_max {
            return;
        }
        let mut push = |job: Position| {
            jobs.push(job);
            if jobs.len() < jobs_max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        if !tenant_id.is_empty() {
            let [from, to] = [from, to]
                .map(|(rank, key)| (tenant_id.to_owned(), job_type.to_owned(), rank, key));
            self.tenant_jobs_activatable
                .scan(&from, Some(&to), &mut |(_, _, rank, key), ()| push((*rank, *key)));
        } else if from.0 == 0 {
            let [from, to] = [from, to].map(|(_, key)| (Name::new(job_type), key));
            self.jobs_activatable.scan(&from, Some(&to), &mut |(_, key), ()| push((0, *key)));
        } else if !self.jobs_by_priority.is_unused() {
            let [from, to] = [from, to].map(|(rank, key)| (job_type.to_owned(), rank, key));
            self.jobs_by_priority
                .scan(&from, Some(&to), &mut |(_, rank, key), ()| push((*rank, *key)));
        }
    }
}

/// A cache with one value per queue. Lookups do not allocate.
#[derive(Default)]
pub(super) struct QueueMap<V> {
    tenants: BTreeMap<String, BTreeMap<String, V>>,
    /// Entries added since the last eviction.
    added: usize,
}

impl<V: Default> QueueMap<V> {
    pub(super) fn get_mut(&mut self, queue: JobQueue<'_>) -> Option<&mut V> {
        self.tenants.get_mut(queue.tenant_id)?.get_mut(queue.job_type)
    }

    /// Uses the value of a queue, and creates it first if necessary. A full cache evicts what `keeps` rejects.
    pub(super) fn with<R>(
        &mut self,
        queue: JobQueue<'_>,
        keeps: impl Fn(&V) -> bool,
        action: impl FnOnce(&mut V) -> R,
    ) -> R {
        if let Some(value) = self.get_mut(queue) {
            return action(value);
        }
        if self.added >= JOB_QUEUES_CACHED_MAX {
            self.tenants.retain(|_, types| {
                types.retain(|_, value| keeps(value));
                !types.is_empty()
            });
            self.added = 0;
        }
        self.added += 1;
        let types = self.tenants.entry(queue.tenant_id.to_owned()).or_default();
        action(types.entry(queue.job_type.to_owned()).or_default())
    }
}
