//! The analytics of a process definition.

use crate::{Key, Time};

requests! {
    pub struct Range {
        /// The start of the range (RFC 3339), inclusive. It is rounded down to a minute.
        #[schemars(required)]
        pub from: Option<String>,
        /// The end of the range (RFC 3339), exclusive. It is rounded up to a minute. A range has at most 3660 days.
        #[schemars(required)]
        pub to: Option<String>,
        /// The bucket width, an ISO 8601 duration of whole minutes such as PT1H. A series has at most 1000 buckets; by default
        /// at most about 200.
        pub resolution: Option<String>,
    }
}

responses! {
    pub struct ProcessAnalytics {
        pub process_definition_key: Key,
        pub from: Time,
        pub to: Time,
        pub resolution_ms: i64,
        /// Instances that ended before this time may be missing.
        pub history_since: Option<Time>,
        /// False if a view has missed part of the log or evicted instances.
        pub history_complete: bool,
        pub total: ProcessMetrics,
        /// Every bucket of the range, the earliest first.
        pub series: Vec<AnalyticsBucket>,
        /// Every element with an event in the range, by id.
        pub elements: Vec<ElementMetrics>,
    }

    pub struct EventCounts {
        pub started: i64,
        pub completed: i64,
        pub canceled: i64,
        /// Incidents that were raised, whether or not they are resolved.
        pub incidents: i64,
    }

    pub struct ProcessMetrics {
        #[serde(flatten)]
        pub counts: EventCounts,
        /// Of the instances that completed in the range.
        pub duration: Option<Durations>,
    }

    pub struct AnalyticsBucket {
        pub time: Time,
        #[serde(flatten)]
        pub counts: EventCounts,
    }

    pub struct ElementMetrics {
        pub element_id: String,
        #[serde(flatten)]
        pub counts: EventCounts,
        /// Of its instances that completed or were canceled in the range.
        pub duration: Option<Durations>,
    }

    /// Percentiles are nearest-rank. They, the minimum and the maximum are within 0.8 % of the exact value.
    pub struct Durations {
        pub count: i64,
        pub total_ms: i64,
        pub mean_ms: i64,
        pub min_ms: i64,
        pub p50_ms: i64,
        pub p75_ms: i64,
        pub p90_ms: i64,
        pub p95_ms: i64,
        pub p99_ms: i64,
        pub max_ms: i64,
    }
}
