//! Rebuilds deployments from the stored definitions, for new partitions and for exports.

use skep_protocol::{
    DecisionMetadata, DecisionRequirementsMetadata, DecisionRequirementsRecord, DeploymentRecord,
    FormMetadata, Key, NO_KEY, ProcessMetadata, ProcessRecord, ResourceMetadata, ResourceRecord,
};

use super::versions::decisions_of;
use super::{Rows, State, Table, TableValue};

/// The oldest deployment with a living definition above a key, and the last of its definitions. `with_deleted`: a
/// deleted process counts while it has instances.
pub(crate) fn next_deployment(
    state: &State,
    after: Key,
    with_deleted: bool,
) -> Option<(DeploymentRecord, Key)> {
    let from = after.checked_add(1)?;
    let processes = first_of(&state.processes, from, |it| {
        (with_deleted || state.is_deployed(it)).then_some(it.deployment_key)
    });
    let graphs = first_of(&state.decision_requirements, from, |it| Some(it.deployment_key));
    let forms = first_of(&state.forms, from, |it| Some(it.deployment_key));
    let others = first_of(&state.resources, from, |it| Some(it.deployment_key));
    let first = |key: Option<Key>| key.unwrap_or(Key::MAX);
    let deployment_key = first(processes.first().map(|process| process.deployment_key))
        .min(first(graphs.first().map(|graph| graph.deployment_key)))
        .min(first(forms.first().map(|form| form.deployment_key)))
        .min(first(others.first().map(|resource| resource.deployment_key)));
    let mut deployment = DeploymentRecord { deployment_key, ..DeploymentRecord::default() };
    let mut last = NO_KEY;
    for process in processes.iter().filter(|one| one.deployment_key == deployment_key) {
        last = last.max(process.process_definition_key);
        add_process(state, &mut deployment, process);
    }
    for graph in graphs.iter().filter(|one| one.deployment_key == deployment_key) {
        last = last.max(graph.decision_requirements_key);
        add_graph(state, &mut deployment, graph);
    }
    for form in forms.iter().filter(|one| one.deployment_key == deployment_key) {
        last = last.max(form.form_key);
        add_resource(&mut deployment, &form.resource_name, &form.resource);
        deployment.tenant_id.clone_from(&form.tenant_id);
        deployment.forms.push(FormMetadata {
            form_id: form.form_id.clone(),
            version: form.version,
            form_key: form.form_key,
            resource_name: form.resource_name.clone(),
            checksum: form.checksum.clone(),
            duplicate: false,
            version_tag: form.version_tag.clone(),
            deployment_key: form.deployment_key,
        });
    }
    for other in others.iter().filter(|one| one.deployment_key == deployment_key) {
        last = last.max(other.resource_key);
        add_resource(&mut deployment, &other.resource_name, &other.resource);
        deployment.tenant_id.clone_from(&other.tenant_id);
        deployment.other_resources.push(ResourceMetadata {
            resource_id: other.resource_id.clone(),
            version: other.version,
            resource_key: other.resource_key,
            resource_name: other.resource_name.clone(),
            checksum: other.checksum.clone(),
            duplicate: false,
            version_tag: other.version_tag.clone(),
            deployment_key: other.deployment_key,
        });
    }
    (last != NO_KEY).then_some((deployment, last))
}

/// The rows of the first deployment from a key on. Rows without a deployment are skipped.
fn first_of<V: TableValue>(
    table: &Table<Key, V>,
    from: Key,
    deployment_of: impl Fn(&V) -> Option<Key>,
) -> Vec<V> {
    let (mut found, mut first) = (Vec::new(), None);
    table.between(from, Key::MAX).any(|_, row| {
        let Some(deployment) = deployment_of(row) else { return false };
        let is_same = *first.get_or_insert(deployment) == deployment;
        found.extend(is_same.then(|| row.clone()));
        !is_same
    });
    found
}

fn add_resource(deployment: &mut DeploymentRecord, name: &str, content: &bytes::Bytes) {
    if deployment.resources.iter().all(|resource| resource.name != name) {
        let resource = ResourceRecord { name: name.to_owned(), content: content.clone() };
        deployment.resources.push(resource);
    }
}

fn add_process(state: &State, deployment: &mut DeploymentRecord, process: &ProcessRecord) {
    add_resource(deployment, &process.resource_name, &process.resource);
    deployment.tenant_id.clone_from(&process.tenant_id);
    deployment.processes.push(ProcessMetadata {
        bpmn_process_id: process.bpmn_process_id.clone(),
        version: process.version,
        process_definition_key: process.process_definition_key,
        resource_name: process.resource_name.clone(),
        checksum: process.checksum.clone(),
        duplicate: false,
        version_tag: process.version_tag.clone(),
        deployment_key: process.deployment_key,
        agent_definitions: process.agent_definitions.clone(),
        hold: state.definition_holds.get(&process.process_definition_key).map(Box::new),
    });
}

fn add_graph(state: &State, deployment: &mut DeploymentRecord, graph: &DecisionRequirementsRecord) {
    add_resource(deployment, &graph.resource_name, &graph.resource);
    for file in &graph.imports {
        add_resource(deployment, &file.name, &file.content);
    }
    deployment.tenant_id.clone_from(&graph.tenant_id);
    deployment.decision_requirements.push(DecisionRequirementsMetadata {
        decision_requirements_id: graph.decision_requirements_id.clone(),
        decision_requirements_name: graph.decision_requirements_name.clone(),
        version: graph.version,
        decision_requirements_key: graph.decision_requirements_key,
        namespace: graph.namespace.clone(),
        resource_name: graph.resource_name.clone(),
        checksum: graph.checksum.clone(),
        duplicate: false,
        imported_resource_names: graph.imports.iter().map(|file| file.name.clone()).collect(),
    });
    deployment.decisions.extend(decision_metadata(state, graph.decision_requirements_key, false));
}

/// The decisions of a stored graph, as a deployment lists them.
pub(crate) fn decision_metadata(
    state: &State,
    requirements_key: Key,
    duplicate: bool,
) -> Vec<DecisionMetadata> {
    decisions_of(state, requirements_key)
        .into_iter()
        .filter_map(|key| state.decisions.get(&key))
        .map(|decision| DecisionMetadata {
            decision_id: decision.decision_id,
            decision_name: decision.decision_name,
            version: decision.version,
            decision_key: decision.decision_key,
            decision_requirements_id: decision.decision_requirements_id,
            decision_requirements_key: decision.decision_requirements_key,
            duplicate,
            version_tag: decision.version_tag,
            deployment_key: decision.deployment_key,
        })
        .collect()
}
