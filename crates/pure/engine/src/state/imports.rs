//! The rows of imported call hierarchies.

use skep_protocol::Key;

skep_protocol::messages! {
    /// A hierarchy that was imported. The row outlives the instance, so that a repeated import never runs it twice.
    pub(crate) struct Import {
        pub(crate) process_instance_key: Key = 1,
        /// The start of the root in the source, epoch milliseconds; 0 if it is unknown.
        pub(crate) started_ms: i64 = 2,
        /// The process of the root. It tells instances apart that have no start date.
        pub(crate) bpmn_process_id: String = 3,
    }

    /// A hierarchy that waits for the resumption of its source.
    pub(crate) struct WaitingImport {
        /// Its process instances that are not suspended in the source, and that nobody has resumed.
        pub(crate) resumed_keys: Vec<Key> = 1,
        /// Somebody has resumed one of them by its key.
        pub(crate) has_run: bool = 2,
    }
}
