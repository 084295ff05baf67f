//! RESOURCE_DELETION DELETE: a process definition accepts no new instances, and is deleted when its last one ends.
//! Decision requirements graphs with their decisions, forms and other resources are deleted immediately. A form stays
//! readable by its key, unless its history is deleted too.

use skep_protocol::key::partition_of;
use skep_protocol::{
    BatchOperationRecord, Command, DecisionIntent, DecisionRequirementsIntent,
    DefinitionDrainIntent as Intent, DefinitionDrainRecord, DeployedResourceRecord, Feature,
    FormIntent, FormRecord, HistoryDeletionRecord, HistoryType, Key,
    MessageStartEventSubscriptionRecord as StartSubscription, NO_KEY, Payload, ProcessIntent,
    ResourceDeletionIntent, ResourceDeletionRecord, ResourceIntent,
};

use super::rejection::{Verdict, missing_target};
use super::{batch_operation, deployment};
use crate::behavior::{definition_history, distribute, drain};
use crate::context::Context;
use crate::state::{TenantName, decisions_of};

pub(super) fn delete(
    context: &mut Context<'_>,
    command: &Command,
    value: &ResourceDeletionRecord,
) -> Verdict {
    if command.key != NO_KEY && partition_of(command.key) != context.settings.partition_id {
        distribute::receive(context, command, |context| {
            delete_resource(context, value.resource_key, &value.start_subscriptions);
            delete_history(context, value);
        });
        return Ok(());
    }
    let key = value.resource_key;
    let state = &context.state;
    let is_deployed = state.processes.read(&key, |process| state.is_deployed(process));
    let is_graph = state.decision_requirements.contains(&key);
    let history_type = match (value.delete_history, is_deployed, is_graph) {
        (false, ..) => None,
        (true, Some(_), _) => Some(HistoryType::ProcessDefinition),
        (true, None, true) => Some(HistoryType::DecisionRequirements),
        (true, None, false) => value.type_in_history(),
    };
    let erases_form = value.delete_history
        && context.feature_level >= Feature::RETAINED_FORM.level
        && state.read_form(key, |_| ()).is_some();
    let is_file =
        is_graph || erases_form || state.forms.contains(&key) || state.resources.contains(&key);
    // A definition that drains can be deleted again.
    if is_deployed.is_none() && !is_file && history_type.is_none() {
        return Err(missing_target(command));
    }
    // The instances of a definition that drains are not known yet.
    let operation = value
        .batch_operation
        .as_deref()
        .filter(|_| history_type.is_some() && is_deployed.is_none());
    let operation = operation.map(|it| BatchOperationRecord { resource_key: key, ..it.clone() });
    let value = ResourceDeletionRecord {
        resource_key: key,
        tenant_id: value.tenant_id.clone(),
        delete_history: history_type.is_some() || erases_form,
        resource_id: value.resource_id.clone(),
        resource_type: history_type.unwrap_or_default() as i32,
        batch_operation: operation.map(|it| Box::new(batch_operation::start(context, &it))),
        start_subscriptions: Vec::new(),
    };
    let process_id = context
        .state
        .processes
        .read(&key, |it| TenantName::new(&it.tenant_id, &it.bpmn_process_id));
    let deletion_key = context.next_key();
    let event = |intent| Payload::ResourceDeletion(intent, value.clone());
    context.event(deletion_key, event(ResourceDeletionIntent::Deleting));
    if is_deployed == Some(true) {
        drain::begin(context, key);
    }
    delete_resource(context, key, &[]);
    delete_history(context, &value);
    context.event(deletion_key, event(ResourceDeletionIntent::Deleted));
    let response = (deletion_key, event(ResourceDeletionIntent::Deleted));
    // An earlier version may be the latest now.
    let latest = process_id.filter(|_| context.partition_count() > 1);
    let latest = latest.and_then(|id| context.state.latest_definition_key(&id));
    let start_subscriptions = deployment::start_subscriptions(context, latest);
    let delete = ResourceDeletionRecord { start_subscriptions, ..value };
    let delete = Payload::ResourceDeletion(ResourceDeletionIntent::Delete, delete);
    distribute::to_all(context, deletion_key, &delete, response);
    drain::request(context, key);
    Ok(())
}

