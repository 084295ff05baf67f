//! Job limits, and pausing a job type.

use axum::extract::Path;
use http::StatusCode;
use skep_protocol::{JobLimitIntent as Intent, JobLimitRecord};
use skep_rest_model::Items;
use skep_rest_model::job_limits::{JobLimitPage, JobLimitTenant, JobLimitUpdate};

use crate::error::{GatewayError, Result};
use crate::json::Json;
use crate::service::{Call, Operation, validate};
use crate::transport::http::{Body, OptionalBody, Query};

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

pub(super) async fn list(call: Call) -> Result<Json> {
    call.run(Operation::ListJobLimits, async |scope| {
        Ok(Json::of(&Items { items: scope.job_limits().await? }))
    })
    .await
}

pub(super) async fn get(
    call: Call,
    Path(job_type): Path<String>,
    Query(page): Query<JobLimitPage>,
) -> Result<Json> {
    let from = page.from.unwrap_or_default();
    call.for_tenants(page.tenant_id)
        .run(Operation::GetJobLimit, async |scope| {
            Ok(Json::of(&scope.job_limit(&job_type, from).await?))
        })
        .await
}

pub(super) async fn set(
    call: Call,
    Path(job_type): Path<String>,
    Query(query): Query<JobLimitTenant>,
    Body(update): Body<JobLimitUpdate>,
) -> Result<Json> {
    in_tenant(call, query, update.tenant_id.clone())?
        .run(Operation::SetJobLimit, async |scope| {
            let stored =
                scope.change_job_limit(Intent::Update, record_of(job_type, update)?).await?;
            Ok(Json::of(&scope.changed_job_limit(stored).await))
        })
        .await
}

pub(super) async fn pause(
    call: Call,
    Path(job_type): Path<String>,
    Query(query): Query<JobLimitTenant>,
    OptionalBody(body): OptionalBody<JobLimitTenant>,
) -> Result<Json> {
    in_tenant(call, query, body.tenant_id)?
        .run(Operation::PauseJobType, async |scope| {
            let stored = scope.change_job_limit(Intent::Pause, named(job_type)).await?;
            Ok(Json::of(&scope.changed_job_limit(stored).await))
        })
        .await
}

pub(super) async fn resume(
    call: Call,
    Path(job_type): Path<String>,
    Query(query): Query<JobLimitTenant>,
    OptionalBody(body): OptionalBody<JobLimitTenant>,
) -> Result<StatusCode> {
    in_tenant(call, query, body.tenant_id)?
        .run(Operation::ResumeJobType, async |scope| {
            scope.change_job_limit(Intent::Resume, named(job_type)).await
        })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn delete(
    call: Call,
    Path(job_type): Path<String>,
    Query(query): Query<JobLimitTenant>,
    OptionalBody(body): OptionalBody<JobLimitTenant>,
) -> Result<StatusCode> {
    in_tenant(call, query, body.tenant_id)?
        .run(Operation::DeleteJobLimit, async |scope| {
            scope.change_job_limit(Intent::Delete, named(job_type)).await
        })
        .await?;
    Ok(StatusCode::NO_CONTENT)
}
