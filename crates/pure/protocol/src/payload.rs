//! Value type, intent and value of a record in one.

use prost::Message;

use crate::fields::Fields;
use crate::identity_payload;
use crate::intent::*;
use crate::value::*;

macro_rules! payloads {
    ($($number:literal $name:ident $text:literal $intent:ident $value:ty,)*) => {
        /// What a record is about; the numbers are those of Zeebe's protocol.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        #[repr(u8)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum ValueType { $($name = $number,)* }

        impl ValueType {
            /// The name that exporters and golden scripts show.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }
        }

        /// Intent and value, by value type.
        #[derive(Clone, Debug, PartialEq)]
        #[allow(missing_docs, reason = "the names are the documentation")]
        pub enum Payload { $($name($intent, $value),)* }

        fn known_names(value_type: u8, intent: u8) -> Option<(&'static str, &'static str)> {
            match value_type {
                $($number => Some(($text, $intent::from_number(intent)?.name())),)*
                _ => None,
            }
        }

        impl Payload {
            /// The value type.
            #[must_use]
            pub fn value_type(&self) -> ValueType {
                match self { $(Self::$name(..) => ValueType::$name,)* }
            }

            /// The intent's name.
            #[must_use]
            pub fn intent_name(&self) -> &'static str {
                match self { $(Self::$name(intent, _) => intent.name(),)* }
            }

            /// The intent's number.
            #[must_use]
            pub fn intent_number(&self) -> u8 {
                match self { $(Self::$name(intent, _) => *intent as u8,)* }
            }

            /// The fields of the value.
            #[must_use]
            pub fn fields(&self) -> &dyn Fields {
                match self { $(Self::$name(_, value) => value,)* }
            }

            /// Bytes of the encoded value.
            #[must_use]
            pub fn encoded_len(&self) -> usize {
                match self { $(Self::$name(_, value) => value.encoded_len(),)* }
            }

            /// Appends the encoded value.
            pub fn encode_value(&self, out: &mut Vec<u8>) {
                match self { $(Self::$name(_, value) => value.encode_raw(out),)* }
            }

            /// Reads a value back; `None` when the numbers are unknown to this version.
            ///
            /// # Errors
            /// When the bytes are not a value of that type.
            pub fn decode(value_type: u8, intent: u8, bytes: bytes::Bytes) -> Result<Option<Self>, prost::DecodeError> {
                match value_type {
                    $($number => match $intent::from_number(intent) {
                        Some(intent) => Ok(Some(Self::$name(intent, <$value>::decode(bytes)?))),
                        None => Ok(None),
                    },)*
                    _ => Ok(None),
                }
            }
        }
    };
}

/// The names of a value type and an intent by their numbers.
pub(crate) fn names_of(value_type: u32, intent: u32) -> (&'static str, &'static str) {
    let numbers = u8::try_from(value_type).ok().zip(u8::try_from(intent).ok());
    numbers
        .and_then(|(value_type, intent)| known_names(value_type, intent))
        .unwrap_or(("UNKNOWN", "UNKNOWN"))
}

