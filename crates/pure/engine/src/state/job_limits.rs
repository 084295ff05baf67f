//! Job limits on one partition: which jobs are held, admitted or active, by pool (ADR 62).
//!
//! A held job is in `jobs_held` instead of its queue, so no activation reads it. A permit moves it to the queue.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use skep_protocol::{JobLimitRecord, JobPoolReport, JobRecord, Key, NO_KEY, fnv};

use super::job_queues::{JobQueue, position};
use super::{Eligibility, Rows, State, TenantName};
use crate::limits::{JOB_PERMIT_SLICE, JOB_POOL_VALUE_CHARS_MAX, UNSERVED_PROCESS_DEFERRAL_MS};

/// (job type, header, header value): the jobs that share a limit's capacity.
pub(crate) type PoolKey = (TenantName, String, String);

/// (pool, process id, priority from high to low, job).
pub(crate) type HeldKey = (PoolKey, String, i64, Key);

skep_protocol::messages! {
    /// How far a partition has applied the revision of a limit.
    pub(crate) enum LimitPhase: i32 {
        Enforced = 0,
        /// The jobs from before the revision are sorted into its pools, or released. None is activated meanwhile.
        Reindexing = 1,
        /// The pools are reported to partition 1 for the first time.
        Reporting = 2,
    }
}

/// A limit. A deleted one stays until its held jobs are released.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct JobLimit {
    #[prost(message, required, tag = "1")]
    pub(crate) record: JobLimitRecord,
    #[prost(enumeration = "LimitPhase", tag = "2")]
    pub(crate) phase: i32,
    /// With `next_key`: the row of `job_deadlines` at which the reindexing continues.
    #[prost(int64, tag = "3")]
    pub(crate) next_ms: i64,
    #[prost(uint64, tag = "4")]
    pub(crate) next_key: Key,
    /// Process id to when a permit of its jobs was last revoked.
    #[prost(btree_map = "string, int64", tag = "5")]
    pub(crate) unserved: BTreeMap<String, i64>,
    /// Its rows in `job_pools`. An earlier release does not count them, so the number may be low until the next revision.
    #[prost(uint32, tag = "6")]
    pub(crate) pools: u32,
}

impl JobLimit {
    pub(crate) fn is(&self, phase: LimitPhase) -> bool {
        self.phase == phase as i32
    }

    /// Whether the jobs of a process are admitted last, because no worker has taken them lately.
    pub(crate) fn defers(&self, process_id: &str, now_ms: i64) -> bool {
        self.unserved.get(process_id).is_some_and(|at_ms| is_deferred(*at_ms, now_ms))
    }

    pub(crate) fn defer(&mut self, process_id: String, now_ms: i64) {
        self.unserved.retain(|_, at_ms| is_deferred(*at_ms, now_ms));
        self.unserved.insert(process_id, now_ms);
    }
}

fn is_deferred(revoked_ms: i64, now_ms: i64) -> bool {
    (0..UNSERVED_PROCESS_DEFERRAL_MS).contains(&now_ms.saturating_sub(revoked_ms))
}

skep_protocol::messages! {
    /// The stage under which a job is counted in its pool.
    pub(crate) enum JobStage: i32 {
        Held = 0,
        Admitted = 1,
        Active = 2,
    }

    /// The place of a job in a pool. It outlasts a change of the limit or a migration, until the job changes its state.
    pub(crate) struct LimitedJob {
        name: TenantName = 1,
        header: String = 2,
        value: String = 3,
        pub(crate) process_id: String = 4,
        rank: i64 = 5,
        stage: i32 = 6 [enum = JobStage],
        pub(crate) admitted_ms: i64 = 7,
    }
}

impl LimitedJob {
    pub(crate) fn pool(&self) -> PoolKey {
        (self.name.clone(), self.header.clone(), self.value.clone())
    }

    fn held_key(&self, key: Key) -> HeldKey {
        (self.pool(), self.process_id.clone(), self.rank, key)
    }
}

