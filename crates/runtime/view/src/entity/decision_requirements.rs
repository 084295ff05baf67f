//! Decision requirements graphs, one for each version of a DMN file.

use skep_protocol::{DecisionRequirementsRecord, permission};

use super::*;

row! {
    DecisionRequirements in "decision_requirements", from graph: DecisionRequirementsRecord;
    id: String = graph.decision_requirements_id.clone(),
    name: String = graph.decision_requirements_name.clone(),
    version: u32 = graph.version,
    resource_name: String = graph.resource_name.clone(),
    resource: Vec<u8> = graph.resource.to_vec(),
}

/// The deployed DMN files.
pub const DECISION_REQUIREMENTS: Entity = Entity {
    name: "decision-requirements",
    one: "decision requirements",
    from: "kept_decision_requirements r",
    owner: None,
    access: Access::Definition(permission!(DecisionRequirementsDefinition: Read), "r.key"),
    columns: &[
        key("decisionRequirementsKey", "r.key").lookup(),
        text("decisionRequirementsName", "r.name"),
        text("decisionRequirementsId", "r.id"),
        integer("version", "r.version"),
        text("resourceName", "r.resource_name").only_filters(),
        tenant(tenant_of!("r.key")),
    ],
    of_its_partition: &[],
    is_everywhere: true,
    has_alternatives: false,
};
