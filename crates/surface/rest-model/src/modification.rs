//! Modification and migration of a process instance.

use serde_json::value::RawValue;

use crate::{Key, Object, OperationReference};

requests! {
    #[derive(Default)]
    pub struct DryRun {
        /// Only check whether the change would be accepted. A Skep extension.
        #[serde(default)]
        pub dry_run: bool,
    }

    #[derive(Default)]
    pub struct Modification {
        #[serde(default)]
        pub operation_reference: OperationReference,
        pub activate_instructions: Option<Vec<Activate>>,
        pub move_instructions: Option<Vec<Move>>,
        pub terminate_instructions: Option<Vec<Terminate>>,
    }

    pub struct Activate {
        pub element_id: String,
        pub ancestor_element_instance_key: Option<Key>,
        pub variable_instructions: Option<Vec<Variables>>,
    }

    pub struct Variables {
        #[schemars(with = "Object")]
        pub variables: Box<RawValue>,
        pub scope_id: Option<String>,
    }

    pub struct Terminate {
        pub element_id: Option<String>,
        pub element_instance_key: Option<Key>,
    }

    pub struct Move {
        pub source_element_instruction: Source,
        pub target_element_id: String,
        pub ancestor_scope_instruction: Option<Ancestor>,
        pub variable_instructions: Option<Vec<Variables>>,
    }

    /// One element instance by key, or all instances of an element by id.
    pub struct Source {
        /// `byId` or `byKey`. It can be omitted.
        pub source_type: Option<String>,
        pub source_element_id: Option<String>,
        pub source_element_instance_key: Option<Key>,
    }

    pub struct Ancestor {
        /// `direct`, `inferred` or `sourceParent`.
        pub ancestor_scope_type: String,
        pub ancestor_element_instance_key: Option<Key>,
    }

    /// The target definition and the element mappings of a migration.
    pub struct MigrationPlan {
        pub target_process_definition_key: Key,
        pub mapping_instructions: Vec<Mapping>,
    }

    pub struct Mapping {
        pub source_element_id: String,
        pub target_element_id: String,
    }

    pub struct Migration {
        pub target_process_definition_key: Key,
        pub mapping_instructions: Vec<Mapping>,
        #[serde(default)]
        pub operation_reference: OperationReference,
    }
}
