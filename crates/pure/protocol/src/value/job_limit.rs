//! Job limits, and the permits by which partitions keep them together.

use crate::{Key, PartitionId};

/// Value of JOB_LIMIT: what restricts the jobs of one type in one tenant.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobLimitRecord {
    /// Job type.
    #[prost(string, tag = "1")]
    pub job_type: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "2")]
    pub tenant_id: String,
    /// Jobs that may be active at a time; 0 for any number.
    #[prost(uint32, tag = "3")]
    pub max_active: u32,
    /// Activations in any `rate_period_ms`; 0 for any number.
    #[prost(uint32, tag = "4")]
    pub rate_count: u32,
    /// The length of the rate's sliding window, in milliseconds.
    #[prost(int64, tag = "5")]
    pub rate_period_ms: i64,
    /// The header whose values each have the limit to themselves; empty if all jobs share it.
    #[prost(string, tag = "6")]
    pub header: String,
    /// No job is activated.
    #[prost(bool, tag = "7")]
    pub is_paused: bool,
    /// The key of its last change. Permits of another revision are void.
    #[prost(uint64, tag = "8")]
    pub revision: Key,
    /// On partition 1: the partitions that have yet to report their jobs for this revision.
    #[prost(uint32, repeated, tag = "9")]
    pub pending_partitions: Vec<PartitionId>,
    /// SYNCHRONIZE: all limits of the cluster.
    #[prost(message, repeated, tag = "10")]
    pub limits: Vec<JobLimitRecord>,
}

impl JobLimitRecord {
    /// Whether it restricts anything. That of a deletion does not.
    #[must_use]
    pub fn is_restrictive(&self) -> bool {
        self.is_paused || self.max_active > 0 || self.rate_count > 0
    }
}

/// A partition's jobs in one pool: those of a limit with the same header value.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobPoolReport {
    /// The header value.
    #[prost(string, tag = "1")]
    pub value: String,
    /// Jobs that wait for a permit.
    #[prost(uint32, tag = "2")]
    pub held: u32,
    /// Jobs that have a permit and wait for a worker.
    #[prost(uint32, tag = "3")]
    pub admitted: u32,
    /// Jobs that workers have.
    #[prost(uint32, tag = "4")]
    pub active: u32,
    /// Permits that have arrived since the last report.
    #[prost(uint32, tag = "5")]
    pub received: u32,
    /// Activations since the last report, if the limit has a rate.
    #[prost(uint32, tag = "6")]
    pub started: u32,
}

/// Permits of one pool for one partition. Each is for one activation.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobPermitGrant {
    /// The header value.
    #[prost(string, tag = "1")]
    pub value: String,
    /// The receiver.
    #[prost(uint32, tag = "2")]
    pub partition_id: PartitionId,
    /// How many.
    #[prost(uint32, tag = "3")]
    pub permits: u32,
}

/// Value of JOB_PERMIT: a step in the enforcement of one limit.
#[derive(Clone, PartialEq, prost::Message)]
pub struct JobPermitRecord {
    /// Job type.
    #[prost(string, tag = "1")]
    pub job_type: String,
    /// Tenant; empty means the default one.
    #[prost(string, tag = "2")]
    pub tenant_id: String,
    /// The revision of the limit.
    #[prost(uint64, tag = "3")]
    pub revision: Key,
    /// The partition that writes or sends it.
    #[prost(uint32, tag = "4")]
    pub partition_id: PartitionId,
    /// REPORT, REPORTED and RECORDED: the pools that have changed.
    #[prost(message, repeated, tag = "5")]
    pub reports: Vec<JobPoolReport>,
    /// GRANT, GRANTED and ADMITTED: the permits.
    #[prost(message, repeated, tag = "6")]
    pub grants: Vec<JobPermitGrant>,
    /// SETTLE and GRANTED: the header values whose permits are due. EVALUATED: that of each job.
    #[prost(string, repeated, tag = "7")]
    pub values: Vec<String>,
    /// REINDEXED, ADMITTED, REVOKED and EVALUATED: the jobs. TRANSFERRED: pairs of an admitted and a held one.
    #[prost(uint64, repeated, tag = "8")]
    pub job_keys: Vec<Key>,
    /// It is the last REINDEXED of a revision, or the report that completes the first one.
    #[prost(bool, tag = "9")]
    pub is_complete: bool,
    /// GRANTED: when permits that are left over are due again. REINDEXED: the deadline of the next active job to read.
    #[prost(int64, tag = "10")]
    pub next_ms: i64,
    /// REINDEXED: the key of that job.
    #[prost(uint64, tag = "11")]
    pub next_key: Key,
}

crate::fields::fields! {
    JobLimitRecord {
        job_type "type",
        max_active "maxActive",
        rate_count "rateCount",
        rate_period_ms "ratePeriod",
        header "perHeader",
        is_paused "paused",
        tenant_id "tenantId": Tenant,
    } {
        revision "revision",
        pending_partitions "pendingPartitions",
        limits "limits",
    }
    JobPoolReport {
        value "headerValue",
        held "held",
        admitted "admitted",
        active "active",
        received "received",
        started "started",
    }
    JobPermitGrant {
        value "headerValue",
        partition_id "partitionId",
        permits "permits",
    }
    JobPermitRecord {
        job_type "type",
        partition_id "partitionId",
        reports "reports",
        grants "grants",
        job_keys "jobKeys",
        tenant_id "tenantId": Tenant,
    } {
        revision "revision",
        values "headerValues",
        is_complete "isComplete",
        next_ms "nextTime",
        next_key "nextKey",
    }
}
