//! Process definitions.

use super::state::DefinitionState;
use super::{Column, Entity, boolean, choice, integer, key, tenant, text};

/// See the module.
pub const PROCESS_DEFINITIONS: Entity = Entity {
    name: "process-definitions",
    one: "a process definition",
    from: "process_definition d",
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
    tenant(),
    boolean("hasStartForm", "coalesce(d.has_start_form, 0)").only_filters(),
    choice("state", "d.state", DefinitionState::NAMES).only_filters(),
    boolean(
        "isLatestVersion",
        "(d.version = (SELECT max(version) FROM process_definition WHERE id = d.id AND state != 2))",
    )
    .hidden()
    .only_filters(),
];
