//! Deployments and decision evaluations as protobuf messages.

use skep_protocol::{
    DecisionMetadata, DecisionRequirementsMetadata, DeploymentRecord, EvaluatedDecisionRecord,
    EvaluatedInputRecord, EvaluatedOutputRecord, FormMetadata, MatchedRuleRecord, ResourceMetadata,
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

fn decision_metadata(decision: DecisionMetadata, tenant_id: &str) -> proto::DecisionMetadata {
    proto::DecisionMetadata {
        dmn_decision_id: decision.decision_id,
        dmn_decision_name: decision.decision_name,
        version: version_out(decision.version),
        decision_key: key_out(decision.decision_key),
        dmn_decision_requirements_id: decision.decision_requirements_id,
        decision_requirements_key: key_out(decision.decision_requirements_key),
        tenant_id: tenant_out(tenant_id.to_owned()),
    }
}

fn requirements_metadata(
    graph: DecisionRequirementsMetadata,
    tenant_id: &str,
) -> proto::DecisionRequirementsMetadata {
    proto::DecisionRequirementsMetadata {
        dmn_decision_requirements_id: graph.decision_requirements_id,
        dmn_decision_requirements_name: graph.decision_requirements_name,
        version: version_out(graph.version),
        decision_requirements_key: key_out(graph.decision_requirements_key),
        resource_name: graph.resource_name,
        tenant_id: tenant_out(tenant_id.to_owned()),
    }
}

fn form_metadata(form: FormMetadata, tenant_id: &str) -> proto::FormMetadata {
    proto::FormMetadata {
        form_id: form.form_id,
        version: version_out(form.version),
        form_key: key_out(form.form_key),
        resource_name: form.resource_name,
        tenant_id: tenant_out(tenant_id.to_owned()),
    }
}

fn resource_metadata(resource: ResourceMetadata, tenant_id: &str) -> proto::ResourceMetadata {
    proto::ResourceMetadata {
        resource_id: resource.resource_id,
        version: version_out(resource.version),
        resource_key: key_out(resource.resource_key),
        resource_name: resource.resource_name,
        tenant_id: tenant_out(tenant_id.to_owned()),
    }
}

/// The response to a deployment.
pub(super) fn deployed(mut record: DeploymentRecord) -> proto::DeployResourceResponse {
    let resources = std::mem::take(&mut record.other_resources).into_iter();
    proto::DeployResourceResponse {
        key: key_out(record.deployment_key),
        tenant_id: tenant_out(record.tenant_id.clone()),
        warnings: std::mem::take(&mut record.warnings),
        resources: resources.map(|it| resource_metadata(it, &record.tenant_id)).collect(),
        deployments: deployments(record),
    }
}

/// The metadata of a deployment: processes, decisions, graphs, then forms.
fn deployments(deployed: DeploymentRecord) -> Vec<proto::Deployment> {
    let tenant_id = &deployed.tenant_id;
    let processes =
        deployed.processes.into_iter().map(|it| Metadata::Process(process_metadata(it, tenant_id)));
    let decisions = deployed
        .decisions
        .into_iter()
        .map(|it| Metadata::Decision(decision_metadata(it, tenant_id)));
    let graphs = deployed.decision_requirements.into_iter();
    let graphs =
        graphs.map(|it| Metadata::DecisionRequirements(requirements_metadata(it, tenant_id)));
    let forms = deployed.forms.into_iter().map(|it| Metadata::Form(form_metadata(it, tenant_id)));
    processes
        .chain(decisions)
        .chain(graphs)
        .chain(forms)
        .map(|metadata| proto::Deployment { metadata: Some(metadata) })
        .collect()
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
