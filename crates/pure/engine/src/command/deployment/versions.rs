//! Keys and versions of a deployment, decided once on the deployment partition and the same on
//! every other.

use std::collections::BTreeSet;

use bytes::Bytes;
use skep_bpmn::Process;
use skep_bpmn::model::{AgentKind, Binding};
use skep_protocol::{
    AgentDefinitionRecord, AgentType, DecisionMetadata, DecisionRequirementsMetadata,
    DecisionRequirementsRecord, DeployedResourceRecord, DeploymentRecord, FormMetadata, FormRecord,
    Key, NO_KEY, ProcessMetadata, ProcessRecord, ResourceMetadata, ResourceRecord, fnv,
};

use super::graphs::Graph;
use super::references;
use super::resources::Resources;
use crate::context::Context;
use crate::state::{DefinitionKind, State, TenantName, decision_metadata};

/// The metadata of everything that the resources define.
pub(super) fn assign(
    context: &mut Context<'_>,
    tenant_id: &str,
    resources: &Resources<'_>,
) -> DeploymentRecord {
    let (state, name) = (&*context.state, |id: &str| TenantName::new(tenant_id, id));
    // A definition is known if its latest version is from the same file.
    let is_from = |file: &ResourceRecord, name: &str, content: &Bytes| {
        file.name == name && file.content == *content
    };
    let processes = Vec::from_iter(resources.processes.iter().map(|(file, process)| {
        let latest = state.processes.get(&state.latest_definition_key(&name(&process.id))?);
        latest.filter(|it| is_from(file, &it.resource_name, &it.resource))
    }));
    let graphs =
        Vec::from_iter(resources.graphs.iter().map(|it| known_graph(context, tenant_id, it)));
    let forms = Vec::from_iter(resources.forms.iter().map(|form| {
        let latest = state.latest_form(&name(&form.id));
        latest.filter(|it| is_from(form.resource, &it.resource_name, &it.resource))
    }));
    let others = Vec::from_iter(resources.others.iter().map(|other| {
        let latest = state.latest_resource(&name(&other.id));
        latest.filter(|it| is_from(other.resource, &it.resource_name, &it.resource))
    }));
    let any_new = processes.iter().any(Option::is_none)
        || graphs.iter().any(Option::is_none)
        || forms.iter().any(Option::is_none)
        || others.iter().any(Option::is_none);
    // A process that binds to its own deployment is new unless that has all of these files, and so is what it may refer to.
    let binders =
        resources.processes.iter().zip(&processes).filter(|((_, it), _)| binds_to_deployment(it));
    let earlier =
        BTreeSet::from_iter(binders.map(|(_, known)| known.as_ref().map(|it| it.deployment_key)));
    let renew = earlier.into_iter().any(|key| {
        any_new || key.is_none_or(|key| !has_all(&context.state, tenant_id, key, resources))
    });
    let mut known = Known { processes, graphs, forms, others };
    if renew {
        known.processes.fill(None);
        known.graphs.fill(None);
        known.forms.fill(None);
        known.others.fill(None);
    }
    metadata(context, tenant_id, resources, known)
}

/// For each definition of some resources, the deployed version that it duplicates.
#[derive(Default)]
pub(super) struct Known {
    pub(super) processes: Vec<Option<ProcessRecord>>,
    pub(super) graphs: Vec<Option<DecisionRequirementsRecord>>,
    pub(super) forms: Vec<Option<FormRecord>>,
    pub(super) others: Vec<Option<DeployedResourceRecord>>,
}

