//! Conversions of jobs and job commands between the REST types and records.

use bytes::Bytes;
use serde::{Serialize, Serializer};
use skep_broker_api::ActivatedJob as Job;
use skep_protocol::{ActivateElement, Header, JobRecord, JobResultRecord, UserTaskRecord};
use skep_rest_model::jobs::{
    ActivatedJob, Changeset, Completion, ElementToActivate, Failure, JobResult, JobUserTask,
    ThrownError, Update,
};

use crate::error::{GatewayError, Result};
use crate::json::{non_empty, optional_key, tenant};
use crate::service::{physical_tenant, validate};
use crate::transport::http::{document, precondition, variables};

pub(super) fn activated_job<V: Default>(
    activated: &Job,
    variables: V,
) -> ActivatedJob<'_, V, Headers<'_>> {
    let job = &activated.job;
    ActivatedJob {
        r#type: job.job_type.as_str().into(),
        process_definition_id: job.bpmn_process_id.as_str().into(),
        process_definition_version: job.process_definition_version.into(),
        element_id: job.element_id.as_str().into(),
        custom_headers: Headers(&job.headers),
        worker: job.worker.as_str().into(),
        retries: job.retries.into(),
        deadline: job.deadline_ms,
        variables,
        tenant_id: tenant(&job.tenant_id),
        physical_tenant_id: physical_tenant::DEFAULT.into(),
        job_key: activated.key.into(),
        process_instance_key: job.process_instance_key.into(),
        process_definition_key: job.process_definition_key.into(),
        element_instance_key: job.element_instance_key.into(),
        kind: job.kind().name().into(),
        listener_event_type: job.listener_event().name().into(),
        user_task: activated.user_task.as_deref().map(user_task),
        tags: job.tags.as_slice().into(),
        // An older broker does not report it.
        root_process_instance_key: optional_key(job.root_process_instance_key),
        business_id: non_empty(&job.business_id),
        priority: job.priority.into(),
        job_lease_token: non_empty(&job.lease_token),
    }
}

fn user_task(task: &UserTaskRecord) -> JobUserTask<'_> {
    JobUserTask {
        action: task.action.as_str().into(),
        assignee: non_empty(&task.assignee),
        candidate_groups: task.candidate_groups.as_slice().into(),
        candidate_users: task.candidate_users.as_slice().into(),
        changed_attributes: task.changed_attributes.as_slice().into(),
        due_date: non_empty(&task.due_date),
        follow_up_date: non_empty(&task.follow_up_date),
        form_key: optional_key(task.form_key),
        priority: task.priority.into(),
        user_task_key: task.user_task_key.into(),
    }
}

/// Task headers as a JSON object.
#[derive(Default)]
pub(super) struct Headers<'a>(&'a [Header]);

impl Serialize for Headers<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|it| (&it.key, &it.value)))
    }
}

pub(super) fn completion(request: Completion, transcoded: Option<Bytes>) -> Result<JobRecord> {
    validate::business_id(request.business_id.as_deref())?;
    Ok(JobRecord {
        business_id: request.business_id.unwrap_or_default(),
        variables: variables(transcoded, request.variables.as_deref())?,
        result: request.result.map(job_result).transpose()?.flatten(),
        precondition: precondition(request.expected_variables.as_deref())?,
        lease_token: request.job_lease_token.unwrap_or_default(),
        ..JobRecord::default()
    })
}

pub(super) fn failure(request: Failure) -> Result<JobRecord> {
    Ok(JobRecord {
        variables: document("variables", request.variables.as_deref())?,
        lease_token: request.job_lease_token.unwrap_or_default(),
        retries: request.retries.unwrap_or(0),
        error_message: request.error_message.unwrap_or_default(),
        retry_back_off_ms: request.retry_back_off.unwrap_or(0),
        ..JobRecord::default()
    })
}

pub(super) fn thrown_error(request: ThrownError) -> Result<JobRecord> {
    validate::name("errorCode", &request.error_code)?;
    Ok(JobRecord {
        lease_token: request.job_lease_token.unwrap_or_default(),
        variables: document("variables", request.variables.as_deref())?,
        error_code: request.error_code,
        error_message: request.error_message.unwrap_or_default(),
        ..JobRecord::default()
    })
}

pub(super) fn update(request: Update) -> Result<JobRecord> {
    let lease_token = request.job_lease_token.unwrap_or_default();
    Ok(JobRecord { lease_token, ..job_update(request.changeset)? })
}

/// The record of the update.
pub(super) fn job_update(changeset: Changeset) -> Result<JobRecord> {
    let Changeset { retries, timeout, priority } = changeset;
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

fn job_result(result: JobResult) -> Result<Option<Box<JobResultRecord>>> {
    let elements = result.activate_elements.unwrap_or_default().into_iter();
    crate::service::command::JobResult {
        kind: result.r#type.unwrap_or_default(),
        denied: result.denied.unwrap_or_default(),
        denied_reason: result.denied_reason.unwrap_or_default(),
        corrections: result.corrections.unwrap_or_default(),
        activate_elements: elements.map(element_to_activate).collect::<Result<_, _>>()?,
        completion_condition_fulfilled: result
            .is_completion_condition_fulfilled
            .unwrap_or_default(),
        cancel_remaining_instances: result.is_cancel_remaining_instances.unwrap_or_default(),
    }
    .record()
}

pub(super) fn element_to_activate(element: ElementToActivate) -> Result<ActivateElement> {
    validate::name("elementId", &element.element_id)?;
    let variables = document("the variables of an element", element.variables.as_deref())?;
    Ok(ActivateElement { element_id: element.element_id, variables })
}
