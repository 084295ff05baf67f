//! Explains why a process instance did not complete before its awaited result timed out.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use skep_broker_api::read::{Awaited, StateQuery, StateResult};
use skep_protocol::access::Rights;
use skep_protocol::{NO_KEY, permission};
use skep_rest_model::KnownError;

use crate::error::{ErrorKind, GatewayError};
use crate::limits::{CAUSE_CHARS_MAX, DIAGNOSIS_TIMEOUT};
use crate::service::Scope;

impl Scope {
    /// The timeout error with its cause; `None` if no partition knows the request.
    pub(super) async fn diagnose_timeout(
        &self,
        awaited_as: u64,
        timeout: Duration,
    ) -> Option<GatewayError> {
        if awaited_as == 0 {
            return None;
        }
        // Any partition may have accepted the command.
        let mut results: FuturesUnordered<_> = (1..=self.gateway().partitions().ok()?)
            .map(|partition| {
                self.read_state(partition, StateQuery::Awaited(awaited_as), DIAGNOSIS_TIMEOUT)
            })
            .collect();
        while let Some(result) = results.next().await {
            if let Ok(StateResult::Awaited(awaited)) = result
                && awaited.process_instance_key != NO_KEY
            {
                return Some(GatewayError::new(
                    ErrorKind::DeadlineExceeded,
                    text(&awaited, timeout, self.rights().map(|it| &**it)),
                ));
            }
        }
        None
    }
}

fn text(awaited: &Awaited, timeout: Duration, rights: Option<&Rights>) -> String {
    let instance = awaited.process_instance_key;
    let expected = format!(
        "Expected {}{instance}' to complete within {} ms, but",
        KnownError::ResultTimeout,
        timeout.as_millis()
    );
    let Some(incident) = &awaited.incident else {
        return format!("{expected} it is still active. It has no incident and keeps running");
    };
    if incident.key == NO_KEY {
        return format!(
            "{expected} an incident stops it in a called process that the caller may not read"
        );
    }
    let (key, record) = (incident.key, &incident.record);
    let read = permission!(ProcessDefinition: ReadProcessInstance);
    if rights.is_some_and(|rights| !rights.allows(read, &record.bpmn_process_id)) {
        return format!("{expected} an incident stops it. Its details need the permission {read}");
    }
    let cause = match record.error_message.char_indices().nth(CAUSE_CHARS_MAX) {
        Some((end, _)) => format!("{}...", &record.error_message[..end]),
        None => record.error_message.clone(),
    };
    format!(
        "{expected} an incident stops it at element '{}' ({}) of process '{}': {}: {cause}\n\
         For details: skep list incidents --instance {}\n\
         After fixing the cause: skep resolve incident {key}",
        record.element_id,
        incident.element_name,
        record.bpmn_process_id,
        record.error_type().name(),
        record.process_instance_key,
    )
}
