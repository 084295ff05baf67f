//! The topics of distributed commands. Two commands without a common topic can be applied in either order.

use skep_protocol::{
    DeploymentIntent, DeploymentRecord, IdentityIndexIntent, Key, NO_KEY, Payload,
    tenant_or_default,
};

use crate::resource;

/// `None`: this type of command is not distributed, or must never be skipped.
pub(crate) fn of(payload: &Payload) -> Option<Vec<String>> {
    Some(match payload {
        Payload::Deployment(DeploymentIntent::Distribute, it) => of_deployment(it),
        Payload::ResourceDeletion(_, it) => keys([
            it.resource_key,
            it.batch_operation.as_ref().map_or(NO_KEY, |it| it.batch_operation_key),
        ]),
        Payload::HistoryDeletion(_, it) if it.is_of_definition() => keys([it.resource_key]),
        Payload::DefinitionDrain(_, it) => keys([it.process_definition_key]),
        // The id orders it with the deployment of a later version, which closes its start events.
        Payload::DefinitionHold(_, it) => vec![
            named("process", &it.tenant_id, &it.bpmn_process_id),
            it.process_definition_key.to_string(),
        ],
        Payload::Signal(_, it) => vec![named("signal", &it.tenant_id, &it.signal_name)],
        resource::payloads!() => vec![resource::change_of(payload)?.resource.topic()],
        Payload::BatchOperationCreation(_, it) | Payload::BatchOperationLifecycle(_, it) => {
            let target =
                it.migration.as_ref().map_or(NO_KEY, |it| it.target_process_definition_key);
            keys([it.batch_operation_key, target])
        }
        Payload::IdentityIndex(IdentityIndexIntent::Distribute, _) => vec!["identities".to_owned()],
        Payload::JobLimit(..) | Payload::JobPermit(..) => vec!["job limits".to_owned()],
        Payload::Scale(..) => vec!["partitions".to_owned()],
        _ => return None,
    })
}

/// The id of each resource orders its versions, and its key orders its deletion.
fn of_deployment(it: &DeploymentRecord) -> Vec<String> {
    let processes =
        it.processes.iter().map(|it| ("process", &it.bpmn_process_id, it.process_definition_key));
    let decisions = it.decisions.iter().map(|it| ("decision", &it.decision_id, it.decision_key));
    let graphs = it.decision_requirements.iter();
    let graphs =
        graphs.map(|it| ("graph", &it.decision_requirements_id, it.decision_requirements_key));
    let forms = it.forms.iter().map(|it| ("form", &it.form_id, it.form_key));
    let others = it.other_resources.iter().map(|it| ("resource", &it.resource_id, it.resource_key));
    let all = processes.chain(decisions).chain(graphs).chain(forms).chain(others);
    all.flat_map(|(kind, id, key)| [named(kind, &it.tenant_id, id), key.to_string()]).collect()
}

fn keys(keys: impl IntoIterator<Item = Key>) -> Vec<String> {
    keys.into_iter().filter(|key| *key != NO_KEY).map(|key| key.to_string()).collect()
}

fn named(kind: &str, tenant_id: &str, name: &str) -> String {
    format!("{kind} {} {name}", tenant_or_default(tenant_id))
}
