//! Evaluation of decisions and of conditional start events.

use bytes::Bytes;
use skep_protocol::{
    Command, ConditionalEvaluationIntent, ConditionalEvaluationRecord, DecisionEvaluationIntent,
    DecisionEvaluationRecord, Key, NO_KEY, Payload, StartedInstance,
};
use skep_transcode as transcode;

use crate::error::{GatewayError, Result};
use crate::limits::REQUEST_TIMEOUT_DEFAULT;
use crate::service::{Scope, validate};

/// The key and the result of a decision evaluation.
pub(crate) struct Evaluated {
    pub(crate) key: Key,
    pub(crate) record: DecisionEvaluationRecord,
}

impl Scope {
    /// Evaluates a decision, named by key, by id or by both, on any partition.
    pub(crate) async fn evaluate_decision(
        &self,
        decision_key: Key,
        decision_id: String,
        variables: Bytes,
    ) -> Result<Evaluated> {
        if decision_key == NO_KEY {
            validate::name("the id or the key of a decision", &decision_id)?;
        }
        let record = DecisionEvaluationRecord {
            decision_id,
            decision_key,
            variables,
            tenant_id: self.record_tenant(),
            ..DecisionEvaluationRecord::default()
        };
        let payload = Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluate, record);
        let command = Command::new(NO_KEY, payload);
        let accepted = self.execute_anywhere(command, REQUEST_TIMEOUT_DEFAULT).await?;
        match accepted.payload {
            Payload::DecisionEvaluation(_, record) => Ok(Evaluated { key: accepted.key, record }),
            _ => Err(GatewayError::unexpected_response("DECISION_EVALUATION EVALUATE")),
        }
    }

    /// Evaluates the conditional start events of one definition, or of all. Returns the key of the
    /// evaluation and the instances that it started.
    pub(crate) async fn evaluate_conditionals(
        &self,
        process_definition_key: Key,
        variables: Bytes,
    ) -> Result<(Key, Vec<StartedInstance>)> {
        let record = ConditionalEvaluationRecord {
            process_definition_key,
            variables,
            tenant_id: self.record_tenant(),
            ..ConditionalEvaluationRecord::default()
        };
        let payload = Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, record);
        let command = Command::new(NO_KEY, payload);
        let accepted = self.execute_anywhere(command, REQUEST_TIMEOUT_DEFAULT).await?;
        match accepted.payload {
            Payload::ConditionalEvaluation(_, record) => Ok((accepted.key, record.started)),
            _ => Err(GatewayError::unexpected_response("CONDITIONAL_EVALUATION EVALUATE")),
        }
    }
}

impl Evaluated {
    /// The decision instance key of the evaluated decision at `index`.
    pub(crate) fn instance_key(&self, index: usize) -> String {
        format!("{}-{}", self.key, index + 1)
    }
}

/// A stored value as JSON text. A corrupt value is an internal error.
pub(crate) fn value_out(bytes: &[u8]) -> Result<String> {
    if bytes.is_empty() {
        return Ok("null".to_owned());
    }
    transcode::msgpack_to_json(bytes).map_err(GatewayError::internal)
}
