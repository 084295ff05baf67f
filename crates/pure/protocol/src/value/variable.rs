//! Variables.

use bytes::Bytes;

use crate::Key;

crate::records! {
    /// Intents of VARIABLE.
    pub enum VariableIntent: u8 { Created = 0, Updated = 1 }

    /// Value of VARIABLE. The record's key is the variable's and never changes.
    pub struct VariableRecord {
        /// Name.
        pub name: String = 1 [counted],
        /// Value in MessagePack.
        pub value: Bytes = 2 [value, counted],
        /// Element instance that owns it.
        pub scope_key: Key = 3,
        /// Process instance.
        pub process_instance_key: Key = 4,
        /// Process definition.
        pub process_definition_key: Key = 5,
        /// Process id; empty in records of released versions.
        pub bpmn_process_id: String = 7,
        /// Tenant; empty for the default one.
        pub tenant_id: String = 8 [tenant],
        /// The root of the call hierarchy; 0 in the root itself, and in instances that the first release started.
        pub root_process_instance_key: Key = 6 [root],
    }

    /// How a document is merged.
    pub enum UpdateSemantics: i32 {
        /// Into the scope that has the variable, else into the root.
        Propagate = 0,
        /// Into the given scope only.
        Local = 1,
    }

    /// Intents of VARIABLE_DOCUMENT.
    pub enum VariableDocumentIntent: u8 { Update = 0, Updated = 1, Updating = 2, UpdateDenied = 3 }

    /// Value of VARIABLE_DOCUMENT.
    pub struct VariableDocumentRecord {
        /// Element instance to start at.
        pub scope_key: Key = 1,
        /// How to merge.
        pub update_semantics: i32 = 2 [enum = UpdateSemantics],
        /// The document (UPDATE only).
        pub variables: Bytes = 3 [document, counted],
        /// Tenant; empty for the default one.
        pub tenant_id: String = 4 [tenant],
    }

    /// The precondition for completing a job or a user task.
    pub struct Precondition {
        /// The values that variables have, as seen from its element instance. Null also matches a missing variable.
        pub variables: Bytes = 1 [document],
    }
}
