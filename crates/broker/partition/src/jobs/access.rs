//! The rights of job workers. The engine enforces them; the broker groups streams and reports workers by them.

use skep_protocol::access::Ids;
use skep_protocol::{Caller, permission};

/// The tenants and the processes whose jobs a caller may get; `None` if it is unrestricted.
pub(super) fn restriction(caller: &Caller) -> Option<[&Ids; 2]> {
    let rights = caller.rights()?;
    Some([&rights.tenants, rights.ids(permission!(ProcessDefinition: UpdateProcessInstance))])
}

/// Whether a caller may get any job at all.
pub(crate) fn is_authorized(caller: &Caller) -> bool {
    restriction(caller).is_none_or(|ids| !ids.contains(&&Ids::None))
}

/// Logs a worker that gets no error and no job.
pub(crate) fn warn_unauthorized(caller: &Caller, job_type: &str, worker: &str) {
    tracing::warn!(
        caller = caller.name(),
        job_type,
        worker,
        "a job worker gets no jobs: it needs a tenant, and UPDATE_PROCESS_INSTANCE on a process definition"
    );
}
