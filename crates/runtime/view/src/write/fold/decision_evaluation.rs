//! DECISION_EVALUATION: a row for each decision that was evaluated.

use skep_protocol::{DecisionEvaluationIntent, DecisionEvaluationRecord, Key, NO_KEY};

use crate::batch::{Batch, RetentionEvent};
use crate::entity::state::DecisionState;
use crate::entity::warning::Warnings;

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
    if caller.process_instance_key == NO_KEY {
        batch.retention.push(RetentionEvent::Standalone { key, at: now });
    }
    let last = value.evaluated_decisions.len();
    for (decision, number) in value.evaluated_decisions.iter().zip(1..) {
        // A failure ends the evaluation, so it belongs to the last decision.
        let is_failure = has_failed && number == last;
        let state = if is_failure { DecisionState::Failed } else { DecisionState::Evaluated };
        let row =
            batch.decision_instances.entry(format!("{key}-{number}")).or_default().copy(decision);
        row.evaluation = Some(key);
        row.instance = Some(caller.process_instance_key);
        row.definition = Some(caller.process_definition_key);
        row.element = Some(caller.element_instance_key);
        row.root_decision = Some(value.decision_key);
        row.requirements = Some(value.decision_requirements_key);
        row.state = Some(state.number());
        row.evaluated = Some(now);
        row.failure = is_failure.then(|| value.evaluation_failure_message.clone());
        row.warnings = Warnings::default().with(&decision.warnings).json();
        let long = [&row.result, &row.inputs, &row.rules, &row.warnings];
        batch.bytes += long.into_iter().flatten().map(String::len).sum::<usize>();
    }
}
