//! Process definitions.

use skep_protocol::{ProcessRecord, permission};

use super::*;

row! {
    ProcessDefinition in "process_definition", from process: ProcessRecord;
    id: String = process.bpmn_process_id.clone(),
    // The fold replaces it with the name in the model.
    name: String = process.bpmn_process_id.clone(),
    version: u32 = process.version,
    version_tag: String = process.version_tag.clone(),
    resource_name: String = process.resource_name.clone(),
    resource: Vec<u8> = process.resource.to_vec(),
    has_start_form: bool, state: u8,
}

/// The deployed versions of processes.
pub const PROCESS_DEFINITIONS: Entity = Entity {
    name: "process-definitions",
    one: "a process definition",
    from: "kept_process_definition d",
    owner: None,
    access: Access::Definition(permission!(ProcessDefinition: ReadProcessDefinition), "d.key"),
    columns: &[
        key("processDefinitionKey", "d.key").lookup(),
        text("name", "d.name").or_null(),
        text("resourceName", "d.resource_name"),
        integer("version", "d.version"),
        text("versionTag", "nullif(d.version_tag, '')").or_null(),
        text("processDefinitionId", "d.id"),
        tenant(tenant_of!("d.key")),
        boolean("hasStartForm", "coalesce(d.has_start_form, 0)").only_filters(),
        choice("state", "d.state", DefinitionState::NAMES).only_filters(),
        boolean("isLatestVersion", IS_LATEST).hidden().only_filters(),
        all_match("resourceContains", "(instr(d.resource, CAST($ AS BLOB)) > 0)"),
    ],
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

/// The version that a creation by id starts. Without one it is the last that drains, so that lists keep a process while
/// it has instances.
const IS_LATEST: &str = concat!(
    "coalesce(d.version = coalesce(",
    "(SELECT max(l.version) FROM process_definition l WHERE l.id = d.id AND l.state = 0 AND ",
    same_tenant!(),
    "), (SELECT max(l.version) FROM process_definition l WHERE l.id = d.id AND l.state != 2 AND ",
    same_tenant!(),
    ")), 0)"
);

const _: () = assert!(
    DefinitionState::Active as u8 == 0 && DefinitionState::Deleted as u8 == 2,
    "the query has the numbers"
);
