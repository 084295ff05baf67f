//! JOB_LIMIT and JOB_PERMIT.

use std::collections::{BTreeMap, BTreeSet};

use skep_protocol::{
    JobLimitRecord, JobPermitGrant, JobPermitIntent as Intent, JobPermitRecord, NO_KEY, Record,
};

use super::job::reindex;
use crate::state::job_limits::{JobLimit, JobPool, LimitPhase, PoolValue, first_pool, name_after};
use crate::state::job_permits::{DUE_AT_ONCE, unenforced_key};
use crate::state::{Rows, State, TenantName};

/// UPDATED and DELETED begin a revision, for which all permits are recounted.
pub(super) fn apply(state: &mut State, value: &JobLimitRecord, now_ms: i64) {
    let name = TenantName::new(&value.tenant_id, &value.job_type);
    let before = state.job_limits.get(&name).unwrap_or_default().record;
    // A request that changes nothing.
    if before.revision == value.revision {
        return;
    }
    let (from, to) = (first_pool(&name, ""), first_pool(&name_after(&name), ""));
    let pools = state.job_pools.between(from, to).keys();
    let limit = JobLimit {
        pools: u32::try_from(pools.len()).unwrap_or(u32::MAX),
        record: value.clone(),
        phase: LimitPhase::Reindexing as i32,
        next_ms: i64::MIN,
        next_key: NO_KEY,
        unserved: BTreeMap::new(),
    };
    state.job_limits.insert(name.clone(), limit);
    state.job_limits_due.insert(unenforced_key(&name), ());
    for pool in pools {
        state.update_pool(&pool, JobPool::forget_reports);
    }
    let keeps_window = value.rate_count > 0 && value.header == before.header;
    for pool in state.ledger_values(&name, "", usize::MAX) {
        state.update_ledger(value, &pool, now_ms, DUE_AT_ONCE, |it| it.reset(keeps_window));
    }
}

pub(super) fn apply_permit(
    state: &mut State,
    intent: Intent,
    value: &JobPermitRecord,
    event: &Record,
) {
    let (name, now_ms) = (TenantName::new(&value.tenant_id, &value.job_type), event.timestamp_ms);
    let limit = state.job_limits.expect(&name).record;
    assert!(limit.revision == value.revision, "a permit event of another revision");
    let pool = |value: &str| (name.clone(), limit.header.clone(), value.to_owned());
    match intent {
        Intent::Reindexed => reindexed(state, &name, &limit, value),
        Intent::Reported => {
            for report in &value.reports {
                state.update_pool(&pool(&report.value), JobPool::mark_reported);
            }
            if value.is_complete {
                state.job_limits.update(&name, |it| it.phase = LimitPhase::Enforced as i32);
                state.job_limits_due.remove(&unenforced_key(&name));
            }
        }
        Intent::Recorded => recorded(state, &name, limit.clone(), value, now_ms),
        Intent::Granted => {
            let mut grants: BTreeMap<&str, Vec<&JobPermitGrant>> = BTreeMap::new();
            for grant in &value.grants {
                grants.entry(&grant.value).or_default().push(grant);
            }
            for pool in &value.values {
                state.update_ledger(&limit, pool, now_ms, value.next_ms, |ledger| {
                    for grant in grants.get(pool.as_str()).into_iter().flatten() {
                        ledger.grant(grant.partition_id, grant.permits);
                    }
                });
            }
        }
        Intent::Admitted => {
            for grant in &value.grants {
                state.update_pool(&pool(&grant.value), |it| it.received += grant.permits);
            }
            value.job_keys.iter().for_each(|key| state.admit_job(*key, now_ms));
        }
        Intent::Revoked => {
            let mut process_ids = BTreeSet::new();
            for key in &value.job_keys {
                reindex(state, *key);
                process_ids.insert(state.limited_jobs.expect(key).process_id);
            }
            state.job_limits.update(&name, |it| {
                process_ids.into_iter().for_each(|id| it.defer(id, now_ms));
            });
        }
        Intent::Transferred => {
            for [admitted, held] in value.job_keys.as_chunks().0 {
                reindex(state, *admitted);
                state.admit_job(*held, now_ms);
            }
        }
        Intent::Evaluated => evaluated(state, &name, &limit, value),
        Intent::Settle | Intent::Report | Intent::Grant => {}
    }
}

fn reindexed(
    state: &mut State,
    name: &TenantName,
    limit: &JobLimitRecord,
    value: &JobPermitRecord,
) {
    value.job_keys.iter().for_each(|key| reindex(state, *key));
    if !value.is_complete {
        let next = (value.next_ms, value.next_key);
        state.job_limits.update(name, |it| (it.next_ms, it.next_key) = next);
    } else if limit.is_restrictive() {
        state.job_limits.update(name, |it| it.phase = LimitPhase::Reporting as i32);
    } else {
        state.job_limits.remove(name);
        state.job_limits_due.remove(&unenforced_key(name));
    }
}

fn evaluated(
    state: &mut State,
    name: &TenantName,
    limit: &JobLimitRecord,
    value: &JobPermitRecord,
) {
    for (key, value) in value.job_keys.iter().zip(&value.values) {
        state
            .job_pool_values
            .insert(*key, PoolValue { header: limit.header.clone(), value: value.clone() });
        reindex(state, *key);
    }
    // The jobs that are left make the limit due again.
    for pool in state.unevaluated_pools(name, &limit.header) {
        state.update_pool(&pool, JobPool::forget_backlog);
    }
}

fn recorded(
    state: &mut State,
    name: &TenantName,
    mut limit: JobLimitRecord,
    value: &JobPermitRecord,
    now_ms: i64,
) {
    for report in &value.reports {
        state.update_ledger(&limit, &report.value, now_ms, DUE_AT_ONCE, |ledger| {
            ledger.record(&limit, value.partition_id, report, now_ms);
        });
    }
    // A partition that was added after the revision is not waited for: it has no jobs from before.
    if !value.is_complete || !limit.pending_partitions.contains(&value.partition_id) {
        return;
    }
    limit.pending_partitions.retain(|id| *id != value.partition_id);
    if limit.pending_partitions.is_empty() {
        for pool in state.ledger_values(name, "", usize::MAX) {
            state.update_ledger(&limit, &pool, now_ms, DUE_AT_ONCE, |_| {});
        }
    }
    state.job_limits.update(name, |it| it.record = limit);
}
