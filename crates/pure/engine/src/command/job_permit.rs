//! JOB_PERMIT: how the partitions keep a job limit together (ADR 62).
//!
//! Each partition reports its pools to partition 1, which grants permits round-robin. A permit admits one held job to
//! its queue. Reports and grants are distributions, so they arrive once and in order.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use skep_protocol::access::{Ids, Rights};
use skep_protocol::{
    Command, DEFAULT_TENANT, Feature, JobBatchRecord, JobLimitRecord, JobPermitGrant,
    JobPermitIntent as Intent, JobPermitRecord, JobPoolReport, Key, NO_KEY, PartitionId, Payload,
};

use super::authorization::UPDATE;
use super::job_pool;
use super::rejection::{Verdict, not_a_command};
use crate::behavior::distribute;
use crate::context::{Context, DEPLOYMENT_PARTITION, Effect};
use crate::limits::{
    JOB_PERMIT_FIRST_SLICE, JOB_PERMIT_RETRY_MS, JOB_PERMIT_SLICE, JOB_PERMIT_UNUSED_MS,
    JOB_PERMITS_REVOKED_MAX,
};
use crate::state::job_limits::{JobLimit, LimitPhase, first_pool, name_after};
use crate::state::job_permits::DUE_AT_ONCE;
use crate::state::{Eligibility, Job, JobQueue, Rows, TenantName};

pub(super) fn process(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &JobPermitRecord,
) -> Verdict {
    let name = TenantName::new(&value.tenant_id, &value.job_type);
    let is_received = distribute::is_received(context, command);
    match intent {
        Intent::Settle => {
            settle(context, &name, JOB_PERMIT_SLICE, &value.values);
            context.forget_command();
        }
        Intent::Report if is_received => distribute::receive(context, command, |context| {
            record(context, &name, value);
        }),
        Intent::Grant if is_received => distribute::receive(context, command, |context| {
            admit(context, &name, value.revision, value.grants.clone());
        }),
        _ => return Err(not_a_command(command)),
    }
    Ok(())
}

/// Begins to enforce a new revision. A backlog of jobs is left to SETTLE, so a change costs the same on any state.
pub(super) fn after_change(context: &mut Context<'_>, name: &TenantName) {
    settle(context, name, JOB_PERMIT_FIRST_SLICE, &[]);
}

/// Does one slice of the work that is due for a limit. `values` are the pools whose ledgers may be due.
fn settle(context: &mut Context<'_>, name: &TenantName, slice: usize, values: &[String]) {
    if let Some(limit) =
        context.state.job_limits.get(name).filter(|it| it.is(LimitPhase::Reindexing))
    {
        reindex(context, &limit, slice);
    }
    report(context, name, slice);
    allocate(context, name, values.iter());
}

/// Frees the permits that a worker could use. Partition 1 grants them at once, so that a cluster with one partition
/// never responds without a job that its limits allow.
pub(super) fn before_activation(
    context: &mut Context<'_>,
    request: &JobBatchRecord,
    rights: Option<&Rights>,
) {
    if context.state.job_limits.is_unused() || context.feature_level < Feature::JOB_LIMITS.level {
        return;
    }
    let named =
        request.tenant_ids.iter().map(|id| if id == DEFAULT_TENANT { "" } else { id.as_str() });
    let tenants: BTreeSet<&str> =
        named.chain(request.tenant_ids.is_empty().then_some("")).collect();
    let mut limits = Vec::new();
    for tenant_id in tenants.into_iter().filter(|id| rights.is_none_or(|it| it.has_tenant(id))) {
        let name = TenantName::new(tenant_id, &request.job_type);
        // A worker may overtake the SETTLE that follows a change.
        if context.state.job_limits.read(&name, |it| it.is(LimitPhase::Reindexing)) == Some(true) {
            settle(context, &name, JOB_PERMIT_SLICE, &[]);
        }
        let Some(limit) = context.state.job_limit(&name).filter(|it| it.is(LimitPhase::Enforced))
        else {
            continue;
        };
        let processes = rights.map_or(&Ids::All, |it| it.ids(UPDATE));
        if matches!(processes, Ids::Only(_)) || !request.with_lease && *processes == Ids::All {
            let eligibility = Eligibility { processes, takes_leased: request.with_lease };
            revoke_unused(context, &limit.record, eligibility);
        }
        if context.settings.partition_id == DEPLOYMENT_PARTITION {
            report(context, &name, JOB_PERMIT_SLICE);
        }
        limits.push(limit);
    }
    job_pool::transfer_permits(context, &limits, request, rights);
}

/// A record about a limit, without details.
pub(super) fn about(context: &Context<'_>, limit: &JobLimitRecord) -> JobPermitRecord {
    JobPermitRecord {
        job_type: limit.job_type.clone(),
        tenant_id: limit.tenant_id.clone(),
        revision: limit.revision,
        partition_id: context.settings.partition_id,
        ..JobPermitRecord::default()
    }
}

fn queue_of(limit: &JobLimitRecord) -> JobQueue<'_> {
    JobQueue { tenant_id: &limit.tenant_id, job_type: &limit.job_type }
}

