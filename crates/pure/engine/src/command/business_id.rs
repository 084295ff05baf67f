//! PROCESS_INSTANCE_BUSINESS_ID ASSIGN: an instance that began without a business id gets one, for good.
//!
//! It is a name, and no lock: only creation keeps an id to one active instance, on the partition that the id belongs to.

use skep_protocol::{
    Command, NO_KEY, Payload, ProcessInstanceBusinessIdIntent, ProcessInstanceBusinessIdRecord,
    RejectionType,
};

use crate::context::Context;

pub(super) fn assign(
    context: &mut Context<'_>,
    command: &Command,
    value: &ProcessInstanceBusinessIdRecord,
) {
    let (key, id) = (command.key, &value.business_id);
    let expected = format!("Expected to assign the business id '{id}' to process instance '{key}'");
    if id.is_empty() {
        let reason = format!("{expected}, but it is empty");
        return context.reject(command, RejectionType::InvalidArgument, reason);
    }
    let Some(instance) = context.process_instance(key) else {
        let reason = format!("{expected}, but no such process instance is active");
        return context.reject(command, RejectionType::NotFound, reason);
    };
    let record = instance.record.into_owned();
    if record.parent_process_instance_key != NO_KEY {
        let root = context.state.root_process_instance_key(key);
        let reason = format!(
            "{expected}, but it is a child process instance. Assign it to the root process instance '{root}'"
        );
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    // The same one again may be the retry of a client that got no answer.
    if !record.business_id.is_empty() && record.business_id != *id {
        let reason =
            format!("{expected}, but it already has the business id '{}'", record.business_id);
        return context.reject(command, RejectionType::InvalidState, reason);
    }
    let assigned = ProcessInstanceBusinessIdRecord {
        process_instance_key: key,
        business_id: id.clone(),
        tenant_id: record.tenant_id,
    };
    let payload =
        Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assigned, assigned);
    context.event(key, payload.clone());
    context.respond_accepted(key, payload);
}
