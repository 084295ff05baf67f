//! The size of an activated job in a response.

use skep_protocol::{JobRecord, UserTaskRecord};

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
    let texts = job.delivered_strings().map(|text| text_length(text.as_bytes()) + 1);
    JOB_BYTES
        + text_length(worker.as_bytes())
        + texts.sum::<usize>()
        + user_task.map_or(0, user_task_length)
}

/// Bytes of an activated job besides its texts, headers and variables, in the longest of its forms: the
/// names, numbers and punctuation of REST.
const JOB_BYTES: usize = 800;

/// Bytes of the user task in a listener job, besides its texts.
const USER_TASK_BYTES: usize = 200;

fn user_task_length(task: &UserTaskRecord) -> usize {
    let lists = [&task.candidate_groups, &task.candidate_users, &task.changed_attributes];
    let texts = [&task.action, &task.assignee, &task.due_date, &task.follow_up_date];
    let texts = texts.into_iter().chain(lists.into_iter().flatten());
    USER_TASK_BYTES + texts.map(|text| text_length(text.as_bytes()) + 1).sum::<usize>()
}
