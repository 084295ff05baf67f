//! Decision requirements graphs, one for each version of a DMN file.

use skep_protocol::permission;

use super::{Access, Column, Entity, integer, key, tenant, tenant_of, text};

/// The deployed DMN files.
pub const DECISION_REQUIREMENTS: Entity = Entity {
    name: "decision-requirements",
    one: "decision requirements",
    from: "kept_decision_requirements r",
    access: Access::Definition(permission!(DecisionRequirementsDefinition: Read), "r.key"),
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
    tenant(tenant_of!("r.key")),
];
