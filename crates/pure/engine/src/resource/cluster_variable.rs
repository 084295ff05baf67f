//! CLUSTER_VARIABLE: decided by partition 1, and distributed to the others unless it is connector state.

use prost::Message;
use skep_protocol::{
    AuditRecord, ClusterVariableRecord, Key, NO_KEY, Rejection, RejectionType, permission,
    tenant_or_default,
};

use super::{Access, Operation, Resource};
use crate::limits::{CLUSTER_VARIABLES_BYTES_MAX, CLUSTER_VARIABLES_MAX};
use crate::state::State;

impl Resource for ClusterVariableRecord {
    fn decide(&self, state: &State, operation: Operation) -> Result<Box<dyn Resource>, Rejection> {
        let record = decide(state, operation, self.clone()).map_err(|(kind, cause)| {
            let (verb, subject) = (operation.name().to_lowercase(), self.description());
            Rejection::new(kind, format!("Expected to {verb} {subject}, but {cause}"))
        })?;
        Ok(Box::new(record))
    }

    fn apply(&self, state: &mut State, operation: Operation) {
        match operation {
            Operation::Create | Operation::Update => state.put_cluster_variable(self),
            Operation::Delete => state.remove_cluster_variable(self),
        }
    }

    fn all(state: &State) -> Vec<Self> {
        let mut all = Vec::new();
        state.each_cluster_variable(|it| all.push(it.clone()));
        all
    }

    fn topic(&self) -> String {
        format!("variable {} {}", tenant_or_default(&self.tenant_id), self.name)
    }

    fn is_distributed(&self) -> bool {
        !self.is_connector_state()
    }

    fn access(&self, operation: Operation, key: Key) -> Option<Access<'_>> {
        let permission = match operation {
            _ if key != NO_KEY || self.is_connector_state() => return None,
            Operation::Create => permission!(ClusterVariable: Create),
            Operation::Update => permission!(ClusterVariable: Update),
            Operation::Delete => permission!(ClusterVariable: Delete),
        };
        let tenant_id = Some(self.tenant_id.as_str()).filter(|it| !it.is_empty());
        Some(Access { permission, id: Some(&self.name), tenant_id })
    }

    fn audit(&self, operation: Operation, entry: &mut AuditRecord) {
        entry.action = format!("{}_cluster_variable", operation.name().to_lowercase());
        entry.entity_description.clone_from(&self.name);
        entry.tenant_id.clone_from(&self.tenant_id);
    }
}

/// The record of the event, or the cause of the rejection.
fn decide(
    state: &State,
    operation: Operation,
    mut record: ClusterVariableRecord,
) -> Result<ClusterVariableRecord, (RejectionType, String)> {
    let (mut count, mut bytes) = state.cluster_variable_totals();
    let expected = record.expected_value.take();
    let stored = match (operation, state.cluster_variable(&record)) {
        (Operation::Create, None) => None,
        (Operation::Create, Some(_)) => {
            return Err((RejectionType::AlreadyExists, "it already exists: update it".to_owned()));
        }
        (_, None) => return Err((RejectionType::NotFound, "it does not exist".to_owned())),
        (_, Some(stored)) if expected.is_some_and(|it| it != stored.value) => {
            return Err((RejectionType::AlreadyExists, "it has changed: read it again".to_owned()));
        }
        (Operation::Delete, Some(stored)) => return Ok(stored),
        (_, stored) => stored,
    };
    // The limits bound what every leader holds in memory, which this is not part of.
    if record.is_connector_state() {
        return Ok(record);
    }
    if let Some(stored) = stored {
        bytes -= stored.encoded_len();
        record.has_secret_references = stored.has_secret_references;
        if record.metadata.is_empty() {
            record.metadata = stored.metadata;
        }
    } else {
        count += 1;
    }
    bytes += record.encoded_len();
    if count > CLUSTER_VARIABLES_MAX || bytes > CLUSTER_VARIABLES_BYTES_MAX {
        let cause = format!(
            "the cluster would have {count} variables of {bytes} bytes, and the limits are \
             {CLUSTER_VARIABLES_MAX} and {CLUSTER_VARIABLES_BYTES_MAX}: delete some, or store large values as documents"
        );
        return Err((RejectionType::InvalidArgument, cause));
    }
    Ok(record)
}
