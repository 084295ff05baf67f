//! The audit log's entry for a command. It is part of the command's log entry, so neither is committed alone.
//!
//! Commands of authenticated callers are audited, and changes of identity data always. The gateway reports what
//! reaches no partition, such as logins, with AUDIT_LOG RECORD.

mod batch_item;
mod waits;

use skep_protocol::fields::Field;
use skep_protocol::{
    AuditIntent, AuditRecord, BatchOperationCreationIntent as Creation,
    BatchOperationLifecycleIntent, Command, EntityType, Feature, IdentityIntent, IdentityRecord,
    IdentitySetupIntent, JobIntent, JobLimitIntent, JobLimitRecord, Key, MessageIntent, NO_KEY,
    Payload, ProcessInstanceIntent, RecordType, RejectionType, TimerIntent, UserTaskIntent,
    tenant_or_default,
};

use crate::context::{Context, Effect, RequestId, Response};
use crate::resource::{self, Operation};
use crate::state::{State, target};

pub(crate) use self::batch_item::ItemEntry;

/// AUDIT_LOG RECORD.
pub(crate) fn record(context: &mut Context<'_>, entry: AuditRecord) {
    let key = context.next_key();
    context.accept(key, recorded(context, entry));
}

/// The event of an entry, within the size limits and the cluster's feature level.
fn recorded(context: &Context<'_>, mut entry: AuditRecord) -> Payload {
    if context.feature_level < Feature::AUDITED_MCP_TOOL.level {
        entry.mcp_tool.clear();
    }
    Payload::Audit(AuditIntent::Recorded, Box::new(entry.bounded()))
}

/// An entry whose command is not processed yet.
pub(crate) struct Draft {
    /// `None` for a worker's routine, which almost never gets an entry. A rejection leaves the state as it was, so the
    /// entry can be begun afterwards.
    begun: Option<Begun>,
    request: Option<RequestId>,
}

struct Begun {
    entry: AuditRecord,
    /// The command is a worker's routine, and audited only if it is denied.
    is_routine: bool,
}

/// Begins the entry of a command, while the entity that it names still exists.
pub(crate) fn draft(context: &Context<'_>, command: &Command) -> Option<Draft> {
    let payload = &command.payload;
    // A login has its own entry, so the profile that it writes needs none.
    let is_identity = payload.identity().is_some() && !matches!(payload, Payload::Profile(..))
        || matches!(payload, Payload::IdentitySetup(..));
    if command.caller.rights().is_none() && !is_identity || is_of_selection(payload) {
        return None;
    }
    let is_deferred = is_of_worker(payload) && denied_reason(payload).is_none();
    Some(Draft { begun: (!is_deferred).then(|| begin(context, command)), request: context.request })
}

/// An operation that is selected in pages has one entry, at its START: before that it changes nothing.
fn is_of_selection(payload: &Payload) -> bool {
    matches!(payload, Payload::BatchOperationCreation(intent, it)
        if it.is_selecting || matches!(intent, Creation::Append | Creation::Abort))
}

fn is_of_worker(payload: &Payload) -> bool {
    matches!(
        payload,
        Payload::JobBatch(..)
            | Payload::AgentInstance(..)
            | Payload::Job(JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError, _)
    )
}

/// The reason of a task listener that denies a change.
fn denied_reason(payload: &Payload) -> Option<&str> {
    let Payload::Job(JobIntent::Complete, job) = payload else { return None };
    job.result.as_ref().filter(|result| result.denied).map(|result| &*result.denied_reason)
}

