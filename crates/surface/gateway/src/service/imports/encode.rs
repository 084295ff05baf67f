//! From the engine's exports and responses to the import format.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::value::RawValue;
use skep_broker_api::read::Exported;
use skep_protocol::hierarchy as engine;
use skep_protocol::{DefinitionHoldRecord, DeploymentRecord, Payload, VersionedKind};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, ElementState, Headers, Hierarchy, HierarchyCompensation,
    HierarchyElement, HierarchyIncident, HierarchyJob, HierarchyMultiInstance, HierarchyProcess,
    HierarchyStep, HierarchySubscription, HierarchyTaskAttributes, HierarchyTaskChange,
    HierarchyTimer, HierarchyToken, HierarchyUserTask, RawList, RawObject, StartTimer, StepType,
    TaskTransition, VersionedDeployment, VersionedResource,
};
use skep_rest_model::imports::{
    DefinitionHold, ExportedHierarchy, ImportResult, ImportStatus, ImportedDefinition,
    ImportedDeployment,
};
use skep_transcode::{EMPTY_DOCUMENT, msgpack_to_json};

use crate::error::{ErrorKind, GatewayError};
use crate::json::{non_empty, optional_key, time};

/// The error says why a value has no JSON form.
type Encoded<T> = Result<T, String>;

/// The result for one hierarchy, from the event or the error of its command.
#[must_use]
pub fn import_result(source_key: &str, outcome: Result<Payload, GatewayError>) -> ImportResult {
    let result = ImportResult { source_key: source_key.to_owned(), ..ImportResult::default() };
    let error = match outcome {
        Ok(Payload::ProcessInstanceImport(_, imported)) => {
            let process_instance_key = optional_key(imported.process_instance_key);
            let status = match process_instance_key {
                _ if imported.is_duplicate => ImportStatus::Duplicate,
                Some(_) => ImportStatus::Imported,
                None => ImportStatus::Valid,
            };
            let (derived, warnings) = (imported.derived, imported.warnings);
            return ImportResult { status, process_instance_key, derived, warnings, ..result };
        }
        Ok(_) => GatewayError::unexpected_response("PROCESS_INSTANCE_IMPORT IMPORT"),
        Err(error) => error,
    };
    rejected(source_key, &error)
}

pub(super) fn rejected(source_key: &str, error: &GatewayError) -> ImportResult {
    let status = match error.kind {
        ErrorKind::ResourceExhausted | ErrorKind::Unavailable | ErrorKind::DeadlineExceeded => {
            ImportStatus::Retry
        }
        ErrorKind::NotFound => ImportStatus::MissingDefinition,
        _ => ImportStatus::Rejected,
    };
    // The status replaces "Command 'IMPORT' rejected with code '…': ".
    let reason = error.message.split_once("': ").filter(|_| error.is_rejection);
    let reason = reason.map_or(error.message.as_str(), |(_, reason)| reason);
    ImportResult {
        source_key: source_key.to_owned(),
        status,
        reason: Some(reason.to_owned()),
        ..ImportResult::default()
    }
}

pub(super) fn imported_deployment(
    record: DeploymentRecord,
    is_dry_run: bool,
) -> ImportedDeployment {
    let mut definitions = Vec::new();
    macro_rules! add {
        ($kind:ident, $list:ident, $id:ident, $key:ident) => {
            definitions.extend(record.$list.iter().map(|it| ImportedDefinition {
                r#type: DefinitionType::$kind,
                id: it.$id.clone(),
                version: it.version,
                key: optional_key(it.$key).filter(|_| it.duplicate || !is_dry_run),
                is_duplicate: it.duplicate,
                updates_start_events: false,
            }));
        };
    }
    add!(Process, processes, bpmn_process_id, process_definition_key);
    for (definition, process) in definitions.iter_mut().zip(&record.processes) {
        definition.updates_start_events = process.duplicate && process.hold.is_some();
    }
    add!(
        DecisionRequirements,
        decision_requirements,
        decision_requirements_id,
        decision_requirements_key
    );
    add!(Decision, decisions, decision_id, decision_key);
    add!(Form, forms, form_id, form_key);
    add!(Resource, other_resources, resource_id, resource_key);
    ImportedDeployment { definitions, warnings: record.warnings }
}

pub(super) fn deployment(record: DeploymentRecord) -> VersionedDeployment {
    let resources = record.resources.into_iter().map(|it| {
        let content = std::str::from_utf8(&it.content).ok().map(str::to_owned);
        let content_base64 = content.is_none().then(|| STANDARD.encode(&it.content));
        VersionedResource { name: it.name, content, content_base64 }
    });
    let versions = record.import.into_iter().flat_map(|it| it.versions);
    let versions = versions.map(|it| DefinitionVersion {
        r#type: match it.kind() {
            VersionedKind::Process => DefinitionType::Process,
            VersionedKind::DecisionRequirements => DefinitionType::DecisionRequirements,
            VersionedKind::Decision => DefinitionType::Decision,
            VersionedKind::Form => DefinitionType::Form,
            VersionedKind::Resource => DefinitionType::Resource,
        },
        id: it.id,
        version: it.version,
        superseded: it.is_superseded,
        deleted: it.is_deleted,
        ..DefinitionVersion::default()
    });
    VersionedDeployment { resources: resources.collect(), versions: versions.collect() }
}

