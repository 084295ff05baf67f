//! Incidents.

use skep_protocol::IncidentRecord;

use super::*;

row! {
    Incident in "incident", from incident: IncidentRecord;
    instance: u64 = incident.process_instance_key,
    definition: u64 = incident.process_definition_key,
    element_id: String = incident.element_id.clone(),
    element: u64 = incident.element_instance_key,
    job: u64 = incident.job_key,
    error_type: i32 = incident.error_type,
    error_message: String = incident.error_message.clone(),
    error_hash: i32 = cause::java_hash(&cause::without_values(&incident.error_message)),
    state: u8, created: i64, ended: i64,
}

/// Open and resolved incidents.
pub const INCIDENTS: Entity = Entity {
    name: "incidents",
    one: "an incident",
    from: "incident i LEFT JOIN process_definition d ON d.key = i.definition",
    owner: Some("i.instance"),
    access: Access::of_process("i.definition"),
    columns: &[
        key("incidentKey", "i.key").ordered().lookup(),
        key("processDefinitionKey", "i.definition"),
        text("processDefinitionId", "d.id"),
        key("processInstanceKey", "i.instance").lookup(),
        root("(SELECT root FROM process_instance WHERE key = i.instance)"),
        choice("errorType", "i.error_type", ERROR_TYPES),
        Column::new("errorMessage", FieldKind::Prose, "i.error_message"),
        element_id("i.element_id"),
        key("elementInstanceKey", "i.element").lookup(),
        time("creationTime", "i.created"),
        choice("state", "i.state", IncidentState::NAMES).implies(&["ACTIVE"], "i.ended IS NULL"),
        key("jobKey", "nullif(i.job, 0)")
            .or_null()
            .via("i.instance IN (SELECT instance FROM all_job WHERE key IN ($))"),
        tenant(tenant_of!("i.definition")),
        relation(
            OF_PROCESS_INSTANCE,
            "i.instance IN (WITH RECURSIVE called (key) AS (SELECT $ UNION SELECT p.key FROM called JOIN \
             process_instance p ON p.parent = called.key AND p.parent != 0) SELECT key FROM called)",
        ),
        relation(
            OF_ELEMENT_INSTANCE,
            "i.key IN (SELECT key FROM incident WHERE element = $ UNION ALL SELECT incident FROM trouble WHERE place = $)",
        ),
        integer("causeHashCode", cause_hash!()).hidden().only_filters(),
        // Clients of Camunda 8.11 require the field.
        integer("storageOrdinal", "NULL").or_null().only_shown(),
    ],
    of_its_partition: &["incidentKey", "processInstanceKey", "elementInstanceKey", "jobKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// The relation to an incident's process instance, and to the callers of that instance.
pub const OF_PROCESS_INSTANCE: &str = "the process instance";

/// The relation to an incident's element instance and, while it is open, to the enclosing ones.
pub const OF_ELEMENT_INSTANCE: &str = "the element instance";

/// Error types by their number in records, including those of Camunda's API that Skep never raises.
pub const ERROR_TYPES: &[&str] = &[
    "UNKNOWN",
    "IO_MAPPING_ERROR",
    "JOB_NO_RETRIES",
    "CONDITION_ERROR",
    "EXTRACT_VALUE_ERROR",
    "CALLED_ELEMENT_ERROR",
    "UNHANDLED_ERROR_EVENT",
    "MESSAGE_SIZE_EXCEEDED",
    "CALLED_DECISION_ERROR",
    "DECISION_EVALUATION_ERROR",
    "FORM_NOT_FOUND",
    "EXECUTION_LISTENER_NO_RETRIES",
    "RESOURCE_NOT_FOUND",
    "TASK_LISTENER_NO_RETRIES",
    "AD_HOC_SUB_PROCESS_NO_RETRIES",
    "UNSPECIFIED",
    "SECRET_RESOLUTION_ERROR",
];

#[cfg(test)]
mod tests {
    use skep_protocol::ErrorType;

    use super::ERROR_TYPES;

    #[test]
    fn error_types_have_the_numbers_of_records() {
        for (name, number) in ERROR_TYPES.iter().zip(0..) {
            if let Ok(kind) = ErrorType::try_from(number) {
                assert_eq!(kind.name(), *name);
            }
        }
    }
}
