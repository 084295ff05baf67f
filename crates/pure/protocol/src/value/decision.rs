//! Decisions, decision requirements graphs, and evaluations with their trace.

use bytes::Bytes;

use crate::fields::{Field, root};
use crate::{Key, NO_KEY, ResourceRecord};

crate::records! {
    /// A decision that a deployment has created, or found to be a duplicate.
    pub struct DecisionMetadata {
        /// Decision id.
        pub decision_id: String = 1,
        /// Name.
        pub decision_name: String = 2,
        /// Version, from 1.
        pub version: u32 = 3,
        /// Version tag of the model, empty when none.
        pub version_tag: String = 8,
        /// Decision.
        pub decision_key: Key = 4,
        /// Id of its decision requirements graph.
        pub decision_requirements_id: String = 5,
        /// Its decision requirements graph.
        pub decision_requirements_key: Key = 6,
        /// It is a duplicate of a deployed version.
        pub duplicate: bool = 7,
        /// The deployment that created it; for a duplicate an earlier one.
        pub deployment_key: Key = 9,
        "tenantId" => Field::RecordTenant,
    }

    /// A decision requirements graph that a deployment has created, or found to be a duplicate.
    pub struct DecisionRequirementsMetadata {
        /// Id of the graph.
        pub decision_requirements_id: String = 1,
        /// Name.
        pub decision_requirements_name: String = 2,
        /// Version, from 1.
        pub version: u32 = 3 [name = "decisionRequirementsVersion"],
        /// Decision requirements graph.
        pub decision_requirements_key: Key = 4,
        /// Namespace of the model.
        pub namespace: String = 5,
        /// File that it came from.
        pub resource_name: String = 6,
        /// Checksum of the file.
        pub checksum: Bytes = 7,
        /// It is a duplicate of a deployed version.
        pub duplicate: bool = 8,
        "tenantId" => Field::RecordTenant,
        /// Names of the files of the deployment that it imports, those that others import first.
        pub imported_resource_names: Vec<String> = 9 [internal],
    }

    /// Intents of DECISION.
    pub enum DecisionIntent: u8 { Created = 0, Deleted = 1 }

    /// Value of DECISION.
    pub struct DecisionRecord {
        /// Decision id.
        pub decision_id: String = 1,
        /// Name.
        pub decision_name: String = 2,
        /// Version, from 1.
        pub version: u32 = 3,
        /// Version tag, empty when none.
        pub version_tag: String = 7,
        /// Decision.
        pub decision_key: Key = 4,
        /// Id of its decision requirements graph.
        pub decision_requirements_id: String = 5,
        /// Its decision requirements graph.
        pub decision_requirements_key: Key = 6,
        "duplicate" => Field::Flag(false),
        /// The deployment that created it.
        pub deployment_key: Key = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 9 [tenant],
    }

    /// Intents of DECISION_REQUIREMENTS.
    pub enum DecisionRequirementsIntent: u8 { Created = 0, Deleted = 1 }

    /// Value of DECISION_REQUIREMENTS.
    pub struct DecisionRequirementsRecord {
        /// Id of the graph.
        pub decision_requirements_id: String = 1,
        /// Name.
        pub decision_requirements_name: String = 2,
        /// Version, from 1.
        pub version: u32 = 3 [name = "decisionRequirementsVersion"],
        /// Decision requirements graph.
        pub decision_requirements_key: Key = 4,
        /// Namespace of the model.
        pub namespace: String = 5,
        /// File that it came from.
        pub resource_name: String = 6,
        /// The file's content; empty on deletion.
        pub resource: Bytes = 7,
        /// Checksum of the file.
        pub checksum: Bytes = 8,
        "duplicate" => Field::Flag(false),
        /// Tenant; empty means the default one.
        pub tenant_id: String = 10 [tenant],
        /// The deployment that created it.
        pub deployment_key: Key = 9 [internal],
        /// The files that it imports, those that others import first: the graph stays whole when they get
        /// new versions or are deleted.
        pub imports: Vec<ResourceRecord> = 11 [internal],
    }

    /// Intents of DECISION_EVALUATION.
    pub enum DecisionEvaluationIntent: u8 { Evaluated = 0, Failed = 1, Evaluate = 2 }

    /// Value of DECISION_EVALUATION.
    pub struct DecisionEvaluationRecord {
        /// Decision id.
        pub decision_id: String = 1,
        /// Name.
        pub decision_name: String = 2,
        /// Version.
        pub decision_version: u32 = 3,
        /// Decision.
        pub decision_key: Key = 4,
        /// Id of its decision requirements graph.
        pub decision_requirements_id: String = 5,
        /// Its decision requirements graph.
        pub decision_requirements_key: Key = 6,
        /// Output, a MessagePack value; null when the evaluation failed.
        pub decision_output: Bytes = 7 [value],
        /// Variables: of the command, or those of the element's scopes that the evaluation read. A
        /// MessagePack map.
        pub variables: Bytes = 8 [document],
        /// The calling business rule task; none for a client's request. Boxed: rare values must not make
        /// every record larger.
        pub caller: Option<Box<DecisionCaller>> = 9 [hidden],
        "bpmnProcessId" => Field::Text(&self.task().bpmn_process_id),
        "processDefinitionKey" => Field::Key(self.task().process_definition_key),
        "processInstanceKey" => Field::Key(self.task().process_instance_key),
        "elementId" => Field::Text(&self.task().element_id),
        "elementInstanceKey" => Field::Key(self.task().element_instance_key),
        /// Why there is no output; empty when there is one.
        pub evaluation_failure_message: String = 10,
        /// The decision that failed: the requested one or one that it requires.
        pub failed_decision_id: String = 11,
        /// The decisions that were evaluated, in the order in which they ended.
        pub evaluated_decisions: Vec<EvaluatedDecisionRecord> = 12,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 13 [tenant],
        "rootProcessInstanceKey" => {
            root(self.task().root_process_instance_key, self.task().process_instance_key)
        },
    }

    /// The business rule task that a decision was evaluated for.
    #[no_export]
    pub struct DecisionCaller {
        /// Process id.
        pub bpmn_process_id: String = 1,
        /// Process definition.
        pub process_definition_key: Key = 2,
        /// Process instance.
        pub process_instance_key: Key = 3,
        /// The task.
        pub element_id: String = 4,
        /// Its instance.
        pub element_instance_key: Key = 5,
        /// The root of the call hierarchy; 0 in the root itself.
        pub root_process_instance_key: Key = 6,
    }

    /// The evaluation of one decision.
    pub struct EvaluatedDecisionRecord {
        /// Decision id.
        pub decision_id: String = 1,
        /// Name.
        pub decision_name: String = 2,
        /// Decision.
        pub decision_key: Key = 3,
        /// Version.
        pub decision_version: u32 = 4,
        /// The type of its logic, for example `DECISION_TABLE`.
        pub decision_type: String = 5,
        /// Output, a MessagePack value.
        pub decision_output: Bytes = 6 [value],
        /// Inputs of a decision table.
        pub evaluated_inputs: Vec<EvaluatedInputRecord> = 7,
        /// Rules of a decision table that matched.
        pub matched_rules: Vec<MatchedRuleRecord> = 8,
        "decisionEvaluationInstanceKey" => Field::ItemKey,
        "tenantId" => Field::RecordTenant,
        /// Warnings of the evaluation.
        pub warnings: Vec<EvaluationWarningRecord> = 9 [internal],
    }

    /// The value of an input of a decision table.
    pub struct EvaluatedInputRecord {
        /// Id of the input.
        pub input_id: String = 1,
        /// Its label or expression.
        pub input_name: String = 2,
        /// A MessagePack value.
        pub input_value: Bytes = 3 [value],
    }

    /// A rule that matched.
    pub struct MatchedRuleRecord {
        /// Id of the rule.
        pub rule_id: String = 1,
        /// Its index in the table, from 1.
        pub rule_index: u32 = 2,
        /// Its outputs.
        pub evaluated_outputs: Vec<EvaluatedOutputRecord> = 3,
    }

    /// An output of a rule that matched.
    pub struct EvaluatedOutputRecord {
        /// Id of the output.
        pub output_id: String = 1,
        /// Its label or name.
        pub output_name: String = 2,
        /// A MessagePack value.
        pub output_value: Bytes = 3 [value],
    }

    /// A warning: an error that made a part of a result null.
    pub struct EvaluationWarningRecord {
        /// The element of the model with the expression.
        pub element_id: String = 1,
        /// The expression.
        pub expression: String = 2,
        /// What went wrong.
        pub message: String = 3,
        /// First byte of the expression that it is about.
        pub span_start: u32 = 4,
        /// First byte after that.
        pub span_end: u32 = 5,
    }
}

impl DecisionEvaluationRecord {
    /// The calling task; one with default values for a client's request.
    fn task(&self) -> &DecisionCaller {
        static NONE: DecisionCaller = DecisionCaller {
            bpmn_process_id: String::new(),
            process_definition_key: NO_KEY,
            process_instance_key: NO_KEY,
            element_id: String::new(),
            element_instance_key: NO_KEY,
            root_process_instance_key: NO_KEY,
        };
        self.caller.as_deref().unwrap_or(&NONE)
    }
}
