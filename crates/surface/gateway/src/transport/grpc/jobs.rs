//! Conversions of jobs and job commands between protobuf messages and records.

use std::collections::VecDeque;

use prost::Message;
use skep_broker_api::ActivatedJob;
use skep_feel::msgpack::JsonCache;
use skep_protocol::{
    ActivateElement, JobKind, JobRecord, JobResultRecord, Key, ListenerEvent, NO_KEY,
    UserTaskRecord,
};
use skep_rest_model::user_tasks::TaskAttributes;
use skep_transcode as transcode;

use super::convert::{key_out, tenant_out, version_out};
use crate::backend::Delivery;
use crate::error::{GatewayError, Result};
use crate::json::{corrupt_document, non_empty};
use crate::limits::ANSWER_BYTES_MAX;
use crate::proto;
use crate::proto::activated_job as contract;
use crate::service::command::JobResult;
use crate::service::{Call, validate};

/// The call of a worker, with the tenants that it selects.
pub(super) fn worker(call: Call, filter: i32, tenant_ids: Vec<String>) -> Result<Call> {
    let filter = proto::TenantFilter::try_from(filter).map_err(|_| {
        GatewayError::invalid(format!(
            "Expected tenantFilter PROVIDED or ASSIGNED, but found {filter}"
        ))
    })?;
    Ok(call.for_worker(filter == proto::TenantFilter::Assigned, tenant_ids))
}

pub(super) fn activated_job<'a>(
    activated: &'a ActivatedJob,
    cache: &mut JsonCache<'a>,
) -> Result<proto::ActivatedJob> {
    let job = &activated.job;
    let headers = job.headers.iter().map(|header| (header.key.as_str(), header.value.as_str()));
    Ok(proto::ActivatedJob {
        key: key_out(activated.key),
        r#type: job.job_type.clone(),
        process_instance_key: key_out(job.process_instance_key),
        bpmn_process_id: job.bpmn_process_id.clone(),
        process_definition_version: version_out(job.process_definition_version),
        process_definition_key: key_out(job.process_definition_key),
        element_id: job.element_id.clone(),
        element_instance_key: key_out(job.element_instance_key),
        custom_headers: transcode::headers_to_json(headers),
        worker: job.worker.clone(),
        retries: job.retries,
        deadline: job.deadline_ms,
        variables: cache.convert(&activated.variables).map_err(corrupt_document)?,
        tenant_id: tenant_out(job.tenant_id.clone()),
        user_task: activated.user_task.as_deref().map(user_task),
        kind: kind(job.kind()) as i32,
        listener_event_type: listener_event(job.listener_event()) as i32,
        tags: job.tags.clone(),
        priority: job.priority,
        job_lease_token: non_empty(&job.lease_token),
        business_id: non_empty(&job.business_id),
    })
}

fn kind(kind: JobKind) -> contract::JobKind {
    match kind {
        JobKind::BpmnElement => contract::JobKind::BpmnElement,
        JobKind::ExecutionListener => contract::JobKind::ExecutionListener,
        JobKind::TaskListener => contract::JobKind::TaskListener,
        JobKind::AdHocSubProcess => contract::JobKind::AdHocSubProcess,
    }
}

/// The contract numbers the events differently, so they cannot be cast.
fn listener_event(event: ListenerEvent) -> contract::ListenerEventType {
    match event {
        ListenerEvent::Unspecified => contract::ListenerEventType::Unspecified,
        ListenerEvent::Start => contract::ListenerEventType::Start,
        ListenerEvent::End => contract::ListenerEventType::End,
        ListenerEvent::Creating => contract::ListenerEventType::Creating,
        ListenerEvent::Assigning => contract::ListenerEventType::Assigning,
        ListenerEvent::Updating => contract::ListenerEventType::Updating,
        ListenerEvent::Completing => contract::ListenerEventType::Completing,
        ListenerEvent::Canceling => contract::ListenerEventType::Canceling,
        ListenerEvent::Cancel => contract::ListenerEventType::Cancel,
        ListenerEvent::BeforeAll => contract::ListenerEventType::BeforeAll,
    }
}

fn user_task(task: &UserTaskRecord) -> proto::UserTaskProperties {
    let key = |key: Key| (key != NO_KEY).then(|| key_out(key));
    proto::UserTaskProperties {
        action: non_empty(&task.action),
        assignee: non_empty(&task.assignee),
        candidate_groups: task.candidate_groups.clone(),
        candidate_users: task.candidate_users.clone(),
        changed_attributes: task.changed_attributes.clone(),
        due_date: non_empty(&task.due_date),
        follow_up_date: non_empty(&task.follow_up_date),
        form_key: key(task.form_key),
        priority: Some(task.priority),
        user_task_key: key(task.user_task_key),
    }
}

