//! Job activation and job commands.

use std::pin::Pin;
use std::task::{Context, Poll};

use axum::response::Response;
use bytes::Bytes;
use http::StatusCode;
use hyper::body::Frame;
use skep_protocol::JobIntent;
use skep_rest_model::jobs::{ActivatedJobs, Activation, Completion, Failure, ThrownError, Update};
use skep_rest_model::statistics::JobTotals;
use skep_view::entity;

use super::job_list::JobList;
use super::job_records;
use super::search::search;
use super::statistics;
use super::statistics::report;
use crate::backend::Delivery;
use crate::error::Result;
use crate::limits::JOBS_ANSWER_BYTES_MAX;
use crate::service::activation::ActivationRequest;
use crate::service::query::statistics::reports;
use crate::service::{Call, Dispatched, Operation as Op, validate};
use crate::transport::http::{
    Body, OptionalBody, PathKey, Problem, Route, Schema, Searchable, json_response, route, scoped,
};

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    const RESOLUTION: &[(&str, &str)] = &[("resolution", "The bucket width, an ISO 8601 duration such as PT1H.")];
    vec![
        route("POST /v2/jobs/activation", "Activate jobs for a worker", activate)
            .note("A long poll: it waits for jobs until `requestTimeout`, unless that is negative.")
            .returns::<ActivatedJobs>(),
        route("POST /v2/jobs/{jobKey}/completion", "Complete a job", complete),
        route("POST /v2/jobs/{jobKey}/failure", "Fail a job", fail)
            .note("Raises an incident if no retries are left."),
        route("POST /v2/jobs/{jobKey}/error", "Throw a BPMN error from a job", throw_error),
        route("PATCH /v2/jobs/{jobKey}", "Change a job's retries, timeout or priority", update),
        search("POST /v2/jobs/search", "Search jobs", Op::SearchJobs, &entity::JOBS),
        scoped("GET /v2/jobs/statistics/global", "Count jobs in a period", Op::ReadJobMetrics, statistics::job_totals)
            .returns::<JobTotals>(),
        report("POST /v2/jobs/statistics/by-types", "Count jobs by type", Op::ReadJobMetrics, &reports::JOB_TYPES),
        report("POST /v2/jobs/statistics/by-workers", "Count jobs by worker", Op::ReadJobMetrics, &reports::JOB_WORKERS),
        report("POST /v2/jobs/statistics/errors", "List job errors", Op::ReadStatistics, &reports::JOB_ERRORS),
        scoped("POST /v2/jobs/statistics/time-series", "Count jobs over time", Op::ReadJobMetrics, statistics::time_series)
            .searches(Searchable::Report(&reports::JOB_SERIES, RESOLUTION), Schema::Group(&reports::JOB_SERIES)),
    ]
}

pub(super) async fn activate(
    call: Call,
    Body(request): Body<Activation>,
) -> Result<Response, Problem> {
    if let Some(filter) = &request.tenant_filter
        && !["PROVIDED", "ASSIGNED"].iter().any(|known| known.eq_ignore_ascii_case(filter))
    {
        return Err(Problem::bad_request(format!(
            "Expected tenantFilter PROVIDED or ASSIGNED, but found '{filter}'"
        )));
    }
    validate::positive("maxJobsToActivate", i64::from(request.max_jobs_to_activate))?;
    let wants_assigned =
        request.tenant_filter.is_some_and(|it| it.eq_ignore_ascii_case("ASSIGNED"));
    let call = call.for_worker(wants_assigned, request.tenant_ids.unwrap_or_default());
    let request = ActivationRequest {
        job_type: request.r#type,
        worker: request.worker.unwrap_or_default(),
        timeout_ms: request.timeout,
        jobs_max: request.max_jobs_to_activate,
        fetch_variables: request.fetch_variable.unwrap_or_default(),
        request_timeout_ms: request.request_timeout.unwrap_or(0),
        with_lease: request.with_lease.unwrap_or(false),
    };
    let mut poll = call.authorize(Op::ActivateJobs)?.poll_jobs(request)?;
    let mut deliveries = Vec::new();
    let mut jobs = JobList::default();
    while let Some(delivery) = poll.next().await? {
        jobs.extend(delivery.jobs())?;
        deliveries.push(delivery);
        match JOBS_ANSWER_BYTES_MAX.saturating_sub(jobs.len()) {
            0 => break,
            bytes_left => poll.fit(bytes_left),
        }
    }
    let body = Activated { text: Some(jobs.end().into()), deliveries };
    Ok(json_response(axum::body::Body::new(body)))
}

/// A response body with jobs. They are confirmed when the connection reads it, and become
/// activatable again if the client has disconnected before.
struct Activated {
    text: Option<Bytes>,
    deliveries: Vec<Box<dyn Delivery>>,
}

impl hyper::body::Body for Activated {
    type Data = Bytes;
    type Error = std::convert::Infallible;

    fn poll_frame(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        let this = self.get_mut();
        for delivery in this.deliveries.drain(..) {
            delivery.confirm();
        }
        Poll::Ready(this.text.take().map(|text| Ok(Frame::data(text))))
    }

    fn size_hint(&self) -> hyper::body::SizeHint {
        hyper::body::SizeHint::with_exact(self.text.as_ref().map_or(0, |text| text.len() as u64))
    }
}

async fn complete(
    call: Call,
    PathKey(job_key): PathKey,
    OptionalBody(request): OptionalBody<Completion>,
) -> Result<StatusCode> {
    changed(&mut dispatch_completion(call, job_key, request, None)).await
}

pub(super) fn dispatch_completion(
    call: Call,
    job_key: i64,
    request: Completion,
    transcoded: Option<Bytes>,
) -> Dispatched {
    call.change_job(job_key, 0, JobIntent::Complete, job_records::completion(request, transcoded))
}

/// The response to a command on a job.
pub(super) async fn changed(dispatched: &mut Dispatched) -> Result<StatusCode> {
    dispatched.respond(|_, _, _| Ok(StatusCode::NO_CONTENT)).await
}

async fn fail(
    call: Call,
    PathKey(job_key): PathKey,
    OptionalBody(request): OptionalBody<Failure>,
) -> Result<StatusCode> {
    changed(&mut call.change_job(job_key, 0, JobIntent::Fail, job_records::failure(request))).await
}

async fn throw_error(
    call: Call,
    PathKey(job_key): PathKey,
    Body(request): Body<ThrownError>,
) -> Result<StatusCode> {
    changed(&mut call.change_job(
        job_key,
        0,
        JobIntent::ThrowError,
        job_records::thrown_error(request),
    ))
    .await
}

async fn update(
    call: Call,
    PathKey(job_key): PathKey,
    Body(request): Body<Update>,
) -> Result<StatusCode> {
    let reference = request.operation_reference.0;
    changed(&mut call.change_job(
        job_key,
        reference,
        JobIntent::Update,
        job_records::update(request),
    ))
    .await
}