fn send(context: &mut Context<'_>, partition: PartitionId, intent: Intent, value: JobPermitRecord) {
    let key = context.next_key();
    distribute::start(context, key, &Payload::JobPermit(intent, value), &[partition]);
}

/// Moves jobs from before a revision to where it puts them: first those that wait, then the active ones.
fn reindex(context: &mut Context<'_>, limit: &JobLimit, slice: usize) {
    let (state, record) = (&context.state, &limit.record);
    let mut job_keys = Vec::new();
    if record.is_restrictive() {
        job_keys = state.first_jobs(queue_of(record), slice);
    }
    job_keys.extend(state.misplaced_jobs(record, slice - job_keys.len()));
    let mut next = Some((limit.next_ms, limit.next_key));
    if job_keys.len() < slice && record.is_restrictive() {
        // Active jobs have no index by type. One whose deadline moves meanwhile enters its pool then.
        let (from, end) = ((limit.next_ms, limit.next_key), (i64::MAX, Key::MAX));
        let mut deadlines = state.job_deadlines.between(from, end).take(slice + 1).keys();
        next = if deadlines.len() > slice { deadlines.pop() } else { None };
        let is_limited = |job: &Job| {
            job.record.job_type == record.job_type && job.record.tenant_id == record.tenant_id
        };
        let active = deadlines.into_iter().map(|(_, key)| key);
        job_keys
            .extend(active.filter(|key| state.jobs.read(key, |it| is_limited(it)) == Some(true)));
    } else if job_keys.len() < slice {
        next = None;
    }
    job_pool::evaluate_active(context, record, &job_keys);
    let (is_complete, (next_ms, next_key)) = (next.is_none(), next.unwrap_or_default());
    let releases = !record.is_restrictive();
    let value =
        JobPermitRecord { job_keys, is_complete, next_ms, next_key, ..about(context, record) };
    context.event(NO_KEY, Payload::JobPermit(Intent::Reindexed, value));
    if releases {
        context.effect(Effect::JobsAvailable { job_type: record.job_type.clone() });
    }
}

/// Tells partition 1 of the pools that have changed.
fn report(context: &mut Context<'_>, name: &TenantName, slice: usize) {
    let Some(limit) = context.state.job_limit(name).filter(|it| !it.is(LimitPhase::Reindexing))
    else {
        return;
    };
    let has_more = job_pool::evaluate_held(context, name, &limit, slice);
    let evaluates = job_pool::evaluates(context);
    let state = &context.state;
    let (from, to) = (first_pool(name, ""), first_pool(&name_after(name), ""));
    let mut pools = state.job_pools_unreported.between(from, to).take(JOB_PERMIT_SLICE).keys();
    let is_complete = limit.is(LimitPhase::Reporting) && pools.len() < JOB_PERMIT_SLICE;
    let is_unevaluated = |value: &str| evaluates && value.starts_with('=');
    // It stays unreported, and so due.
    pools.retain(|pool| !(has_more && is_unevaluated(&pool.2)));
    if pools.is_empty() && !is_complete {
        return;
    }
    let reports = pools.into_iter().map(|pool| {
        let report = state.job_pools.expect(&pool).report(pool.2);
        // A job needs its value before it gets a permit.
        JobPoolReport {
            held: if is_unevaluated(&report.value) { 0 } else { report.held },
            ..report
        }
    });
    let value = JobPermitRecord {
        reports: reports.collect(),
        is_complete,
        ..about(context, &limit.record)
    };
    context.event(NO_KEY, Payload::JobPermit(Intent::Reported, value.clone()));
    if context.settings.partition_id == DEPLOYMENT_PARTITION {
        record(context, name, &value);
    } else {
        send(context, DEPLOYMENT_PARTITION, Intent::Report, value);
    }
}

/// Enters a report into the ledger. One of an earlier revision counts only towards the rate: its sender reports its
/// jobs again, but not its activations.
fn record(context: &mut Context<'_>, name: &TenantName, value: &JobPermitRecord) {
    let Some(JobLimit { record: limit, .. }) = context.state.job_limit(name) else { return };
    if limit.revision == value.revision {
        context.event(NO_KEY, Payload::JobPermit(Intent::Recorded, value.clone()));
        return allocate(context, name, value.reports.iter().map(|it| &it.value));
    }
    let activations = value.reports.iter().filter(|it| it.started > 0).map(|it| JobPoolReport {
        value: it.value.clone(),
        started: it.started,
        ..JobPoolReport::default()
    });
    let reports = Vec::from_iter(activations);
    if limit.rate_count > 0 && !reports.is_empty() {
        let event =
            JobPermitRecord { reports, partition_id: value.partition_id, ..about(context, &limit) };
        context.event(NO_KEY, Payload::JobPermit(Intent::Recorded, event));
    }
}

