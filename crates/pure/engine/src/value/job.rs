//! The sizes of a job: as it is sent, and in memory. A new text or list counts in both.

use skep_protocol::{Header, JobRecord, UserTaskRecord};

use super::json_length::{json_length, text_length};

/// Length of a job as it is sent to `worker` with these variables, in bytes, and no shorter than it is.
#[must_use]
pub fn job_length(
    job: &JobRecord,
    worker: &str,
    user_task: Option<&UserTaskRecord>,
    variables: &[u8],
) -> usize {
    length_without_variables(job, worker, user_task) + json_length(variables)
}

/// The part of [`job_length`] that does not depend on the variables.
pub(crate) fn length_without_variables(
    job: &JobRecord,
    worker: &str,
    user_task: Option<&UserTaskRecord>,
) -> usize {
    let headers = job.headers.iter().flat_map(|header| [&header.key, &header.value]);
    let texts = [&job.job_type, &job.element_id, &job.bpmn_process_id, &job.tenant_id];
    let business_id = Some(&job.business_id).filter(|id| !id.is_empty());
    let texts = headers.chain(texts).chain(&job.tags).chain(business_id);
    let texts = texts.map(|text| text_length(text.as_bytes()) + 1);
    JOB_BYTES
        + text_length(worker.as_bytes())
        + texts.sum::<usize>()
        + user_task.map_or(0, user_task_length)
}

/// Bytes of an activated job besides its texts, headers and variables, in the longest of its forms: the
/// names, numbers and punctuation of REST.
const JOB_BYTES: usize = 800;

/// Bytes of what a job says of a user task, besides its texts.
const USER_TASK_BYTES: usize = 200;

fn user_task_length(task: &UserTaskRecord) -> usize {
    let lists = [&task.candidate_groups, &task.candidate_users, &task.changed_attributes];
    let texts = [&task.action, &task.assignee, &task.due_date, &task.follow_up_date];
    let texts = texts.into_iter().chain(lists.into_iter().flatten());
    USER_TASK_BYTES + texts.map(|text| text_length(text.as_bytes()) + 1).sum::<usize>()
}

/// Estimated bytes that a job has on the heap.
#[inline]
pub(crate) fn job_heap_bytes(job: &JobRecord) -> usize {
    let texts = [
        &job.job_type,
        &job.element_id,
        &job.bpmn_process_id,
        &job.worker,
        &job.error_message,
        &job.error_code,
        &job.tenant_id,
        &job.lease_token,
        &job.business_id,
    ];
    texts.iter().map(|text| text.len()).sum::<usize>()
        + job.variables.len()
        + job
            .headers
            .iter()
            .map(|it| size_of::<Header>() + it.key.len() + it.value.len())
            .sum::<usize>()
        + job.tags.iter().map(|tag| size_of::<String>() + tag.len()).sum::<usize>()
        + job.result.as_deref().map_or(0, prost::Message::encoded_len)
        + job.secrets.as_deref().map_or(0, prost::Message::encoded_len)
}