skep_protocol::messages! {
    /// The result of the expression in a job's header. It is evaluated once.
    pub(crate) struct PoolValue {
        pub(crate) header: String = 1,
        pub(crate) value: String = 2,
    }

    /// The jobs of a pool, and what partition 1 knows of them.
    pub(crate) struct JobPool {
        pub(crate) held: u32 = 1,
        pub(crate) admitted: u32 = 2,
        pub(crate) active: u32 = 3,
        /// Permits since the last report.
        pub(crate) received: u32 = 4,
        /// Activations since the last report, under a rate.
        started: u32 = 5,
        reported_held: u32 = 6,
        /// The admitted and active jobs of the last report.
        reported_permits: u32 = 7,
    }
}

impl JobPool {
    fn count(&mut self, stage: JobStage) -> &mut u32 {
        match stage {
            JobStage::Held => &mut self.held,
            JobStage::Admitted => &mut self.admitted,
            JobStage::Active => &mut self.active,
        }
    }

    /// Whether partition 1 would decide otherwise if it knew the pool. The size of a backlog does not matter: it is
    /// reported again when the permits for the reported one have arrived.
    fn needs_report(&self) -> bool {
        self.started > 0
            || self.admitted + self.active != self.reported_permits + self.received
            || (self.held > 0) != (self.reported_held > self.received)
    }

    pub(crate) fn report(&self, value: String) -> JobPoolReport {
        let Self { held, admitted, active, received, started, .. } = *self;
        JobPoolReport { value, held, admitted, active, received, started }
    }

    pub(crate) fn mark_reported(&mut self) {
        (self.reported_held, self.reported_permits) = (self.held, self.admitted + self.active);
        (self.received, self.started) = (0, 0);
    }

    pub(crate) fn forget_backlog(&mut self) {
        self.reported_held = 0;
    }

    /// Partition 1 knows nothing of the pool any more.
    pub(crate) fn forget_reports(&mut self) {
        (self.reported_held, self.reported_permits, self.received) = (0, 0, 0);
    }
}

/// The name after all keys that begin with this one.
pub(crate) fn name_after(name: &TenantName) -> TenantName {
    TenantName::new(name.tenant_id(), &format!("{}\0", name.name()))
}

/// The smallest pool key of a limit's header.
pub(crate) fn first_pool(name: &TenantName, header: &str) -> PoolKey {
    (name.clone(), header.to_owned(), String::new())
}

fn first_held(pool: PoolKey) -> HeldKey {
    (pool, String::new(), i64::MIN, NO_KEY)
}

/// Ends the name of a group of leased jobs. The released keys of `jobs_held` have one text for the group.
const LEASED: &str = " leased";

/// The jobs of a process that the same workers may take: its leased ones, or the others.
fn group_name(job: &JobRecord) -> String {
    let suffix = if job.lease_token.is_empty() { "" } else { LEASED };
    format!("{}{suffix}", job.bpmn_process_id)
}

impl Eligibility<'_> {
    /// Whether the worker may take the held jobs of a group.
    pub(crate) fn allows_held(self, group: &str) -> bool {
        let leased = group.strip_suffix(LEASED);
        self.allows_group(leased.unwrap_or(group), leased.is_some())
    }
}

/// The text of a job's header. Jobs without it share the empty one.
pub(crate) fn header_value<'a>(job: &'a JobRecord, header: &str) -> &'a str {
    let found = job.headers.iter().rfind(|it| !header.is_empty() && it.key == header);
    found.map_or("", |it| it.value.as_str())
}

/// The name of the pool of a header value.
pub(crate) fn pool_name(value: &str) -> String {
    if value.chars().nth(JOB_POOL_VALUE_CHARS_MAX).is_none() {
        return value.to_owned();
    }
    let start: String = value.chars().take(JOB_POOL_VALUE_CHARS_MAX).collect();
    format!("{start}…{:016x}", fnv::hash(value.as_bytes()))
}

impl State {
    /// The limit with this name, unless it is deleted.
    pub(crate) fn job_limit(&self, name: &TenantName) -> Option<JobLimit> {
        self.job_limits.get(name).filter(|it| it.record.is_restrictive())
    }

    /// All limits that are not deleted.
    pub(crate) fn all_job_limits(&self) -> Vec<JobLimit> {
        self.job_limits.whole().filter_map(|_, it| it.record.is_restrictive().then(|| it.clone()))
    }