payloads! {
    0 Job "JOB" JobIntent JobRecord,
    4 Deployment "DEPLOYMENT" DeploymentIntent DeploymentRecord,
    5 ProcessInstance "PROCESS_INSTANCE" ProcessInstanceIntent ProcessInstanceRecord,
    6 Incident "INCIDENT" IncidentIntent IncidentRecord,
    10 Message "MESSAGE" MessageIntent MessageRecord,
    11 MessageSubscription "MESSAGE_SUBSCRIPTION" MessageSubscriptionIntent MessageSubscriptionRecord,
    12 ProcessMessageSubscription "PROCESS_MESSAGE_SUBSCRIPTION" ProcessMessageSubscriptionIntent ProcessMessageSubscriptionRecord,
    14 JobBatch "JOB_BATCH" JobBatchIntent JobBatchRecord,
    15 Timer "TIMER" TimerIntent TimerRecord,
    16 MessageStartEventSubscription "MESSAGE_START_EVENT_SUBSCRIPTION" MessageStartEventSubscriptionIntent MessageStartEventSubscriptionRecord,
    17 Variable "VARIABLE" VariableIntent VariableRecord,
    18 VariableDocument "VARIABLE_DOCUMENT" VariableDocumentIntent VariableDocumentRecord,
    19 ProcessInstanceCreation "PROCESS_INSTANCE_CREATION" ProcessInstanceCreationIntent ProcessInstanceCreationRecord,
    20 Error "ERROR" ErrorIntent ErrorRecord,
    21 ProcessInstanceResult "PROCESS_INSTANCE_RESULT" ProcessInstanceResultIntent ProcessInstanceResultRecord,
    22 Process "PROCESS" ProcessIntent ProcessRecord,
    24 ProcessEvent "PROCESS_EVENT" ProcessEventIntent ProcessEventRecord,
    25 Decision "DECISION" DecisionIntent DecisionRecord,
    26 DecisionRequirements "DECISION_REQUIREMENTS" DecisionRequirementsIntent DecisionRequirementsRecord,
    27 DecisionEvaluation "DECISION_EVALUATION" DecisionEvaluationIntent DecisionEvaluationRecord,
    28 ProcessInstanceModification "PROCESS_INSTANCE_MODIFICATION" ProcessInstanceModificationIntent ProcessInstanceModificationRecord,
    29 Escalation "ESCALATION" EscalationIntent EscalationRecord,
    30 SignalSubscription "SIGNAL_SUBSCRIPTION" SignalSubscriptionIntent SignalSubscriptionRecord,
    31 Signal "SIGNAL" SignalIntent SignalRecord,
    32 ResourceDeletion "RESOURCE_DELETION" ResourceDeletionIntent ResourceDeletionRecord,
    33 CommandDistribution "COMMAND_DISTRIBUTION" CommandDistributionIntent CommandDistributionRecord,
    34 ProcessInstanceBatch "PROCESS_INSTANCE_BATCH" ProcessInstanceBatchIntent ProcessInstanceBatchRecord,
    35 MessageBatch "MESSAGE_BATCH" MessageBatchIntent MessageBatchRecord,
    36 Form "FORM" FormIntent FormRecord,
    37 UserTask "USER_TASK" UserTaskIntent Box<UserTaskRecord>,
    38 ProcessInstanceMigration "PROCESS_INSTANCE_MIGRATION" ProcessInstanceMigrationIntent ProcessInstanceMigrationRecord,
    39 CompensationSubscription "COMPENSATION_SUBSCRIPTION" CompensationSubscriptionIntent CompensationSubscriptionRecord,
    40 MessageCorrelation "MESSAGE_CORRELATION" MessageCorrelationIntent MessageCorrelationRecord,
    41 User "USER" IdentityIntent UserRecord,
    43 Authorization "AUTHORIZATION" IdentityIntent AuthorizationRecord,
    44 Resource "RESOURCE" ResourceIntent DeployedResourceRecord,
    45 Tenant "TENANT" IdentityIntent TenantRecord,
    46 Group "GROUP" IdentityIntent GroupRecord,
    47 MappingRule "MAPPING_RULE" IdentityIntent MappingRuleRecord,
    48 IdentitySetup "IDENTITY_SETUP" IdentitySetupIntent IdentitySetupRecord,
    49 Role "ROLE" IdentityIntent RoleRecord,
    50 BatchOperationCreation "BATCH_OPERATION_CREATION" BatchOperationCreationIntent BatchOperationRecord,
    51 BatchOperationExecution "BATCH_OPERATION_EXECUTION" BatchOperationExecutionIntent BatchOperationRecord,
    53 AdHocSubProcessInstruction "AD_HOC_SUB_PROCESS_INSTRUCTION" AdHocSubProcessInstructionIntent AdHocSubProcessInstructionRecord,
    54 BatchOperationLifecycle "BATCH_OPERATION_LIFECYCLE_MANAGEMENT" BatchOperationLifecycleIntent BatchOperationRecord,
    58 MultiInstance "MULTI_INSTANCE" MultiInstanceIntent MultiInstanceRecord,
    61 ClusterVariable "CLUSTER_VARIABLE" ClusterVariableIntent ClusterVariableRecord,
    62 HistoryDeletion "HISTORY_DELETION" HistoryDeletionIntent HistoryDeletionRecord,
    63 ConditionalSubscription "CONDITIONAL_SUBSCRIPTION" ConditionalSubscriptionIntent ConditionalSubscriptionRecord,
    64 ConditionalEvaluation "CONDITIONAL_EVALUATION" ConditionalEvaluationIntent ConditionalEvaluationRecord,
    68 GlobalListener "GLOBAL_LISTENER" GlobalListenerIntent GlobalListenerRecord,
    74 ProcessInstanceBusinessId "PROCESS_INSTANCE_BUSINESS_ID" ProcessInstanceBusinessIdIntent ProcessInstanceBusinessIdRecord,
    217 BusinessIdClaim "BUSINESS_ID_CLAIM" BusinessIdClaimIntent BusinessIdClaimRecord,
    218 DefinitionDrain "DEFINITION_DRAIN" DefinitionDrainIntent DefinitionDrainRecord,
    219 DefinitionHold "DEFINITION_HOLD" DefinitionHoldIntent DefinitionHoldRecord,
    220 MessageImport "MESSAGE_IMPORT" MessageImportIntent Box<MessageImportRecord>,
    230 JobPermit "JOB_PERMIT" JobPermitIntent JobPermitRecord,
    240 SecretReference "SECRET_REFERENCE" SecretReferenceIntent SecretReferenceRecord,
    241 AgentDefinition "AGENT_DEFINITION" AgentDefinitionIntent AgentDefinitionRecord,
    242 AgentInstance "AGENT_INSTANCE" AgentInstanceIntent Box<AgentInstanceRecord>,
    243 AgentHistory "AGENT_HISTORY" AgentHistoryIntent Box<AgentHistoryRecord>,
    244 ProcessInstanceImport "PROCESS_INSTANCE_IMPORT" ProcessInstanceImportIntent Box<ProcessInstanceImportRecord>,
    245 ImportedKey "IMPORTED_KEY" ImportedKeyIntent ImportedKeyRecord,
    247 IdentityIndex "IDENTITY_INDEX" IdentityIndexIntent IdentityIndexRecord,
    248 JobLimit "JOB_LIMIT" JobLimitIntent JobLimitRecord,
    249 Audit "AUDIT_LOG" AuditIntent Box<AuditRecord>,
    251 Purge "PURGE" PurgeIntent PurgeRecord,
    252 Reader "READER" ReaderIntent ReaderRecord,
    253 Scale "SCALE" ScaleIntent ScaleRecord,
    254 Checkpoint "CHECKPOINT" CheckpointIntent CheckpointRecord,
}

