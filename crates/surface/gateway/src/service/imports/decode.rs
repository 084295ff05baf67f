//! From the import format to the engine's commands. Only the shape is checked here.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use skep_protocol::hierarchy as engine;
use skep_protocol::limits::{HIERARCHY_BYTES_MAX, SOURCE_KEY_BYTES_MAX};
use skep_protocol::{
    DeploymentImport, DeploymentIntent, DeploymentRecord, ErrorType, Header, ImportedVersion,
    Payload, ProcessInstanceImportIntent, ProcessInstanceImportRecord, ResourceRecord,
    VersionedKind,
};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{
    DefinitionType, DefinitionVersion, ElementState, Headers, Hierarchy, HierarchyCompensation,
    HierarchyElement, HierarchyIncident, HierarchyJob, HierarchyMultiInstance, HierarchyProcess,
    HierarchyStep, HierarchySubscription, HierarchyTaskAttributes, HierarchyTaskChange,
    HierarchyTimer, HierarchyUserTask, RawList, RawObject, StartTimer, StepType, TaskTransition,
    VersionedDeployment, VersionedResource,
};
use skep_transcode::{large_document_to_msgpack, large_value_to_msgpack};

use crate::error::GatewayError;
use crate::limits::{DEPLOYMENT_RESOURCES_MAX, REQUEST_BYTES_MAX};
use crate::service::validate::{self, excerpt};

type Decoded<T> = Result<T, GatewayError>;

/// The command that imports a hierarchy. `tenant_id` is empty for the default tenant.
///
/// # Errors
/// When a value is malformed, or the hierarchy is too large.
pub fn import_command(
    source: &str,
    tenant_id: &str,
    given: &Hierarchy,
    is_dry_run: bool,
) -> Result<Payload, GatewayError> {
    let in_element = |given: &HierarchyElement| {
        element(given).map_err(|error| {
            GatewayError::invalid(format!("In the element '{}': {error}", excerpt(&given.key)))
        })
    };
    let elements = all(&given.elements, in_element)?;
    let hierarchy = engine::Hierarchy { elements, steps: all(&given.steps, step)? }.to_bytes();
    if hierarchy.len() > HIERARCHY_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected a hierarchy of at most {HIERARCHY_BYTES_MAX} bytes, but it has {}. Move large variables to \
             documents",
            hierarchy.len()
        )));
    }
    let record = ProcessInstanceImportRecord {
        source: source.to_owned(),
        source_key: given.root_key().to_owned(),
        bpmn_process_id: given.processes().next().map(|it| it.id.clone()).unwrap_or_default(),
        tenant_id: tenant_id.to_owned(),
        hierarchy,
        is_dry_run,
        maps_inputs: given.map_inputs,
        ..ProcessInstanceImportRecord::default()
    };
    Ok(Payload::ProcessInstanceImport(ProcessInstanceImportIntent::Import, Box::new(record)))
}

/// The command that deploys files with given version numbers. `tenant_id` is empty for the default tenant. With a
/// `source`, their start events wait for its resumption.
///
/// # Errors
/// When a file is malformed, or they exceed the limits of a deployment.
pub fn deployment_command(
    source: &str,
    tenant_id: &str,
    given: &VersionedDeployment,
    is_dry_run: bool,
) -> Result<Payload, GatewayError> {
    let resources = all(&given.resources, resource)?;
    let bytes: usize = resources.iter().map(|it| it.name.len() + it.content.len()).sum();
    if resources.len() > DEPLOYMENT_RESOURCES_MAX || bytes > REQUEST_BYTES_MAX {
        return Err(GatewayError::invalid(format!(
            "Expected at most {DEPLOYMENT_RESOURCES_MAX} resources of {REQUEST_BYTES_MAX} bytes together, but found {} \
             of {bytes} bytes. Split the deployment",
            resources.len()
        )));
    }
    let ids: Vec<String> = given.versions.iter().map(|it| it.id.clone()).collect();
    validate::texts("the id of a definition", &ids)?;
    let record = DeploymentRecord {
        resources,
        awaits_all_partitions: !is_dry_run,
        tenant_id: tenant_id.to_owned(),
        import: Some(Box::new(DeploymentImport {
            versions: all(&given.versions, version)?,
            is_dry_run,
            source: source.to_owned(),
        })),
        ..DeploymentRecord::default()
    };
    Ok(Payload::Deployment(DeploymentIntent::Create, record))
}

