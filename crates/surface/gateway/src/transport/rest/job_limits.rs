//! Job limits, and pausing a job type.

use std::collections::{BTreeMap, BTreeSet};

use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use http::StatusCode;
use skep_broker_api::read::{JobCounts, JobLimitQuery, JobLimitUsage, StateQuery, StateResult};
use skep_protocol::access::Permission;
use skep_protocol::{
    Feature, JobLimitIntent as Intent, JobLimitRecord, PartitionId, permission, tenant_or_default,
};
use skep_rest_model::Items;
use skep_rest_model::job_limits::{
    JobLimit, JobLimitPage, JobLimitTenant, JobLimitUpdate, JobLimitValue, JobRate,
};

use crate::error::{GatewayError, Result};
use crate::json::{Json, non_empty};
use crate::limits::{JOB_LIMIT_READ_TIMEOUT, JOB_LIMIT_VALUES_LISTED, JOB_LIMIT_VALUES_MAX};
use crate::service::resource::resource;
use crate::service::{Call, Operation as Op, Scope, validate};
use crate::transport::http::{Body, OptionalBody, Query, Route, route, scoped};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    [
        scoped("GET /v2/job-limits", "List the limited and paused job types", Op::ListJobLimits, list)
            .returns::<Items<JobLimit>>(),
        route("GET /v2/job-limits/{jobType}", "Get a limit, and why its jobs wait", get).returns::<JobLimit>(),
        route("PUT /v2/job-limits/{jobType}", "Set or replace the limit of a job type", set).returns::<JobLimit>(),
        action("DELETE /v2/job-limits/{jobType}", "Delete the limit and the pause of a job type",
            Op::DeleteJobLimit, Intent::Delete),
        action("POST /v2/job-limits/{jobType}/pause", "Stop activating the jobs of a type", Op::PauseJobType, Intent::Pause)
            .returns::<JobLimit>(),
        action("POST /v2/job-limits/{jobType}/resume", "Resume a paused job type", Op::ResumeJobType, Intent::Resume),
    ].map(|it| it.note("A Skep extension.")).into()
}

resource!(JobLimit(Intent, JobLimitRecord));

const READ: Permission = permission!(System: ReadJobMetric);

/// The call for the tenant that the query string or the body names.
fn in_tenant(call: Call, query: JobLimitTenant, body: Option<String>) -> Result<Call> {
    match (query.tenant_id, body) {
        (Some(one), Some(other)) if one != other => Err(GatewayError::invalid(
            "Expected one tenantId, but the query string and the body name different ones",
        )),
        (one, other) => Ok(call.for_tenants(one.or(other))),
    }
}

fn named(job_type: String) -> JobLimitRecord {
    JobLimitRecord { job_type, ..JobLimitRecord::default() }
}

/// An optional number of jobs; 0 if it is absent.
fn job_count(name: &str, given: Option<i64>) -> Result<u32> {
    let Some(given) = given else { return Ok(0) };
    u32::try_from(given).ok().filter(|it| *it > 0).ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected {name} from 1 to {}, but it is {given}. To stop all jobs of the type, pause it",
            u32::MAX
        ))
    })
}

fn record_of(job_type: String, update: JobLimitUpdate) -> Result<JobLimitRecord> {
    if let Some(header) = &update.per_header {
        validate::name("perHeader", header)?;
    }
    Ok(JobLimitRecord {
        max_active: job_count("maxActive", update.max_active)?,
        rate_count: job_count("rate.count", update.rate.as_ref().map(|it| it.count))?,
        rate_period_ms: update.rate.map_or(0, |it| it.period_ms),
        header: update.per_header.unwrap_or_default(),
        ..named(job_type)
    })
}

async fn set(
    call: Call,
    Path(job_type): Path<String>,
    Query(query): Query<JobLimitTenant>,
    Body(update): Body<JobLimitUpdate>,
) -> Result<Response> {
    let call = in_tenant(call, query, update.tenant_id.clone())?;
    let record = record_of(job_type, update);
    call.run(Op::SetJobLimit, async |scope| change(&scope, Intent::Update, record?).await).await
}

