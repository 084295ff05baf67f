//! The rows of imported call hierarchies.

use skep_protocol::Key;

/// A hierarchy that was imported. The row outlives the instance, so that a repeated import never runs it twice.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct Import {
    #[prost(uint64, tag = "1")]
    pub(crate) process_instance_key: Key,
    /// The start of the root in the source, epoch milliseconds; 0 if it is unknown.
    #[prost(int64, tag = "2")]
    pub(crate) started_ms: i64,
    /// The process of the root. It tells instances apart that have no start date.
    #[prost(string, tag = "3")]
    pub(crate) bpmn_process_id: String,
}

/// A hierarchy that waits for the resumption of its source.
#[derive(Clone, PartialEq, prost::Message)]
pub(crate) struct WaitingImport {
    /// Its process instances that are not suspended in the source, and that nobody has resumed.
    #[prost(uint64, repeated, tag = "1")]
    pub(crate) resumed_keys: Vec<Key>,
    /// Somebody has resumed one of them by its key.
    #[prost(bool, tag = "2")]
    pub(crate) has_run: bool,
}
