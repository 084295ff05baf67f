//! PROCESS_INSTANCE_BUSINESS_ID ASSIGN: an instance that began without a business id gets one, for good.
//!
//! It is a name, and no lock: only creation keeps an id to one active instance, on the partition that the id belongs to.

use skep_protocol::{
    Command, Key, NO_KEY, Payload, ProcessInstanceBusinessIdIntent,
    ProcessInstanceBusinessIdRecord, Rejection, RejectionType,
};

use crate::context::Context;

pub(super) fn assign(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceBusinessIdRecord,
) {
    match assignment(context, command.key, &value.business_id) {
        Ok(payload) => {
            context.event(command.key, payload.clone());
            context.respond_accepted(command.key, payload);
        }
        Err(rejection) => context.reject(command, rejection.kind, rejection.reason),
    }
}

/// The event that assigns a business id, if the instance can have it.
pub(super) fn assignment(context: &Context<'_>, key: Key, id: &str) -> Result<Payload, Rejection> {
    let expected = format!("Expected to assign the business id '{id}' to process instance '{key}'");
    if id.is_empty() {
        let reason = format!("{expected}, but it is empty");
        return Err(Rejection::new(RejectionType::InvalidArgument, reason));
    }
    let Some(instance) = context.process_instance(key) else {
        let cause = context.termination_status(key);
        let cause = cause.as_deref().unwrap_or("no such process instance is active");
        let reason = format!("{expected}, but {cause}");
        return Err(Rejection::new(RejectionType::NotFound, reason));
    };
    let record = instance.record.into_owned();
    if record.parent_process_instance_key != NO_KEY {
        let root = context.state.root_process_instance_key(key);
        let reason = format!(
            "{expected}, but it is a child process instance. Assign it to the root process instance '{root}'"
        );
        return Err(Rejection::new(RejectionType::InvalidState, reason));
    }
    // The same one again may be the retry of a client that got no answer.
    if !record.business_id.is_empty() && record.business_id != id {
        let reason =
            format!("{expected}, but it already has the business id '{}'", record.business_id);
        return Err(Rejection::new(RejectionType::InvalidState, reason));
    }
    let assigned = ProcessInstanceBusinessIdRecord {
        process_instance_key: key,
        business_id: id.to_owned(),
        tenant_id: record.tenant_id,
    };
    Ok(Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assigned, assigned))
}
