//! Element instances.

use skep_protocol::ProcessInstanceRecord;

use super::*;

row! {
    ElementInstance in "element_instance", from element: ProcessInstanceRecord;
    instance: u64 = element.process_instance_key,
    definition: u64 = element.process_definition_key,
    element_id: Id = Id::new(&element.element_id),
    kind: i32 = element.element_type,
    scope: u64 = element.flow_scope_key,
    state: u8, started: i64, ended: i64,
}

/// The instances of all elements except the process itself.
pub const ELEMENT_INSTANCES: Entity = Entity {
    name: "element-instances",
    one: "an element instance",
    from: "all_element e LEFT JOIN process_definition d ON d.key = e.definition \
           LEFT JOIN element n ON n.definition = e.definition AND n.id = e.element_id",
    owner: Some("e.instance"),
    access: Access::of_process("e.definition"),
    columns: &[
        key("elementInstanceKey", "e.key").ordered().lookup(),
        key("processInstanceKey", "e.instance").lookup(),
        root("(SELECT root FROM process_instance WHERE key = e.instance)"),
        key("processDefinitionKey", "e.definition"),
        text("processDefinitionId", "d.id"),
        time("startDate", "e.started"),
        time("endDate", "e.ended").end(),
        element_id("e.element_id"),
        text("elementName", "coalesce(n.name, e.element_id)"),
        choice("type", "e.kind", ELEMENT_TYPES),
        choice("state", "e.state", ElementState::NAMES).implies(&["ACTIVE"], "e.ended IS NULL"),
        boolean("hasIncident", "(e.key IN (SELECT place FROM trouble))").subset(),
        key("incidentKey", "(SELECT min(incident) FROM trouble WHERE place = e.key)")
            .or_null()
            .via("e.key IN (SELECT place FROM trouble WHERE incident IN ($))"),
        tenant(tenant_of!("e.definition")),
        key("elementInstanceScopeKey", "e.scope")
            .or_null()
            .only_filters()
            .via(of_elements!("e.instance")),
        warnings("(SELECT warnings FROM element_warning WHERE key = e.key)"),
    ],
    of_its_partition: &[
        "elementInstanceKey",
        "processInstanceKey",
        "elementInstanceScopeKey",
        "incidentKey",
    ],
    is_everywhere: false,
    has_alternatives: true,
};

/// Element types by their number in records.
pub const ELEMENT_TYPES: &[&str] = &[
    "UNSPECIFIED",
    "PROCESS",
    "SUB_PROCESS",
    "EVENT_SUB_PROCESS",
    "START_EVENT",
    "INTERMEDIATE_CATCH_EVENT",
    "INTERMEDIATE_THROW_EVENT",
    "BOUNDARY_EVENT",
    "END_EVENT",
    "SERVICE_TASK",
    "RECEIVE_TASK",
    "USER_TASK",
    "MANUAL_TASK",
    "TASK",
    "EXCLUSIVE_GATEWAY",
    "PARALLEL_GATEWAY",
    "EVENT_BASED_GATEWAY",
    "INCLUSIVE_GATEWAY",
    "SEQUENCE_FLOW",
    "MULTI_INSTANCE_BODY",
    "CALL_ACTIVITY",
    "BUSINESS_RULE_TASK",
    "SCRIPT_TASK",
    "SEND_TASK",
    "AD_HOC_SUB_PROCESS",
    "AD_HOC_SUB_PROCESS_INNER_INSTANCE",
    // Camunda's API defines it; no element has it.
    "UNKNOWN",
];

#[cfg(test)]
mod tests {
    use skep_protocol::ElementType;

    use super::ELEMENT_TYPES;

    #[test]
    fn types_have_the_numbers_of_records() {
        for (name, number) in ELEMENT_TYPES.iter().zip(0..) {
            if let Ok(kind) = ElementType::try_from(number) {
                assert_eq!(kind.name(), *name);
            }
        }
        assert!(ElementType::try_from(i32::try_from(ELEMENT_TYPES.len()).expect("few")).is_err());
    }
}