fn version(given: &DefinitionVersion) -> Decoded<ImportedVersion> {
    if given.r#type != DefinitionType::Process
        && (given.suspended || !given.start_timers.is_empty())
    {
        let id = excerpt(&given.id);
        return Err(GatewayError::invalid(format!(
            "Expected `suspended` and `startTimers` only for a process, but '{id}' is none"
        )));
    }
    Ok(ImportedVersion {
        kind: kind(given.r#type) as i32,
        id: given.id.clone(),
        version: given.version,
        is_superseded: given.superseded || given.deleted,
        is_deleted: given.deleted,
        is_suspended: given.suspended,
        start_timers: all(&given.start_timers, start_timer)?,
    })
}

fn start_timer(given: &StartTimer) -> Decoded<skep_protocol::StartTimer> {
    validate::text("an element id", &given.element_id)?;
    let timer = optional(&given.timer, timer)?.unwrap_or_default();
    if timer.repetitions == Some(0) {
        let id = excerpt(&given.element_id);
        return Err(GatewayError::invalid(format!(
            "Expected the repetitions of '{id}' to be -1 or positive. Mark it as `closed`"
        )));
    }
    Ok(skep_protocol::StartTimer {
        element_id: given.element_id.clone(),
        is_closed: given.closed,
        due_date_ms: timer.due_ms,
        original_due_date_ms: timer
            .original_due_ms
            .filter(|it| timer.due_ms.is_some_and(|due_ms| due_ms != *it)),
        counted_from_ms: timer.counted_from_ms,
        repetitions: timer.repetitions.unwrap_or_default(),
        firings: timer.firings,
    })
}

fn kind(given: DefinitionType) -> VersionedKind {
    match given {
        DefinitionType::Process => VersionedKind::Process,
        DefinitionType::DecisionRequirements => VersionedKind::DecisionRequirements,
        DefinitionType::Decision => VersionedKind::Decision,
        DefinitionType::Form => VersionedKind::Form,
        DefinitionType::Resource => VersionedKind::Resource,
    }
}

fn resource(given: &VersionedResource) -> Decoded<ResourceRecord> {
    validate::name("the name of a resource", &given.name)?;
    let content = match (&given.content, &given.content_base64) {
        (Some(text), None) => Some(text.clone().into_bytes()),
        (None, Some(encoded)) => STANDARD.decode(encoded).ok(),
        _ => None,
    };
    let content = content.ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected the resource '{}' to have either `content` or valid `contentBase64`",
            excerpt(&given.name)
        ))
    })?;
    Ok(ResourceRecord { name: given.name.clone(), content: content.into() })
}

fn all<G, T>(given: &[G], decode: impl Fn(&G) -> Decoded<T>) -> Decoded<Vec<T>> {
    given.iter().map(decode).collect()
}

fn optional<G, T>(given: &Option<G>, decode: impl Fn(&G) -> Decoded<T>) -> Decoded<Option<T>> {
    given.as_ref().map(decode).transpose()
}

pub(super) fn date(given: &Time) -> Decoded<i64> {
    skep_env::parse_rfc3339(&given.0).ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected a date with an offset, as in 2026-10-01T12:00:00Z, but found '{}'",
            excerpt(&given.0)
        ))
    })
}

/// 0 if it is absent.
fn date_or_zero(given: &Option<Time>) -> Decoded<i64> {
    optional(given, date).map(Option::unwrap_or_default)
}

pub(super) fn variables(given: &Option<RawObject>) -> Decoded<Bytes> {
    let Some(RawObject(json)) = given else { return Ok(Bytes::new()) };
    let document = large_document_to_msgpack(json.get());
    document.map(Bytes::from).map_err(|error| {
        GatewayError::invalid(format!("Expected variables as a JSON object: {error}"))
    })
}

