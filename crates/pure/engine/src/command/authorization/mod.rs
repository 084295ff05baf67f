//! Authorization of commands: one rule per command, checked before it is dispatched.
//!
//! Only a client's command carries rights. Follow-up work, due commands and commands between partitions carry none and
//! are not checked: the command that caused them was. A command with rights and without a rule is rejected.
//!
//! A key of another tenant gets the rejection of a key that does not exist. A denial names a resource id only if the
//! command did.

mod import;
mod owner;
mod triggers;

use skep_protocol::access::{Ids, Permission, Rights};
use skep_protocol::{
    AdHocSubProcessInstructionIntent, AgentInstanceIntent, BatchOperationCreationIntent,
    BatchOperationLifecycleIntent, Command, ConditionalEvaluationIntent,
    ConditionalEvaluationRecord, DecisionEvaluationIntent, DecisionEvaluationRecord,
    DeploymentIntent, HistoryDeletionIntent, IdentitySetupIntent, IncidentIntent, JobBatchIntent,
    JobIntent, JobLimitIntent, JobLimitRecord, MessageCorrelationIntent, MessageIntent, NO_KEY,
    Payload, ProcessInstanceBusinessIdIntent, ProcessInstanceCreationIntent,
    ProcessInstanceCreationRecord, ProcessInstanceIntent, ProcessInstanceMigrationIntent,
    ProcessInstanceModificationIntent, Rejection, RejectionType, ResourceDeletionIntent,
    SignalIntent, TimerIntent, UserTaskIntent, VariableDocumentIntent, permission,
    tenant_or_default,
};

use self::owner::Owner;
use super::rejection::{Verdict, missing_target};
use crate::context::Context;
use crate::resource::{self, Access};
use crate::state::target;

pub(crate) use self::triggers::authorize_starts;

const CREATE: Permission = permission!(ProcessDefinition: CreateProcessInstance);
const DELETE: Permission = permission!(ProcessDefinition: DeleteProcessInstance);
/// Also the permission to activate the jobs of a process.
pub(crate) const UPDATE: Permission = permission!(ProcessDefinition: UpdateProcessInstance);

/// Checks a command against its caller's rights, if it has any.
pub(crate) fn authorize(context: &mut Context<'_>, command: &Command) -> Verdict {
    match command.caller.rights() {
        Some(rights) => Check { context, command, rights }.run(),
        None => Ok(()),
    }
}

/// The authorization of one command.
struct Check<'a, 'b> {
    context: &'a mut Context<'b>,
    command: &'a Command,
    rights: &'a Rights,
}

