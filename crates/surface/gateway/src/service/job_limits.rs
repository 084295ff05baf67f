//! Job limits: changes on partition 1, and the sum of all partitions' jobs under them.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use skep_broker_api::read::{JobCounts, JobLimitQuery, JobLimitUsage, StateQuery, StateResult};
use skep_protocol::access::{Ids, Permission};
use skep_protocol::{
    Feature, FeatureLevel, JobLimitIntent, JobLimitRecord, PartitionId, Payload, permission,
    tenant_or_default,
};
use skep_rest_model::job_limits::{JobLimit, JobLimitValue, JobRate};

use super::Scope;
use super::command::FIRST_PARTITION;
use super::validate::{self, excerpt};
use crate::error::{GatewayError, Result};
use crate::json::non_empty;
use crate::limits::{JOB_LIMIT_READ_TIMEOUT, JOB_LIMIT_VALUES_LISTED, JOB_LIMIT_VALUES_MAX};

const READ: Permission = permission!(System: ReadJobMetric);

impl Scope {
    /// Changes the limit of a job type in the request's tenant, and returns it as stored.
    pub(crate) async fn change_job_limit(
        &self,
        intent: JobLimitIntent,
        record: JobLimitRecord,
    ) -> Result<JobLimitRecord> {
        validate::name("a job type", &record.job_type)?;
        let record = JobLimitRecord { tenant_id: self.record_tenant(), ..record };
        match self.execute(FIRST_PARTITION, 0, Payload::JobLimit(intent, record)).await?.payload {
            Payload::JobLimit(_, record) => Ok(record),
            _ => Err(GatewayError::unexpected_response(intent.name())),
        }
    }

    /// A limit that the caller has just changed. The change is made, so a failed read only leaves partitions pending.
    pub(crate) async fn changed_job_limit(&self, record: JobLimitRecord) -> JobLimit {
        let reader = self.with_permission(READ, Ids::All);
        if let Ok(limit) = reader.job_limit(&record.job_type, String::new()).await {
            return limit;
        }
        let mut sum = Sum::new(JobLimitUsage { record, ..JobLimitUsage::default() });
        sum.pending.extend(1..=self.gateway().node().partitions());
        sum.finish(0)
    }

    /// The limit of a job type in the request's tenant, with its header values from one on.
    pub(crate) async fn job_limit(&self, job_type: &str, from_value: String) -> Result<JobLimit> {
        validate::name("a job type", job_type)?;
        self.require(READ, job_type)?;
        let (job_type, tenant_id) = (job_type.to_owned(), self.record_tenant());
        let missing = format!(
            "Expected a limit or a pause of job type '{}' in tenant '{}', but there is none",
            excerpt(&job_type),
            tenant_or_default(&tenant_id)
        );
        let query =
            JobLimitQuery { job_type, tenant_id, from_value, values_max: JOB_LIMIT_VALUES_MAX };
        let found = self.sum_job_limits(query).await?.pop();
        found.ok_or_else(|| GatewayError::not_found(missing))
    }

    /// All limits that the caller may read, by tenant and job type.
    pub(crate) async fn job_limits(&self) -> Result<Vec<JobLimit>> {
        let query = JobLimitQuery { values_max: JOB_LIMIT_VALUES_LISTED, ..Default::default() };
        self.sum_job_limits(query).await
    }

    async fn sum_job_limits(&self, query: JobLimitQuery) -> Result<Vec<JobLimit>> {
        let values_max = query.values_max as usize;
        // One more value is the cursor of the next page.
        let query = JobLimitQuery { values_max: query.values_max + 1, ..query };
        let partitions = FIRST_PARTITION..=self.gateway().partitions()?;
        let reads = partitions.map(|partition| self.job_limits_on(partition, query.clone()));
        let mut results = join_all(reads).await.into_iter();
        let first = match results.next().unwrap_or_else(|| Ok(BTreeMap::new())) {
            // A leader of an earlier release does not know the query.
            Err(_) if self.predates_job_limits() => BTreeMap::new(),
            first => first?,
        };
        let mut sums = Vec::from_iter(first.into_iter().map(|(name, it)| (name, Sum::new(it))));
        for (result, partition) in results.zip(FIRST_PARTITION + 1..) {
            let mut usages = result.unwrap_or_default();
            for (name, sum) in &mut sums {
                sum.add(partition, usages.remove(name));
            }
        }
        Ok(sums.into_iter().map(|(_, sum)| sum.finish(values_max)).collect())
    }

    /// Whether the feature level allows no limits yet.
    fn predates_job_limits(&self) -> bool {
        FeatureLevel::from_number(self.gateway().node().upgrade_status().feature_level)
            .is_some_and(|level| level < Feature::JOB_LIMITS.level)
    }