impl Payload {
    /// About how many bytes the encoded value takes: exact for what can be large, a guess for the
    /// rest. Costs next to nothing, unlike [`Payload::encoded_len`].
    #[must_use]
    pub fn bytes_estimate(&self) -> usize {
        /// Keys, ids and names of a usual value.
        const SMALL_BYTES: usize = 160;
        SMALL_BYTES + self.variable_bytes()
    }

    /// The variables that a command brings; empty if it has none.
    #[must_use]
    pub fn variables(&self) -> &[u8] {
        match self {
            Self::ProcessInstanceCreation(_, value) => &value.variables,
            Self::Job(_, value) => &value.variables,
            Self::UserTask(_, value) => &value.variables,
            Self::VariableDocument(_, value) => &value.variables,
            Self::Message(_, value) => &value.variables,
            Self::MessageCorrelation(_, value) => &value.variables,
            Self::MessageImport(_, value) => value.message.as_ref().map_or(&[], |it| &it.variables),
            Self::Signal(_, value) => &value.variables,
            Self::ConditionalEvaluation(_, value) => &value.variables,
            Self::DecisionEvaluation(_, value) => &value.variables,
            Self::Incident(_, value) => &value.variables,
            Self::BatchOperationCreation(_, value) => &value.variables,
            _ => &[],
        }
    }