impl Check<'_, '_> {
    /// The rules. There is no wildcard arm, so a new value type does not compile without one.
    #[rustfmt::skip]
    fn run(&mut self) -> Verdict {
        let command = self.command;
        let key = command.key;
        match &command.payload {
            Payload::Deployment(DeploymentIntent::Create, value) => self.on_deployment(value),
            Payload::ProcessInstanceImport(intent, value) => self.on_import(*intent, value),
            Payload::MessageImport(_, value) => self.on_message_import(value),
            // With a key, this and a broadcast are distributions from another partition.
            Payload::ResourceDeletion(ResourceDeletionIntent::Delete, value) if key == NO_KEY => {
                self.delete_resource(value)
            }
            Payload::ProcessInstanceCreation(
                ProcessInstanceCreationIntent::Create | ProcessInstanceCreationIntent::CreateWithAwaitingResult,
                value,
            ) => self.create_instance(value),
            Payload::HistoryDeletion(_, value) if value.is_of_definition() => self.internal(),
            // Only the view knows the decisions of an evaluation, so the gateway checks them.
            Payload::HistoryDeletion(HistoryDeletionIntent::Delete, value) if value.is_of_decision() => {
                self.on_any(permission!(DecisionDefinition: DeleteDecisionInstance))
            }
            Payload::ProcessInstance(..) | Payload::ProcessInstanceBusinessId(..)
            | Payload::ProcessInstanceModification(..) | Payload::ProcessInstanceMigration(..)
            | Payload::HistoryDeletion(..) | Payload::VariableDocument(..) | Payload::AdHocSubProcessInstruction(..)
            | Payload::Incident(..) | Payload::AgentInstance(..) => self.on_instance(),
            Payload::Job(
                JobIntent::Complete | JobIntent::Fail | JobIntent::ThrowError | JobIntent::Update | JobIntent::UpdateRetries | JobIntent::UpdateTimeout,
                _,
            ) => self.on_target(UPDATE),
            // The activation itself selects only jobs of permitted processes.
            Payload::JobBatch(JobBatchIntent::Activate, value) => {
                value.tenant_ids.iter().try_for_each(|id| self.member_of(id))
            }
            Payload::JobLimit(intent, value) => self.on_job_limit(*intent, value),
            Payload::UserTask(
                intent @ (UserTaskIntent::Complete | UserTaskIntent::Assign | UserTaskIntent::Claim
                    | UserTaskIntent::Update),
                value,
            ) => self.on_user_task(*intent, value),
            Payload::DecisionEvaluation(DecisionEvaluationIntent::Evaluate, value) => self.evaluate_decision(value),
            Payload::Message(MessageIntent::Publish, value) => {
                self.member_of(&value.tenant_id)?;
                self.on_named(permission!(Message: Create), &value.name)
            }
            Payload::Message(MessageIntent::Delete, _) => self.on_target(permission!(Message: Delete)),
            Payload::Timer(TimerIntent::Update | TimerIntent::Fire, value) => self.on_timer(value),
            Payload::MessageCorrelation(MessageCorrelationIntent::Correlate, value) => self.correlate(value),
            Payload::Signal(SignalIntent::Broadcast, value) if key == NO_KEY => self.broadcast(value),
            Payload::ConditionalEvaluation(ConditionalEvaluationIntent::Evaluate, value) => self.evaluate_conditions(value),
            resource::payloads!() => self.on_resource(),
            // The gateway checks the kind of a batch, and selects its items with the caller's rights.
            Payload::BatchOperationCreation(
                BatchOperationCreationIntent::Create | BatchOperationCreationIntent::Append
                    | BatchOperationCreationIntent::Start | BatchOperationCreationIntent::Abort,
                _,
            ) => Ok(()),
            Payload::BatchOperationLifecycle(
                BatchOperationLifecycleIntent::Cancel | BatchOperationLifecycleIntent::Suspend
                    | BatchOperationLifecycleIntent::Resume,
                _,
            ) => self.on_all(permission!(Batch: Update)),

            // The gateway checks these against its identity data.
            skep_protocol::identity_payload!() | Payload::IdentitySetup(IdentitySetupIntent::SetUp, _) => Ok(()),

            // Events, and commands that only Skep sends.
            Payload::Audit(..) | Payload::BatchOperationCreation(..) | Payload::BatchOperationExecution(..)
            | Payload::BatchOperationLifecycle(..) | Payload::Checkpoint(..) | Payload::CommandDistribution(..)
            | Payload::CompensationSubscription(..) | Payload::ConditionalEvaluation(..) | Payload::BusinessIdClaim(..)
            | Payload::ConditionalSubscription(..) | Payload::Decision(..) | Payload::DecisionEvaluation(..)
            | Payload::DecisionRequirements(..) | Payload::Deployment(..) | Payload::Error(..)
            | Payload::Escalation(..) | Payload::ExpressionWarning(..) | Payload::Form(..) | Payload::IdentitySetup(..)
            | Payload::IdentityIndex(..) | Payload::AgentDefinition(..) | Payload::AgentHistory(..) | Payload::SecretReference(..)
            | Payload::Job(..) | Payload::JobBatch(..) | Payload::Message(..) | Payload::MessageBatch(..)
            | Payload::MessageCorrelation(..) | Payload::MessageStartEventSubscription(..)
            | Payload::MessageSubscription(..) | Payload::MultiInstance(..) | Payload::Process(..)
            | Payload::ProcessEvent(..) | Payload::ProcessInstanceBatch(..) | Payload::ProcessInstanceCreation(..)
            | Payload::ProcessInstanceResult(..) | Payload::ProcessMessageSubscription(..) | Payload::Purge(..)
            | Payload::Reader(..) | Payload::Resource(..) | Payload::ResourceDeletion(..) | Payload::Scale(..)
            | Payload::Signal(..) | Payload::SignalSubscription(..) | Payload::Timer(..) | Payload::UserTask(..)
            | Payload::ImportedKey(..) | Payload::Variable(..) | Payload::JobPermit(..)
            | Payload::DefinitionDrain(..) | Payload::DefinitionHold(..) | Payload::Retention(..) => self.internal(),
        }
    }

    /// The rules of commands that change a process instance.
    #[rustfmt::skip]
    fn on_instance(&mut self) -> Verdict {
        let command = self.command;
        match &command.payload {
            Payload::ProcessInstance(ProcessInstanceIntent::Cancel, _) => {
                self.on_target(permission!(ProcessDefinition: CancelProcessInstance))
            }
            Payload::ProcessInstance(ProcessInstanceIntent::Suspend | ProcessInstanceIntent::Resume, _) => {
                self.on_target(permission!(ProcessDefinition: SuspendProcessInstance))
            }
            Payload::ProcessInstanceModification(ProcessInstanceModificationIntent::Modify, _) => {
                self.on_target(permission!(ProcessDefinition: ModifyProcessInstance))
            }
            Payload::ProcessInstanceMigration(ProcessInstanceMigrationIntent::Migrate, value) => {
                let (key, target) = (target::key(command), value.target_process_definition_key);
                self.on_target(UPDATE)?;
                self.on_definition(UPDATE, target, || format!(
                    "Expected to migrate process instance '{key}' to process definition '{target}', but no such \
                     process definition was found"
                ))
            }
            // Only the view knows the process of an ended instance, so the gateway checks that one.
            Payload::HistoryDeletion(HistoryDeletionIntent::Delete, _) => match self.target() {
                None => self.on_any(DELETE),
                owner => self.on_owner(DELETE, owner, || missing_target(command).reason),
            },
            Payload::ProcessInstanceBusinessId(ProcessInstanceBusinessIdIntent::Assign, _)
            | Payload::VariableDocument(VariableDocumentIntent::Update, _)
            | Payload::AdHocSubProcessInstruction(AdHocSubProcessInstructionIntent::Activate, _)
            | Payload::AgentInstance(AgentInstanceIntent::Create | AgentInstanceIntent::Update, _)
            | Payload::Incident(IncidentIntent::Resolve, _) => self.on_target(UPDATE),
            _ => self.internal(),
        }
    }

