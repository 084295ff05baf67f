//! The evaluation of decisions.

use http::StatusCode;
use skep_protocol::{EvaluatedDecisionRecord, Key, NO_KEY};
use skep_rest_model::OnlyReference;
use skep_rest_model::decisions::{DecisionEvaluation, EvaluatedDecision, Evaluation};
use skep_view::trace;

use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty, tenant};
use crate::service::command::{Evaluated, value_out};
use crate::service::{Call, Operation};
use crate::transport::http::{Body, OptionalBody, PathKey, document};

pub(super) async fn evaluate(call: Call, Body(request): Body<Evaluation>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Operation::EvaluateDecision, async |scope| {
            let variables = document("variables", request.variables.as_deref())?;
            let key = request.decision_definition_key.map_or(NO_KEY, |key| {
                // An invalid key must match nothing; it must not mean "absent".
                Key::try_from(key.0).ok().filter(|key| *key != NO_KEY).unwrap_or(Key::MAX)
            });
            let id = request.decision_definition_id.unwrap_or_default();
            if key != NO_KEY && !id.is_empty() {
                return Err(GatewayError::invalid(
                    "Only one of [decisionDefinitionId, decisionDefinitionKey] is allowed",
                ));
            }
            evaluation_json(&scope.evaluate_decision(key, id, variables).await?)
        })
        .await
}

fn evaluation_json(evaluated: &Evaluated) -> Result<Json> {
    let record = &evaluated.record;
    let decisions = record.evaluated_decisions.iter().enumerate().map(|(index, decision)| {
        evaluated_decision(decision, evaluated.instance_key(index), &record.tenant_id)
    });
    Ok(Json::of(&DecisionEvaluation {
        decision_definition_id: record.decision_id.clone(),
        decision_definition_key: record.decision_key.into(),
        decision_definition_name: record.decision_name.clone(),
        decision_definition_version: record.decision_version.into(),
        decision_evaluation_key: evaluated.key.into(),
        decision_instance_key: evaluated.key.into(),
        decision_requirements_id: record.decision_requirements_id.clone(),
        decision_requirements_key: record.decision_requirements_key.into(),
        evaluated_decisions: decisions.collect::<Result<_, _>>()?,
        failed_decision_definition_id: non_empty(&record.failed_decision_id),
        failure_message: non_empty(&record.evaluation_failure_message),
        output: value_out(&record.decision_output)?,
        tenant_id: tenant(&record.tenant_id),
    }))
}

fn evaluated_decision(
    decision: &EvaluatedDecisionRecord,
    instance_key: String,
    tenant_id: &str,
) -> Result<EvaluatedDecision<Json, Json>> {
    Ok(EvaluatedDecision {
        decision_definition_id: decision.decision_id.clone(),
        decision_definition_name: decision.decision_name.clone(),
        decision_definition_version: decision.decision_version.into(),
        decision_definition_type: decision.decision_type.clone(),
        output: value_out(&decision.decision_output)?,
        tenant_id: tenant(tenant_id),
        matched_rules: trace::rules(&decision.matched_rules)
            .map_err(GatewayError::internal)?
            .into(),
        evaluated_inputs: trace::inputs(&decision.evaluated_inputs)
            .map_err(GatewayError::internal)?
            .into(),
        decision_definition_key: decision.decision_key.into(),
        decision_evaluation_instance_key: instance_key,
    })
}

pub(super) async fn delete_instance(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Option<OnlyReference>>,
) -> Result<StatusCode> {
    let reference = request.unwrap_or_default().operation_reference.0;
    call.run(Operation::DeleteDecisionInstance, async |scope| {
        scope.delete_decision_evaluation(key, reference).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