fn list(given: &RawList) -> Decoded<Bytes> {
    large_value_to_msgpack(given.0.get()).map_err(|error| {
        GatewayError::invalid(format!("Expected a collection as a JSON array: {error}"))
    })
}

fn headers(given: &Headers) -> engine::Headers {
    let headers = given.0.iter().cloned().map(|(key, value)| Header { key, value });
    engine::Headers { headers: headers.collect() }
}

fn element(given: &HierarchyElement) -> Decoded<engine::Element> {
    if given.key.len() > SOURCE_KEY_BYTES_MAX {
        let reason = format!("Expected a key of at most {SOURCE_KEY_BYTES_MAX} bytes");
        return Err(GatewayError::invalid(reason));
    }
    validate::text("an element id", &given.element_id)?;
    let state = match given.state {
        ElementState::Activated => engine::ElementState::Activated,
        ElementState::Activating => engine::ElementState::Activating,
        ElementState::Completing => engine::ElementState::Completing,
    };
    let tokens = given
        .tokens
        .iter()
        .map(|it| engine::Token { gateway_id: it.gateway_id.clone(), flow_id: it.flow_id.clone() });
    Ok(engine::Element {
        key: given.key.clone(),
        parent_key: given.parent_key.clone(),
        element_id: given.element_id.clone(),
        process: optional(&given.process, process)?,
        state: state as i32,
        started_ms: date_or_zero(&given.start_date)?,
        variables: variables(&given.variables)?,
        loop_counter: given.loop_counter,
        multi_instance: optional(&given.multi_instance, multi_instance)?,
        tokens: tokens.collect(),
        is_fulfilled: given.fulfilled,
        subscriptions: all(&given.subscriptions, subscription)?,
        job: optional(&given.job, job)?,
        user_task: optional(&given.user_task, user_task)?,
        incident: optional(&given.incident, incident)?,
    })
}

fn process(given: &HierarchyProcess) -> Decoded<engine::Process> {
    validate::name("a process id", &given.id)?;
    validate::business_id(Some(given.business_id.as_str()).filter(|it| !it.is_empty()))?;
    Ok(engine::Process {
        id: given.id.clone(),
        version: given.version,
        business_id: given.business_id.clone(),
        tags: validate::tags(&given.tags)?,
        correlation_key: given.correlation_key.clone(),
        is_suspended: given.suspended,
        terminate_after: given.terminate_after.clone(),
        compensations: all(&given.compensations, compensation)?,
    })
}

fn compensation(given: &HierarchyCompensation) -> Decoded<engine::Compensation> {
    Ok(engine::Compensation {
        key: given.key.clone(),
        element_id: given.element_id.clone(),
        parent_key: given.parent_key.clone(),
        variables: variables(&given.variables)?,
        throw_event_key: given.throw_event_key.clone(),
        handler_key: given.handler_key.clone(),
    })
}

fn multi_instance(given: &HierarchyMultiInstance) -> Decoded<engine::MultiInstance> {
    Ok(engine::MultiInstance {
        count: given.count,
        items: optional(&given.items, list)?,
        started: given.started,
        completed: given.completed,
        outputs: optional(&given.outputs, list)?,
    })
}

fn subscription(given: &HierarchySubscription) -> Decoded<engine::Subscription> {
    Ok(engine::Subscription {
        key: given.key.clone(),
        element_id: given.element_id.clone(),
        is_closed: given.closed,
        name: given.name.clone(),
        correlation_key: given.correlation_key.clone(),
        timer: optional(&given.timer, timer)?,
    })
}

fn timer(given: &HierarchyTimer) -> Decoded<engine::Timer> {
    Ok(engine::Timer {
        due_ms: optional(&given.due_date, date)?,
        repetitions: given.repetitions,
        counted_from_ms: optional(&given.anchor_date, date)?,
        firings: given.firings,
        original_due_ms: optional(&given.original_due_date, date)?,
    })
}

