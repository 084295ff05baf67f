//! Decision instances: the result of one decision in an evaluation.

use skep_protocol::{EvaluatedDecisionRecord, permission};

use super::*;

row! {
    DecisionInstance in "decision_instance", from decision: EvaluatedDecisionRecord;
    evaluation: u64, instance: u64, definition: u64, element: u64,
    decision: u64 = decision.decision_key,
    decision_id: String = decision.decision_id.clone(),
    decision_name: String = decision.decision_name.clone(),
    decision_version: u32 = decision.decision_version,
    kind: u8 = kind(&decision.decision_type).number(),
    root_decision: u64, requirements: u64, state: u8, evaluated: i64, failure: String,
    result: String = or_null(trace::value(&decision.decision_output)),
    inputs: String = or_null(trace::inputs(&decision.evaluated_inputs)),
    rules: String = or_null(trace::rules(&decision.matched_rules)),
    #[added = "TEXT"] warnings: String,
}

/// The evaluated decisions.
pub const DECISION_INSTANCES: Entity = Entity {
    name: "decision-instances",
    one: "a decision instance",
    from: "decision_instance i LEFT JOIN process_instance p ON p.key = i.instance",
    owner: Some("i.instance"),
    access: Access::Definition(permission!(DecisionDefinition: ReadDecisionInstance), "i.decision"),
    columns: &[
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
        key("processInstanceKey", "nullif(i.instance, 0)")
            .via("i.instance != 0 AND i.instance IN ($)"),
        root("p.root"),
        key("elementInstanceKey", "nullif(i.element, 0)")
            .via(of_elements!("i.instance != 0 AND i.instance")),
        business_id!("i.evaluation", "i.instance != 0 AND i.instance"),
        tenant(tenant_of!("i.decision")),
        text("result", "i.result").only_shown(),
        text("evaluatedInputs", "i.inputs").only_shown().json("[]").detail(),
        text("matchedRules", "i.rules").only_shown().json("[]").detail(),
        warnings("i.warnings"),
    ],
    of_its_partition: &["decisionEvaluationKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

fn kind(name: &str) -> DecisionKind {
    match name {
        "DECISION_TABLE" => DecisionKind::Table,
        "LITERAL_EXPRESSION" => DecisionKind::Literal,
        _ => DecisionKind::Unknown,
    }
}

fn or_null<E>(json: Result<String, E>) -> String {
    json.unwrap_or_else(|_| "null".to_owned())
}
