//! The retention of a partition's history.

crate::records! {
    /// Intents of RETENTION: the retention periods, and how far expiry has come.
    pub enum RetentionIntent: u8 { Update = 20, Updated = 21 }

    /// Value of RETENTION. A row of the history has expired if any of its rules says so.
    pub struct RetentionRecord {
        /// Its number in the partition, from 1. An UPDATE takes effect only if it has the next one.
        pub sequence: u64 = 1,
        /// UPDATE: the new rule. UPDATED: the earlier rules that it does not subsume, and then the new one.
        pub rules: Vec<RetentionRule> = 2,
    }

    /// Retention periods, and the time up to which they have applied.
    pub struct RetentionRule {
        /// A row has expired if its period ended before this time, epoch milliseconds.
        pub time_ms: i64 = 1,
        /// The period of ended instances, milliseconds.
        pub default_ms: i64 = 2,
        /// The period of audit log entries, milliseconds.
        pub audit_log_ms: i64 = 3,
        /// The periods of some processes and tenants.
        pub overrides: Vec<RetentionOverride> = 4,
    }

    /// The retention period of a process, of a tenant, or of a tenant's process.
    pub struct RetentionOverride {
        /// The tenant; empty for all.
        pub tenant_id: String = 1,
        /// The process id; empty for all.
        pub process_id: String = 2,
        /// The period, milliseconds.
        pub period_ms: i64 = 3,
    }
}

impl RetentionRule {
    /// The periods of ended instances: the default and the overrides.
    pub fn instance_periods_ms(&self) -> impl Iterator<Item = i64> {
        self.overrides.iter().map(|it| it.period_ms).chain([self.default_ms])
    }

    /// Every root instance that ended before this time has expired.
    #[must_use]
    pub fn oldest_kept_ms(&self) -> i64 {
        self.time_ms.saturating_sub(self.instance_periods_ms().fold(0, i64::max))
    }
}
