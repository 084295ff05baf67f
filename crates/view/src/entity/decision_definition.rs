//! Decision definitions. They are found after their deletion, too: what was decided refers to them.

use super::{Column, Entity, boolean, integer, key, tenant, text};

/// See the module.
pub const DECISION_DEFINITIONS: Entity = Entity {
    name: "decision-definitions",
    one: "a decision definition",
    from: "decision_definition d LEFT JOIN decision_requirements r ON r.key = d.requirements",
    columns: COLUMNS,
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

const COLUMNS: &[Column] = &[
    key("decisionDefinitionKey", "d.key").lookup(),
    text("decisionDefinitionId", "d.id"),
    text("name", "d.name"),
    integer("version", "d.version"),
    text("decisionRequirementsId", "r.id"),
    key("decisionRequirementsKey", "d.requirements"),
    text("decisionRequirementsName", "r.name"),
    integer("decisionRequirementsVersion", "r.version"),
    tenant(),
    boolean(
        "isLatestVersion",
        "coalesce(d.version = (SELECT max(version) FROM decision_definition WHERE id = d.id AND NOT is_deleted), 0)",
    )
    .hidden()
    .only_filters(),
];
