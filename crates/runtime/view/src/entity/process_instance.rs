//! Process instances.

use skep_search::FieldKind;

use super::state::{ElementState, InstanceState};
use super::{
    Access, Column, Entity, Related, boolean, choice, element_id, instances_of_elements, integer,
    key, opaque_key, tenant, tenant_of, text, texts, time, variables,
};
use crate::cause::cause_hash;

/// Running and ended process instances.
pub const PROCESS_INSTANCES: Entity = Entity {
    name: "process-instances",
    one: "a process instance",
    from: "process_instance p LEFT JOIN process_definition d ON d.key = p.definition",
    access: Access::ProcessInstance,
    columns: COLUMNS,
    of_its_partition: &[
        "processInstanceKey",
        "parentProcessInstanceKey",
        "parentElementInstanceKey",
    ],
    is_everywhere: false,
    has_alternatives: true,
};

const COLUMNS: &[Column] = &[
    key("processInstanceKey", "p.key").walked().lookup(),
    text("processDefinitionId", "d.id"),
    text("processDefinitionName", "d.name").or_null(),
    integer("processDefinitionVersion", "d.version"),
    text("processDefinitionVersionTag", "nullif(d.version_tag, '')").or_null(),
    key("processDefinitionKey", "p.definition"),
    key("parentProcessInstanceKey", "nullif(p.parent, 0)")
        .or_null()
        .led("p.parent != 0 AND p.parent IN ($)"),
    key("parentElementInstanceKey", "nullif(p.parent_element, 0)")
        .or_null()
        .led(concat!("p.parent != 0 AND p.parent IN ", instances_of_elements!())),
    key("rootProcessInstanceKey", "p.root").or_null().only_shown(),
    time("startDate", "p.started").walked(),
    time("endDate", "p.ended").end(),
    time("suspendedDate", "nullif(p.suspended, 0)").or_null(),
    choice("state", "p.state", InstanceState::NAMES)
        .implies(&["ACTIVE", "SUSPENDED"], "p.ended IS NULL"),
    boolean("hasIncident", "(p.key IN (SELECT place FROM trouble))").subset(),
    tenant(tenant_of!("p.definition")),
    text("businessId", "nullif(p.business_id, '')")
        .or_null()
        .led("p.business_id != '' AND p.business_id IN ($)"),
    texts("tags", "p.tags"),
    variables("variables", "p.key"),
    Column::new("errorMessage", FieldKind::Prose, "i.error_message").subset().beside(OF_INCIDENT),
    integer("incidentErrorHashCode", "i.error_hash").subset().beside(OF_INCIDENT),
    boolean("hasRetriesLeft", HAS_RETRIES_LEFT)
        .hidden()
        .only_filters()
        .implies(&["true"], WITH_RETRIES_LEFT),
    element_id("e.element_id").beside(OF_ELEMENT),
    choice("elementInstanceState", "e.state", ElementState::NAMES)
        .implies(&["ACTIVE"], "p.ended IS NULL")
        .beside(OF_ELEMENT),
    // The plus keeps SQLite from looking up every row of `trouble` for each instance.
    boolean("hasElementInstanceIncident", "(+e.key IN (SELECT place FROM trouble))")
        .implies(&["true"], "p.key IN (SELECT place FROM trouble)")
        .beside(OF_ELEMENT),
    opaque_key("batchOperationKey", "b.operation").subset().beside(OF_BATCH),
    // The name that clients before Camunda 8.8 send.
    opaque_key("batchOperationId", "b.operation").subset().beside(OF_BATCH),
    integer("incidentCauseHashCode", cause_hash!()).subset().beside(OF_INCIDENT),
];

/// Open incidents.
const OF_INCIDENT: &Related = &Related {
    collect: "p.key IN (SELECT i.instance FROM incident i WHERE i.ended IS NULL AND $)",
    probe: "EXISTS (SELECT 1 FROM incident i WHERE i.instance = p.key AND +i.ended IS NULL AND $)",
    estimate: None,
};

/// Element instances.
const OF_ELEMENT: &Related = &Related {
    collect: "p.key IN (SELECT e.instance FROM element_instance e WHERE $)",
    probe: "EXISTS (SELECT 1 FROM element_instance e WHERE e.instance = p.key AND $)",
    estimate: Some("SELECT 1 FROM element_instance e WHERE $"),
};

/// Items of operations, which are instances, their incidents or their jobs.
const OF_BATCH: &Related = &Related {
    collect: "p.key IN (SELECT coalesce((SELECT instance FROM job WHERE key = b.item), \
              (SELECT instance FROM incident WHERE key = b.item), b.item) FROM batch_item b WHERE $)",
    probe: "EXISTS (SELECT 1 FROM batch_item b WHERE b.item IN (SELECT p.key UNION ALL SELECT key FROM job \
            WHERE instance = p.key UNION ALL SELECT key FROM incident WHERE instance = p.key) AND $)",
    estimate: None,
};

const HAS_RETRIES_LEFT: &str =
    "EXISTS (SELECT 1 FROM job j WHERE j.instance = p.key AND j.state = 2 AND j.retries > 0)";

/// A job that has failed is open.
const WITH_RETRIES_LEFT: &str =
    "p.key IN (SELECT instance FROM job WHERE ended IS NULL AND state = 2)";
