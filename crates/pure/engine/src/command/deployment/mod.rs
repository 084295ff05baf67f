//! DEPLOYMENT CREATE on partition 1, and its distribution to the others.

mod form_lint;
mod graphs;
pub(super) mod hold;
mod imported;
mod references;
mod refusal;
mod resources;
mod start_events;
mod trial;
mod versions;

use skep_bpmn::Process;
use skep_protocol::{
    AgentDefinitionIntent, Command, DecisionIntent, DecisionRecord, DecisionRequirementsIntent,
    DecisionRequirementsRecord, DeployedResourceRecord, DeploymentIntent, DeploymentRecord,
    FormIntent, FormRecord, NO_KEY, Payload, ProcessIntent, ProcessRecord, ResourceIntent,
    ResourceRecord,
};

use self::refusal::Refusal;
use self::resources::Resources;
use super::rejection::{Verdict, invalid_argument};
use crate::behavior::distribute;
use crate::context::Context;
use crate::state::TenantName;

pub(super) use start_events::{close_start_events, open_start_events, start_subscriptions};
pub use trial::{Trial, try_deployment};

pub(super) fn create(
    context: &mut Context<'_>,
    command: &Command,
    value: &DeploymentRecord,
) -> Verdict {
    if value.resources.is_empty() {
        let reason = "Expected to deploy at least one resource, but none given";
        return Err(invalid_argument(reason));
    }
    let (mut resources, refusals) = resources::read(context, &value.resources);
    if !refusals.is_empty() {
        let reasons: Vec<String> = refusals.iter().map(Refusal::told).collect();
        return Err(invalid_argument(format!(
            "Expected to deploy new resources, but encountered the following errors:\n{}",
            reasons.join("\n")
        )));
    }
    let (effects, deployment_key) = (context.outcome.effects.len(), context.next_key());
    let assigned = match &value.import {
        Some(import) => imported::assign(context, &value.tenant_id, import, &mut resources),
        None => Ok(versions::assign(context, &value.tenant_id, &resources)),
    };
    let record = match assigned {
        Ok(assigned) => versions::with_key(assigned, deployment_key),
        Err(rejection) => {
            context.take_back(effects);
            context.begin(command);
            return Err(rejection);
        }
    };
    // An import deploys its files one after the other, and checks the references of each instance.
    let missing =
        value.import.is_none().then(|| references::missing(context, &value.tenant_id, &resources));
    let mut warnings = resources.warnings(&missing.unwrap_or_default());
    if value.import.is_some() {
        warnings.extend(imported::warnings(context, &resources, &record));
    }
    let created = DeploymentRecord { warnings, ..record.clone() };
    let payload = Payload::Deployment(DeploymentIntent::Created, created);
    if value.import.as_ref().is_some_and(|it| it.is_dry_run) {
        context.take_back(effects);
        context.respond_accepted(NO_KEY, payload);
        return Ok(());
    }
    context.event(deployment_key, payload.clone());
    keep_new(context, resources, &record);
    let mut distributed = DeploymentRecord { resources: value.resources.clone(), ..record };
    receive(context, &distributed);
    hold::renew(context, &distributed);
    let others = context.receivers_of_deployments();
    if !is_known(&distributed) && !others.is_empty() {
        let processes = distributed.processes.iter().map(|it| it.process_definition_key);
        distributed.start_subscriptions = start_subscriptions(context, processes);
        distribute::start(
            context,
            deployment_key,
            &Payload::Deployment(DeploymentIntent::Distribute, distributed),
            &others,
        );
    }
    context.respond_accepted(deployment_key, payload);
    Ok(())
}

/// Caches the new processes that validation has parsed, so that execution need not parse them again.
fn keep_new(context: &mut Context<'_>, resources: Resources<'_>, record: &DeploymentRecord) {
    let mut files: Vec<(&ResourceRecord, Vec<Process>)> = Vec::new();
    for ((file, process), metadata) in resources.processes.into_iter().zip(&record.processes) {
        match files.last_mut().filter(|(last, _)| std::ptr::eq(*last, file)) {
            _ if metadata.duplicate => {}
            Some((_, processes)) => processes.push(process),
            None => files.push((file, vec![process])),
        }
    }
    for (file, processes) in files {
        context.definitions.keep_deployed(&file.content, processes);
    }
}

/// Whether a deployment has nothing that is new.
fn is_known(value: &DeploymentRecord) -> bool {
    value.processes.iter().all(|process| process.duplicate)
        && value.decision_requirements.iter().all(|graph| graph.duplicate)
        && value.forms.iter().all(|form| form.duplicate)
        && value.other_resources.iter().all(|resource| resource.duplicate)
}

