//! Variables.

use bytes::Bytes;

use crate::Key;
use crate::fields::root;

/// Value of VARIABLE. The record's key is the variable's and never changes.
#[derive(Clone, PartialEq, prost::Message)]
pub struct VariableRecord {
    /// Name.
    #[prost(string, tag = "1")]
    pub name: String,
    /// Value in MessagePack.
    #[prost(bytes = "bytes", tag = "2")]
    pub value: Bytes,
    /// Element instance that owns it.
    #[prost(uint64, tag = "3")]
    pub scope_key: Key,
    /// Process instance.
    #[prost(uint64, tag = "4")]
    pub process_instance_key: Key,
    /// Process definition.
    #[prost(uint64, tag = "5")]
    pub process_definition_key: Key,
    /// Process instance at the top of the calls that led here; 0 when nobody called this one, and in
    /// instances that the first released version started.
    #[prost(uint64, tag = "6")]
    pub root_process_instance_key: Key,
    /// Process id; empty in records of released versions.
    #[prost(string, tag = "7")]
    pub bpmn_process_id: String,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "8")]
    pub tenant_id: String,
}

/// How a document is merged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, prost::Enumeration)]
#[repr(i32)]
pub enum UpdateSemantics {
    /// Into the scope that has the variable, else into the root.
    Propagate = 0,
    /// Into the given scope only.
    Local = 1,
}

impl UpdateSemantics {
    /// The name that exporters show.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Propagate => "PROPAGATE",
            Self::Local => "LOCAL",
        }
    }
}

/// Value of VARIABLE_DOCUMENT.
#[derive(Clone, PartialEq, prost::Message)]
pub struct VariableDocumentRecord {
    /// Element instance to start at.
    #[prost(uint64, tag = "1")]
    pub scope_key: Key,
    /// How to merge.
    #[prost(enumeration = "UpdateSemantics", tag = "2")]
    pub update_semantics: i32,
    /// The document (UPDATE only).
    #[prost(bytes = "bytes", tag = "3")]
    pub variables: Bytes,
    /// Tenant; empty for the default one.
    #[prost(string, tag = "4")]
    pub tenant_id: String,
}

/// What has to hold for a job or a user task to be completed.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Precondition {
    /// The values that variables have, as seen from its element instance. Null also matches a missing variable.
    #[prost(bytes = "bytes", tag = "1")]
    pub variables: Bytes,
}

crate::fields::fields! {
    Precondition {
        variables "variables": Document,
    }
    VariableRecord {
        name "name",
        value "value": Value,
        scope_key "scopeKey",
        process_instance_key "processInstanceKey",
        process_definition_key "processDefinitionKey",
        bpmn_process_id "bpmnProcessId",
        tenant_id "tenantId": Tenant,
        root_process_instance_key "rootProcessInstanceKey": Apart,
        + "rootProcessInstanceKey" root(*root_process_instance_key, *process_instance_key),
    }
    VariableDocumentRecord {
        scope_key "scopeKey",
        update_semantics "updateSemantics": UpdateSemantics,
        variables "variables": Document,
        tenant_id "tenantId": Tenant,
    }
}
