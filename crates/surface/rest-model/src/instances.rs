//! Process instances and their variables.

use std::borrow::Cow;

use serde_json::value::RawValue;

use crate::{Key, Object, OperationReference, Text};

requests! {
    pub struct Creation {
        pub process_definition_id: Option<String>,
        pub process_definition_key: Option<Key>,
        /// With `processDefinitionId`. The default is the latest version.
        pub process_definition_version: Option<i32>,
        /// With `processDefinitionId`, in place of a version: the latest version with this tag.
        pub process_definition_version_tag: Option<String>,
        #[schemars(with = "Option<Object>")]
        pub variables: Option<Box<RawValue>>,
        pub tenant_id: Option<String>,
        #[serde(default)]
        pub operation_reference: OperationReference,
        pub start_instructions: Option<Vec<StartInstruction>>,
        pub runtime_instructions: Option<Vec<RuntimeInstruction>>,
        /// Respond only when the instance has completed.
        pub await_completion: Option<bool>,
        /// The variables to return with the result; empty means all.
        pub fetch_variables: Option<Vec<String>>,
        /// How long the gateway waits, in milliseconds. 0 selects its default.
        pub request_timeout: Option<i64>,
        pub tags: Option<Vec<String>>,
        pub business_id: Option<String>,
    }

    pub struct StartInstruction {
        pub element_id: String,
    }

    pub struct RuntimeInstruction {
        pub r#type: Option<String>,
        pub after_element_id: String,
    }

    pub struct SetVariables {
        #[schemars(with = "Object")]
        pub variables: Box<RawValue>,
        /// Set the variables in this scope, instead of where they are defined.
        #[serde(default)]
        pub local: Option<bool>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }

    pub struct BusinessId {
        pub business_id: String,
    }
}

responses! {
    pub struct CreatedProcessInstance<'a, V: Default = Object> {
        pub process_definition_id: Text<'a>,
        pub process_definition_version: i64,
        pub tenant_id: Text<'a>,
        pub variables: V,
        pub process_definition_key: Key,
        pub process_instance_key: Key,
        pub tags: Cow<'a, [String]>,
        pub business_id: Option<Text<'a>>,
    }

    pub struct CallHierarchyEntry {
        pub process_instance_key: Key,
        pub process_definition_key: Key,
        pub process_definition_name: String,
    }

    pub struct SequenceFlow {
        pub sequence_flow_id: String,
        pub process_instance_key: Key,
        pub root_process_instance_key: Option<Key>,
        pub process_definition_key: Key,
        pub process_definition_id: String,
        pub element_id: String,
        pub tenant_id: String,
    }
}
