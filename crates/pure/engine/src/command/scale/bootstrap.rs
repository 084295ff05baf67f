//! SCALE BOOTSTRAP: the next slice of what is deployed, on its way to a new partition.
//!
//! Definitions go deployment by deployment, oldest first, with the keys and versions that they have,
//! so that the new partition makes the same of them. A deployment that is made meanwhile is not
//! distributed to it: its definitions are the newest, so this finds them last. What was deleted is
//! not among them.

use std::ops::ControlFlow;

use skep_protocol::{
    ClusterVariableIntent, Command, DecisionMetadata, DecisionRequirementsMetadata,
    DecisionRequirementsRecord, DeploymentIntent, DeploymentRecord, FormMetadata,
    GlobalListenerIntent, Key, NO_KEY, PartitionId, Payload, ProcessMetadata, ProcessRecord,
    RejectionType, ResourceMetadata, ResourceRecord, ScaleIntent, ScaleRecord,
};

use crate::command::deployment::start_subscriptions;
use crate::command::drain;
use crate::command::identity::index;
use crate::context::Context;
use crate::decision_graphs::decisions_of;
use crate::distribute;
use crate::limits::{BOOTSTRAP_BYTES_MAX, BOOTSTRAP_DEPLOYMENTS_MAX};
use crate::state::{State, Table, TableValue};

/// Bootstraps all other partitions from the beginning. They skip what they have.
pub(super) fn restart(context: &mut Context<'_>) {
    for partition_id in context.others() {
        let desired_partition_count = context.partition_count();
        let record =
            ScaleRecord { partition_id, desired_partition_count, ..ScaleRecord::default() };
        context.event(NO_KEY, Payload::Scale(ScaleIntent::Bootstrapping, record));
    }
    drain::request_all(context);
}

pub(super) fn go_on(context: &mut Context<'_>, command: &Command, partition_id: PartitionId) {
    let Some(mut row) = context.state.bootstraps.get(&partition_id).filter(|row| !row.complete)
    else {
        let reason =
            format!("Expected partition '{partition_id}' to be bootstrapping, but it is not");
        return context.reject(command, RejectionType::NotFound, reason);
    };
    let bytes_before = context.budget.bytes;
    for _ in 0..BOOTSTRAP_DEPLOYMENTS_MAX {
        if context.budget.bytes.saturating_sub(bytes_before) > BOOTSTRAP_BYTES_MAX {
            break;
        }
        let Some((mut deployment, last)) =
            next_deployment(&context.state, row.definitions_up_to, false)
        else {
            // The partition must not create a user task before it knows the groups.
            if index::backfill(context) {
                break;
            }
            if context.state.identity_index_progress().is_some() {
                let last = context.state.distributions_last.get(&partition_id);
                row.last_distribution_key = last.unwrap_or(row.last_distribution_key);
            }
            row.last_distribution_key =
                send_globals(context, partition_id).unwrap_or(row.last_distribution_key);
            row.complete = true;
            break;
        };
        row.definitions_up_to = last;
        let processes = deployment.processes.iter().map(|it| it.process_definition_key);
        deployment.start_subscriptions = start_subscriptions(context, processes);
        row.last_distribution_key = context.next_key();
        distribute::start(
            context,
            row.last_distribution_key,
            &Payload::Deployment(DeploymentIntent::Distribute, deployment),
            &[partition_id],
        );
    }
    let record = ScaleRecord {
        partition_id,
        desired_partition_count: context.partition_count(),
        definitions_up_to: row.definitions_up_to,
        last_distribution_key: row.last_distribution_key,
        complete: row.complete,
        ..ScaleRecord::default()
    };
    context.event(NO_KEY, Payload::Scale(ScaleIntent::Bootstrapping, record));
    // Everything may have been acknowledged before this was known to be all.
    let is_pending =
        context.state.distributions_pending.contains(&(partition_id, row.last_distribution_key));
    if row.complete && !is_pending {
        super::acknowledged(context, partition_id, row.last_distribution_key);
    }
}

/// Global task listeners and cluster variables follow the definitions. Returns the key of the last distribution.
fn send_globals(context: &mut Context<'_>, partition_id: PartitionId) -> Option<Key> {
    let mut payloads = Vec::new();
    context.state.global_listeners.scan(&String::new(), None, &mut |_, listener| {
        payloads.push(Payload::GlobalListener(GlobalListenerIntent::Update, listener.clone()));
        ControlFlow::Continue(())
    });
    context.state.each_cluster_variable(|variable| {
        payloads.push(Payload::ClusterVariable(ClusterVariableIntent::Update, variable.clone()));
    });
    let mut last = None;
    for payload in payloads {
        let key = context.next_key();
        distribute::start(context, key, &payload, &[partition_id]);
        last = Some(key);
    }
    last
}

/// The oldest deployment with a living definition above a key, and the last of its definitions. `with_deleted`: a
/// deleted process counts while it has instances.
pub(crate) fn next_deployment(
    state: &State,
    after: Key,
    with_deleted: bool,
) -> Option<(DeploymentRecord, Key)> {
    let from = after.checked_add(1)?;
    let processes = processes_from(state, from, with_deleted);
    let graphs = first_of(&state.decision_requirements, from, |graph| graph.deployment_key);
    let forms = first_of(&state.forms, from, |form| form.deployment_key);
    let others = first_of(&state.resources, from, |resource| resource.deployment_key);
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
        });
    }
    (last != NO_KEY).then_some((deployment, last))
}

/// The living processes of the first deployment above a key.
fn processes_from(state: &State, from: Key, with_deleted: bool) -> Vec<ProcessRecord> {
    let mut found: Vec<ProcessRecord> = Vec::new();
    state.processes.scan(&from, None, &mut |_, process| {
        if !with_deleted && !state.is_deployed(process) {
            return ControlFlow::Continue(());
        }
        if found.first().is_some_and(|first| first.deployment_key != process.deployment_key) {
            return ControlFlow::Break(());
        }
        found.push(process.clone());
        ControlFlow::Continue(())
    });
    found
}

/// What the first deployment above a key has in a table.
fn first_of<V: TableValue>(
    table: &Table<Key, V>,
    from: Key,
    deployment_of: impl Fn(&V) -> Key,
) -> Vec<V> {
    let mut found: Vec<V> = Vec::new();
    table.scan(&from, None, &mut |_, row| {
        if found.first().is_some_and(|first| deployment_of(first) != deployment_of(row)) {
            return ControlFlow::Break(());
        }
        found.push(row.clone());
        ControlFlow::Continue(())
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
    for key in decisions_of(state, graph.decision_requirements_key) {
        let Some(decision) = state.decisions.get(&key) else { continue };
        deployment.decisions.push(DecisionMetadata {
            decision_id: decision.decision_id,
            decision_name: decision.decision_name,
            version: decision.version,
            decision_key: decision.decision_key,
            decision_requirements_id: decision.decision_requirements_id,
            decision_requirements_key: decision.decision_requirements_key,
            duplicate: false,
            version_tag: decision.version_tag,
        });
    }
}
