//! Job limits, with the counts of a partition's jobs under them.

use std::collections::BTreeMap;

use prost::Message;
use skep_protocol::JobLimitRecord;

use super::access::READ_JOB_LIMIT;
use super::lookup::Lookup;
use crate::state::job_limits::{JobPool, LimitPhase, PoolKey, first_pool, name_after};
use crate::state::{TableKey, TenantName};

skep_protocol::messages! {
    /// A query of one job limit or of all.
    pub struct JobLimitQuery {
        /// Empty for all limits of all tenants.
        pub job_type: String = 1,
        /// Empty for the default tenant.
        pub tenant_id: String = 2,
        /// The first header value to list.
        pub from_value: String = 3,
        /// Header values to list for each limit.
        pub values_max: u32 = 4,
    }

    /// The limits that a query has found.
    pub struct JobLimitUsages {
        /// By tenant and job type.
        pub limits: Vec<JobLimitUsage> = 1,
    }
}

/// A limit on one partition.
#[derive(Clone, PartialEq, Message)]
pub struct JobLimitUsage {
    /// Its record.
    #[prost(message, required, tag = "1")]
    pub record: JobLimitRecord,
    /// The partition has counted its jobs for the revision.
    #[prost(bool, tag = "2")]
    pub is_enforced: bool,
    /// The counts of all header values.
    #[prost(message, required, tag = "3")]
    pub total: JobCounts,
    /// The counts of the first header values.
    #[prost(btree_map = "string, message", tag = "4")]
    pub values: BTreeMap<String, JobCounts>,
}

skep_protocol::messages! {
    /// Jobs under a limit.
    #[derive(Copy)]
    pub struct JobCounts {
        /// Jobs that workers have.
        pub active: u64 = 1,
        /// Jobs that wait for a permit or for a worker.
        pub waiting: u64 = 2,
        /// The rate of a header value is used up. Only partition 1 knows.
        pub is_rate_exhausted: bool = 3,
    }
}

impl std::ops::AddAssign for JobCounts {
    fn add_assign(&mut self, other: Self) {
        self.active += other.active;
        self.waiting += other.waiting;
        self.is_rate_exhausted |= other.is_rate_exhausted;
    }
}

fn counts_of(pool: &JobPool) -> JobCounts {
    let waiting = u64::from(pool.held) + u64::from(pool.admitted);
    JobCounts { active: pool.active.into(), waiting, is_rate_exhausted: false }
}

/// A query under way.
pub(super) struct Scan {
    query: JobLimitQuery,
    limits: BTreeMap<TenantName, JobLimitUsage>,
    /// The next pool to count; `None` before the limits are read.
    next: Option<PoolKey>,
}

impl Scan {
    pub(super) fn new(query: JobLimitQuery) -> Self {
        Self { query, limits: BTreeMap::new(), next: None }
    }

    /// Continues for a slice, and returns the result when it is complete.
    pub(super) fn advance(&mut self, lookup: &mut Lookup<'_>) -> Option<JobLimitUsages> {
        let state = lookup.state;
        let only = Some(TenantName::new(&self.query.tenant_id, &self.query.job_type));
        let only = only.filter(|it| !it.name().is_empty());
        let from = match self.next.take() {
            Some(next) => next,
            None => {
                self.read_limits(lookup, only.as_ref());
                only.as_ref().map_or_else(PoolKey::smallest, |name| first_pool(name, ""))
            }
        };
        let to = only.map(|name| first_pool(&name_after(&name), ""));
        self.next = lookup.scan(&state.job_pools, &from, to.as_ref(), |lookup, key, pool| {
            lookup.spend(1);
            self.count(key, pool);
        });
        self.next.is_none().then(|| JobLimitUsages {
            limits: std::mem::take(&mut self.limits).into_values().collect(),
        })
    }

    fn read_limits(&mut self, lookup: &Lookup<'_>, only: Option<&TenantName>) {
        let state = lookup.state;
        let limits = match only {
            Some(name) => Vec::from_iter(state.job_limit(name)),
            None => state.all_job_limits(),
        };
        for limit in limits {
            let (is_enforced, record) = (limit.is(LimitPhase::Enforced), limit.record);
            let is_permitted = lookup.rights.is_none_or(|it| {
                it.has_tenant(&record.tenant_id) && it.allows(READ_JOB_LIMIT, &record.job_type)
            });
            if !is_permitted {
                continue;
            }
            let name = TenantName::new(&record.tenant_id, &record.job_type);
            let (from, count) = (&self.query.from_value, self.query.values_max as usize);
            let mut values = BTreeMap::new();
            for value in state.ledger_values(&name, from, count) {
                let key = (name.clone(), value);
                let is_full = state.job_permits.read(&key, |it| it.is_window_full(&record));
                let is_rate_exhausted = is_full == Some(true);
                values.insert(key.1, JobCounts { is_rate_exhausted, ..JobCounts::default() });
            }
            let total = JobCounts::default();
            self.limits.insert(name, JobLimitUsage { record, is_enforced, total, values });
        }
    }

    fn count(&mut self, (name, header, value): &PoolKey, pool: &JobPool) {
        let Some(limit) = self.limits.get_mut(name) else { return };
        limit.total += counts_of(pool);
        if *header == limit.record.header && *value >= self.query.from_value {
            *limit.values.entry(value.clone()).or_default() += counts_of(pool);
            if limit.values.len() > self.query.values_max as usize {
                limit.values.pop_last();
            }
        }
    }
}
