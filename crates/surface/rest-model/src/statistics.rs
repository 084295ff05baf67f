//! Statistics that are not paged.

use crate::{OrderedMap, Time};

requests! {
    pub struct JobWindow {
        /// The start of the period (RFC 3339).
        #[schemars(required)]
        pub from: Option<String>,
        /// The end of the period (RFC 3339).
        #[schemars(required)]
        pub to: Option<String>,
        pub job_type: Option<String>,
    }

    pub struct UsageWindow {
        /// The start of the period (RFC 3339).
        #[schemars(required)]
        pub start_time: Option<String>,
        /// The end of the period (RFC 3339).
        #[schemars(required)]
        pub end_time: Option<String>,
        pub tenant_id: Option<String>,
        /// Also report the usage of each tenant.
        #[serde(default)]
        pub with_tenants: bool,
    }
}

responses! {
    pub struct ElementCount {
        pub element_id: String,
        pub active: i64,
        pub canceled: i64,
        pub incidents: i64,
        pub completed: i64,
    }

    pub struct WaitCount {
        pub element_id: String,
        pub waiting_count: i64,
    }

    pub struct JobTotals {
        pub created: JobActivity,
        pub completed: JobActivity,
        pub failed: JobActivity,
        pub is_incomplete: bool,
    }

    pub struct JobActivity {
        pub count: i64,
        pub last_updated_at: Option<Time>,
    }

    pub struct UsageMetrics {
        #[serde(flatten)]
        pub total: Usage,
        pub active_tenants: i64,
        pub tenants: OrderedMap<String, Usage>,
    }

    pub struct Usage {
        pub process_instances: i64,
        pub decision_instances: i64,
        pub assignees: i64,
    }
}
