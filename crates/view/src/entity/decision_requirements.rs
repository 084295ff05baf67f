//! Decision requirements graphs: what a DMN file has.

use super::{Column, Entity, integer, key, tenant, text};

/// See the module.
pub const DECISION_REQUIREMENTS: Entity = Entity {
    name: "decision-requirements",
    one: "decision requirements",
    from: "decision_requirements r",
    columns: COLUMNS,
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

const COLUMNS: &[Column] = &[
    key("decisionRequirementsKey", "r.key").lookup(),
    text("decisionRequirementsName", "r.name"),
    text("decisionRequirementsId", "r.id"),
    integer("version", "r.version"),
    text("resourceName", "r.resource_name").only_filters(),
    tenant(),
];
