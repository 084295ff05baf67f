//! Job statistics. Counts are stored by the minute, so a time range is rounded to whole minutes.

use skep_protocol::permission;

use super::*;
use crate::entity::state::JobState;

/// By type: type, workers, then count and last time of created, completed and failed jobs.
pub const JOB_TYPES: Statistic = Statistic {
    name: "job types",
    over: &COUNTS,
    sql: "SELECT c.job_type, json_group_array(DISTINCT c.worker) FILTER (WHERE c.worker != ''), sum(c.created), \
          max(c.last_created), sum(c.completed), max(c.last_completed), sum(c.failed), max(c.last_failed) \
          $found GROUP BY c.job_type",
    counted: None,
    columns: &[Name, Members, Sum, Latest, Sum, Latest, Sum, Latest],
};

/// By worker: worker, then count and last time of the jobs that it activated, completed and failed.
pub const JOB_WORKERS: Statistic = Statistic {
    name: "job workers",
    over: &COUNTS,
    sql: "SELECT c.worker, sum(c.taken), max(c.last_taken), sum(c.completed), max(c.last_completed), sum(c.failed), \
          max(c.last_failed) $found AND c.worker != '' GROUP BY c.worker",
    counted: None,
    columns: NAMED,
};

/// By time bucket: its start, then the counts of [`JOB_TYPES`].
pub const JOB_SERIES: Statistic = Statistic {
    name: "job series",
    over: &COUNTS,
    sql: "SELECT c.minute * 60000 / ?1 * ?1, sum(c.created), max(c.last_created), sum(c.completed), \
          max(c.last_completed), sum(c.failed), max(c.last_failed) $found GROUP BY 1",
    counted: None,
    columns: NAMED,
};

/// Totals in one group: 0, then the counts of [`JOB_TYPES`].
pub const JOBS_TOGETHER: Statistic = Statistic {
    name: "jobs together",
    over: &COUNTS,
    sql: "SELECT 0, sum(c.created), max(c.last_created), sum(c.completed), max(c.last_completed), sum(c.failed), \
          max(c.last_failed) $found",
    counted: None,
    columns: NAMED,
};

/// Failed jobs by their last error: code, message, workers.
pub const JOB_ERRORS: Statistic = Statistic {
    name: "job errors",
    over: &FAILED,
    sql: "SELECT coalesce(j.error_code, ''), coalesce(j.error_message, ''), json_group_array(DISTINCT j.worker) \
          FILTER (WHERE j.worker != '') $found GROUP BY 1, 2",
    counted: None,
    columns: &[Name, Name, Members],
};

/// Open jobs by type: type, activatable jobs, activated jobs, and jobs with an incident.
pub const OPEN_JOBS: Statistic = Statistic {
    name: "open jobs",
    over: &OPEN,
    sql: "SELECT j.job_type, \
          sum(coalesce(j.deadline, 0) = 0 AND j.retries > 0 AND j.state != 8), \
          sum(coalesce(j.deadline, 0) > 0), \
          sum(coalesce(j.deadline, 0) = 0 AND (j.retries <= 0 OR j.state = 8)) \
          $found AND j.ended IS NULL GROUP BY j.job_type",
    counted: None,
    columns: &[Name, Sum, Sum, Sum],
};

const OPEN: Entity =
    Entity::counted("job j", Access::of_process("j.definition"), &[text("jobType", "j.job_type")])
        .owned_by("j.instance");

const _: () = assert!(JobState::ErrorThrown as u8 == 8, "the SQL has the number");

const NAMED: &[Merge] = &[Name, Sum, Latest, Sum, Latest, Sum, Latest];

pub(super) const COUNTS: Entity = Entity::counted(
    "all_job_count c",
    Access::Global(permission!(System: ReadJobMetric), "c.tenant"),
    &[
        bound("from", "c.minute >= $ / 60000"),
        bound("to", "c.minute < ($ + 59999) / 60000"),
        text("jobType", "c.job_type"),
    ],
);

const FAILED: Entity = Entity::counted(
    "job j",
    Access::of_process("j.definition"),
    &[
        bound("from", "j.failed >= $"),
        bound("to", "j.failed < $"),
        text("jobType", "j.job_type"),
        text("errorCode", "coalesce(j.error_code, '')"),
        text("errorMessage", "coalesce(j.error_message, '')"),
    ],
)
.owned_by("j.instance");
