//! The evaluation of decisions.

use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_feel::MsgpackError;
use skep_protocol::{EvaluatedDecisionRecord, Key, NO_KEY};
use skep_view::trace;

use crate::error::{ErrorKind, GatewayError};
use crate::json::Json;
use crate::service::command::{Evaluated, value_out};
use crate::service::{Call, Operation};
use crate::transport::http::{
    Body, KeyText, Object, OnlyReference, OptionalBody, PathKey, document,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Evaluation {
    decision_definition_id: Option<String>,
    decision_definition_key: Option<KeyText>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    tenant_id: Option<String>,
}

pub(super) async fn evaluate(
    call: Call,
    Body(mut request): Body<Evaluation>,
) -> Result<Json, GatewayError> {
    let tenant_id = request.tenant_id.take();
    call.for_tenants(tenant_id)
        .run(Operation::EvaluateDecision, async |scope| {
            let variables = document("variables", request.variables.as_deref())?;
            let key = request.decision_definition_key.map_or(NO_KEY, |KeyText(key)| {
                // An invalid key must match nothing; it must not mean "absent".
                Key::try_from(key).ok().filter(|key| *key != NO_KEY).unwrap_or(Key::MAX)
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

fn evaluation_json(evaluated: &Evaluated) -> Result<Json, GatewayError> {
    let record = &evaluated.record;
    let mut json = Json::object();
    json.string("decisionDefinitionId", &record.decision_id);
    json.key("decisionDefinitionKey", record.decision_key);
    json.string("decisionDefinitionName", &record.decision_name);
    json.integer("decisionDefinitionVersion", i64::from(record.decision_version));
    json.key("decisionEvaluationKey", evaluated.key);
    json.key("decisionInstanceKey", evaluated.key);
    json.string("decisionRequirementsId", &record.decision_requirements_id);
    json.key("decisionRequirementsKey", record.decision_requirements_key);
    let decisions = record.evaluated_decisions.iter().enumerate();
    let decisions = decisions
        .map(|(index, decision)| {
            evaluated_decision(decision, &evaluated.instance_key(index), &record.tenant_id)
        })
        .collect::<Result<Vec<_>, _>>()?;
    json.list("evaluatedDecisions", decisions);
    json.string_or_null("failedDecisionDefinitionId", &record.failed_decision_id);
    json.string_or_null("failureMessage", &record.evaluation_failure_message);
    json.string("output", &value_out(&record.decision_output)?);
    json.tenant(&record.tenant_id);
    Ok(json)
}

fn evaluated_decision(
    decision: &EvaluatedDecisionRecord,
    instance_key: &str,
    tenant_id: &str,
) -> Result<String, GatewayError> {
    let mut json = Json::object();
    json.string("decisionDefinitionId", &decision.decision_id);
    json.string("decisionDefinitionName", &decision.decision_name);
    json.integer("decisionDefinitionVersion", i64::from(decision.decision_version));
    json.string("decisionDefinitionType", &decision.decision_type);
    json.string("output", &value_out(&decision.decision_output)?);
    json.tenant(tenant_id);
    let broken = |error: MsgpackError| GatewayError::new(ErrorKind::Internal, error.to_string());
    json.raw("matchedRules", &trace::rules(&decision.matched_rules).map_err(broken)?);
    json.raw("evaluatedInputs", &trace::inputs(&decision.evaluated_inputs).map_err(broken)?);
    json.key("decisionDefinitionKey", decision.decision_key);
    json.string("decisionEvaluationInstanceKey", instance_key);
    Ok(json.end())
}

pub(super) async fn delete_instance(
    call: Call,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Option<OnlyReference>>,
) -> Result<StatusCode, GatewayError> {
    let reference = request.unwrap_or_default().operation_reference.0;
    call.run(Operation::DeleteDecisionInstance, async |scope| {
        scope.delete_decision_evaluation(key, reference).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