fn begin(context: &Context<'_>, command: &Command) -> Begun {
    let payload = &command.payload;
    let mut entry = AuditRecord::new(&command.caller, "", context.now_ms);
    if let Some((intent, row)) = payload.identity() {
        describe_identity(&mut entry, intent, row);
        return Begun { entry, is_routine: false };
    }
    let (action, entity_type, operation_type) = classify(payload);
    (entry.action, entry.operation_type) = (action.to_owned(), operation_type.to_owned());
    entry.entity_type = entity_type.to_owned();
    entry.category = match payload {
        Payload::UserTask(..) => "USER_TASKS",
        Payload::IdentitySetup(..) | Payload::JobLimit(..) | resource::payloads!() => "ADMIN",
        _ => "DEPLOYED_RESOURCES",
    }
    .to_owned();
    if let Some(tenant_id) = payload.tenant_id() {
        entry.tenant_id = tenant_or_default(tenant_id).to_owned();
    }
    let key = target::key(command);
    entry.entity_key = if key == NO_KEY { String::new() } else { key.to_string() };
    locate(&mut entry, &context.state, command);
    describe(&mut entry, payload);
    waits::describe(&mut entry, &context.state, command);
    let is_foreign = entry.process_instance_key != NO_KEY
        && command.caller.rights().is_some_and(|it| !it.has_tenant(&entry.tenant_id));
    let is_veto = describe_veto(&mut entry, &context.state, payload);
    Begun { entry, is_routine: is_of_worker(payload) && !is_foreign && !is_veto }
}

/// A person completes a job-based user task, so that is no worker's routine. The job is gone, and its event describes it.
fn begin_task_completion(context: &Context<'_>, command: &Command) -> Option<Begun> {
    let job = context.outcome.records.iter().find_map(|record| match &record.payload {
        Payload::Job(JobIntent::Completed, job) if record.key == command.key => Some(job),
        _ => None,
    });
    let job = job.filter(|it| it.job_type == skep_bpmn::job_types::USER_TASK)?;
    let entry = AuditRecord {
        category: "USER_TASKS".to_owned(),
        tenant_id: tenant_or_default(&job.tenant_id).to_owned(),
        bpmn_process_id: job.bpmn_process_id.clone(),
        process_definition_key: job.process_definition_key,
        process_instance_key: job.process_instance_key,
        element_instance_key: job.element_instance_key,
        ..begin(context, command).entry
    };
    Some(Begun { entry, is_routine: false })
}

impl Draft {
    /// Completes the entry from the command's records and its response, and writes it.
    pub(crate) fn write(self, context: &mut Context<'_>, command: &Command) {
        let Self { begun, request } = self;
        let outcome = &*context.outcome;
        // A dry run, or an activation that found no job, writes nothing.
        if outcome.records.is_empty() {
            return;
        }
        // The records do not tell: a repeated creation is rejected and succeeds, a correlation has events and fails.
        let response = outcome.effects.iter().rev().find_map(|effect| match effect {
            Effect::Respond { request: to, response } if Some(*to) == request => Some(response),
            _ => None,
        });
        let rejection = match response {
            Some(Response::Rejected { rejection, .. }) => Some(rejection),
            _ => None,
        };
        let begun = begun.or_else(|| rejection.map(|_| begin(context, command)));
        let begun = begun.or_else(|| begin_task_completion(context, command));
        let Some(Begun { mut entry, is_routine }) = begun else { return };
        if is_routine && rejection.is_none_or(|it| it.kind != RejectionType::Forbidden) {
            return;
        }
        let mut events = outcome.records.iter().filter(|it| it.record_type == RecordType::Event);
        let value_type = command.payload.value_type();
        if let Payload::IdentitySetup(..) = command.payload {
            // Every start repeats these commands; only a change is worth an entry.
            let Some((_, row)) = events.find_map(|it| it.payload.identity()) else { return };
            entry.entity_type = row.entity_type().name().to_owned();
            entry.entity_key.clone_from(&row.id);
        } else if let Some(rejection) = rejection {
            entry.reason = format!("{}: {}", rejection.kind.name(), rejection.reason);
        } else if let Payload::HistoryDeletion(_, it) = &command.payload {
            // The state has nothing of an ended instance. The view adds its process.
            entry.process_instance_key = if it.is_of_decision() { NO_KEY } else { command.key };
        } else if let Some(event) = events.find(|it| it.payload.value_type() == value_type) {
            complete(&mut entry, event.key, &event.payload);
        } else if let Some(Response::Accepted { key, payload, .. }) = response {
            complete(&mut entry, *key, payload);
        }
        context.new_event(recorded(context, entry));
    }
}

