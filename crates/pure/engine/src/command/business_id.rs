//! PROCESS_INSTANCE_BUSINESS_ID: an instance that began without a business id gets one.
//!
//! An assigned id is not a lock. Only creation enforces uniqueness among active instances, on the partition that owns
//! the id.

use skep_protocol::{
    Command, Key, NO_KEY, Payload, ProcessInstanceBusinessIdIntent,
    ProcessInstanceBusinessIdRecord, Rejection,
};

use super::rejection::{Verdict, invalid_argument, invalid_state, not_found};
use crate::context::Context;

pub(super) fn assign(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceBusinessIdRecord,
) -> Verdict {
    let assigned = assignment(context, command.key, &value.business_id)?;
    context.accept(command.key, assigned);
    Ok(())
}

/// The event that assigns a business id, if the instance can have it.
pub(super) fn assignment(
    context: &mut Context<'_>,
    key: Key,
    id: &str,
) -> Result<Payload, Rejection> {
    let expected = format!("Expected to assign the business id '{id}' to process instance '{key}'");
    if id.is_empty() {
        return Err(invalid_argument(format!("{expected}, but it is empty")));
    }
    let Some(instance) = context.state.process_instance(key) else {
        let cause = context.state.termination_status(key);
        let cause = cause.as_deref().unwrap_or("no such process instance is active");
        return Err(not_found(format!("{expected}, but {cause}")));
    };
    let record = instance.record.into_owned();
    if context.business_id_uniqueness == Some(true) {
        return Err(invalid_state(format!(
            "{expected}, but business id uniqueness is enabled. Give the id when the instance is created"
        )));
    }
    if record.parent_process_instance_key != NO_KEY {
        let root = context.state.root_process_instance_key(key);
        return Err(invalid_state(format!(
            "{expected}, but it is a child process instance. Assign it to the root process instance '{root}'"
        )));
    }
    // The same one again may be the retry of a client that got no answer.
    if !record.business_id.is_empty() && record.business_id != id {
        return Err(invalid_state(format!(
            "{expected}, but it already has the business id '{}'",
            record.business_id
        )));
    }
    let assigned = ProcessInstanceBusinessIdRecord {
        process_instance_key: key,
        business_id: id.to_owned(),
        tenant_id: record.tenant_id,
        first_key: if record.business_id.is_empty() { context.upcoming_key() } else { NO_KEY },
    };
    Ok(Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assigned, assigned))
}
