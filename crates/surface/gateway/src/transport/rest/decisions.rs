//! The evaluation of decisions.

use axum::extract::Path;
use skep_protocol::{EvaluatedDecisionRecord, EvaluationWarningRecord, NO_KEY};
use skep_rest_model::OnlyReference;
use skep_rest_model::decision_dry_run::DecisionDryRun;
use skep_rest_model::decisions::{DecisionEvaluation, EvaluatedDecision, Evaluation};
use skep_rest_model::expression::ExpressionEvaluation;
use skep_rest_model::search::InstanceWarning;
use skep_view::{entity, trace};

use super::search::{lookup, search, xml};
use super::{decision_dry_run, expression};
use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty, tenant};
use crate::service::command::{Evaluated, value_out};
use crate::service::{Call, Operation as Op, Scope, validate};
use crate::transport::http::{Body, OptionalBody, PathKey, Route, document, route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let (definitions, requirements) = (&entity::DECISION_DEFINITIONS, &entity::DECISION_REQUIREMENTS);
    vec![
        route("POST /v2/decision-definitions/evaluation", "Evaluate a decision", evaluate)
            .note("A failed evaluation is a 200 with a `failureMessage`.").returns::<DecisionEvaluation>(),
        scoped("POST /v2/decision-definitions/dry-run", "Evaluate a DMN file without deploying it",
            Op::DryRunDecisions, decision_dry_run::run)
            .note("A Skep extension. It reads and stores nothing.").returns::<DecisionDryRun>(),
        route("POST /v2/expression/evaluation", "Evaluate a FEEL expression", expression::evaluate)
            .returns::<ExpressionEvaluation>(),
        search("POST /v2/decision-definitions/search", "Search decisions", Op::SearchDecisionDefinitions, definitions),
        lookup("GET /v2/decision-definitions/{decisionDefinitionKey}", "Get a decision",
            Op::GetDecisionDefinition, definitions),
        xml("GET /v2/decision-definitions/{decisionDefinitionKey}/xml", "Download a decision's DMN file",
            Op::GetDecisionDefinition, definitions),
        search("POST /v2/decision-requirements/search", "Search decision requirements graphs",
            Op::SearchDecisionRequirements, requirements),
        lookup("GET /v2/decision-requirements/{decisionRequirementsKey}", "Get a decision requirements graph",
            Op::GetDecisionRequirements, requirements),
        xml("GET /v2/decision-requirements/{decisionRequirementsKey}/xml", "Download a graph's DMN file",
            Op::GetDecisionRequirements, requirements),
        search("POST /v2/decision-instances/search", "Search evaluated decisions",
            Op::SearchDecisionInstances, &entity::DECISION_INSTANCES),
        scoped("GET /v2/decision-instances/{decisionEvaluationInstanceKey}",
            "Get an evaluated decision with its inputs and rules", Op::GetDecisionInstance, decision_instance)
            .returns_row(&entity::DECISION_INSTANCES),
        scoped("POST /v2/decision-instances/{decisionEvaluationKey}/deletion", "Delete an evaluation from the history",
            Op::DeleteDecisionInstance, delete_instance),
    ]
}

async fn evaluate(call: Call, Body(request): Body<Evaluation>) -> Result<Json> {
    call.for_tenants(request.tenant_id)
        .run(Op::EvaluateDecision, async |scope| {
            let variables = document("variables", request.variables.as_deref())?;
            let key = validate::selecting_key(request.decision_definition_key);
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
    let warnings = record.evaluated_decisions.iter().flat_map(|it| &it.warnings);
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
        warnings: warnings.map(warning).collect(),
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

fn warning(warning: &EvaluationWarningRecord) -> InstanceWarning {
    InstanceWarning {
        element_id: warning.element_id.clone(),
        expression: warning.excerpt(),
        message: warning.message.clone(),
    }
}

async fn delete_instance(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Option<OnlyReference>>,
) -> Result<()> {
    let reference = request.unwrap_or_default().operation_reference.0;
    scope.delete_decision_evaluation(key, reference).await
}

async fn decision_instance(scope: Scope, Path(key): Path<String>) -> Result<Json> {
    scope.decision_instance(&key).await.map(Json::from)
}
