//! PROCESS_INSTANCE_BUSINESS_ID: an instance that began without a business id gets one, or several instances share one.
//!
//! An assigned id is a name, and no lock: only creation keeps an id to one active instance, on the partition that the id
//! belongs to.

use skep_protocol::{
    Command, Feature, Key, NO_KEY, Payload, ProcessInstanceBusinessIdIntent,
    ProcessInstanceBusinessIdRecord, ProcessInstanceRecord, Rejection, RejectionType,
};

use crate::context::Context;
use crate::state::TenantName;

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
pub(super) fn assignment(
    context: &mut Context<'_>,
    key: Key,
    id: &str,
) -> Result<Payload, Rejection> {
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
    if context.business_id_uniqueness == Some(true) {
        let reason = format!(
            "{expected}, but business id uniqueness is enabled. Give the id when the instance is created"
        );
        return Err(Rejection::new(RejectionType::InvalidState, reason));
    }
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
        first_key: if record.business_id.is_empty() { context.upcoming_key() } else { NO_KEY },
    };
    Ok(Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assigned, assigned))
}

impl Context<'_> {
    /// Whether a new root instance needs a business id that no active one has.
    pub(crate) fn are_business_ids_unique(&self) -> bool {
        self.business_id_uniqueness != Some(false)
            || self.feature_level < Feature::SHARED_BUSINESS_ID.level
    }

    /// Registers the id of a root that was created without a check, so that it counts once uniqueness is enabled again.
    pub(crate) fn share_business_id(&mut self, root: &ProcessInstanceRecord) {
        let key = root.process_instance_key;
        let id =
            (TenantName::new(&root.tenant_id, &root.bpmn_process_id), root.business_id.clone());
        if self.is_remote_id(&root.business_id) {
            self.claim_for_instance(root);
        } else if self.state.business_ids.get(&id) != Some(key) {
            let record = ProcessInstanceBusinessIdRecord {
                process_instance_key: key,
                business_id: id.1,
                tenant_id: root.tenant_id.clone(),
                first_key: NO_KEY,
            };
            let intent = ProcessInstanceBusinessIdIntent::Shared;
            self.event(key, Payload::ProcessInstanceBusinessId(intent, record));
        }
    }
}
