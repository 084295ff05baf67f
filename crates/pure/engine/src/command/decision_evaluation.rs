//! DECISION_EVALUATION EVALUATE: evaluates a decision for a client. A failed evaluation is a response, not a rejection.

use bytes::Bytes;
use skep_feel::{Context as FeelContext, Value, Variables};
use skep_protocol::{
    DecisionEvaluationIntent, DecisionEvaluationRecord, DecisionRecord, NO_KEY, Payload, Rejection,
    RejectionType,
};

use super::rejection::{Verdict, invalid_argument, not_found};
use crate::context::Context;
use crate::state::{State, TenantName};

/// Variables of a command, over the cluster variables of its tenant.
pub(super) struct Document<'a> {
    pub(super) variables: &'a FeelContext,
    pub(super) state: &'a State,
    pub(super) tenant_id: &'a str,
}

impl Variables for Document<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        self.variables
            .get(name)
            .or_else(|| self.state.cluster_value(name, || Some(self.tenant_id.to_owned())))
    }
}

pub(super) fn evaluate(context: &mut Context<'_>, value: &DecisionEvaluationRecord) -> Verdict {
    let decision = asked(context, value)?;
    let Some(variables) = read(&value.variables) else {
        let reason = "Expected the variables to be a valid document, but they are corrupt";
        return Err(invalid_argument(reason));
    };
    let record = context.decision_graph(&decision).and_then(|graph| {
        let seen = Document {
            variables: &variables,
            state: &context.state,
            tenant_id: &decision.tenant_id,
        };
        context.evaluate_decision(&graph, &decision, &seen)
    });
    let Some(record) = record else {
        let reason = format!(
            "Expected to evaluate version {} of the decision '{}', but its model cannot be read; deploy it again",
            decision.version, decision.decision_id
        );
        return Err(Rejection::new(RejectionType::ProcessingError, reason));
    };
    let record = DecisionEvaluationRecord { variables: value.variables.clone(), ..record };
    let intent = if record.failed_decision_id.is_empty() {
        DecisionEvaluationIntent::Evaluated
    } else {
        DecisionEvaluationIntent::Failed
    };
    let key = context.write_evaluation(record.clone());
    context.respond_accepted(key, Payload::DecisionEvaluation(intent, record));
    Ok(())
}

/// The decision that a command names: by key, or the latest with an id.
fn asked(
    context: &Context<'_>,
    value: &DecisionEvaluationRecord,
) -> Result<DecisionRecord, Rejection> {
    let (id, key) = (&value.decision_id, value.decision_key);
    let decisions = &context.state.decisions;
    if key != NO_KEY {
        // Clients may name both; then both have to fit.
        let fits = |decision: &DecisionRecord| {
            decision.tenant_id == value.tenant_id && (id.is_empty() || decision.decision_id == *id)
        };
        return decisions.get(&key).filter(fits).ok_or_else(|| {
            not_found(format!(
                "Expected to evaluate decision '{key}', but no decision found for key '{key}'"
            ))
        });
    }
    if id.is_empty() {
        let reason =
            "Expected either a decision id or a valid decision key, but none provided".to_owned();
        return Err(invalid_argument(reason));
    }
    let name = TenantName::new(&value.tenant_id, id);
    let latest = context.state.latest_decision(&name).and_then(|key| decisions.get(&key));
    latest.ok_or_else(|| {
        not_found(format!(
            "Expected to evaluate decision '{id}', but no decision found for id '{id}'"
        ))
    })
}

pub(super) fn read(variables: &Bytes) -> Option<FeelContext> {
    if variables.is_empty() {
        return Some(FeelContext::empty());
    }
    match Value::from_msgpack_shared(variables.clone()).ok()? {
        Value::Context(context) => Some(context),
        _ => None,
    }
}