    /// Bytes of everything that a user decides about: texts, documents, lists.
    fn variable_bytes(&self) -> usize {
        match self {
            Self::ProcessInstance(_, value) => {
                let path = value.path.as_ref().map_or(0, |path| path.encoded_len());
                value.element_id.len()
                    + value.bpmn_process_id.len()
                    + value.join_element_id.len()
                    + path
            }
            Self::Variable(_, value) => value.value.len() + value.name.len(),
            Self::Job(_, value) => {
                let headers = value.headers.iter();
                value.variables.len()
                    + value.error_message.len()
                    + value.error_code.len()
                    + value.job_type.len()
                    + headers.map(|header| header.key.len() + header.value.len()).sum::<usize>()
            }
            Self::Deployment(_, value) => value
                .resources
                .iter()
                .map(|resource| resource.content.len() + resource.name.len())
                .sum(),
            Self::Message(_, value) => {
                value.variables.len()
                    + value.name.len()
                    + value.correlation_key.len()
                    + value.message_id.len()
            }
            Self::MessageSubscription(_, value) => {
                value.variables.len() + value.message_name.len() + value.correlation_key.len()
            }
            Self::ProcessMessageSubscription(_, value) => {
                value.variables.len() + value.message_name.len() + value.correlation_key.len()
            }
            Self::MessageStartEventSubscription(_, value) => {
                value.variables.len() + value.message_name.len() + value.correlation_key.len()
            }
            Self::MessageCorrelation(_, value) => {
                value.variables.len() + value.name.len() + value.correlation_key.len()
            }
            Self::JobBatch(_, value) => {
                value.job_keys.len() * 9
                    + value.fetch_variables.iter().map(|name| name.len() + 2).sum::<usize>()
            }
            Self::VariableDocument(_, value) => value.variables.len(),
            Self::ProcessInstanceCreation(_, value) => value.variables.len(),
            Self::ProcessInstanceResult(_, value) => value.variables.len(),
            Self::Process(_, value) => value.resource.len(),
            Self::ProcessEvent(_, value) => value.variables.len(),
            Self::DecisionRequirements(_, value) => {
                value.resource.len()
                    + value.imports.iter().map(|file| file.content.len()).sum::<usize>()
            }
            // A trace has no one part that is large.
            Self::DecisionEvaluation(_, value) => value.encoded_len(),
            Self::Signal(_, value) => value.variables.len() + value.signal_name.len(),
            Self::SignalSubscription(_, value) => value.signal_name.len(),
            Self::Form(_, value) => value.resource.len(),
            Self::Resource(_, value) => value.resource.len(),
            // Assignments and headers have no one part that is large.
            Self::UserTask(_, value) => value.encoded_len(),
            Self::ProcessInstanceModification(_, value) => value.encoded_len(),
            Self::ProcessInstanceMigration(_, value) => value.encoded_len(),
            Self::ConditionalEvaluation(_, value) => value.variables.len(),
            Self::BatchOperationCreation(_, value) => value.encoded_len(),
            Self::ResourceDeletion(_, value) => {
                value.batch_operation.as_ref().map_or(0, |it| it.encoded_len())
            }
            Self::BatchOperationExecution(_, value) => value.error_message.len(),
            Self::MultiInstance(_, value) => value.input_collection.len() + value.output.len(),
            Self::CompensationSubscription(_, value) => value.variables.len(),
            Self::AdHocSubProcessInstruction(_, value) => value.encoded_len(),
            Self::ConditionalSubscription(_, value) => value.condition.len(),
            Self::CommandDistribution(_, value) => value.command.len(),
            Self::ProcessInstanceBatch(_, value) => {
                value.steps.iter().map(|step| step.len() + 4).sum()
            }
            Self::Incident(_, value) => {
                let path = value.path.as_ref().map_or(0, |path| path.encoded_len());
                value.error_message.len() + value.retry_step.len() + value.variables.len() + path
            }
            Self::ProcessInstanceBusinessId(_, value) => value.business_id.len(),
            Self::ProcessInstanceImport(_, value) => value.encoded_len(),
            Self::ImportedKey(_, value) => value.source.len() + value.source_key.len(),
            identity_payload!() | Self::IdentitySetup(..) | Self::Audit(..) => self.encoded_len(),
            Self::ClusterVariable(_, value) => value.encoded_len(),
            Self::JobLimit(..) | Self::JobPermit(..) => self.encoded_len(),
            Self::IdentityIndex(_, value) => value.encoded_len(),
            Self::SecretReference(..)
            | Self::BusinessIdClaim(..)
            | Self::DefinitionDrain(..)
            | Self::DefinitionHold(..)
            | Self::MessageImport(..)
            | Self::AgentDefinition(..)
            | Self::AgentInstance(..)
            | Self::AgentHistory(..) => self.encoded_len(),
            Self::Error(_, value) => value.exception_message.len(),
            Self::Decision(..)
            | Self::Timer(..)
            | Self::Escalation(..)
            | Self::GlobalListener(..)
            | Self::HistoryDeletion(..)
            | Self::BatchOperationLifecycle(..)
            | Self::MessageBatch(..)
            | Self::Scale(..)
            | Self::Purge(..)
            | Self::Reader(..)
            | Self::Checkpoint(..) => 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A record is moved and kept by the thousand: its rarest value must not make all larger.
    #[test]
    fn no_value_is_larger_than_that_of_a_job() {
        assert_eq!(size_of::<Payload>(), size_of::<JobRecord>() + 8);
    }

    #[test]
    fn a_deployment_of_the_first_release_still_reads() {
        // Field 3 (deployment key 7) and a process in field 2, as written before decisions were known.
        let bytes = bytes::Bytes::from_static(b"\x12\x07\x0a\x01p\x10\x01\x18\x05\x18\x07");
        let read = Payload::decode(4, 1, bytes).unwrap().unwrap();
        let process = ProcessMetadata {
            bpmn_process_id: "p".to_owned(),
            version: 1,
            process_definition_key: 5,
            ..ProcessMetadata::default()
        };
        let expected = DeploymentRecord {
            processes: vec![process],
            deployment_key: 7,
            ..DeploymentRecord::default()
        };
        assert_eq!(read, Payload::Deployment(DeploymentIntent::Created, expected));
    }

    #[test]
    fn decisions_have_the_numbers_of_the_contract() {
        let numbers =
            [ValueType::Decision, ValueType::DecisionRequirements, ValueType::DecisionEvaluation]
                .map(|value_type| value_type as u8);
        assert_eq!(numbers, [25, 26, 27]);
        let evaluation = DecisionEvaluationRecord {
            decision_id: "d".to_owned(),
            caller: Some(Box::new(DecisionCaller {
                element_id: "e".to_owned(),
                ..DecisionCaller::default()
            })),
            evaluated_decisions: vec![EvaluatedDecisionRecord::default()],
            ..DecisionEvaluationRecord::default()
        };
        let payload = Payload::DecisionEvaluation(DecisionEvaluationIntent::Failed, evaluation);
        let mut bytes = Vec::new();
        payload.encode_value(&mut bytes);
        assert_eq!(bytes, b"\x0a\x01d\x4a\x03\x22\x01e\x62\x00");
        assert_eq!(Payload::decode(27, 1, bytes.into()).unwrap(), Some(payload));
    }
}