/// Gives each definition that is not known a key and the next version.
pub(super) fn metadata(
    context: &mut Context<'_>,
    tenant_id: &str,
    resources: &Resources<'_>,
    Known { processes, graphs, forms, others }: Known,
) -> DeploymentRecord {
    let mut record =
        DeploymentRecord { tenant_id: tenant_id.to_owned(), ..DeploymentRecord::default() };
    for ((resource, process), known) in resources.processes.iter().zip(processes) {
        let metadata = process_metadata(context, tenant_id, resource, process, known);
        record.processes.push(metadata);
    }
    for (graph, known) in resources.graphs.iter().zip(graphs) {
        add_graph(context, tenant_id, graph, known, &mut record);
    }
    for (form, known) in resources.forms.iter().zip(forms) {
        let deployment_key = known.as_ref().map_or(NO_KEY, |it| it.deployment_key);
        let known = known.map(|known| (known.version, known.form_key));
        let duplicate = known.is_some();
        let id = TenantName::new(tenant_id, &form.id);
        let highest = context.state.form_versions_highest.get(&id).unwrap_or_default();
        let (version, form_key) = known.unwrap_or_else(|| (highest + 1, context.next_key()));
        record.forms.push(FormMetadata {
            form_id: form.id.clone(),
            version,
            form_key,
            resource_name: form.resource.name.clone(),
            checksum: checksum(&form.resource.content),
            duplicate,
            version_tag: form.version_tag.clone(),
            deployment_key,
        });
    }
    for (other, known) in resources.others.iter().zip(others) {
        let deployment_key = known.as_ref().map_or(NO_KEY, |it| it.deployment_key);
        let known = known.map(|known| (known.version, known.resource_key));
        let duplicate = known.is_some();
        let id = TenantName::new(tenant_id, &other.id);
        let highest = context.state.resource_versions_highest.get(&id).unwrap_or_default();
        let (version, resource_key) = known.unwrap_or_else(|| (highest + 1, context.next_key()));
        record.other_resources.push(ResourceMetadata {
            resource_id: other.id.clone(),
            version,
            resource_key,
            resource_name: other.resource.name.clone(),
            checksum: checksum(&other.resource.content),
            duplicate,
            version_tag: other.version_tag.clone(),
            deployment_key,
        });
    }
    record
}

/// Sets the key of a deployment, also in its new definitions.
pub(super) fn with_key(mut record: DeploymentRecord, deployment_key: Key) -> DeploymentRecord {
    let keys = (record.processes.iter_mut().map(|it| (it.duplicate, &mut it.deployment_key)))
        .chain(record.decisions.iter_mut().map(|it| (it.duplicate, &mut it.deployment_key)))
        .chain(record.forms.iter_mut().map(|it| (it.duplicate, &mut it.deployment_key)))
        .chain(record.other_resources.iter_mut().map(|it| (it.duplicate, &mut it.deployment_key)));
    keys.filter(|(is_duplicate, _)| !is_duplicate).for_each(|(_, key)| *key = deployment_key);
    DeploymentRecord { deployment_key, ..record }
}

/// Whether bindings to an earlier deployment give the contents of these resources.
fn has_all(state: &State, tenant_id: &str, deployment: Key, resources: &Resources<'_>) -> bool {
    let has = |kind, id: &str, file: &ResourceRecord| {
        let key = state.bound_version(
            kind,
            &TenantName::new(tenant_id, id),
            &Binding::Deployment,
            deployment,
        );
        let content = key.and_then(|key| match kind {
            DefinitionKind::Process => Some(state.processes.get(&key)?.resource),
            DefinitionKind::Form => Some(state.forms.get(&key)?.resource),
            DefinitionKind::Resource => Some(state.resources.get(&key)?.resource),
        });
        content.as_ref() == Some(&file.content)
    };
    let has_graph = |graph: &Graph<'_>| {
        graph.model.decisions().first().is_none_or(|first| {
            let decision = state
                .decisions_by_deployment
                .get(&(deployment, first.id.to_string()))
                .and_then(|key| state.decisions.get(&key));
            let bound = decision
                .and_then(|it| state.decision_requirements.get(&it.decision_requirements_key));
            bound.is_some_and(|it| {
                it.resource == graph.resource.content
                    && it.imports.iter().eq(graph.imports.iter().copied())
            })
        })
    };
    resources.processes.iter().all(|(file, it)| has(DefinitionKind::Process, &it.id, file))
        && resources.forms.iter().all(|it| has(DefinitionKind::Form, &it.id, it.resource))
        && resources.others.iter().all(|it| has(DefinitionKind::Resource, &it.id, it.resource))
        && resources.graphs.iter().all(has_graph)
}