fn delete_history(context: &mut Context<'_>, value: &ResourceDeletionRecord) {
    if !value.delete_history {
        return;
    }
    if let Some(form) = context.state.retained_forms.get(&value.resource_key) {
        let form = FormRecord { resource: bytes::Bytes::new(), ..form };
        context.event(value.resource_key, Payload::Form(FormIntent::Deleted, form));
    } else if value.resource_type() != HistoryType::ProcessInstance {
        let operation = value.batch_operation.as_ref();
        let deletion = HistoryDeletionRecord {
            resource_key: value.resource_key,
            resource_type: value.resource_type,
            tenant_id: value.tenant_id.clone(),
            batch_operation_key: operation.map_or(NO_KEY, |it| it.batch_operation_key),
            ..HistoryDeletionRecord::default()
        };
        definition_history::begin(context, &deletion);
    }
}

/// `starts` are the deployment partition's subscriptions of the version that becomes the latest.
pub(super) fn delete_resource(context: &mut Context<'_>, key: Key, starts: &[StartSubscription]) {
    delete_definition(context, key, starts);
    delete_decision_requirements(context, key);
    if let Some(form) = context.state.forms.get(&key) {
        let is_retained = context.feature_level >= Feature::RETAINED_FORM.level;
        let form = FormRecord { resource: bytes::Bytes::new(), is_retained, ..form };
        context.event(key, Payload::Form(FormIntent::Deleted, form));
    }
    if let Some(resource) = context.state.resources.get(&key) {
        let resource = DeployedResourceRecord { resource: bytes::Bytes::new(), ..resource };
        context.event(key, Payload::Resource(ResourceIntent::Deleted, resource));
    }
}

/// The graph and its decisions; the versions before them are the latest again.
fn delete_decision_requirements(context: &mut Context<'_>, key: Key) {
    let Some(mut graph) = context.state.decision_requirements.get(&key) else { return };
    for decision_key in decisions_of(&context.state, key) {
        if let Some(decision) = context.state.decisions.get(&decision_key) {
            context.event(decision_key, Payload::Decision(DecisionIntent::Deleted, decision));
        }
    }
    graph.resource = bytes::Bytes::new();
    graph.imports.clear();
    context.event(key, Payload::DecisionRequirements(DecisionRequirementsIntent::Deleted, graph));
    context.definitions.graphs.forget(key);
}

fn delete_definition(context: &mut Context<'_>, key: Key, starts: &[StartSubscription]) {
    let process = context.state.processes.get(&key);
    let Some(mut process) = process.filter(|it| context.state.is_deployed(it)) else { return };
    process.resource = bytes::Bytes::new();
    let id = TenantName::new(&process.tenant_id, &process.bpmn_process_id);
    let was_latest = context.state.latest_definition_key(&id) == Some(key);
    if was_latest {
        deployment::close_start_events(context, key);
    }
    context.event(key, Payload::Process(ProcessIntent::Deleting, process.clone()));
    if was_latest && let Some(previous) = context.state.latest_definition_key(&id) {
        deployment::open_start_events(context, previous, starts, None);
    }
    context.forget_drained_definition(key);
}

/// AWAIT from the deployment partition, or CONFIRM from another partition.
pub(crate) fn receive_drain(
    context: &mut Context<'_>,
    command: &Command,
    intent: Intent,
    value: &DefinitionDrainRecord,
) {
    let (definition, own) = (value.process_definition_key, context.settings.partition_id);
    distribute::receive(context, command, |context| {
        if intent == Intent::Await {
            // The deletion has come first, unless it was lost.
            delete_resource(context, definition, &[]);
            context.event(definition, drain::payload(Intent::Awaiting, definition, own));
            drain::confirm_if_drained(context, definition);
        } else if context.state.definition_drains.contains(&(definition, value.partition_id)) {
            context.event(
                definition,
                drain::payload(Intent::Confirmed, definition, value.partition_id),
            );
            context.forget_drained_definition(definition);
        }
    });
}
