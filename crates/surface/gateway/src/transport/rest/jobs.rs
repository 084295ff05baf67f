//! Job activation and job commands.

use std::pin::Pin;
use std::task::{Context, Poll};

use axum::response::Response;
use bytes::Bytes;
use http::StatusCode;
use http_body_util::BodyExt;
use hyper::body::Frame;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use skep_broker_api::ActivatedJob;
use skep_protocol::{JobIntent, JobRecord, NO_KEY, UserTaskRecord};

use super::job_result::JobResult;
use crate::backend::Delivery;
use crate::error::GatewayError;
use crate::json::Json;
use crate::limits::JOBS_ANSWER_BYTES_MAX;
use crate::service::activation::ActivationRequest;
use crate::service::{Call, Operation, validate};
use crate::transcode::headers_to_json;
use crate::transport::http::{
    Body, Object, OperationReference, OptionalBody, PathKey, Problem, document, json_response,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Activation {
    r#type: String,
    worker: Option<String>,
    /// How long the job stays activated, in milliseconds.
    timeout: i64,
    max_jobs_to_activate: i32,
    /// The variables to return; empty means all.
    fetch_variable: Option<Vec<String>>,
    /// How long the gateway waits, in milliseconds. 0 selects its default.
    request_timeout: Option<i64>,
    tenant_ids: Option<Vec<String>>,
    /// `PROVIDED` or `ASSIGNED`.
    tenant_filter: Option<String>,
    /// Return a token that later commands on the job must present.
    with_lease: Option<bool>,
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
    let mut poll = call.authorize(Operation::ActivateJobs)?.poll_jobs(request)?;
    let mut deliveries = Vec::new();
    let mut jobs = Vec::new();
    let mut bytes_left = JOBS_ANSWER_BYTES_MAX;
    while let Some(delivery) = poll.next().await? {
        for job in delivery.jobs() {
            let job = job_json(job)?;
            bytes_left = bytes_left.saturating_sub(job.len() + 1);
            jobs.push(job);
        }
        deliveries.push(delivery);
        if bytes_left == 0 {
            break;
        }
        poll.fit(bytes_left);
    }
    let mut json = Json::object();
    json.list("jobs", jobs);
    let body = Activated { text: Some(Bytes::from(json.end())), deliveries };
    Ok(json_response(axum::body::Body::new(body.boxed_unsync())))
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

pub(super) fn job_json(activated: &ActivatedJob) -> Result<String, GatewayError> {
    let job = &activated.job;
    let headers = job.headers.iter().map(|header| (header.key.as_str(), header.value.as_str()));
    let mut json = Json::object();
    json.string("type", &job.job_type);
    json.string("processDefinitionId", &job.bpmn_process_id);
    json.integer("processDefinitionVersion", i64::from(job.process_definition_version));
    json.string("elementId", &job.element_id);
    json.raw("customHeaders", &headers_to_json(headers));
    json.string("worker", &job.worker);
    json.integer("retries", i64::from(job.retries));
    json.integer("deadline", job.deadline_ms);
    json.document("variables", &activated.variables)?;
    json.tenant(&job.tenant_id);
    json.string("physicalTenantId", "default");
    json.key("jobKey", activated.key);
    json.key("processInstanceKey", job.process_instance_key);
    json.key("processDefinitionKey", job.process_definition_key);
    json.key("elementInstanceKey", job.element_instance_key);
    json.string("kind", job.kind().name());
    json.string("listenerEventType", job.listener_event().name());
    match &activated.user_task {
        Some(task) => json.raw("userTask", &user_task_json(task)),
        None => json.null("userTask"),
    }
    json.strings("tags", &job.tags);
    match job.root_process_instance_key {
        // An older broker does not report it.
        NO_KEY => json.null("rootProcessInstanceKey"),
        root => json.key("rootProcessInstanceKey", root),
    }
    json.string_or_null("businessId", &job.business_id);
    json.integer("priority", i64::from(job.priority));
    json.string_or_null("jobLeaseToken", &job.lease_token);
    Ok(json.end())
}

/// The user task of a task listener job.
fn user_task_json(task: &UserTaskRecord) -> String {
    let mut json = Json::object();
    json.string("action", &task.action);
    json.string_or_null("assignee", &task.assignee);
    json.strings("candidateGroups", &task.candidate_groups);
    json.strings("candidateUsers", &task.candidate_users);
    json.strings("changedAttributes", &task.changed_attributes);
    json.string_or_null("dueDate", &task.due_date);
    json.string_or_null("followUpDate", &task.follow_up_date);
    match task.form_key {
        NO_KEY => json.null("formKey"),
        key => json.key("formKey", key),
    }
    json.integer("priority", i64::from(task.priority));
    json.key("userTaskKey", task.user_task_key);
    json.end()
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Completion {
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    result: Option<JobResult>,
    /// The token of an activation with `withLease`.
    job_lease_token: Option<String>,
    business_id: Option<String>,
}

async fn command(
    call: Call,
    operation: Operation,
    job_key: i64,
    operation_reference: u64,
    intent: JobIntent,
    record: Result<JobRecord, GatewayError>,
) -> Result<StatusCode, GatewayError> {
    call.run(operation, async |scope| {
        scope.change_job(job_key, operation_reference, intent, record?).await
    })
    .await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) async fn complete(
    call: Call,
    PathKey(job_key): PathKey,
    OptionalBody(request): OptionalBody<Completion>,
) -> Result<StatusCode, GatewayError> {
    let record = || {
        validate::unsupported(request.business_id.is_some(), "assigning a business id")?;
        Ok(JobRecord {
            variables: document("variables", request.variables.as_deref())?,
            result: request.result.unwrap_or_default().record()?,
            lease_token: request.job_lease_token.unwrap_or_default(),
            ..JobRecord::default()
        })
    };
    command(call, Operation::CompleteJob, job_key, 0, JobIntent::Complete, record()).await
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Failure {
    retries: Option<i32>,
    error_message: Option<String>,
    /// The delay before the next attempt, in milliseconds.
    retry_back_off: Option<i64>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    /// The token of an activation with `withLease`.
    job_lease_token: Option<String>,
}

pub(super) async fn fail(
    call: Call,
    PathKey(job_key): PathKey,
    OptionalBody(request): OptionalBody<Failure>,
) -> Result<StatusCode, GatewayError> {
    let record = || {
        Ok(JobRecord {
            variables: document("variables", request.variables.as_deref())?,
            lease_token: request.job_lease_token.unwrap_or_default(),
            retries: request.retries.unwrap_or(0),
            error_message: request.error_message.unwrap_or_default(),
            retry_back_off_ms: request.retry_back_off.unwrap_or(0),
            ..JobRecord::default()
        })
    };
    command(call, Operation::FailJob, job_key, 0, JobIntent::Fail, record()).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct ThrownError {
    error_code: String,
    error_message: Option<String>,
    #[schemars(with = "Option<Object>")]
    variables: Option<Box<RawValue>>,
    /// The token of an activation with `withLease`.
    job_lease_token: Option<String>,
}

pub(super) async fn throw_error(
    call: Call,
    PathKey(job_key): PathKey,
    Body(request): Body<ThrownError>,
) -> Result<StatusCode, GatewayError> {
    let record = || {
        validate::name("errorCode", &request.error_code)?;
        Ok(JobRecord {
            lease_token: request.job_lease_token.unwrap_or_default(),
            variables: document("variables", request.variables.as_deref())?,
            error_code: request.error_code,
            error_message: request.error_message.unwrap_or_default(),
            ..JobRecord::default()
        })
    };
    command(call, Operation::ThrowError, job_key, 0, JobIntent::ThrowError, record()).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct Update {
    changeset: Changeset,
    #[serde(default)]
    operation_reference: OperationReference,
    /// The token of an activation with `withLease`.
    job_lease_token: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Changeset {
    retries: Option<i32>,
    /// How long the job stays activated, in milliseconds.
    timeout: Option<i64>,
    priority: Option<i32>,
}

impl Changeset {
    /// The record of the update.
    pub(super) fn record(self) -> Result<JobRecord, GatewayError> {
        let Self { retries, timeout, priority } = self;
        if retries.is_none() && timeout.is_none() && priority.is_none() {
            return Err(GatewayError::invalid(
                "Expected at least one of [retries, timeout, priority] in the changeset, but found none",
            ));
        }
        if let Some(retries) = retries {
            validate::positive("retries", i64::from(retries))?;
        }
        Ok(JobRecord {
            retries: retries.unwrap_or(0),
            changes_retries: retries.is_some(),
            timeout_ms: timeout.unwrap_or(0),
            changes_timeout: timeout.is_some(),
            priority: priority.unwrap_or(0),
            changes_priority: priority.is_some(),
            ..JobRecord::default()
        })
    }
}

pub(super) async fn update(
    call: Call,
    PathKey(job_key): PathKey,
    Body(request): Body<Update>,
) -> Result<StatusCode, GatewayError> {
    let record = || {
        let lease_token = request.job_lease_token.unwrap_or_default();
        Ok(JobRecord { lease_token, ..request.changeset.record()? })
    };
    let reference = request.operation_reference.0;
    command(call, Operation::UpdateJob, job_key, reference, JobIntent::Update, record()).await
}