pub(super) fn hold(record: DefinitionHoldRecord) -> DefinitionHold {
    let start_timer = |it: skep_protocol::StartTimer| StartTimer {
        timer: (!it.is_closed).then(|| {
            timer(engine::Timer {
                due_ms: it.due_date_ms,
                repetitions: (it.repetitions != 0).then_some(it.repetitions),
                counted_from_ms: it.counted_from_ms,
                firings: it.firings,
                original_due_ms: it.original_due_date_ms,
            })
        }),
        element_id: it.element_id,
        closed: it.is_closed,
    };
    DefinitionHold {
        process_definition_key: record.process_definition_key.into(),
        process_definition_id: record.bpmn_process_id,
        process_definition_version: record.version,
        source: non_empty(&record.source),
        stays_closed: record.stays_closed,
        start_timers: record.start_timers.into_iter().map(start_timer).collect(),
    }
}

pub(super) fn exported(item: Exported) -> ExportedHierarchy {
    let (hierarchy, reason) = match optional(item.hierarchy, hierarchy) {
        Ok(hierarchy) => (hierarchy, item.reason),
        Err(error) => (None, format!("one of its variables has no JSON form: {error}")),
    };
    ExportedHierarchy {
        process_instance_key: optional_key(item.process_instance_key),
        source_key: non_empty(&item.source_key),
        hierarchy,
        reason: non_empty(&reason),
    }
}

fn all<G, T>(stored: Vec<G>, encode: fn(G) -> Encoded<T>) -> Encoded<Vec<T>> {
    stored.into_iter().map(encode).collect()
}

fn optional<G, T>(stored: Option<G>, encode: fn(G) -> Encoded<T>) -> Encoded<Option<T>> {
    stored.map(encode).transpose()
}

/// `None` for 0.
fn known_date(epoch_ms: i64) -> Option<Time> {
    (epoch_ms != 0).then(|| time(epoch_ms))
}

fn json(stored: &[u8]) -> Encoded<Box<RawValue>> {
    let text = msgpack_to_json(stored).map_err(|error| error.to_string())?;
    RawValue::from_string(text).map_err(|error| error.to_string())
}

pub(super) fn variables(stored: &[u8]) -> Encoded<Option<RawObject>> {
    if stored.is_empty() || stored == EMPTY_DOCUMENT {
        return Ok(None);
    }
    Ok(Some(RawObject(json(stored)?)))
}

fn headers(stored: engine::Headers) -> Headers {
    stored.headers.into_iter().map(|it| (it.key, it.value)).collect()
}

fn hierarchy(stored: engine::Hierarchy) -> Encoded<Hierarchy> {
    Ok(Hierarchy {
        elements: all(stored.elements, element)?,
        steps: all(stored.steps, step)?,
        map_inputs: false,
    })
}

fn element(stored: engine::Element) -> Encoded<HierarchyElement> {
    let state = match stored.state() {
        engine::ElementState::Activated => ElementState::Activated,
        engine::ElementState::Activating => ElementState::Activating,
        engine::ElementState::Completing => ElementState::Completing,
    };
    let token =
        |it: engine::Token| HierarchyToken { gateway_id: it.gateway_id, flow_id: it.flow_id };
    Ok(HierarchyElement {
        key: stored.key,
        parent_key: stored.parent_key,
        element_id: stored.element_id,
        process: optional(stored.process, process)?,
        state,
        start_date: known_date(stored.started_ms),
        variables: variables(&stored.variables)?,
        loop_counter: stored.loop_counter,
        multi_instance: optional(stored.multi_instance, multi_instance)?,
        tokens: stored.tokens.into_iter().map(token).collect(),
        fulfilled: stored.is_fulfilled,
        subscriptions: stored.subscriptions.into_iter().map(subscription).collect(),
        job: optional(stored.job, job)?,
        user_task: optional(stored.user_task, user_task)?,
        incident: optional(stored.incident, incident)?,
    })
}

fn process(stored: engine::Process) -> Encoded<HierarchyProcess> {
    Ok(HierarchyProcess {
        id: stored.id,
        version: stored.version,
        business_id: stored.business_id,
        tags: stored.tags,
        correlation_key: stored.correlation_key,
        suspended: stored.is_suspended,
        terminate_after: stored.terminate_after,
        compensations: all(stored.compensations, compensation)?,
    })
}