/// Action, entity type and operation type. What has no entity type in the API is a RESOURCE.
#[rustfmt::skip]
fn classify(payload: &Payload) -> (&'static str, &'static str, &'static str) {
    use BatchOperationLifecycleIntent as Batch;
    use skep_protocol::ProcessInstanceImportIntent as Import;
    const INSTANCE: &str = "PROCESS_INSTANCE";
    match payload {
        Payload::Deployment(..) => ("deploy", "RESOURCE", "CREATE"),
        Payload::ResourceDeletion(..) => ("delete_resource", "RESOURCE", "DELETE"),
        Payload::ProcessInstanceCreation(..) => ("create_instance", INSTANCE, "CREATE"),
        Payload::ProcessInstanceImport(Import::Resume, _) => ("resume_import", INSTANCE, "RESUME"),
        Payload::ProcessInstanceImport(..) => ("import_instance", INSTANCE, "CREATE"),
        Payload::MessageImport(..) => ("import_message", "RESOURCE", "CREATE"),
        Payload::ProcessInstance(ProcessInstanceIntent::Suspend, _) => ("suspend_instance", INSTANCE, "SUSPEND"),
        Payload::ProcessInstance(ProcessInstanceIntent::Resume, _) => ("resume_instance", INSTANCE, "RESUME"),
        Payload::ProcessInstance(..) => ("cancel_instance", INSTANCE, "CANCEL"),
        Payload::ProcessInstanceModification(..) => ("modify_instance", INSTANCE, "MODIFY"),
        Payload::ProcessInstanceMigration(..) => ("migrate_instance", INSTANCE, "MIGRATE"),
        Payload::ProcessInstanceBusinessId(..) => ("assign_business_id", INSTANCE, "UPDATE"),
        Payload::HistoryDeletion(_, it) if it.is_of_decision() => ("delete_decision_instance", "DECISION", "DELETE"),
        Payload::HistoryDeletion(..) => ("delete_instance", INSTANCE, "DELETE"),
        Payload::AdHocSubProcessInstruction(..) => ("activate_ad_hoc_elements", INSTANCE, "MODIFY"),
        Payload::VariableDocument(..) => ("set_variables", "VARIABLE", "UPDATE"),
        Payload::Incident(..) => ("resolve_incident", "INCIDENT", "RESOLVE"),
        Payload::AgentInstance(..) => ("report_agent_instance", "JOB", "UPDATE"),
        Payload::JobBatch(..) => ("activate_jobs", "JOB", "UNKNOWN"),
        Payload::Job(JobIntent::Complete, _) => ("complete_job", "JOB", "COMPLETE"),
        Payload::Job(JobIntent::Fail, _) => ("fail_job", "JOB", "UPDATE"),
        Payload::Job(JobIntent::ThrowError, _) => ("throw_error", "JOB", "UPDATE"),
        Payload::Job(..) => ("update_job", "JOB", "UPDATE"),
        Payload::JobLimit(JobLimitIntent::Pause, _) => ("pause_job_type", "RESOURCE", "SUSPEND"),
        Payload::JobLimit(JobLimitIntent::Resume, _) => ("resume_job_type", "RESOURCE", "RESUME"),
        Payload::JobLimit(JobLimitIntent::Delete, _) => ("delete_job_limit", "RESOURCE", "DELETE"),
        Payload::JobLimit(..) => ("set_job_limit", "RESOURCE", "UPDATE"),
        Payload::UserTask(UserTaskIntent::Complete, _) => ("complete_user_task", "USER_TASK", "COMPLETE"),
        Payload::UserTask(UserTaskIntent::Update, _) => ("update_user_task", "USER_TASK", "UPDATE"),
        Payload::UserTask(_, task) if task.assignee.is_empty() => ("unassign_user_task", "USER_TASK", "UNASSIGN"),
        Payload::UserTask(..) => ("assign_user_task", "USER_TASK", "ASSIGN"),
        Payload::DecisionEvaluation(..) => ("evaluate_decision", "DECISION", "EVALUATE"),
        Payload::Timer(TimerIntent::Update, _) => ("update_timer", "RESOURCE", "UPDATE"),
        Payload::Timer(TimerIntent::Fire, _) => ("fire_timer", "RESOURCE", "UPDATE"),
        Payload::Message(MessageIntent::Delete, _) => ("delete_message", "RESOURCE", "DELETE"),
        Payload::Message(..) => ("publish_message", "RESOURCE", "UNKNOWN"),
        Payload::MessageCorrelation(..) => ("correlate_message", "RESOURCE", "UNKNOWN"),
        Payload::Signal(..) => ("broadcast_signal", "RESOURCE", "UNKNOWN"),
        Payload::ConditionalEvaluation(..) => ("evaluate_conditionals", "RESOURCE", "EVALUATE"),
        Payload::BatchOperationCreation(..) => ("create_batch_operation", "BATCH", "CREATE"),
        Payload::BatchOperationLifecycle(Batch::Suspend, _) => ("suspend_batch_operation", "BATCH", "SUSPEND"),
        Payload::BatchOperationLifecycle(Batch::Resume, _) => ("resume_batch_operation", "BATCH", "RESUME"),
        Payload::BatchOperationLifecycle(..) => ("cancel_batch_operation", "BATCH", "CANCEL"),
        Payload::IdentitySetup(IdentitySetupIntent::Initialize, _) => ("initialize_identity", "USER", "CREATE"),
        Payload::IdentitySetup(IdentitySetupIntent::Reset, _) => ("reset_administrator", "USER", "UPDATE"),
        Payload::IdentitySetup(..) => ("create_administrator", "USER", "CREATE"),
        // A command that is missing here is still audited. A resource names its action in `describe`.
        other => (other.value_type().name(), "RESOURCE", "UNKNOWN"),
    }
}