/// Makes the definitions of a deployment on this partition. A second delivery changes nothing.
pub(super) fn receive(context: &mut Context<'_>, value: &DeploymentRecord) {
    receive_decisions(context, value);
    receive_files(context, value);
    for metadata in value.processes.iter().filter(|process| !process.duplicate) {
        let Some(resource) = resource_of(value, &metadata.resource_name) else { continue };
        let id = TenantName::new(&value.tenant_id, &metadata.bpmn_process_id);
        let (key, previous) =
            (metadata.process_definition_key, context.state.latest_definition_key(&id));
        let is_known = previous >= Some(key) || context.state.processes.contains(&key);
        #[cfg(feature = "mutation")]
        let is_known = is_known && !crate::mutation::is("distribution is applied again");
        if is_known {
            hold::catch_up(context, metadata, &value.start_subscriptions);
            continue;
        }
        let record = ProcessRecord {
            bpmn_process_id: metadata.bpmn_process_id.clone(),
            version: metadata.version,
            process_definition_key: metadata.process_definition_key,
            resource_name: metadata.resource_name.clone(),
            resource: resource.content.clone(),
            checksum: metadata.checksum.clone(),
            deployment_key: value.deployment_key,
            version_tag: metadata.version_tag.clone(),
            tenant_id: value.tenant_id.clone(),
            agent_definitions: metadata.agent_definitions.clone(),
        };
        context.event(key, Payload::Process(ProcessIntent::Created, record));
        for agent in &metadata.agent_definitions {
            let payload = Payload::AgentDefinition(AgentDefinitionIntent::Created, agent.clone());
            context.event(agent.agent_definition_key, payload);
        }
        if let Some(held) = &metadata.hold {
            hold::write(context, (**held).clone());
        }
        // An import may add a version below the latest.
        if previous < Some(key) && context.state.latest_definition_key(&id) != Some(key) {
            continue;
        }
        if let Some(previous) = previous {
            close_start_events(context, previous);
        }
        if !imported::is_superseded(value, &metadata.bpmn_process_id) {
            open_start_events(context, key, &value.start_subscriptions, None);
        }
    }
}

/// Forms and other files.
fn receive_files(context: &mut Context<'_>, value: &DeploymentRecord) {
    for metadata in value.forms.iter().filter(|form| !form.duplicate) {
        let Some(file) = resource_of(value, &metadata.resource_name) else { continue };
        if context.state.forms.contains(&metadata.form_key) {
            continue;
        }
        let record = FormRecord {
            is_retained: false,
            form_id: metadata.form_id.clone(),
            version: metadata.version,
            version_tag: metadata.version_tag.clone(),
            form_key: metadata.form_key,
            resource_name: metadata.resource_name.clone(),
            resource: file.content.clone(),
            checksum: metadata.checksum.clone(),
            deployment_key: value.deployment_key,
            tenant_id: value.tenant_id.clone(),
        };
        context.event(metadata.form_key, Payload::Form(FormIntent::Created, record));
    }
    for metadata in value.other_resources.iter().filter(|resource| !resource.duplicate) {
        let Some(file) = resource_of(value, &metadata.resource_name) else { continue };
        if context.state.resources.contains(&metadata.resource_key) {
            continue;
        }
        let record = DeployedResourceRecord {
            resource_id: metadata.resource_id.clone(),
            version: metadata.version,
            version_tag: metadata.version_tag.clone(),
            resource_key: metadata.resource_key,
            resource_name: metadata.resource_name.clone(),
            resource: file.content.clone(),
            checksum: metadata.checksum.clone(),
            deployment_key: value.deployment_key,
            tenant_id: value.tenant_id.clone(),
        };
        context.event(metadata.resource_key, Payload::Resource(ResourceIntent::Created, record));
    }
}

fn receive_decisions(context: &mut Context<'_>, value: &DeploymentRecord) {
    for metadata in value.decision_requirements.iter().filter(|graph| !graph.duplicate) {
        let Some(resource) = resource_of(value, &metadata.resource_name) else { continue };
        if context.state.decision_requirements.contains(&metadata.decision_requirements_key) {
            continue;
        }
        let imports = metadata.imported_resource_names.iter();
        let record = DecisionRequirementsRecord {
            decision_requirements_id: metadata.decision_requirements_id.clone(),
            decision_requirements_name: metadata.decision_requirements_name.clone(),
            version: metadata.version,
            decision_requirements_key: metadata.decision_requirements_key,
            namespace: metadata.namespace.clone(),
            resource_name: metadata.resource_name.clone(),
            resource: resource.content.clone(),
            checksum: metadata.checksum.clone(),
            deployment_key: value.deployment_key,
            tenant_id: value.tenant_id.clone(),
            imports: imports.filter_map(|name| resource_of(value, name)).cloned().collect(),
        };
        let key = metadata.decision_requirements_key;
        context
            .event(key, Payload::DecisionRequirements(DecisionRequirementsIntent::Created, record));
        context.definitions.graphs.forget(key);
    }
    for metadata in value.decisions.iter().filter(|decision| !decision.duplicate) {
        if context.state.decisions.contains(&metadata.decision_key) {
            continue;
        }
        let record = DecisionRecord {
            decision_id: metadata.decision_id.clone(),
            decision_name: metadata.decision_name.clone(),
            version: metadata.version,
            decision_key: metadata.decision_key,
            decision_requirements_id: metadata.decision_requirements_id.clone(),
            decision_requirements_key: metadata.decision_requirements_key,
            version_tag: metadata.version_tag.clone(),
            deployment_key: value.deployment_key,
            tenant_id: value.tenant_id.clone(),
        };
        let payload = Payload::Decision(DecisionIntent::Created, record);
        context.event(metadata.decision_key, payload);
    }
}

fn resource_of<'a>(value: &'a DeploymentRecord, name: &str) -> Option<&'a ResourceRecord> {
    value.resources.iter().find(|resource| resource.name == name)
}