/// The jobs of a delivery as one message, or as several if their JSON exceeds a client's message size limit.
pub(super) fn poll_response(
    delivery: &dyn Delivery,
    ready: &mut VecDeque<proto::ActivateJobsResponse>,
) -> Result<()> {
    /// Bytes around a job in a message.
    const AROUND_BYTES: usize = 8;
    let mut response = proto::ActivateJobsResponse::default();
    let mut response_bytes = 0;
    let mut cache = JsonCache::new(delivery.jobs().len());
    for job in delivery.jobs() {
        let job = activated_job(job, &mut cache)?;
        let job_bytes = AROUND_BYTES + job.encoded_len();
        if response_bytes + job_bytes > ANSWER_BYTES_MAX && !response.jobs.is_empty() {
            ready.push_back(std::mem::take(&mut response));
            response_bytes = 0;
        }
        response_bytes += job_bytes;
        response.jobs.push(job);
    }
    ready.push_back(response);
    Ok(())
}

pub(super) fn pushed_jobs(
    delivery: &dyn Delivery,
    ready: &mut VecDeque<proto::ActivatedJob>,
) -> Result<()> {
    let mut cache = JsonCache::new(delivery.jobs().len());
    for job in delivery.jobs() {
        ready.push_back(activated_job(job, &mut cache)?);
    }
    Ok(())
}

pub(super) fn completion(request: proto::CompleteJobRequest) -> Result<JobRecord> {
    validate::business_id(request.business_id.as_deref())?;
    Ok(JobRecord {
        business_id: request.business_id.unwrap_or_default(),
        result: request.result.map(result).transpose()?.flatten(),
        variables: validate::document("variables", &request.variables)?,
        lease_token: request.job_lease_token.unwrap_or_default(),
        ..JobRecord::default()
    })
}

fn result(result: proto::JobResult) -> Result<Option<Box<JobResultRecord>>> {
    let corrections = result.corrections.unwrap_or_default();
    let activate = |element: proto::JobResultActivateElement| {
        let variables = validate::document("the variables of an element", &element.variables)?;
        Ok(ActivateElement { element_id: element.element_id, variables })
    };
    JobResult {
        kind: result.r#type.unwrap_or_default(),
        denied: result.denied.unwrap_or_default(),
        denied_reason: result.denied_reason.unwrap_or_default(),
        corrections: TaskAttributes {
            assignee: corrections.assignee,
            due_date: corrections.due_date,
            follow_up_date: corrections.follow_up_date,
            candidate_groups: corrections.candidate_groups.map(|list| list.values),
            candidate_users: corrections.candidate_users.map(|list| list.values),
            priority: corrections.priority,
        },
        activate_elements: result
            .activate_elements
            .into_iter()
            .map(activate)
            .collect::<Result<_>>()?,
        completion_condition_fulfilled: result
            .is_completion_condition_fulfilled
            .unwrap_or_default(),
        cancel_remaining_instances: result.is_cancel_remaining_instances.unwrap_or_default(),
    }
    .record()
}

pub(super) fn failure(request: proto::FailJobRequest) -> Result<JobRecord> {
    Ok(JobRecord {
        variables: validate::document("variables", &request.variables)?,
        retries: request.retries,
        error_message: request.error_message,
        retry_back_off_ms: request.retry_back_off,
        lease_token: request.job_lease_token.unwrap_or_default(),
        ..JobRecord::default()
    })
}

pub(super) fn thrown_error(request: proto::ThrowErrorRequest) -> Result<JobRecord> {
    Ok(JobRecord {
        variables: validate::document("variables", &request.variables)?,
        error_code: request.error_code,
        error_message: request.error_message,
        lease_token: request.job_lease_token.unwrap_or_default(),
        ..JobRecord::default()
    })
}

pub(super) fn changed_priority(request: proto::UpdateJobPriorityRequest) -> Result<JobRecord> {
    let Some(priority) = request.priority else {
        return Err(GatewayError::invalid("Expected a priority, but found none"));
    };
    Ok(JobRecord {
        priority,
        changes_priority: true,
        lease_token: request.job_lease_token.unwrap_or_default(),
        ..JobRecord::default()
    })
}