fn process_metadata(
    context: &mut Context<'_>,
    tenant_id: &str,
    resource: &ResourceRecord,
    process: &Process,
    known: Option<ProcessRecord>,
) -> ProcessMetadata {
    let deployment_key = known.as_ref().map_or(NO_KEY, |it| it.deployment_key);
    let duplicate = known.is_some();
    let (version, process_definition_key) = match known {
        Some(known) => (known.version, known.process_definition_key),
        None => {
            let id = TenantName::new(tenant_id, &process.id);
            let highest = context.state.process_versions_highest.get(&id).unwrap_or_default();
            (highest + 1, context.next_key())
        }
    };
    let agents = process.elements.iter().filter(|_| !duplicate);
    let agents = agents.filter_map(|element| {
        let agent_type = match element.agent? {
            AgentKind::SubProcess => AgentType::AiAgentSubProcess,
            AgentKind::Task => AgentType::AiAgentTask,
            AgentKind::External => AgentType::ExternalAgent,
        };
        Some(AgentDefinitionRecord {
            agent_definition_key: context.next_key(),
            agent_type: agent_type as i32,
            name: element.name.to_string(),
            element_id: element.id.to_string(),
            bpmn_process_id: process.id.to_string(),
            process_definition_key,
            process_definition_version: version,
            tenant_id: tenant_id.to_owned(),
        })
    });
    ProcessMetadata {
        agent_definitions: agents.collect(),
        bpmn_process_id: process.id.to_string(),
        version,
        process_definition_key,
        resource_name: resource.name.clone(),
        checksum: checksum(&resource.content),
        duplicate,
        version_tag: process.version_tag.to_string(),
        hold: None,
        deployment_key,
    }
}

fn binds_to_deployment(process: &Process) -> bool {
    !references::to_own_deployment(process).is_empty()
}

/// The latest version of a graph, if it is from these files.
fn known_graph(
    context: &Context<'_>,
    tenant_id: &str,
    graph: &Graph<'_>,
) -> Option<DecisionRequirementsRecord> {
    let id = TenantName::new(tenant_id, graph.model.id());
    let key = context.state.latest_decision_requirements(&id)?;
    let latest = context.state.decision_requirements.get(&key)?;
    let same = latest.resource == graph.resource.content
        && latest.resource_name == graph.resource.name
        && latest.imports.iter().eq(graph.imports.iter().copied());
    // A graph takes back the decisions that another one has defined since.
    let is_latest = |decision: &DecisionMetadata| {
        let id = TenantName::new(tenant_id, &decision.decision_id);
        context.state.latest_decision(&id) == Some(decision.decision_key)
    };
    (same && decision_metadata(&context.state, key, true).iter().all(is_latest)).then_some(latest)
}

/// A changed graph is a new version of itself and of all its decisions.
fn add_graph(
    context: &mut Context<'_>,
    tenant_id: &str,
    graph: &Graph<'_>,
    known: Option<DecisionRequirementsRecord>,
    record: &mut DeploymentRecord,
) {
    let duplicate = known.is_some();
    let id = TenantName::new(tenant_id, graph.model.id());
    let (version, decision_requirements_key) = match known {
        Some(known) => (known.version, known.decision_requirements_key),
        None => {
            let highest = context.state.decision_requirements_versions_highest.get(&id);
            (highest.unwrap_or_default() + 1, context.next_key())
        }
    };
    record.decision_requirements.push(DecisionRequirementsMetadata {
        decision_requirements_id: graph.model.id().to_owned(),
        decision_requirements_name: graph.model.name().to_owned(),
        version,
        decision_requirements_key,
        namespace: graph.model.namespace().to_owned(),
        resource_name: graph.resource.name.clone(),
        checksum: checksum(&graph.resource.content),
        duplicate,
        imported_resource_names: graph.imports.iter().map(|file| file.name.clone()).collect(),
    });
    let decisions = if duplicate {
        decision_metadata(&context.state, decision_requirements_key, true)
    } else {
        new_decisions(context, tenant_id, graph, decision_requirements_key)
    };
    record.decisions.extend(decisions);
}

fn new_decisions(
    context: &mut Context<'_>,
    tenant_id: &str,
    graph: &Graph<'_>,
    requirements_key: u64,
) -> Vec<DecisionMetadata> {
    let mut decisions = Vec::with_capacity(graph.model.decisions().len());
    for decision in graph.model.decisions() {
        let id = TenantName::new(tenant_id, &decision.id);
        let highest = context.state.decision_versions_highest.get(&id).unwrap_or_default();
        decisions.push(DecisionMetadata {
            decision_id: decision.id.to_string(),
            decision_name: decision.name.to_string(),
            version: highest + 1,
            decision_key: context.next_key(),
            decision_requirements_id: graph.model.id().to_owned(),
            decision_requirements_key: requirements_key,
            duplicate: false,
            version_tag: decision.version_tag.to_string(),
            deployment_key: NO_KEY,
        });
    }
    decisions
}

/// FNV-1a, 64 bits; tells files apart for people, while duplicates are found by comparing contents.
fn checksum(content: &[u8]) -> Bytes {
    Bytes::copy_from_slice(&fnv::hash(content).to_be_bytes())
}
