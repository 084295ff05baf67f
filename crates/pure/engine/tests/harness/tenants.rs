//! Runs a script that names no tenant in another tenant than the default: it has the same outcome, and every
//! record is that tenant's.

use skep_protocol::{Command, Payload, Record, RecordType, RejectionType};

pub(super) const TENANT: &str = "other-tenant";

/// Sets the tenant where the gateway does. Other commands name their subject by key.
pub(super) fn name_tenant(command: &mut Command) {
    if matches!(
        command.payload,
        Payload::Deployment(..)
            | Payload::ProcessInstanceCreation(..)
            | Payload::Message(..)
            | Payload::MessageCorrelation(..)
            | Payload::Signal(..)
            | Payload::DecisionEvaluation(..)
            | Payload::ConditionalEvaluation(..)
            | Payload::HistoryDeletion(..)
    ) {
        command.payload.set_tenant_id(TENANT.to_owned());
    }
}

/// Checks the tenant of the records of one command, and removes it for printing.
pub(super) fn check_and_remove(records: &mut [Record]) {
    let is_not_found =
        |it: &&Record| it.rejection.as_ref().is_some_and(|it| it.kind == RejectionType::NotFound);
    let not_found: Vec<u64> =
        records.iter().filter(is_not_found).map(|it| it.source_position).collect();
    for record in records {
        // A key that names nothing has no tenant.
        let is_exempt = match record.record_type {
            RecordType::Event => false,
            RecordType::Command => not_found.contains(&record.position),
            RecordType::Rejection => not_found.contains(&record.source_position),
        };
        assert!(
            is_exempt || record.payload.tenant_id().is_none_or(|id| id == TENANT),
            "another tenant in {record:?}"
        );
        record.payload.set_tenant_id(String::new());
    }
}
