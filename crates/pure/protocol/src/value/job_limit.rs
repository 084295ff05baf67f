//! Job limits, and the permits by which partitions keep them together.

use crate::{Key, PartitionId};

crate::records! {
    /// Intents of JOB_LIMIT. DISTRIBUTE carries one change to the other partitions, and SYNCHRONIZE all limits.
    pub enum JobLimitIntent: u8 {
        Update = 20, Updated = 21, Delete = 22, Deleted = 23, Pause = 24, Resume = 25,
        Distribute = 26, Synchronize = 27,
    }

    /// Value of JOB_LIMIT: what restricts the jobs of one type in one tenant.
    pub struct JobLimitRecord {
        /// Job type.
        pub job_type: String = 1 [name = "type"],
        /// Jobs that may be active at a time; 0 for any number.
        pub max_active: u32 = 3,
        /// Activations in any `rate_period_ms`; 0 for any number.
        pub rate_count: u32 = 4,
        /// The length of the rate's sliding window, in milliseconds.
        pub rate_period_ms: i64 = 5 [name = "ratePeriod"],
        /// The header whose values each have the limit to themselves; empty if all jobs share it.
        pub header: String = 6 [name = "perHeader"],
        /// No job is activated.
        pub is_paused: bool = 7 [name = "paused"],
        /// Tenant; empty means the default one.
        pub tenant_id: String = 2 [tenant],
        /// The key of its last change. Permits of another revision are void.
        pub revision: Key = 8 [internal],
        /// On partition 1: the partitions that have yet to report their jobs for this revision.
        pub pending_partitions: Vec<PartitionId> = 9 [internal],
        /// SYNCHRONIZE: all limits of the cluster.
        pub limits: Vec<JobLimitRecord> = 10 [internal],
    }

    /// A partition's jobs in one pool: those of a limit with the same header value.
    pub struct JobPoolReport {
        /// The header value.
        pub value: String = 1 [name = "headerValue"],
        /// Jobs that wait for a permit.
        pub held: u32 = 2,
        /// Jobs that have a permit and wait for a worker.
        pub admitted: u32 = 3,
        /// Jobs that workers have.
        pub active: u32 = 4,
        /// Permits that have arrived since the last report.
        pub received: u32 = 5,
        /// Activations since the last report, if the limit has a rate.
        pub started: u32 = 6,
    }

    /// Permits of one pool for one partition. Each is for one activation.
    pub struct JobPermitGrant {
        /// The header value.
        pub value: String = 1 [name = "headerValue"],
        /// The receiver.
        pub partition_id: PartitionId = 2,
        /// How many.
        pub permits: u32 = 3,
    }

    /// Intents of JOB_PERMIT. A REPORT is REPORTED by its sender and RECORDED by partition 1; a GRANT is GRANTED by
    /// partition 1 and ADMITTED by its receiver.
    pub enum JobPermitIntent: u8 {
        Settle = 20, Reindexed = 21, Report = 22, Reported = 23, Recorded = 24, Grant = 25,
        Granted = 26, Admitted = 27, Revoked = 28, Transferred = 29, Evaluated = 30,
    }

    /// Value of JOB_PERMIT: a step in the enforcement of one limit.
    pub struct JobPermitRecord {
        /// Job type.
        pub job_type: String = 1 [name = "type"],
        /// The partition that writes or sends it.
        pub partition_id: PartitionId = 4,
        /// REPORT, REPORTED and RECORDED: the pools that have changed.
        pub reports: Vec<JobPoolReport> = 5,
        /// GRANT, GRANTED and ADMITTED: the permits.
        pub grants: Vec<JobPermitGrant> = 6,
        /// REINDEXED, ADMITTED, REVOKED and EVALUATED: the jobs. TRANSFERRED: pairs of an admitted and a held one.
        pub job_keys: Vec<Key> = 8,
        /// Tenant; empty means the default one.
        pub tenant_id: String = 2 [tenant],
        /// The revision of the limit.
        pub revision: Key = 3 [internal],
        /// SETTLE and GRANTED: the header values whose permits are due. EVALUATED: that of each job.
        pub values: Vec<String> = 7 [name = "headerValues", internal],
        /// It is the last REINDEXED of a revision, or the report that completes the first one.
        pub is_complete: bool = 9 [internal],
        /// GRANTED: when permits that are left over are due again. REINDEXED: the deadline of the next active job to read.
        pub next_ms: i64 = 10 [name = "nextTime", internal],
        /// REINDEXED: the key of that job.
        pub next_key: Key = 11 [internal],
    }
}

impl JobLimitRecord {
    /// Whether it restricts anything. That of a deletion does not.
    #[must_use]
    pub fn is_restrictive(&self) -> bool {
        self.is_paused || self.max_active > 0 || self.rate_count > 0
    }
}
