//! Process definitions.

use skep_protocol::permission;

use super::state::DefinitionState;
use super::{
    Access, Column, Entity, boolean, choice, integer, key, tenant, tenant_of, text, texts,
};

/// The deployed versions of processes.
pub const PROCESS_DEFINITIONS: Entity = Entity {
    name: "process-definitions",
    one: "a process definition",
    from: "kept_process_definition d",
    access: Access::Definition(permission!(ProcessDefinition: ReadProcessDefinition), "d.key"),
    columns: COLUMNS,
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

const COLUMNS: &[Column] = &[
    key("processDefinitionKey", "d.key").lookup(),
    text("name", "d.name").or_null(),
    text("resourceName", "d.resource_name"),
    integer("version", "d.version"),
    text("versionTag", "nullif(d.version_tag, '')").or_null(),
    text("processDefinitionId", "d.id"),
    tenant(tenant_of!("d.key")),
    boolean("hasStartForm", "coalesce(d.has_start_form, 0)").only_filters(),
    choice("state", "d.state", DefinitionState::NAMES).only_filters(),
    boolean(
        "isLatestVersion",
        concat!(
            "(d.version = (SELECT max(l.version) FROM process_definition l WHERE l.id = d.id AND l.state != 2 AND ",
            tenant_of!("l.key"),
            " = ",
            tenant_of!("d.key"),
            "))"
        ),
    )
    .hidden()
    .only_filters(),
    Column {
        is_relation: true,
        ..texts("resourceContains", "(instr(d.resource, CAST($ AS BLOB)) > 0)").hidden()
    },
];