    /// The limits of one partition, by tenant and job type.
    async fn job_limits_on(
        &self,
        partition: PartitionId,
        query: JobLimitQuery,
    ) -> Result<BTreeMap<(String, String), JobLimitUsage>> {
        let query = StateQuery::JobLimits(query);
        let StateResult::JobLimits(found) =
            self.read_state(partition, query, JOB_LIMIT_READ_TIMEOUT).await?
        else {
            return Err(GatewayError::unexpected_response("a query of job limits"));
        };
        let name_of = |it: &JobLimitRecord| (it.tenant_id.clone(), it.job_type.clone());
        Ok(found.limits.into_iter().map(|it| (name_of(&it.record), it)).collect())
    }
}

/// A limit as partition 1 has it, with the jobs of the partitions that were added.
struct Sum {
    usage: JobLimitUsage,
    pending: BTreeSet<PartitionId>,
}

impl Sum {
    fn new(usage: JobLimitUsage) -> Self {
        Self { pending: usage.record.pending_partitions.iter().copied().collect(), usage }
    }

    fn add(&mut self, partition: PartitionId, other: Option<JobLimitUsage>) {
        let own = &mut self.usage;
        if !other
            .as_ref()
            .is_some_and(|it| it.is_enforced && it.record.revision == own.record.revision)
        {
            self.pending.insert(partition);
        }
        let Some(other) = other else { return };
        own.total += other.total;
        if other.record.header == own.record.header {
            for (value, counts) in other.values {
                *own.values.entry(value).or_default() += counts;
            }
        }
    }

    fn reason(&self, counts: JobCounts) -> Option<&'static str> {
        let limit = &self.usage.record;
        let reason = if limit.is_paused {
            "PAUSED"
        } else if limit.max_active > 0 && counts.active >= u64::from(limit.max_active) {
            "MAX_ACTIVE"
        } else if counts.is_rate_exhausted {
            "RATE"
        } else if self.pending.is_empty() {
            "WORKER"
        } else {
            "PARTITIONS"
        };
        (counts.waiting > 0).then_some(reason)
    }

    fn finish(self, values_max: usize) -> JobLimit {
        let JobLimitUsage { record, total, values, .. } = &self.usage;
        let listed = values.iter().take(values_max).filter(|(_, it)| it.active + it.waiting > 0);
        let listed = Vec::from_iter(listed.map(|(value, counts)| JobLimitValue {
            value: non_empty(value),
            active: counts.active,
            waiting: counts.waiting,
            reason: self.reason(*counts).map(str::to_owned),
        }));
        let rate = JobRate { count: record.rate_count, period_ms: record.rate_period_ms };
        JobLimit {
            job_type: record.job_type.clone(),
            tenant_id: tenant_or_default(&record.tenant_id).to_owned(),
            max_active: Some(record.max_active).filter(|it| *it > 0),
            rate: Some(rate).filter(|it| it.count > 0),
            per_header: non_empty(&record.header),
            paused: record.is_paused,
            active: total.active,
            waiting: total.waiting,
            reason: listed.iter().max_by_key(|it| it.waiting).and_then(|it| it.reason.clone()),
            pending_partitions: self.pending.iter().copied().collect(),
            next_value: values.keys().nth(values_max).cloned(),
            values: listed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn usage(revision: u64, values: &[(&str, u64, u64)]) -> JobLimitUsage {
        let record = JobLimitRecord { max_active: 2, revision, ..JobLimitRecord::default() };
        let mut usage = JobLimitUsage { record, is_enforced: true, ..JobLimitUsage::default() };
        for &(value, active, waiting) in values {
            let counts = JobCounts { active, waiting, is_rate_exhausted: false };
            usage.total += counts;
            usage.values.insert(value.to_owned(), counts);
        }
        usage
    }

    #[test]
    fn partitions_are_added_up_and_those_without_the_revision_are_pending() {
        let mut sum = Sum::new(usage(7, &[("a", 1, 0), ("c", 0, 1)]));
        sum.add(2, Some(usage(7, &[("a", 1, 5), ("b", 0, 3)])));
        sum.add(3, Some(usage(6, &[])));
        sum.add(4, None);
        let limit = sum.finish(2);
        assert_eq!((limit.active, limit.waiting), (2, 9));
        assert_eq!(limit.pending_partitions, [3, 4]);
        let reasons = Vec::from_iter(limit.values.iter().map(|it| it.reason.as_deref()));
        assert_eq!(reasons, [Some("MAX_ACTIVE"), Some("PARTITIONS")]);
        assert_eq!(limit.next_value.as_deref(), Some("c"));
    }
}