    /// Whether a queue may have jobs without a permit, because its limit has just changed.
    pub(crate) fn is_job_queue_closed(&self, queue: JobQueue<'_>) -> bool {
        let is_closed = |it: &JobLimit| it.record.is_restrictive() && it.is(LimitPhase::Reindexing);
        !self.job_limits.is_unused()
            && self.job_limits.read(&TenantName::new(queue.tenant_id, queue.job_type), is_closed)
                == Some(true)
    }

    /// Adds a job to its pool. Returns false if its type has no limit.
    #[inline]
    pub(crate) fn enter_pool(&mut self, job: &JobRecord, key: Key, stage: JobStage) -> bool {
        !self.job_limits.is_unused() && self.enter_pool_if_limited(job, key, stage)
    }

    fn enter_pool_if_limited(&mut self, job: &JobRecord, key: Key, stage: JobStage) -> bool {
        let name = TenantName::new(&job.tenant_id, &job.job_type);
        let header_of =
            |it: &JobLimit| it.record.is_restrictive().then(|| it.record.header.clone());
        let Some(header) = self.job_limits.read(&name, header_of).flatten() else { return false };
        let row = LimitedJob {
            name,
            value: self
                .evaluated_value(key, &header)
                .unwrap_or_else(|| pool_name(header_value(job, &header))),
            header,

            process_id: group_name(job),
            rank: position(job, key).0,
            stage: stage as i32,
            admitted_ms: 0,
        };
        if stage == JobStage::Held {
            self.jobs_held.insert(row.held_key(key), ());
        }
        self.update_pool(&row.pool(), |pool| *pool.count(stage) += 1);
        self.limited_jobs.insert(key, row);
        true
    }

    /// The pool that the expression in this header of a job has named.
    pub(crate) fn evaluated_value(&self, job_key: Key, header: &str) -> Option<String> {
        self.job_pool_values.get(&job_key).filter(|it| it.header == header).map(|it| it.value)
    }

    /// The pools of the jobs whose header is an expression that has yet to be evaluated.
    pub(crate) fn unevaluated_pools(&self, name: &TenantName, header: &str) -> Vec<PoolKey> {
        let pool = |value: &str| (name.clone(), header.to_owned(), value.to_owned());
        self.job_pools.between(pool("="), pool(">")).take(JOB_PERMIT_SLICE).keys()
    }

    /// Removes a job from its pool, if it is in one. Returns whether it was held.
    #[inline]
    pub(crate) fn leave_pool(&mut self, key: Key) -> bool {
        !self.limited_jobs.is_unused() && self.leave_pool_if_limited(key)
    }

    fn leave_pool_if_limited(&mut self, key: Key) -> bool {
        let Some(row) = self.limited_jobs.get(&key) else { return false };
        let stage = row.stage();
        if stage == JobStage::Held {
            self.jobs_held.remove(&row.held_key(key));
        }
        self.update_pool(&row.pool(), |pool| {
            assert!(*pool.count(stage) > 0, "the pool of job {key} has no {stage:?} job");
            *pool.count(stage) -= 1;
        });
        self.limited_jobs.remove(&key);
        stage == JobStage::Held
    }

    /// Moves a held job to its queue.
    pub(crate) fn admit_job(&mut self, key: Key, now_ms: i64) {
        let row = self.limited_jobs.expect(&key);
        assert!(row.stage() == JobStage::Held, "job {key} is admitted, but was not held");
        self.jobs_held.remove(&row.held_key(key));
        self.update_pool(&row.pool(), |pool| {
            pool.held -= 1;
            pool.admitted += 1;
        });
        let stage = JobStage::Admitted as i32;
        self.limited_jobs.insert(key, LimitedJob { stage, admitted_ms: now_ms, ..row });
        let job = self.jobs.expect(&key);
        self.enqueue_job(&job.record, key, false);
    }

    /// Counts the activation of a job towards the rate of its limit, if there is one.
    #[inline]
    pub(crate) fn count_activation(&mut self, key: Key) {
        if !self.limited_jobs.is_unused()
            && let Some(pool) = self.limited_jobs.read(&key, LimitedJob::pool)
            && self.job_limits.read(&pool.0, |it| it.record.rate_count > 0) == Some(true)
        {
            self.update_pool(&pool, |pool| pool.started += 1);
        }
    }