    fn create_instance(&mut self, value: &ProcessInstanceCreationRecord) -> Verdict {
        match (&*value.bpmn_process_id, value.process_definition_key) {
            ("", NO_KEY) => self.on_any(CREATE),
            ("", key) => self.on_definition(CREATE, key, || {
                format!("Expected to find process definition with key '{key}', but none found")
            }),
            (id, _) => self.member_of(&value.tenant_id).and_then(|()| self.on_named(CREATE, id)),
        }
    }

    fn evaluate_decision(&self, value: &DecisionEvaluationRecord) -> Verdict {
        const EVALUATE: Permission = permission!(DecisionDefinition: CreateDecisionInstance);
        let key = value.decision_key;
        if key == NO_KEY {
            self.member_of(&value.tenant_id)?;
            return self.on_named(EVALUATE, &value.decision_id);
        }
        let decisions = &self.context.state.decisions;
        let owner = decisions.read(&key, |it| Owner::new(&it.tenant_id, &it.decision_id));
        self.on_owner(EVALUATE, owner, || {
            format!("Expected to evaluate decision '{key}', but no decision found for key '{key}'")
        })
    }

    /// Without a definition, `authorize_starts` follows once the conditions are evaluated.
    fn evaluate_conditions(&mut self, value: &ConditionalEvaluationRecord) -> Verdict {
        match value.process_definition_key {
            NO_KEY => self.member_of(&value.tenant_id).and_then(|()| self.on_any(CREATE)),
            key => self.on_definition(CREATE, key, || {
                format!(
                    "Expected to evaluate conditional start events of process definition '{key}', but no such \
                     process definition was found"
                )
            }),
        }
    }

    fn on_resource(&self) -> Verdict {
        let change = resource::change_of(&self.command.payload).filter(|it| !it.is_event);
        let access = change.and_then(|it| it.resource.access(it.operation, self.command.key));
        let Some(Access { permission, id, tenant_id }) = access else { return self.internal() };
        tenant_id.map_or(Ok(()), |it| self.member_of(it))?;
        id.map_or_else(|| self.on_all(permission), |id| self.on_named(permission, id))
    }

    fn on_job_limit(&self, intent: JobLimitIntent, value: &JobLimitRecord) -> Verdict {
        use JobLimitIntent::{Delete, Pause, Resume, Update};
        if !matches!(intent, Update | Delete | Pause | Resume) {
            return self.internal();
        }
        self.member_of(&value.tenant_id)?;
        self.on_named(permission!(System: Update), &value.job_type)
    }

    fn internal(&self) -> Verdict {
        let payload = &self.command.payload;
        let (value_type, intent) = (payload.value_type().name(), payload.intent_name());
        let reason = format!(
            "Expected a command that clients may send, but {value_type} {intent} is not one"
        );
        Err(Rejection::new(RejectionType::Forbidden, reason))
    }

    /// Requires membership of a tenant that the command names.
    fn member_of(&self, tenant_id: &str) -> Verdict {
        if self.rights.has_tenant(tenant_id) {
            return Ok(());
        }
        let tenant_id = tenant_or_default(tenant_id);
        let reason = format!(
            "Expected to perform the operation for tenant '{tenant_id}', but the caller is not assigned to this tenant"
        );
        Err(Rejection::new(RejectionType::Forbidden, reason))
    }

    /// Requires the permission on an id that the command names, whether or not that resource exists.
    fn on_named(&self, permission: Permission, id: &str) -> Verdict {
        if self.rights.allows(permission, id) {
            return Ok(());
        }
        Err(Rejection::new(RejectionType::Forbidden, permission.denial(Some(id))))
    }

    /// Requires the permission on `*`.
    fn on_all(&self, permission: Permission) -> Verdict {
        require(*self.rights.ids(permission) == Ids::All, permission)
    }

    /// Requires the permission on at least one resource.
    fn on_any(&self, permission: Permission) -> Verdict {
        require(*self.rights.ids(permission) != Ids::None, permission)
    }
}

fn require(is_allowed: bool, permission: Permission) -> Verdict {
    if is_allowed {
        Ok(())
    } else {
        Err(Rejection::new(RejectionType::Forbidden, permission.denial(None)))
    }
}
