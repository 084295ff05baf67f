//! CLUSTER_VARIABLE: decided by partition 1, and distributed to the others unless it is connector state.

use prost::Message;
use skep_protocol::key::partition_of;
use skep_protocol::{
    ClusterVariableIntent as Intent, ClusterVariableRecord, Command, NO_KEY, Payload, RejectionType,
};

use crate::context::Context;
use crate::distribute;
use crate::limits::{CLUSTER_VARIABLES_BYTES_MAX, CLUSTER_VARIABLES_MAX};
use crate::state::State;

pub(super) fn change(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &ClusterVariableRecord,
) {
    let done = match intent {
        Intent::Create => Intent::Created,
        Intent::Update => Intent::Updated,
        Intent::Delete => Intent::Deleted,
        Intent::Created | Intent::Updated | Intent::Deleted => {
            let reason =
                format!("Expected a command, but CLUSTER_VARIABLE {} is not one", intent.name());
            return context.reject(command, RejectionType::InvalidArgument, reason);
        }
    };
    if command.key != NO_KEY && partition_of(command.key) != context.settings.partition_id {
        return distribute::receive(context, command, |context| {
            context.event(command.key, Payload::ClusterVariable(done, value.clone()));
        });
    }
    let record = match decide(&context.state, intent, value.clone()) {
        Ok(record) => record,
        Err((kind, cause)) => {
            let verb = intent.name().to_lowercase();
            return context.reject(
                command,
                kind,
                format!("Expected to {verb} {}, but {cause}", value.description()),
            );
        }
    };
    let key = context.next_key();
    let event = Payload::ClusterVariable(done, record.clone());
    context.event(key, event.clone());
    if record.is_connector_state() {
        return context.respond_accepted(key, event);
    }
    distribute::to_all(context, key, &Payload::ClusterVariable(intent, record), (key, event));
}

/// The record of the event, or the cause of the rejection.
fn decide(
    state: &State,
    intent: Intent,
    mut record: ClusterVariableRecord,
) -> Result<ClusterVariableRecord, (RejectionType, String)> {
    let (mut count, mut bytes) = state.cluster_variable_totals();
    let expected = record.expected_value.take();
    let stored = match (intent, state.cluster_variable(&record)) {
        (Intent::Create, None) => None,
        (Intent::Create, Some(_)) => {
            return Err((RejectionType::AlreadyExists, "it already exists: update it".to_owned()));
        }
        (_, None) => return Err((RejectionType::NotFound, "it does not exist".to_owned())),
        (_, Some(stored)) if expected.is_some_and(|it| it != stored.value) => {
            return Err((RejectionType::AlreadyExists, "it has changed: read it again".to_owned()));
        }
        (Intent::Delete, Some(stored)) => return Ok(stored),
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
