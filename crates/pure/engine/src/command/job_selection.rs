//! Selects the jobs of an activation: only those that the worker may take, and round-robin over its tenants.

use std::collections::BTreeSet;

use skep_protocol::access::{Ids, Rights};
use skep_protocol::{DEFAULT_TENANT, JobBatchRecord, Key, fnv};

use super::authorization::UPDATE;
use crate::limits::JOBS_INDEXED_MAX;
use crate::state::{Eligibility, JobQueue, State};

/// The jobs to activate, and `false` if a repeated activation may find more.
pub(super) fn select(
    state: &State,
    request: &JobBatchRecord,
    rights: Option<&Rights>,
) -> (Vec<Key>, bool) {
    let processes = rights.map_or(&Ids::All, |rights| rights.ids(UPDATE));
    let eligibility = Eligibility { processes, takes_leased: request.with_lease };
    let jobs_max = request.jobs_max as usize;
    let (mut budget, mut is_complete) = (JOBS_INDEXED_MAX, true);
    let mut first = |tenant_id: &str, count: usize| {
        let queue = JobQueue { tenant_id, job_type: &request.job_type };
        match processes {
            _ if rights.is_some_and(|rights| !rights.has_tenant(tenant_id)) => Vec::new(),
            _ if state.is_job_queue_closed(queue) => Vec::new(),
            Ids::None => Vec::new(),
            Ids::All
                if let jobs = state.first_jobs(queue, count)
                    && (request.with_lease
                        || !jobs.iter().any(|key| state.is_job_leased(*key))) =>
            {
                jobs
            }
            Ids::All | Ids::Only(_) => {
                let (jobs, is_all) = state.first_jobs_of(queue, eligibility, count, &mut budget);
                is_complete &= is_all;
                jobs
            }
        }
    };
    let jobs = if request.tenant_ids.is_empty() {
        first("", jobs_max)
    } else {
        let ids =
            request.tenant_ids.iter().map(|id| if id == DEFAULT_TENANT { "" } else { id.as_str() });
        round_robin(&ids.collect(), jobs_max, state.meta.last_position, first)
    };
    (jobs, is_complete)
}

/// Takes one job of each tenant in turn. `seed` chooses the tenant that begins.
fn round_robin(
    tenants: &BTreeSet<&str>,
    jobs_max: usize,
    seed: u64,
    mut first: impl FnMut(&str, usize) -> Vec<Key>,
) -> Vec<Key> {
    let mut share = jobs_max.div_ceil(tenants.len());
    let mut queues: Vec<(&str, Vec<Key>)> =
        tenants.iter().map(|id| (*id, first(id, share))).collect();
    queues.retain(|(_, jobs)| !jobs.is_empty());
    // Tenants with a backlog fill the share that others leave unused.
    while queues.iter().map(|(_, jobs)| jobs.len()).sum::<usize>() < jobs_max
        && queues.iter().any(|(_, jobs)| jobs.len() == share)
    {
        for (id, jobs) in queues.iter_mut().filter(|(_, jobs)| jobs.len() == share) {
            *jobs = first(id, share * 2);
        }
        share *= 2;
    }
    // Hashed, because a steady worker advances the log in equal steps, which could always hit the same tenant.
    let hash = fnv::add(fnv::EMPTY, &seed.to_le_bytes());
    let start = usize::try_from((hash >> 32) ^ (hash & 0xffff_ffff)).unwrap_or_default();
    let start = start.checked_rem(queues.len()).unwrap_or_default();
    queues.rotate_left(start);
    let mut jobs: Vec<(usize, Key)> =
        queues.into_iter().flat_map(|(_, jobs)| jobs.into_iter().enumerate()).collect();
    jobs.sort_by_key(|(turn, _)| *turn);
    jobs.into_iter().take(jobs_max).map(|(_, key)| key).collect()
}