    /// Changes a pool, and notes whether it has to be reported. That of a deleted limit or an earlier header never has.
    pub(crate) fn update_pool(&mut self, key: &PoolKey, change: impl FnOnce(&mut JobPool)) {
        let before = self.job_pools.get(key);
        let mut pool = before.clone().unwrap_or_default();
        change(&mut pool);
        let is_current = |it: &JobLimit| it.record.is_restrictive() && it.record.header == key.1;
        let is_current = self.job_limits.read(&key.0, is_current) == Some(true);
        if !is_current {
            pool.forget_reports();
            pool.started = 0;
        }
        match (self.job_pools_unreported.contains(key), is_current && pool.needs_report()) {
            (false, true) => self.job_pools_unreported.insert(key.clone(), ()),
            (true, false) => self.job_pools_unreported.remove(key),
            _ => {}
        }
        let exists = pool != JobPool::default();
        if exists {
            self.job_pools.insert(key.clone(), pool);
        } else if before.is_some() {
            self.job_pools.remove(key);
        }
        if exists != before.is_some() && self.job_limits.contains(&key.0) {
            let change = if exists { 1 } else { -1 };
            self.job_limits.update(&key.0, |it| it.pools = it.pools.saturating_add_signed(change));
        }
    }

    /// The jobs of a pool that are admitted next: by priority and age, but those of deferred processes last.
    pub(crate) fn first_held_jobs(
        &self,
        pool: &PoolKey,
        count: usize,
        defers: impl Fn(&str) -> bool,
    ) -> Vec<Key> {
        let end = first_held((pool.0.clone(), pool.1.clone(), format!("{}\0", pool.2)));
        let first_from = |process_id: &str, rank: i64, key: Key| {
            let from = (pool.clone(), process_id.to_owned(), rank, key);
            let mut first = None;
            self.jobs_held.scan(&from, Some(&end), &mut |key, ()| {
                first = Some(key.clone());
                ControlFlow::Break(())
            });
            first
        };
        // A merge of the processes' jobs, which are each in order.
        let mut heads = BTreeSet::new();
        let mut head = first_from("", i64::MIN, NO_KEY);
        while let Some((_, process_id, rank, key)) = head {
            head = first_from(&process_id, i64::MAX, Key::MAX);
            heads.insert((defers(&process_id), rank, key, process_id));
        }
        let mut jobs = Vec::new();
        while jobs.len() < count
            && let Some((is_deferred, rank, key, process_id)) = heads.pop_first()
        {
            jobs.push(key);
            let next = first_from(&process_id, rank, key + 1).filter(|it| it.1 == process_id);
            heads.extend(next.map(|(_, id, rank, key)| (is_deferred, rank, key, id)));
        }
        jobs
    }

    /// Held jobs that are in no pool of a limit's revision: all of them if it is deleted.
    pub(crate) fn misplaced_jobs(&self, limit: &JobLimitRecord, count: usize) -> Vec<Key> {
        let name = TenantName::new(&limit.tenant_id, &limit.job_type);
        let (start, end) = (first_pool(&name, ""), first_pool(&name_after(&name), ""));
        let ranges = if limit.is_restrictive() {
            let after = first_pool(&name, &format!("{}\0", limit.header));
            vec![(start, first_pool(&name, &limit.header)), (after, end)]
        } else {
            vec![(start, end)]
        };
        let mut jobs = Vec::new();
        for (from, to) in ranges {
            let left = count - jobs.len();
            let found = self.jobs_held.between(first_held(from), first_held(to)).take(left).keys();
            jobs.extend(found.into_iter().map(|(.., key)| key));
        }
        jobs
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_header_values_have_distinct_pools_with_short_names() {
        let value_of = |value: String| pool_name(&value);
        let long = "ä".repeat(JOB_POOL_VALUE_CHARS_MAX);
        assert_eq!(value_of(long.clone()), long);
        let [one, other] = ["a", "b"].map(|end| value_of(format!("{long}{}", end.repeat(9_000))));
        assert!(one != other && one.starts_with(&long) && one.len() < long.len() + 20);
        assert_eq!(header_value(&JobRecord::default(), "host"), "");
    }
}
