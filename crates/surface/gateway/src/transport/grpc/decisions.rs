//! Deployments and decision evaluations as protobuf messages.

use skep_protocol::{
    DeploymentRecord, EvaluatedDecisionRecord, EvaluatedInputRecord, EvaluatedOutputRecord,
    MatchedRuleRecord,
};

use super::convert::{key_out, tenant_out, version_out};
use crate::error::Result;
use crate::proto;
use crate::proto::deployment::Metadata;
use crate::service::command::{Evaluated, value_out};

pub(super) fn process_metadata(
    process: skep_protocol::ProcessMetadata,
    tenant_id: &str,
) -> proto::ProcessMetadata {
    proto::ProcessMetadata {
        bpmn_process_id: process.bpmn_process_id,
        version: version_out(process.version),
        process_definition_key: key_out(process.process_definition_key),
        resource_name: process.resource_name,
        tenant_id: tenant_out(tenant_id.to_owned()),
    }
}

/// The response to a deployment: processes, decisions, graphs, then forms.
pub(super) fn deployed(record: DeploymentRecord) -> proto::DeployResourceResponse {
    let tenant_id = tenant_out(record.tenant_id);
    let processes = record.processes.into_iter().map(|it| process_metadata(it, &tenant_id));
    let decisions = record.decisions.into_iter().map(|it| proto::DecisionMetadata {
        dmn_decision_id: it.decision_id,
        dmn_decision_name: it.decision_name,
        version: version_out(it.version),
        decision_key: key_out(it.decision_key),
        dmn_decision_requirements_id: it.decision_requirements_id,
        decision_requirements_key: key_out(it.decision_requirements_key),
        tenant_id: tenant_id.clone(),
    });
    let graphs = record.decision_requirements.into_iter();
    let graphs = graphs.map(|it| proto::DecisionRequirementsMetadata {
        dmn_decision_requirements_id: it.decision_requirements_id,
        dmn_decision_requirements_name: it.decision_requirements_name,
        version: version_out(it.version),
        decision_requirements_key: key_out(it.decision_requirements_key),
        resource_name: it.resource_name,
        tenant_id: tenant_id.clone(),
    });
    let forms = record.forms.into_iter().map(|it| proto::FormMetadata {
        form_id: it.form_id,
        version: version_out(it.version),
        form_key: key_out(it.form_key),
        resource_name: it.resource_name,
        tenant_id: tenant_id.clone(),
    });
    let resources = record.other_resources.into_iter().map(|it| proto::ResourceMetadata {
        resource_id: it.resource_id,
        version: version_out(it.version),
        resource_key: key_out(it.resource_key),
        resource_name: it.resource_name,
        tenant_id: tenant_id.clone(),
    });
    let all = processes.map(Metadata::Process).chain(decisions.map(Metadata::Decision));
    let all =
        all.chain(graphs.map(Metadata::DecisionRequirements)).chain(forms.map(Metadata::Form));
    proto::DeployResourceResponse {
        key: key_out(record.deployment_key),
        deployments: all.map(|it| proto::Deployment { metadata: Some(it) }).collect(),
        resources: resources.collect(),
        warnings: record.warnings,
        tenant_id,
    }
}

#[expect(deprecated, reason = "clients before 8.8 read the old name of the evaluation's key")]
pub(super) fn evaluation(evaluated: Evaluated) -> Result<proto::EvaluateDecisionResponse> {
    let record = &evaluated.record;
    let decisions = record.evaluated_decisions.iter().enumerate();
    let evaluated_decisions = decisions
        .map(|(index, decision)| {
            evaluated_decision(decision, evaluated.instance_key(index), &record.tenant_id)
        })
        .collect::<Result<_, _>>()?;
    let decision_output = value_out(&record.decision_output)?;
    let warnings = record.evaluated_decisions.iter().flat_map(|decision| &decision.warnings);
    let warnings =
        warnings.map(|it| format!("in {}: {}", it.element_id, it.message)).collect::<Vec<_>>();
    let key = key_out(evaluated.key);
    let record = evaluated.record;
    Ok(proto::EvaluateDecisionResponse {
        decision_key: key_out(record.decision_key),
        decision_id: record.decision_id,
        decision_name: record.decision_name,
        decision_version: version_out(record.decision_version),
        decision_requirements_id: record.decision_requirements_id,
        decision_requirements_key: key_out(record.decision_requirements_key),
        decision_output,
        evaluated_decisions,
        failed_decision_id: record.failed_decision_id,
        failure_message: record.evaluation_failure_message,
        tenant_id: tenant_out(record.tenant_id),
        decision_instance_key: key,
        decision_evaluation_key: key,
        warnings,
    })
}

fn evaluated_decision(
    decision: &EvaluatedDecisionRecord,
    decision_evaluation_instance_key: String,
    tenant_id: &str,
) -> Result<proto::EvaluatedDecision> {
    Ok(proto::EvaluatedDecision {
        decision_key: key_out(decision.decision_key),
        decision_id: decision.decision_id.clone(),
        decision_name: decision.decision_name.clone(),
        decision_version: version_out(decision.decision_version),
        decision_type: decision.decision_type.clone(),
        decision_output: value_out(&decision.decision_output)?,
        matched_rules: decision.matched_rules.iter().map(rule).collect::<Result<_, _>>()?,
        evaluated_inputs: decision.evaluated_inputs.iter().map(input).collect::<Result<_, _>>()?,
        tenant_id: tenant_out(tenant_id.to_owned()),
        decision_evaluation_instance_key,
    })
}

fn input(input: &EvaluatedInputRecord) -> Result<proto::EvaluatedDecisionInput> {
    Ok(proto::EvaluatedDecisionInput {
        input_id: input.input_id.clone(),
        input_name: input.input_name.clone(),
        input_value: value_out(&input.input_value)?,
    })
}

fn rule(rule: &MatchedRuleRecord) -> Result<proto::MatchedDecisionRule> {
    Ok(proto::MatchedDecisionRule {
        rule_id: rule.rule_id.clone(),
        rule_index: version_out(rule.rule_index),
        evaluated_outputs: rule.evaluated_outputs.iter().map(output).collect::<Result<_, _>>()?,
    })
}

fn output(output: &EvaluatedOutputRecord) -> Result<proto::EvaluatedDecisionOutput> {
    Ok(proto::EvaluatedDecisionOutput {
        output_id: output.output_id.clone(),
        output_name: output.output_name.clone(),
        output_value: value_out(&output.output_value)?,
    })
}
