//! What a virtual clock has to know before it skips time: the next due date, and the jobs that workers may still finish.

use std::ops::ControlFlow;

use skep_protocol::{Key, NO_KEY};

use super::lookup::Lookup;
use crate::limits::AGENDA_JOBS_MAX;
use crate::state::{JobQueue, Rows, State, TableKey};

skep_protocol::messages! {
    /// A query of the [`Agenda`].
    pub struct AgendaQuery {
        /// Earlier due dates are ignored, because their work is blocked.
        pub after_ms: i64 = 1,
        /// The job types that have a worker.
        pub job_types: Vec<String> = 2,
    }

    /// The pending work of a partition.
    pub struct Agenda {
        /// The next due date of a timer, a retry or a job permit; `i64::MAX` if there is none.
        pub next_due_ms: i64 = 1,
        /// Activated jobs, and the first job in each queue of the requested types.
        pub jobs: Vec<OpenJob> = 2,
    }

    /// A job of the [`Agenda`].
    pub struct OpenJob {
        /// Its key.
        pub key: Key = 1,
        /// Its type.
        pub job_type: String = 2,
        /// Whether a worker has it.
        pub is_activated: bool = 3,
    }
}

pub(super) fn read(lookup: &mut Lookup<'_>, query: &AgendaQuery) -> Agenda {
    let (state, from_ms) = (lookup.state, query.after_ms.saturating_add(1));
    let timer = first_from(&state.timer_due_dates, &(from_ms, NO_KEY)).map(|it| it.0);
    let retry = first_from(&state.job_back_offs, &(from_ms, NO_KEY)).map(|it| it.0);
    let permit = state.job_limits_due.first().map(|((due_ms, ..), ())| due_ms);
    let due = [timer, retry, permit.filter(|it| *it >= from_ms)].into_iter().flatten();
    let mut jobs = activated(state);
    jobs.extend(activatable(state, &query.job_types));
    lookup.spend(jobs.len());
    Agenda { next_due_ms: due.min().unwrap_or(i64::MAX), jobs }
}

fn first_from<K: TableKey, V>(table: &impl Rows<K, V>, from: &K) -> Option<K> {
    let mut first = None;
    table.scan(from, None, &mut |key, _| {
        first = Some(key.clone());
        ControlFlow::Break(())
    });
    first
}

fn activated(state: &State) -> Vec<OpenJob> {
    let mut jobs = Vec::new();
    state.job_deadlines.scan(&(i64::MIN, NO_KEY), None, &mut |&(_, key), ()| {
        let job_type = state.jobs.read(&key, |job| job.record.job_type.clone());
        jobs.extend(job_type.map(|job_type| OpenJob { key, job_type, is_activated: true }));
        if jobs.len() < AGENDA_JOBS_MAX {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    });
    jobs
}

fn activatable(state: &State, job_types: &[String]) -> Vec<OpenJob> {
    let next_tenant = |last: &String| {
        // The least id after the last one.
        let from = (format!("{last}\u{1}"), String::new(), i64::MIN, NO_KEY);
        first_from(&state.tenant_jobs_activatable, &from).map(|it| it.0)
    };
    let mut jobs = Vec::new();
    for tenant_id in std::iter::successors(Some(String::new()), next_tenant) {
        for job_type in job_types {
            let first = state.first_jobs(JobQueue { tenant_id: &tenant_id, job_type }, 1);
            let open = |key| OpenJob { key, job_type: job_type.clone(), is_activated: false };
            jobs.extend(first.into_iter().map(open));
        }
    }
    jobs
}