/// Grants the permits of those of these pools that are due.
fn allocate<'a>(
    context: &mut Context<'_>,
    name: &TenantName,
    values: impl Iterator<Item = &'a String>,
) {
    let Some(JobLimit { record: limit, .. }) = context.state.job_limit(name) else { return };
    let (mut event, now_ms) = (about(context, &limit), context.now_ms);
    let mut budget = u32::try_from(JOB_PERMIT_SLICE).unwrap_or(u32::MAX);
    for value in BTreeSet::from_iter(values) {
        let ledger = context.state.job_permits.get(&(name.clone(), value.clone()));
        let Some(ledger) = ledger.filter(|it| it.is_due(now_ms)) else { continue };
        let mut demands = ledger.demands();
        // An unreachable partition could neither use nor return a permit.
        demands.retain(|(id, _)| *id == DEPLOYMENT_PARTITION || !context.receivers.is_away(*id));
        let available = ledger.available(&limit, now_ms).min(budget);
        for (partition_id, permits) in round_robin(demands, available) {
            budget -= permits;
            event.grants.push(JobPermitGrant { value: value.clone(), partition_id, permits });
        }
        event.values.push(value.clone());
    }
    if event.values.is_empty() {
        return;
    }
    event.next_ms =
        if budget == 0 { DUE_AT_ONCE } else { now_ms.saturating_add(JOB_PERMIT_RETRY_MS) };
    let mut by_partition: BTreeMap<PartitionId, Vec<JobPermitGrant>> = BTreeMap::new();
    for grant in &event.grants {
        by_partition.entry(grant.partition_id).or_default().push(grant.clone());
    }
    context.event(NO_KEY, Payload::JobPermit(Intent::Granted, event));
    for (partition, grants) in by_partition {
        if partition == DEPLOYMENT_PARTITION {
            admit(context, name, limit.revision, grants);
        } else {
            let value = JobPermitRecord { grants, ..about(context, &limit) };
            send(context, partition, Intent::Grant, value);
        }
    }
}

/// Gives one permit to each partition in turn. The partition that gets the last one is the last of the result.
fn round_robin(demands: Vec<(PartitionId, u32)>, permits: u32) -> Vec<(PartitionId, u32)> {
    let mut queue = VecDeque::from(demands);
    let (mut granted, mut last) = (BTreeMap::<PartitionId, u32>::new(), 0);
    for _ in 0..permits {
        let Some((partition, demand)) = queue.pop_front() else { break };
        *granted.entry(partition).or_default() += 1;
        last = partition;
        queue.extend((demand > 1).then(|| (partition, demand - 1)));
    }
    let mut granted = Vec::from_iter(granted);
    granted.sort_by_key(|(partition, _)| *partition == last);
    granted
}

/// Uses permits for held jobs. The next report returns those that are left over.
fn admit(context: &mut Context<'_>, name: &TenantName, revision: Key, grants: Vec<JobPermitGrant>) {
    let Some(limit) = context.state.job_limit(name).filter(|it| it.record.revision == revision)
    else {
        return;
    };
    let mut job_keys = Vec::new();
    for grant in &grants {
        let pool = (name.clone(), limit.record.header.clone(), grant.value.clone());
        let defers = |process_id: &str| limit.defers(process_id, context.now_ms);
        job_keys.extend(context.state.first_held_jobs(&pool, grant.permits as usize, defers));
    }
    let has_jobs = !job_keys.is_empty();
    let value = JobPermitRecord { grants, job_keys, ..about(context, &limit.record) };
    context.event(NO_KEY, Payload::JobPermit(Intent::Admitted, value));
    if has_jobs {
        context.effect(Effect::JobsAvailable { job_type: limit.record.job_type });
    }
}

/// Takes back the permits of jobs that this worker may not take and no other has taken. Otherwise a process whose
/// workers are down would block all others.
fn revoke_unused(context: &mut Context<'_>, limit: &JobLimitRecord, eligibility: Eligibility<'_>) {
    let until_ms = context.now_ms.saturating_sub(JOB_PERMIT_UNUSED_MS);
    let state = &context.state;
    let mut job_keys = state.first_jobs(queue_of(limit), JOB_PERMITS_REVOKED_MAX);
    // The job has the process id that counts: it may have migrated since it was admitted.
    job_keys.retain(|key| {
        state.limited_jobs.read(key, |it| it.admitted_ms <= until_ms) == Some(true)
            && state.jobs.read(key, |it| eligibility.allows(&it.record)) == Some(false)
    });
    if !job_keys.is_empty() {
        let value = JobPermitRecord { job_keys, ..about(context, limit) };
        context.event(NO_KEY, Payload::JobPermit(Intent::Revoked, value));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn permits_are_shared_evenly_up_to_the_demand() {
        let demands = vec![(3, 9), (1, 1), (2, 9)];
        assert_eq!(round_robin(demands.clone(), 0), []);
        assert_eq!(round_robin(demands.clone(), 2), [(3, 1), (1, 1)]);
        assert_eq!(round_robin(demands.clone(), 6), [(1, 1), (2, 2), (3, 3)]);
        assert_eq!(round_robin(demands, 99), [(1, 1), (3, 9), (2, 9)]);
    }
}