fn job(given: &HierarchyJob) -> Decoded<engine::Job> {
    Ok(engine::Job {
        key: given.key.clone(),
        job_type: given.r#type.clone(),
        retries: given.retries,
        priority: given.priority,
        headers: given.headers.as_ref().map(headers),
        listener_index: given.listener_index,
        error_message: given.error_message.clone(),
        error_code: given.error_code.clone(),
        retry_at_ms: date_or_zero(&given.retry_date)?,
        incident: optional(&given.incident, incident)?,
    })
}

fn user_task(given: &HierarchyUserTask) -> Decoded<engine::UserTask> {
    Ok(engine::UserTask {
        key: given.key.clone(),
        created_ms: date_or_zero(&given.creation_date)?,
        attributes: attributes(&given.attributes),
        headers: given.headers.as_ref().map(headers),
        form_id: given.form_id.clone(),
        form_version: given.form_version,
        external_form_reference: given.external_form_reference.clone(),
        change: optional(&given.change, change)?,
    })
}

fn attributes(given: &HierarchyTaskAttributes) -> engine::TaskAttributes {
    engine::TaskAttributes {
        assignee: given.assignee.clone(),
        candidate_groups: given.candidate_groups.clone(),
        candidate_users: given.candidate_users.clone(),
        due_date: given.due_date.clone(),
        follow_up_date: given.follow_up_date.clone(),
        priority: given.priority,
    }
}

fn change(given: &HierarchyTaskChange) -> Decoded<engine::TaskChange> {
    let transition = match given.transition {
        TaskTransition::Creating => engine::TaskTransition::Creating,
        TaskTransition::Assigning => engine::TaskTransition::Assigning,
        TaskTransition::Claiming => engine::TaskTransition::Claiming,
        TaskTransition::Updating => engine::TaskTransition::Updating,
        TaskTransition::Completing => engine::TaskTransition::Completing,
    };
    Ok(engine::TaskChange {
        transition: transition as i32,
        attributes: given.attributes.as_ref().map(attributes),
        action: given.action.clone(),
        changed_attributes: given.changed_attributes.clone(),
        variables: variables(&given.variables)?,
    })
}

fn incident(given: &HierarchyIncident) -> Decoded<engine::Incident> {
    let mut types = (0..=i32::from(u8::MAX)).filter_map(|number| ErrorType::try_from(number).ok());
    let error_type = types.find(|it| it.name() == given.error_type).ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected the error type of an incident, such as JOB_NO_RETRIES or UNKNOWN, but found '{}'",
            excerpt(&given.error_type)
        ))
    })?;
    Ok(engine::Incident {
        key: given.key.clone(),
        error_type: error_type as i32,
        message: given.message.clone(),
        created_ms: date_or_zero(&given.creation_date)?,
        variable_scope_key: given.variable_scope_key.clone(),
        retry: optional(&given.retry, step)?,
    })
}

fn step(given: &HierarchyStep) -> Decoded<engine::Step> {
    let kind = match given.r#type {
        StepType::Activate => engine::StepKind::Activate,
        StepType::Reactivate => engine::StepKind::Reactivate,
        StepType::RunListener => engine::StepKind::RunListener,
        StepType::Complete => engine::StepKind::Complete,
        StepType::ResumeCompletion => engine::StepKind::ResumeCompletion,
        StepType::Trigger => engine::StepKind::Trigger,
        StepType::FireCondition => engine::StepKind::FireCondition,
        StepType::ThrowError => engine::StepKind::ThrowError,
        StepType::RepeatTimer => engine::StepKind::RepeatTimer,
        StepType::Subscribe => engine::StepKind::Subscribe,
        StepType::StartAt => engine::StepKind::StartAt,
    };
    Ok(engine::Step {
        element_key: given.element_key.clone(),
        kind: kind as i32,
        element_id: given.element_id.clone(),
        variables: variables(&given.variables)?,
        listener_index: given.listener_index,
        timer: optional(&given.timer, timer)?,
    })
}
