//! Process instances.

use skep_protocol::{ProcessInstanceBusinessIdRecord, ProcessInstanceRecord};

use super::*;

row! {
    ProcessInstance in "process_instance", from instance: ProcessInstanceRecord;
    definition: u64 = instance.process_definition_key,
    parent: u64 = instance.parent_process_instance_key,
    parent_element: u64 = instance.parent_element_instance_key,
    root: u64,
    business_id: String = instance.business_id.clone(),
    tags: String = (!instance.tags.is_empty()).then(|| json_list(&instance.tags)),
    state: u8, started: i64, ended: i64, suspended: i64, flows: String,
}

row! {
    LateBusinessId in "late_business_id", from assignment: ProcessInstanceBusinessIdRecord;
    first: u64 = assignment.first_key,
}

/// Running and ended process instances.
pub const PROCESS_INSTANCES: Entity = Entity {
    name: "process-instances",
    one: "a process instance",
    from: "process_instance p LEFT JOIN process_definition d ON d.key = p.definition",
    owner: None,
    access: Access::ProcessInstance,
    columns: &[
        key("processInstanceKey", "p.key").ordered().lookup(),
        text("processDefinitionId", "d.id"),
        text("processDefinitionName", "d.name").or_null(),
        integer("processDefinitionVersion", "d.version"),
        text("processDefinitionVersionTag", "nullif(d.version_tag, '')").or_null(),
        key("processDefinitionKey", "p.definition"),
        key("parentProcessInstanceKey", "nullif(p.parent, 0)")
            .or_null()
            .via("p.parent != 0 AND p.parent IN ($)"),
        key("parentElementInstanceKey", "nullif(p.parent_element, 0)")
            .or_null()
            .via(of_elements!("p.parent != 0 AND p.parent")),
        root("p.root"),
        time("startDate", "p.started").ordered(),
        time("endDate", "p.ended").end(),
        time("suspendedDate", "nullif(p.suspended, 0)").or_null(),
        choice("state", "p.state", InstanceState::NAMES)
            .implies(&["ACTIVE", "SUSPENDED"], "p.ended IS NULL"),
        boolean("hasIncident", "(p.key IN (SELECT place FROM trouble))").subset(),
        tenant(tenant_of!("p.definition")),
        text("businessId", "nullif(p.business_id, '')")
            .or_null()
            .via("p.business_id != '' AND p.business_id IN ($)"),
        texts("tags", "p.tags"),
        variables("variables", "p.key"),
        Column::new("errorMessage", FieldKind::Prose, "i.error_message")
            .subset()
            .related(OF_INCIDENT),
        integer("incidentErrorHashCode", "i.error_hash").subset().related(OF_INCIDENT),
        boolean("hasRetriesLeft", HAS_RETRIES_LEFT)
            .hidden()
            .only_filters()
            .implies(&["true"], WITH_RETRIES_LEFT),
        element_id("e.element_id").related(OF_ELEMENT),
        choice("elementInstanceState", "e.state", ElementState::NAMES)
            .implies(&["ACTIVE"], "p.ended IS NULL")
            .related(OF_ELEMENT),
        // The plus keeps SQLite from looking up every row of `trouble` for each instance.
        boolean("hasElementInstanceIncident", "(+e.key IN (SELECT place FROM trouble))")
            .implies(&["true"], "p.key IN (SELECT place FROM trouble)")
            .related(OF_ELEMENT),
        opaque_key("batchOperationKey", "b.operation").subset().related(OF_BATCH),
        // The name that clients before Camunda 8.8 send.
        opaque_key("batchOperationId", "b.operation").subset().related(OF_BATCH),
        integer("incidentCauseHashCode", cause_hash!()).subset().related(OF_INCIDENT),
        warnings("(SELECT warnings FROM element_warning WHERE key = p.key)"),
    ],
    of_its_partition: &[
        "processInstanceKey",
        "parentProcessInstanceKey",
        "parentElementInstanceKey",
    ],
    is_everywhere: false,
    has_alternatives: true,
};

/// Open incidents.
const OF_INCIDENT: &Related = &Related {
    collect: "p.key IN (SELECT i.instance FROM incident i WHERE i.ended IS NULL AND $)",
    probe: "EXISTS (SELECT 1 FROM incident i WHERE i.instance = p.key AND +i.ended IS NULL AND $)",
    estimate: None,
};

/// Element instances.
const OF_ELEMENT: &Related = &Related {
    collect: "p.key IN (SELECT e.instance FROM all_element e WHERE $)",
    probe: "EXISTS (SELECT 1 FROM all_element e WHERE e.instance = p.key AND $)",
    estimate: Some("SELECT 1 FROM all_element e WHERE $"),
};

/// Items of operations, which are instances, their incidents or their jobs.
const OF_BATCH: &Related = &Related {
    collect: "p.key IN (SELECT coalesce((SELECT instance FROM all_job WHERE key = b.item), \
              (SELECT instance FROM incident WHERE key = b.item), b.item) FROM batch_item b WHERE $)",
    probe: "EXISTS (SELECT 1 FROM batch_item b WHERE b.item IN (SELECT p.key UNION ALL SELECT key FROM all_job \
            WHERE instance = p.key UNION ALL SELECT key FROM incident WHERE instance = p.key) AND $)",
    estimate: None,
};

const HAS_RETRIES_LEFT: &str =
    "EXISTS (SELECT 1 FROM job j WHERE j.instance = p.key AND j.state = 2 AND j.retries > 0)";

/// A job that has failed is open.
const WITH_RETRIES_LEFT: &str =
    "p.key IN (SELECT instance FROM job WHERE ended IS NULL AND state = 2)";

/// Adds a word to a space-separated list, unless the list has it.
pub(crate) fn add_word(words: &mut String, word: &str) {
    // Most words are new, and the substring search is much quicker than splitting.
    if words.contains(word) && words.split(' ').any(|known| known == word) {
        return;
    }
    if !words.is_empty() {
        words.push(' ');
    }
    words.push_str(word);
}

#[cfg(test)]
mod tests {
    use super::add_word;

    #[test]
    fn a_word_that_is_part_of_another_one_is_added() {
        let mut words = String::new();
        for word in ["flow_12", "flow_1", "flow_12", "12", "flow_1"] {
            add_word(&mut words, word);
        }
        assert_eq!(words, "flow_12 flow_1 12");
    }
}