/// A route that deletes, pauses or resumes.
fn action(endpoint: &'static str, summary: &'static str, operation: Op, intent: Intent) -> Route {
    let handler = move |call: Call,
                        Path(job_type): Path<String>,
                        Query(query): Query<JobLimitTenant>,
                        OptionalBody(body): OptionalBody<JobLimitTenant>| async move {
        let call = in_tenant(call, query, body.tenant_id)?;
        call.run(operation, async |scope| change(&scope, intent, named(job_type)).await).await
    };
    route(endpoint, summary, handler)
}

/// Changes the limit of a job type in the request's tenant. After an update or a pause it responds with the limit.
async fn change(scope: &Scope, intent: Intent, record: JobLimitRecord) -> Result<Response> {
    validate::name("a job type", &record.job_type)?;
    let record = JobLimitRecord { tenant_id: scope.record_tenant(), ..record };
    let (record, reader) = scope.change_and_read(intent, record, READ).await?;
    if !matches!(intent, Intent::Update | Intent::Pause) {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    // The change is made, so a failed read only leaves partitions pending.
    let limit = find(&reader, record.job_type.clone(), String::new()).await.unwrap_or_else(|_| {
        let mut sum = Sum::new(JobLimitUsage { record, ..JobLimitUsage::default() });
        sum.pending.extend(1..=scope.gateway().node().partitions());
        sum.finish(0)
    });
    Ok(Json::of(&limit).into_response())
}

/// All limits that the caller may read, by tenant and job type.
async fn list(scope: Scope) -> Result<Json> {
    let query = JobLimitQuery { values_max: JOB_LIMIT_VALUES_LISTED, ..Default::default() };
    Ok(Json::of(&Items { items: sum(&scope, query).await? }))
}

async fn get(
    call: Call,
    Path(job_type): Path<String>,
    Query(page): Query<JobLimitPage>,
) -> Result<Json> {
    let (call, from) = (call.for_tenants(page.tenant_id), page.from.unwrap_or_default());
    let limit = call.run(Op::GetJobLimit, async |scope| find(&scope, job_type, from).await);
    Ok(Json::of(&limit.await?))
}

/// The limit of a job type in the request's tenant, with its header values from `from_value` on.
async fn find(scope: &Scope, job_type: String, from_value: String) -> Result<JobLimit> {
    validate::name("a job type", &job_type)?;
    scope.require(READ, &job_type)?;
    let tenant_id = scope.record_tenant();
    let missing = format!(
        "Expected a limit or a pause of job type '{}' in tenant '{}', but there is none",
        validate::excerpt(&job_type),
        tenant_or_default(&tenant_id)
    );
    let query = JobLimitQuery { job_type, tenant_id, from_value, values_max: JOB_LIMIT_VALUES_MAX };
    sum(scope, query).await?.pop().ok_or_else(|| GatewayError::not_found(missing))
}

/// The limits of partition 1, each with the jobs of all partitions.
async fn sum(scope: &Scope, query: JobLimitQuery) -> Result<Vec<JobLimit>> {
    let values_max = query.values_max as usize;
    // One more value is the cursor of the next page.
    let query = StateQuery::JobLimits(JobLimitQuery { values_max: query.values_max + 1, ..query });
    let results = scope.read_all_partitions(query, JOB_LIMIT_READ_TIMEOUT).await?;
    let mut results = results.into_iter().map(|result| by_name(result?));
    let level = scope.gateway().node().feature_level();
    let first = match results.next().unwrap_or_else(|| Ok(BTreeMap::new())) {
        // A leader of an earlier release does not know the query.
        Err(_) if level.is_some_and(|it| it < Feature::JOB_LIMITS.level) => BTreeMap::new(),
        first => first?,
    };
    let mut sums = Vec::from_iter(first.into_iter().map(|(name, it)| (name, Sum::new(it))));
    for (result, partition) in results.zip(2..) {
        let mut usages = result.unwrap_or_default();
        for (name, sum) in &mut sums {
            sum.add(partition, usages.remove(name));
        }
    }
    Ok(sums.into_iter().map(|(_, sum)| sum.finish(values_max)).collect())
}

/// The limits of one partition, by tenant and job type.
fn by_name(result: StateResult) -> Result<BTreeMap<(String, String), JobLimitUsage>> {
    let StateResult::JobLimits(found) = result else {
        return Err(GatewayError::unexpected_response("a query of job limits"));
    };
    let name_of = |it: &JobLimitRecord| (it.tenant_id.clone(), it.job_type.clone());
    Ok(found.limits.into_iter().map(|it| (name_of(&it.record), it)).collect())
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
