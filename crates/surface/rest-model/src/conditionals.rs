//! Conditional start events.

use serde_json::value::RawValue;

use crate::{Key, Object};

requests! {
    pub struct Evaluation {
        #[schemars(with = "Object")]
        pub variables: Box<RawValue>,
        pub process_definition_key: Option<Key>,
        pub tenant_id: Option<String>,
    }
}

responses! {
    pub struct ConditionalEvaluation {
        pub conditional_evaluation_key: Key,
        pub tenant_id: String,
        pub process_instances: Vec<ProcessInstanceReference>,
    }

    pub struct ProcessInstanceReference {
        pub process_definition_key: Key,
        pub process_instance_key: Key,
    }
}
