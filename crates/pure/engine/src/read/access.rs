//! Access control for state queries. Searches check each row in `table.rs`; queries by key are checked here.

use prost::Message;
use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::{Key, NO_KEY, ProcessInstanceRecord, permission};

use super::{
    Awaited, Evaluated, Incident, Progress, StartForm, StateQuery, StateResult, WaitCounts,
};
use crate::state::State;

pub(super) const READ_INSTANCE: Permission = permission!(ProcessDefinition: ReadProcessInstance);
pub(super) const READ_TASK: Permission = permission!(ProcessDefinition: ReadUserTask);
pub(super) const READ_CLUSTER_VARIABLE: Permission = permission!(ClusterVariable: Read);
pub(super) const READ_JOB_LIMIT: Permission = permission!(System: ReadJobMetric);
pub(super) const READ_MESSAGE: Permission = permission!(Message: Read);
const READ_DEFINITION: Permission = permission!(ProcessDefinition: ReadProcessDefinition);
const CREATE_INSTANCE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
const READ_RESOURCE: Permission = permission!(Resource: Read);
const READ_LISTENER: Permission = permission!(GlobalListener: ReadTaskListener);

/// A query that returns only what its caller may read.
#[derive(Clone, PartialEq, Message)]
pub struct Restricted {
    /// A query that has [`StateQuery::permissions`]; any other is forbidden.
    #[prost(
        oneof = "StateQuery",
        tags = "1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 26, 50, 51, 52, 53"
    )]
    pub question: Option<StateQuery>,
    /// The caller's rights.
    #[prost(message, required, tag = "100")]
    pub rights: Rights,
}

impl StateQuery {
    /// The permissions that affect its result, first the one that a denial names. `None` if only Skep itself may send it.
    #[must_use]
    pub fn permissions(&self) -> Option<&'static [Permission]> {
        match self {
            Self::Incidents(_)
            | Self::Elements(_)
            | Self::WaitStates(_)
            | Self::WaitCounts(_)
            | Self::Timers(_)
            | Self::MessageSubscribers(_)
            | Self::Evaluation(_) => Some(&[READ_INSTANCE]),
            Self::BufferedMessages(_) => Some(&[READ_MESSAGE]),
            Self::MessageDiagnosis(_) => Some(&[READ_MESSAGE, READ_INSTANCE]),
            Self::UserTasks(_) => Some(&[READ_TASK, permission!(UserTask: Read)]),
            Self::Awaited(_) => Some(&[CREATE_INSTANCE, READ_INSTANCE]),
            Self::Form(_) | Self::LatestForm(_) | Self::Resource(_) => Some(&[READ_RESOURCE]),
            Self::StartForm(_) => Some(&[READ_DEFINITION]),
            Self::ClusterVariables(_) => Some(&[READ_CLUSTER_VARIABLE]),
            Self::GlobalListeners(_) => Some(&[READ_LISTENER]),
            Self::JobLimits(_) => Some(&[READ_JOB_LIMIT]),
            Self::BatchOperations(_)
            | Self::Identity(_)
            | Self::Restricted(_)
            | Self::Export(_) => None,
        }
    }
}

/// Whether the caller may read the process instance of an element.
pub(super) fn may_read(rights: &Rights, record: &ProcessInstanceRecord) -> bool {
    rights.has_tenant(&record.tenant_id) && rights.allows(READ_INSTANCE, &record.bpmn_process_id)
}

/// The result that replaces that of a query which the caller may not make.
///
/// An entity of another tenant gets the result of a missing one.
pub(super) fn denial(state: &State, rights: &Rights, progress: &Progress) -> Option<StateResult> {
    let check = |permission: Permission, tenant_id: &str, id: &str, missing: StateResult| {
        if rights.has_tenant(tenant_id) {
            (!rights.allows(permission, id)).then_some(StateResult::Forbidden(()))
        } else {
            Some(missing)
        }
    };
    let of_scope = |key: Key, missing: StateResult| {
        let scope = state.element_instances.get(&key)?.record;
        check(READ_INSTANCE, &scope.tenant_id, &scope.bpmn_process_id, missing)
    };
    match progress {
        // Checked row by row, and by `redact`.
        Progress::Incidents(_)
        | Progress::Elements(_)
        | Progress::UserTasks(_)
        | Progress::WaitStates(_)
        | Progress::ClusterVariables(_)
        | Progress::JobLimits(_)
        | Progress::Timers(_)
        | Progress::BufferedMessages(_)
        | Progress::MessageDiagnosis(_)
        | Progress::MessageSubscribers(_)
        | Progress::Awaited(..) => None,
        Progress::Form(key) => {
            let form = state.forms.get(key)?;
            check(
                READ_RESOURCE,
                &form.tenant_id,
                &form.form_id,
                StateResult::Form(Default::default()),
            )
        }
        Progress::LatestForm(id) => {
            check(READ_RESOURCE, &id.tenant_id, &id.form_id, StateResult::Form(Default::default()))
        }
        Progress::Resource(key) => {
            let file = state.resources.get(key)?;
            check(
                READ_RESOURCE,
                &file.tenant_id,
                &file.resource_id,
                StateResult::Resource(Default::default()),
            )
        }
        Progress::StartForm(key) => {
            let process = state.processes.get(key)?;
            let missing = StateResult::StartForm(StartForm::default());
            check(READ_DEFINITION, &process.tenant_id, &process.bpmn_process_id, missing)
        }
        Progress::Evaluation(evaluation) if evaluation.scope_key == NO_KEY => None,
        Progress::Evaluation(evaluation) => {
            of_scope(evaluation.scope_key, StateResult::Evaluation(Evaluated::default()))
        }
        Progress::WaitCounts(key, _) => {
            of_scope(*key, StateResult::WaitCounts(WaitCounts::default()))
        }
        Progress::GlobalListeners(_) => {
            (*rights.ids(READ_LISTENER) != Ids::All).then_some(StateResult::Forbidden(()))
        }
        Progress::BatchOperations(_)
        | Progress::Identity(_)
        | Progress::Export(_)
        | Progress::Forbidden => Some(StateResult::Forbidden(())),
    }
}

/// The caller who awaits an instance learns of its incidents. An incident of a called process that the caller may not read
/// is replaced by an empty one.
pub(super) fn redact(state: &State, rights: &Rights, mut awaited: Awaited) -> Awaited {
    let key = awaited.process_instance_key;
    let is_permitted = state.element_instances.read(&key, |it| {
        rights.has_tenant(&it.record.tenant_id)
            && rights.allows(CREATE_INSTANCE, &it.record.bpmn_process_id)
    });
    if is_permitted != Some(true) {
        return Awaited::default();
    }
    if let Some(incident) = &mut awaited.incident
        && incident.record.process_instance_key != key
        && !rights.allows(READ_INSTANCE, &incident.record.bpmn_process_id)
    {
        *incident = Incident::default();
    }
    awaited
}
