//! Decision definitions. Deleted ones stay searchable, because decision instances refer to them.

use skep_protocol::permission;

use super::{Access, Column, Entity, boolean, integer, key, tenant, tenant_of, text};

/// The deployed versions of decisions.
pub const DECISION_DEFINITIONS: Entity = Entity {
    name: "decision-definitions",
    one: "a decision definition",
    from: "kept_decision_definition d LEFT JOIN decision_requirements r ON r.key = d.requirements",
    access: Access::Definition(permission!(DecisionDefinition: ReadDecisionDefinition), "d.key"),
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
    tenant(tenant_of!("d.key")),
    boolean(
        "isLatestVersion",
        concat!(
            "coalesce(d.version = (SELECT max(l.version) FROM decision_definition l WHERE l.id = d.id AND NOT l.is_deleted AND ",
            tenant_of!("l.key"),
            " = ",
            tenant_of!("d.key"),
            "), 0)"
        ),
    )
    .hidden()
    .only_filters(),
];
