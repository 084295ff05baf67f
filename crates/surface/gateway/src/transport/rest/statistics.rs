//! Statistics on process instances, incidents, jobs and usage.

use serde_json::{Value, json};
use skep_rest_model::Items;
use skep_rest_model::statistics::{
    ElementCount, JobTotals, JobWindow, Usage, UsageMetrics, UsageWindow,
};
use skep_view::{Group, statistic};

use crate::error::{GatewayError, Result};
use crate::json::{Json, saturate};
use crate::limits::{SERIES_STEP_MIN_MS, SERIES_STEPS_WANTED};
use crate::service::query::statistics::{Aggregation, Report, activity, reports};
use crate::service::{Call, Caveats, Operation as Op, Scope};
use crate::transport::http::{OptionalBody, PathKey, Query, Route, Schema, Searchable, scoped};

/// A route that returns a page of a report.
pub(super) fn report(
    endpoint: &'static str,
    summary: &'static str,
    operation: Op,
    report: &'static Report,
) -> Route {
    let handler = move |scope: Scope, OptionalBody(request): OptionalBody<Value>| async move {
        Ok(scope.report(&Aggregation::read(report, &request)?).await?.json())
    };
    scoped(endpoint, summary, operation, handler)
        .searches(Searchable::Report(report, &[]), Schema::Group(report))
}

fn elements(groups: Vec<Group>) -> Json {
    let items = groups.iter().map(|group| ElementCount {
        element_id: group.text(0).to_owned(),
        active: group.number(1),
        canceled: group.number(2),
        incidents: group.number(3),
        completed: group.number(4),
    });
    Json::of(&Items { items: items.collect() })
}

pub(super) async fn elements_of_instance(scope: Scope, PathKey(key): PathKey) -> Result<Json> {
    scope.aggregate_instance(&reports::ELEMENTS, key).await.map(elements)
}

pub(super) async fn elements_of_definition(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let request = Aggregation::read(&reports::ELEMENTS, &request)?.counting_instances();
    scope.aggregate(&request.with_key("processDefinitionKey", key)).await.map(elements)
}

pub(super) async fn variable_names(
    scope: Scope,
    PathKey(key): PathKey,
    OptionalBody(request): OptionalBody<Value>,
) -> Result<Json> {
    let request = Aggregation::read(&reports::VARIABLE_NAMES, &request)?;
    Ok(scope.report(&request.with_key(statistic::OF_DEFINITION, key)).await?.json())
}

pub(super) async fn time_series(
    scope: Scope,
    OptionalBody(mut request): OptionalBody<Value>,
) -> Result<Json> {
    let resolution = request.get_mut("filter").and_then(Value::as_object_mut);
    let resolution = resolution.and_then(|filter| filter.remove("resolution"));
    let aggregation = Aggregation::read(&reports::JOB_SERIES, &request)?;
    let step_ms = match resolution {
        None | Some(Value::Null) => default_step(&aggregation),
        Some(resolution) => step(&resolution)?,
    };
    Ok(scope.report(&aggregation.in_steps(step_ms)).await?.json())
}

fn default_step(aggregation: &Aggregation) -> i64 {
    let end = |name| aggregation.number(name).unwrap_or_default();
    round_step(end("to").saturating_sub(end("from")))
}

/// The smallest round bucket width, up to a day, that keeps the series of a period short.
pub(super) fn round_step(time: i64) -> i64 {
    const MINUTE: i64 = 60_000;
    const HOUR: i64 = 60 * MINUTE;
    let steps = [MINUTE, 5 * MINUTE, HOUR, 6 * HOUR];
    steps.into_iter().find(|step| time / step <= SERIES_STEPS_WANTED).unwrap_or(24 * HOUR)
}

/// An ISO 8601 duration in milliseconds.
pub(super) fn step(resolution: &Value) -> Result<i64> {
    let span = resolution.as_str().and_then(|text| text.parse::<jiff::Span>().ok());
    let span =
        span.and_then(|span| span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok());
    let step = span.and_then(|span| i64::try_from(span.as_millis()).ok());
    step.filter(|step| *step >= SERIES_STEP_MIN_MS).ok_or_else(|| {
        GatewayError::invalid(format!(
            "Expected a resolution of a minute or more, like PT1M, PT1H or P1D, but found {resolution}"
        ))
    })
}

pub(super) async fn job_totals(
    scope: Scope,
    Query(JobWindow { from, to, job_type }): Query<JobWindow>,
) -> Result<Json> {
    let request = json!({"filter": {"from": from, "to": to, "jobType": job_type}});
    let groups = scope.aggregate(&Aggregation::read(&reports::JOB_TOTALS, &request)?).await?;
    let all = groups.into_iter().next().unwrap_or_default();
    let [created, completed, failed] = [1, 3, 5].map(|index| activity(&all, index));
    Ok(Json::of(&JobTotals { created, completed, failed, is_incomplete: Caveats::is_incomplete() }))
}

pub(super) async fn usage(call: Call, Query(window): Query<UsageWindow>) -> Result<Json> {
    let request = json!({"filter": {"startTime": window.start_time, "endTime": window.end_time}});
    // Without a tenant, the usage is that of all the caller's tenants.
    let call = match window.tenant_id {
        Some(tenant_id) => call.for_tenants([tenant_id]),
        None => call,
    };
    call.run(Op::ReadUsageMetrics, async |scope| {
        let mut groups = scope.aggregate(&Aggregation::read(&reports::USAGE, &request)?).await?;
        groups.retain(|it| {
            let is_used = it.number(1) + it.number(2) + it.members(3) > 0;
            is_used && scope.tenant_ids().iter().all(|named| named == it.text(USAGE_TENANT))
        });
        let listed = groups.iter().filter(|_| window.with_tenants);
        let tenants = listed.map(|it| (it.text(USAGE_TENANT).to_owned(), usage_of(it))).collect();
        let active_tenants = saturate(groups.len());
        // Without their tenants the groups merge into one, in which an assignee counts once.
        groups.iter_mut().for_each(|group| group.values.truncate(USAGE_TENANT));
        let total = usage_of(&statistic::USAGE.merge(groups).pop().unwrap_or_default());
        Ok(Json::of(&UsageMetrics { total, active_tenants, tenants }))
    })
    .await
}

fn usage_of(group: &Group) -> Usage {
    Usage {
        process_instances: group.number(1),
        decision_instances: group.number(2),
        assignees: group.members(3),
    }
}

/// The column of the tenant in a group of [`statistic::USAGE`].
const USAGE_TENANT: usize = 4;
