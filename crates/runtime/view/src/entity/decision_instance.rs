//! Decision instances: the result of one decision in an evaluation.

use skep_protocol::permission;

use super::state::{DecisionKind, DecisionState};
use super::{
    Access, Column, Entity, business_id_of, choice, instances_of_business_ids,
    instances_of_elements, integer, key, tenant, tenant_of, text, time,
};

/// The evaluated decisions.
pub const DECISION_INSTANCES: Entity = Entity {
    name: "decision-instances",
    one: "a decision instance",
    from: "decision_instance i LEFT JOIN process_instance p ON p.key = i.instance",
    access: Access::Definition(permission!(DecisionDefinition: ReadDecisionInstance), "i.decision"),
    columns: COLUMNS,
    of_its_partition: &["decisionEvaluationKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

const COLUMNS: &[Column] = &[
    text("decisionEvaluationInstanceKey", "i.key").lookup(),
    key("decisionEvaluationKey", "i.evaluation").lookup(),
    choice("state", "i.state", DecisionState::NAMES),
    time("evaluationDate", "i.evaluated"),
    text("evaluationFailure", "i.failure").or_null(),
    key("decisionDefinitionKey", "i.decision"),
    text("decisionDefinitionId", "i.decision_id"),
    text("decisionDefinitionName", "i.decision_name"),
    integer("decisionDefinitionVersion", "i.decision_version"),
    choice("decisionDefinitionType", "i.kind", DecisionKind::NAMES),
    key("rootDecisionDefinitionKey", "i.root_decision"),
    key("decisionRequirementsKey", "i.requirements").hidden().only_filters(),
    // These three are -1 without a process: the Java client cannot read null in them.
    key("processDefinitionKey", "nullif(i.definition, 0)"),
    key("processInstanceKey", "nullif(i.instance, 0)").led("i.instance != 0 AND i.instance IN ($)"),
    key("rootProcessInstanceKey", "p.root").or_null().only_shown(),
    key("elementInstanceKey", "nullif(i.element, 0)")
        .led(concat!("i.instance != 0 AND i.instance IN ", instances_of_elements!())),
    text("businessId", business_id_of!("i.evaluation"))
        .or_null()
        .led(concat!("i.instance != 0 AND i.instance IN ", instances_of_business_ids!())),
    tenant(tenant_of!("i.decision")),
    text("result", "i.result").only_shown(),
    text("evaluatedInputs", "i.inputs").only_shown().json("[]").detail(),
    text("matchedRules", "i.rules").only_shown().json("[]").detail(),
];
