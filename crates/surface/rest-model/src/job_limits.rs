//! Job limits, a Skep extension.

requests! {
    #[derive(Default)]
    pub struct JobLimitTenant {
        /// Without it, the default tenant.
        pub tenant_id: Option<String>,
    }

    pub struct JobLimitPage {
        /// Without it, the default tenant.
        pub tenant_id: Option<String>,
        /// The first header value to list: the `nextValue` of the previous response.
        pub from: Option<String>,
    }

    pub struct JobLimitUpdate {
        /// Jobs that may be active at a time, in the whole cluster.
        pub max_active: Option<i64>,
        pub rate: Option<JobRateUpdate>,
        /// A task header. Each of its values has the limit to itself.
        pub per_header: Option<String>,
        /// In place of the query parameter.
        pub tenant_id: Option<String>,
    }

    /// At most `count` activations in any `periodMs` milliseconds.
    pub struct JobRateUpdate {
        pub count: i64,
        pub period_ms: i64,
    }
}

responses! {
    pub struct JobLimit {
        pub job_type: String,
        pub tenant_id: String,
        pub max_active: Option<u32>,
        pub rate: Option<JobRate>,
        pub per_header: Option<String>,
        pub paused: bool,
        /// Jobs that workers have.
        pub active: u64,
        /// Jobs that could be activated without the limit.
        pub waiting: u64,
        /// That of the entry in `values` with the most waiting jobs.
        pub reason: Option<String>,
        /// Partitions that are still applying the last change or did not respond. The counts may lack their jobs.
        pub pending_partitions: Vec<u32>,
        /// The header values that have jobs, in ascending order.
        pub values: Vec<JobLimitValue>,
        /// The `from` of the next page of `values`; null on the last one.
        pub next_value: Option<String>,
    }

    /// At most `count` activations in any `periodMs` milliseconds.
    pub struct JobRate {
        pub count: u32,
        pub period_ms: i64,
    }

    pub struct JobLimitValue {
        /// Null for the jobs without the header, and for all jobs of a limit that names none.
        pub value: Option<String>,
        pub active: u64,
        pub waiting: u64,
        /// Why jobs wait: PAUSED, MAX_ACTIVE, RATE, PARTITIONS or WORKER; null if none does.
        pub reason: Option<String>,
    }
}