fn compensation(stored: engine::Compensation) -> Encoded<HierarchyCompensation> {
    Ok(HierarchyCompensation {
        element_id: stored.element_id,
        key: stored.key,
        parent_key: stored.parent_key,
        variables: variables(&stored.variables)?,
        throw_event_key: stored.throw_event_key,
        handler_key: stored.handler_key,
    })
}

fn multi_instance(stored: engine::MultiInstance) -> Encoded<HierarchyMultiInstance> {
    Ok(HierarchyMultiInstance {
        count: stored.count,
        items: stored.items.as_deref().map(json).transpose()?.map(RawList),
        started: stored.started,
        completed: stored.completed,
        outputs: stored.outputs.as_deref().map(json).transpose()?.map(RawList),
    })
}

fn subscription(stored: engine::Subscription) -> HierarchySubscription {
    HierarchySubscription {
        element_id: stored.element_id,
        key: stored.key,
        closed: stored.is_closed,
        name: stored.name,
        correlation_key: stored.correlation_key,
        timer: stored.timer.map(timer),
    }
}

fn timer(stored: engine::Timer) -> HierarchyTimer {
    HierarchyTimer {
        due_date: stored.due_ms.map(time),
        repetitions: stored.repetitions,
        anchor_date: stored.counted_from_ms.map(time),
        firings: stored.firings,
        original_due_date: stored.original_due_ms.map(time),
    }
}

fn job(stored: engine::Job) -> Encoded<HierarchyJob> {
    Ok(HierarchyJob {
        key: stored.key,
        r#type: stored.job_type,
        retries: stored.retries,
        priority: stored.priority,
        headers: stored.headers.map(headers),
        listener_index: stored.listener_index,
        error_message: stored.error_message,
        error_code: stored.error_code,
        retry_date: known_date(stored.retry_at_ms),
        incident: optional(stored.incident, incident)?,
    })
}

fn user_task(stored: engine::UserTask) -> Encoded<HierarchyUserTask> {
    Ok(HierarchyUserTask {
        key: stored.key,
        creation_date: known_date(stored.created_ms),
        attributes: attributes(stored.attributes),
        headers: stored.headers.map(headers),
        form_id: stored.form_id,
        form_version: stored.form_version,
        external_form_reference: stored.external_form_reference,
        change: optional(stored.change, change)?,
    })
}

fn attributes(stored: engine::TaskAttributes) -> HierarchyTaskAttributes {
    HierarchyTaskAttributes {
        assignee: stored.assignee,
        candidate_groups: stored.candidate_groups,
        candidate_users: stored.candidate_users,
        due_date: stored.due_date,
        follow_up_date: stored.follow_up_date,
        priority: stored.priority,
    }
}

fn change(stored: engine::TaskChange) -> Encoded<HierarchyTaskChange> {
    let transition = match stored.transition() {
        engine::TaskTransition::Creating => TaskTransition::Creating,
        engine::TaskTransition::Assigning => TaskTransition::Assigning,
        engine::TaskTransition::Claiming => TaskTransition::Claiming,
        engine::TaskTransition::Updating => TaskTransition::Updating,
        engine::TaskTransition::Completing => TaskTransition::Completing,
    };
    Ok(HierarchyTaskChange {
        transition,
        attributes: stored.attributes.map(attributes),
        action: stored.action,
        changed_attributes: stored.changed_attributes,
        variables: variables(&stored.variables)?,
    })
}

fn incident(stored: engine::Incident) -> Encoded<HierarchyIncident> {
    Ok(HierarchyIncident {
        error_type: stored.error_type().name().to_owned(),
        key: stored.key,
        message: stored.message,
        creation_date: known_date(stored.created_ms),
        variable_scope_key: stored.variable_scope_key,
        retry: optional(stored.retry, step)?,
    })
}

fn step(stored: engine::Step) -> Encoded<HierarchyStep> {
    let kind = match stored.kind() {
        engine::StepKind::Activate => StepType::Activate,
        engine::StepKind::Reactivate => StepType::Reactivate,
        engine::StepKind::RunListener => StepType::RunListener,
        engine::StepKind::Complete => StepType::Complete,
        engine::StepKind::ResumeCompletion => StepType::ResumeCompletion,
        engine::StepKind::Trigger => StepType::Trigger,
        engine::StepKind::FireCondition => StepType::FireCondition,
        engine::StepKind::ThrowError => StepType::ThrowError,
        engine::StepKind::RepeatTimer => StepType::RepeatTimer,
        engine::StepKind::Subscribe => StepType::Subscribe,
        engine::StepKind::StartAt => StepType::StartAt,
    };
    Ok(HierarchyStep {
        r#type: kind,
        element_key: stored.element_key,
        element_id: stored.element_id,
        variables: variables(&stored.variables)?,
        listener_index: stored.listener_index,
        timer: stored.timer.map(timer),
    })
}