/// Adds the element instance of a command's target, and its process.
fn locate(entry: &mut AuditRecord, state: &State, command: &Command) {
    let element = target::read(state, command, |it| it.element_instance_key);
    let Some(element) = element.filter(|key| *key != NO_KEY) else { return };
    let of_element = state.element_instances.read(&element, |it| {
        let it = &it.record;
        (it.bpmn_process_id.clone(), it.process_definition_key, it.process_instance_key)
    });
    if let Some((id, definition, instance)) = of_element {
        (entry.bpmn_process_id, entry.process_definition_key) = (id, definition);
        (entry.process_instance_key, entry.element_instance_key) = (instance, element);
    }
}

/// Adds what the command itself names.
fn describe(entry: &mut AuditRecord, payload: &Payload) {
    entry.entity_description = match payload {
        Payload::Deployment(_, value) => {
            value.resources.iter().map(|it| &*it.name).collect::<Vec<_>>().join(", ")
        }
        Payload::ResourceDeletion(_, value) if value.delete_history => "with history".to_owned(),
        Payload::ProcessInstanceCreation(_, value) => value.bpmn_process_id.clone(),
        Payload::ProcessInstanceImport(_, value) => {
            format!("{} from {}", value.source_key, value.source).trim_start().to_owned()
        }
        Payload::MessageImport(_, value) => format!("{} from {}", value.source_key, value.source),
        Payload::ProcessInstanceMigration(_, value) => {
            format!("to process definition {}", value.target_process_definition_key)
        }
        Payload::DecisionEvaluation(_, value) => value.decision_id.clone(),
        Payload::Message(_, value) => value.name.clone(),
        Payload::MessageCorrelation(_, value) => value.name.clone(),
        Payload::Signal(_, value) => value.signal_name.clone(),
        resource::payloads!() => {
            let Some(change) = resource::change_of(payload) else { return };
            let operation = if change.is_event { Operation::Update } else { change.operation };
            entry.operation_type = operation.name().to_owned();
            return change.resource.audit(operation, entry);
        }
        Payload::JobLimit(_, value) => describe_limit(value),
        Payload::BatchOperationCreation(_, value) => {
            entry.batch_operation_type = value.batch_operation_type().name().to_owned();
            let items = format!("{} items", value.item_keys.len().max(value.total_items as usize));
            variable_names(&value.variables)
                .map_or_else(|| items.clone(), |it| format!("{items}, {it}"))
        }
        Payload::Incident(_, value) => variable_names(&value.variables).unwrap_or_default(),
        Payload::UserTask(UserTaskIntent::Assign | UserTaskIntent::Claim, task)
            if !task.assignee.is_empty() =>
        {
            entry.related_entity_type = EntityType::User.name().to_owned();
            entry.related_entity_key.clone_from(&task.assignee);
            return;
        }
        _ => return,
    };
}

