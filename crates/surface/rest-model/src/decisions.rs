//! The evaluation of decisions.

use serde_json::value::RawValue;

use crate::search::InstanceWarning;
use crate::{Key, Object};

requests! {
    pub struct Evaluation {
        pub decision_definition_id: Option<String>,
        pub decision_definition_key: Option<Key>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub tenant_id: Option<String>,
    }
}

responses! {
    pub struct DecisionEvaluation<R: Default = Vec<MatchedRule>, I: Default = Vec<EvaluatedInput>> {
        pub decision_definition_id: String,
        pub decision_definition_key: Key,
        pub decision_definition_name: String,
        pub decision_definition_version: i64,
        pub decision_evaluation_key: Key,
        pub decision_instance_key: Key,
        pub decision_requirements_id: String,
        pub decision_requirements_key: Key,
        pub evaluated_decisions: Vec<EvaluatedDecision<R, I>>,
        pub failed_decision_definition_id: Option<String>,
        pub failure_message: Option<String>,
        /// JSON text.
        pub output: String,
        pub tenant_id: String,
        /// A Skep extension: those of all evaluated decisions.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        pub warnings: Vec<InstanceWarning>,
    }

    pub struct EvaluatedDecision<R: Default = Vec<MatchedRule>, I: Default = Vec<EvaluatedInput>> {
        pub decision_definition_id: String,
        pub decision_definition_name: String,
        pub decision_definition_version: i64,
        pub decision_definition_type: String,
        /// JSON text.
        pub output: String,
        pub tenant_id: String,
        pub matched_rules: R,
        pub evaluated_inputs: I,
        pub decision_definition_key: Key,
        pub decision_evaluation_instance_key: String,
    }

    pub struct MatchedRule {
        pub rule_id: String,
        pub rule_index: i64,
        pub evaluated_outputs: Vec<EvaluatedOutput>,
    }

    pub struct EvaluatedOutput {
        pub output_id: String,
        pub output_name: String,
        pub output_value: String,
        pub rule_id: String,
        pub rule_index: i64,
    }

    pub struct EvaluatedInput {
        pub input_id: String,
        pub input_name: String,
        pub input_value: String,
    }
}
