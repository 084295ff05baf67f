//! DECISION_EVALUATION: a row for each decision that was evaluated.

use skep_protocol::{DecisionEvaluationIntent, DecisionEvaluationRecord, Key};

use crate::batch::Batch;
use crate::entity::state::{DecisionKind, DecisionState};
use crate::row::DecisionInstance;
use crate::trace;

pub(super) fn fold(
    batch: &mut Batch,
    key: Key,
    now: i64,
    intent: DecisionEvaluationIntent,
    value: &DecisionEvaluationRecord,
) {
    let has_failed = match intent {
        DecisionEvaluationIntent::Evaluated => false,
        DecisionEvaluationIntent::Failed => true,
        DecisionEvaluationIntent::Evaluate => return,
    };
    let caller = value.caller.as_deref().cloned().unwrap_or_default();
    let last = value.evaluated_decisions.len();
    for (decision, number) in value.evaluated_decisions.iter().zip(1..) {
        // A failure ends the evaluation, so it belongs to the last decision.
        let is_failure = has_failed && number == last;
        let state = if is_failure { DecisionState::Failed } else { DecisionState::Evaluated };
        let written = |json: Result<String, _>| json.unwrap_or_else(|_| "null".to_owned());
        let row = DecisionInstance {
            evaluation: Some(key),
            instance: Some(caller.process_instance_key),
            definition: Some(caller.process_definition_key),
            element: Some(caller.element_instance_key),
            decision: Some(decision.decision_key),
            decision_id: Some(decision.decision_id.clone()),
            decision_name: Some(decision.decision_name.clone()),
            decision_version: Some(decision.decision_version),
            kind: Some(kind(&decision.decision_type).number()),
            root_decision: Some(value.decision_key),
            requirements: Some(value.decision_requirements_key),
            state: Some(state.number()),
            evaluated: Some(now),
            failure: is_failure.then(|| value.evaluation_failure_message.clone()),
            result: Some(written(trace::value(&decision.decision_output))),
            inputs: Some(written(trace::inputs(&decision.evaluated_inputs))),
            rules: Some(written(trace::rules(&decision.matched_rules))),
        };
        let long = [&row.result, &row.inputs, &row.rules];
        batch.bytes += long.into_iter().flatten().map(String::len).sum::<usize>();
        batch.decision_instances.insert(format!("{key}-{number}"), row);
    }
}

fn kind(name: &str) -> DecisionKind {
    match name {
        "DECISION_TABLE" => DecisionKind::Table,
        "LITERAL_EXPRESSION" => DecisionKind::Literal,
        _ => DecisionKind::Unknown,
    }
}
