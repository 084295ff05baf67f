//! Decision definitions. Deleted ones stay searchable, because decision instances refer to them.

use skep_protocol::{DecisionRecord, permission};

use super::*;

row! {
    DecisionDefinition in "decision_definition", from decision: DecisionRecord;
    id: String = decision.decision_id.clone(),
    name: String = decision.decision_name.clone(),
    version: u32 = decision.version,
    requirements: u64 = decision.decision_requirements_key,
    is_deleted: bool,
}

/// The deployed versions of decisions.
pub const DECISION_DEFINITIONS: Entity = Entity {
    name: "decision-definitions",
    one: "a decision definition",
    from: "kept_decision_definition d LEFT JOIN decision_requirements r ON r.key = d.requirements",
    owner: None,
    access: Access::Definition(permission!(DecisionDefinition: ReadDecisionDefinition), "d.key"),
    columns: &[
        key("decisionDefinitionKey", "d.key").lookup(),
        text("decisionDefinitionId", "d.id"),
        text("name", "d.name"),
        integer("version", "d.version"),
        text("decisionRequirementsId", "r.id"),
        key("decisionRequirementsKey", "d.requirements"),
        text("decisionRequirementsName", "r.name"),
        integer("decisionRequirementsVersion", "r.version"),
        tenant(tenant_of!("d.key")),
        boolean("isLatestVersion", IS_LATEST).hidden().only_filters(),
    ],
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};

const IS_LATEST: &str = concat!(
    "coalesce(d.version = (SELECT max(l.version) FROM decision_definition l WHERE l.id = d.id AND NOT l.is_deleted AND ",
    same_tenant!(),
    "), 0)"
);
