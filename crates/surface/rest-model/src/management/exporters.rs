//! Exporters, their dead letters, and pulled records.
//!
//! A broker writes the responses, and the gateway forwards them unchanged. The types have the fields that clients read.

use serde_json::Value;

requests! {
    pub struct Pause {
        /// Keep exporting, but retain the log.
        #[serde(default)]
        pub soft: bool,
    }

    /// The query parameters of an action on one exporter.
    pub struct Details {
        /// The length of a pause.
        pub for_ms: Option<u64>,
        /// Skip the records of `partition` up to this position.
        pub position: Option<u64>,
        pub partition: Option<u32>,
    }

    pub struct DeadLetterSelection {
        pub partition: Option<u32>,
        pub position: Option<u64>,
    }

    pub struct DeadLetterPage {
        pub partition: Option<u32>,
        pub position: Option<u64>,
        pub after: Option<u64>,
        pub limit: Option<usize>,
    }

    /// The query parameters of `GET /actuator/records`.
    pub struct PullQuery {
        pub partition: u32,
        #[serde(default)]
        pub after: u64,
        /// Skips the records up to this position without acknowledging them.
        #[serde(default)]
        pub read_after: u64,
        pub exporter: Option<String>,
        #[serde(default)]
        pub wait_ms: u64,
    }
}

responses! {
    /// `GET /actuator/exporting`.
    pub struct Exporting {
        pub state: Option<String>,
    }

    /// An item of `GET /actuator/exporters`.
    pub struct Exporter {
        pub exporter_id: String,
        pub status: String,
        pub paused: bool,
        pub partitions: Vec<ExporterPartition>,
    }

    pub struct ExporterPartition {
        pub partition_id: i64,
        pub phase: String,
        pub position: i64,
        pub lag_records: i64,
        pub lag_ms: i64,
        pub log_bytes: u64,
        pub skipped: u64,
        pub dead_letters: u64,
        pub last_error: Option<String>,
    }

    /// The dead letters that were listed, retried or discarded.
    pub struct DeadLetters {
        pub count: u64,
        /// The partitions whose leaders did not respond.
        pub unavailable_partitions: Vec<u32>,
        pub items: Vec<DeadLetter>,
    }

    pub struct DeadLetter {
        pub partition_id: u32,
        pub position: u64,
        pub value_type: String,
        pub intent: String,
        /// Epoch milliseconds.
        pub rejected_at: i64,
        pub reason: String,
        pub retrying: bool,
        pub retry_error: Option<String>,
        /// Only if the request names a position.
        pub record: Option<Value>,
    }
}
