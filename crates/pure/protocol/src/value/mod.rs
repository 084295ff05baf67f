//! Values of records, as protobuf messages: fields are only ever added, numbers never reused.
//!
//! Variable documents are MessagePack maps kept as raw bytes. Keys of 0 mean "none".
//!
//! An intent says what a command requests or an event states. Its number is that of Zeebe's protocol where that has the
//! intent; others begin at 20.

mod ad_hoc;
mod agent;
mod audit;
mod change;
mod checkpoint;
mod claim;
mod cluster_variable;
mod decision;
mod deployment;
mod drain;
mod event;
mod form;
mod identity;
mod identity_index;
mod import;
mod incident;
mod job;
mod job_limit;
mod listener;
mod message;
mod multi_instance;
mod path;
mod process_instance;
mod purge;
mod reader;
mod retention;
mod scale;
mod secret;
mod signal;
mod timer;
mod user_task;
mod variable;
mod warning;

use prost::Message;

use crate::derived::Derived;

pub use ad_hoc::*;
pub use agent::*;
pub use audit::*;
pub use change::*;
pub use checkpoint::*;
pub use claim::*;
pub use cluster_variable::*;
pub use decision::*;
pub use deployment::*;
pub use drain::*;
pub use event::*;
pub use form::*;
pub use identity::*;
pub use identity_index::*;
pub use import::*;
pub use incident::*;
pub use job::*;
pub use job_limit::*;
pub use listener::*;
pub use message::*;
pub use multi_instance::*;
pub use path::*;
pub use process_instance::*;
pub use purge::*;
pub use reader::*;
pub use retention::*;
pub use scale::*;
pub use secret::*;
pub use signal::*;
pub use timer::*;
pub use user_task::*;
pub use variable::*;
pub use warning::*;

