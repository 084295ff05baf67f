//! Jobs that are open, whenever they were created.

use super::{Merge, Statistic};
use crate::access::Access;
use crate::entity::{Entity, text};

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
    columns: &[Merge::Name, Merge::Sum, Merge::Sum, Merge::Sum],
};

const OPEN: Entity =
    Entity::counted("job j", Access::of_process("j.definition"), &[text("jobType", "j.job_type")]);

const _: () = assert!(
    crate::entity::state::JobState::ErrorThrown as u8 == 8,
    "the statement has the number of jobs whose error nobody caught"
);