/// The job type, and the settings that a request has.
fn describe_limit(limit: &JobLimitRecord) -> String {
    let (count, period_ms) = (limit.rate_count, limit.rate_period_ms);
    let parts = [
        Some(limit.job_type.clone()),
        (limit.max_active > 0).then(|| format!("{} active", limit.max_active)),
        (count > 0).then(|| format!("{count} in {period_ms} ms")),
        (!limit.header.is_empty()).then(|| format!("per header {}", limit.header)),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

/// Names the variables that a resolution sets, if any. An entry never has their values.
fn variable_names(document: &bytes::Bytes) -> Option<String> {
    let entries = crate::value::document::entries(document).filter(|it| !it.is_empty())?;
    let names: Vec<String> = entries.into_iter().map(|(name, _)| name).collect();
    Some(format!("with variables {}", names.join(", ")))
}

/// If a task listener denies a change, makes the entry one of that task: the change itself was recorded as accepted.
fn describe_veto(entry: &mut AuditRecord, state: &State, payload: &Payload) -> bool {
    let Some(reason) = denied_reason(payload) else { return false };
    let task = state.element_instances.read(&entry.element_instance_key, |it| it.user_task_key);
    let Some(task) = task.filter(|key| *key != NO_KEY) else { return false };
    *entry = AuditRecord {
        action: "deny_user_task_change".to_owned(),
        category: "USER_TASKS".to_owned(),
        operation_type: "UNKNOWN".to_owned(),
        entity_type: "USER_TASK".to_owned(),
        entity_key: task.to_string(),
        entity_description: reason.to_owned(),
        ..std::mem::take(entry)
    };
    true
}

/// Adds what only the resulting event knows: a new key, and the definition that was chosen.
fn complete(entry: &mut AuditRecord, key: Key, event: &Payload) {
    if let Some((_, row)) = event.identity() {
        if row.entity_type() == EntityType::Authorization {
            entry.entity_key.clone_from(&row.id);
            describe_authorization(entry, row);
        }
        return;
    }
    if !entry.entity_key.is_empty() {
        return;
    }
    event.fields().visit(&mut |name, field| match (name, field) {
        ("bpmnProcessId", Field::Text(id)) => id.clone_into(&mut entry.bpmn_process_id),
        ("processDefinitionKey", Field::Key(key)) => entry.process_definition_key = key,
        ("processInstanceKey", Field::Key(key)) => entry.process_instance_key = key,
        ("decisionKey", Field::Key(key)) => entry.decision_key = key,
        _ => {}
    });
    let is_instance = matches!(event, Payload::ProcessInstanceCreation(..));
    entry.entity_key = if is_instance { entry.process_instance_key } else { key }.to_string();
}

fn describe_identity(entry: &mut AuditRecord, intent: IdentityIntent, row: &IdentityRecord) {
    let operation_type = match intent {
        IdentityIntent::AddEntity => "ASSIGN",
        IdentityIntent::RemoveEntity => "UNASSIGN",
        other => other.name(),
    };
    let is_profile = row.entity_type() == EntityType::Profile;
    entry.entity_type =
        if is_profile { EntityType::User } else { row.entity_type() }.name().to_owned();
    entry.action = format!("{operation_type}_{}", entry.entity_type).to_lowercase();
    entry.operation_type = operation_type.to_owned();
    entry.entity_key.clone_from(&row.id);
    if row.is_membership() {
        entry.related_entity_type = row.member_type().name().to_owned();
        entry.related_entity_key.clone_from(&row.member_id);
    } else if row.entity_type() == EntityType::Authorization {
        describe_authorization(entry, row);
    } else if intent == IdentityIntent::Update && !row.password_hash.phc.is_empty() {
        entry.entity_description = "new password".to_owned();
    } else if !row.claim_name.is_empty() {
        entry.entity_description = format!("{} = {}", row.claim_name, row.claim_value);
    }
}

fn describe_authorization(entry: &mut AuditRecord, row: &IdentityRecord) {
    // The command that deletes one has only its key.
    if row.resource_type.is_empty() {
        return;
    }
    entry.related_entity_type = row.member_type().name().to_owned();
    entry.related_entity_key.clone_from(&row.member_id);
    entry.entity_description = format!(
        "{} on {} {}{}",
        row.permission_types.join(", "),
        row.resource_type,
        row.resource_id,
        row.resource_property_name
    );
}