// Number, variant, exported name, whether a value is owned by one tenant or shared, intents, value.
crate::payload::payloads! {
    0 Job "JOB" owned JobIntent JobRecord,
    4 Deployment "DEPLOYMENT" owned DeploymentIntent DeploymentRecord,
    5 ProcessInstance "PROCESS_INSTANCE" owned ProcessInstanceIntent ProcessInstanceRecord,
    6 Incident "INCIDENT" owned IncidentIntent IncidentRecord,
    10 Message "MESSAGE" owned MessageIntent MessageRecord,
    11 MessageSubscription "MESSAGE_SUBSCRIPTION" owned MessageSubscriptionIntent MessageSubscriptionRecord,
    12 ProcessMessageSubscription "PROCESS_MESSAGE_SUBSCRIPTION" owned ProcessMessageSubscriptionIntent ProcessMessageSubscriptionRecord,
    14 JobBatch "JOB_BATCH" shared JobBatchIntent JobBatchRecord,
    15 Timer "TIMER" owned TimerIntent TimerRecord,
    16 MessageStartEventSubscription "MESSAGE_START_EVENT_SUBSCRIPTION" owned MessageStartEventSubscriptionIntent MessageStartEventSubscriptionRecord,
    17 Variable "VARIABLE" owned VariableIntent VariableRecord,
    18 VariableDocument "VARIABLE_DOCUMENT" owned VariableDocumentIntent VariableDocumentRecord,
    19 ProcessInstanceCreation "PROCESS_INSTANCE_CREATION" owned ProcessInstanceCreationIntent ProcessInstanceCreationRecord,
    20 Error "ERROR" shared ErrorIntent ErrorRecord,
    21 ProcessInstanceResult "PROCESS_INSTANCE_RESULT" owned ProcessInstanceResultIntent ProcessInstanceResultRecord,
    22 Process "PROCESS" owned ProcessIntent ProcessRecord,
    24 ProcessEvent "PROCESS_EVENT" owned ProcessEventIntent ProcessEventRecord,
    25 Decision "DECISION" owned DecisionIntent DecisionRecord,
    26 DecisionRequirements "DECISION_REQUIREMENTS" owned DecisionRequirementsIntent DecisionRequirementsRecord,
    27 DecisionEvaluation "DECISION_EVALUATION" owned DecisionEvaluationIntent DecisionEvaluationRecord,
    28 ProcessInstanceModification "PROCESS_INSTANCE_MODIFICATION" owned ProcessInstanceModificationIntent ProcessInstanceModificationRecord,
    29 Escalation "ESCALATION" owned EscalationIntent EscalationRecord,
    30 SignalSubscription "SIGNAL_SUBSCRIPTION" owned SignalSubscriptionIntent SignalSubscriptionRecord,
    31 Signal "SIGNAL" owned SignalIntent SignalRecord,
    32 ResourceDeletion "RESOURCE_DELETION" owned ResourceDeletionIntent ResourceDeletionRecord,
    33 CommandDistribution "COMMAND_DISTRIBUTION" shared CommandDistributionIntent CommandDistributionRecord,
    34 ProcessInstanceBatch "PROCESS_INSTANCE_BATCH" owned ProcessInstanceBatchIntent ProcessInstanceBatchRecord,
    35 MessageBatch "MESSAGE_BATCH" shared MessageBatchIntent MessageBatchRecord,
    36 Form "FORM" owned FormIntent FormRecord,
    37 UserTask "USER_TASK" owned UserTaskIntent Box<UserTaskRecord>,
    38 ProcessInstanceMigration "PROCESS_INSTANCE_MIGRATION" owned ProcessInstanceMigrationIntent ProcessInstanceMigrationRecord,
    39 CompensationSubscription "COMPENSATION_SUBSCRIPTION" owned CompensationSubscriptionIntent CompensationSubscriptionRecord,
    40 MessageCorrelation "MESSAGE_CORRELATION" owned MessageCorrelationIntent MessageCorrelationRecord,
    41 User "USER" shared IdentityIntent UserRecord,
    43 Authorization "AUTHORIZATION" shared IdentityIntent AuthorizationRecord,
    44 Resource "RESOURCE" owned ResourceIntent DeployedResourceRecord,
    45 Tenant "TENANT" shared IdentityIntent TenantRecord,
    46 Group "GROUP" shared IdentityIntent GroupRecord,
    47 MappingRule "MAPPING_RULE" shared IdentityIntent MappingRuleRecord,
    48 IdentitySetup "IDENTITY_SETUP" shared IdentitySetupIntent IdentitySetupRecord,
    49 Role "ROLE" shared IdentityIntent RoleRecord,
    50 BatchOperationCreation "BATCH_OPERATION_CREATION" shared BatchOperationCreationIntent BatchOperationRecord,
    51 BatchOperationExecution "BATCH_OPERATION_EXECUTION" shared BatchOperationExecutionIntent BatchOperationRecord,
    53 AdHocSubProcessInstruction "AD_HOC_SUB_PROCESS_INSTRUCTION" owned AdHocSubProcessInstructionIntent AdHocSubProcessInstructionRecord,
    54 BatchOperationLifecycle "BATCH_OPERATION_LIFECYCLE_MANAGEMENT" shared BatchOperationLifecycleIntent BatchOperationRecord,
    58 MultiInstance "MULTI_INSTANCE" owned MultiInstanceIntent MultiInstanceRecord,
    61 ClusterVariable "CLUSTER_VARIABLE" shared ClusterVariableIntent ClusterVariableRecord,
    62 HistoryDeletion "HISTORY_DELETION" owned HistoryDeletionIntent HistoryDeletionRecord,
    63 ConditionalSubscription "CONDITIONAL_SUBSCRIPTION" owned ConditionalSubscriptionIntent ConditionalSubscriptionRecord,
    64 ConditionalEvaluation "CONDITIONAL_EVALUATION" owned ConditionalEvaluationIntent ConditionalEvaluationRecord,
    68 GlobalListener "GLOBAL_LISTENER" shared GlobalListenerIntent GlobalListenerRecord,
    74 ProcessInstanceBusinessId "PROCESS_INSTANCE_BUSINESS_ID" owned ProcessInstanceBusinessIdIntent ProcessInstanceBusinessIdRecord,
    217 BusinessIdClaim "BUSINESS_ID_CLAIM" owned BusinessIdClaimIntent BusinessIdClaimRecord,
    218 DefinitionDrain "DEFINITION_DRAIN" shared DefinitionDrainIntent DefinitionDrainRecord,
    219 DefinitionHold "DEFINITION_HOLD" owned DefinitionHoldIntent DefinitionHoldRecord,
    220 MessageImport "MESSAGE_IMPORT" owned MessageImportIntent Box<MessageImportRecord>,
    221 Retention "RETENTION" shared RetentionIntent RetentionRecord,
    222 ExpressionWarning "EXPRESSION_WARNING" owned ExpressionWarningIntent ExpressionWarningRecord,
    223 Profile "PROFILE" shared IdentityIntent ProfileRecord,
    230 JobPermit "JOB_PERMIT" owned JobPermitIntent JobPermitRecord,
    240 SecretReference "SECRET_REFERENCE" owned SecretReferenceIntent SecretReferenceRecord,
    241 AgentDefinition "AGENT_DEFINITION" owned AgentDefinitionIntent AgentDefinitionRecord,
    242 AgentInstance "AGENT_INSTANCE" owned AgentInstanceIntent Box<AgentInstanceRecord>,
    243 AgentHistory "AGENT_HISTORY" owned AgentHistoryIntent Box<AgentHistoryRecord>,
    244 ProcessInstanceImport "PROCESS_INSTANCE_IMPORT" owned ProcessInstanceImportIntent Box<ProcessInstanceImportRecord>,
    245 ImportedKey "IMPORTED_KEY" owned ImportedKeyIntent ImportedKeyRecord,
    247 IdentityIndex "IDENTITY_INDEX" shared IdentityIndexIntent IdentityIndexRecord,
    248 JobLimit "JOB_LIMIT" owned JobLimitIntent JobLimitRecord,
    249 Audit "AUDIT_LOG" shared AuditIntent Box<AuditRecord>,
    251 Purge "PURGE" shared PurgeIntent PurgeRecord,
    252 Reader "READER" shared ReaderIntent ReaderRecord,
    253 Scale "SCALE" shared ScaleIntent ScaleRecord,
    254 Checkpoint "CHECKPOINT" shared CheckpointIntent CheckpointRecord,
}
