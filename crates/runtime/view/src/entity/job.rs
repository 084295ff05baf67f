//! Jobs.

use skep_protocol::{JobKind, JobRecord, ListenerEvent};

use super::*;

row! {
    Job in "job", from job: JobRecord;
    instance: u64 = job.process_instance_key,
    definition: u64 = job.process_definition_key,
    element_id: Id = Id::new(&job.element_id),
    element: u64 = job.element_instance_key,
    job_type: Id = Id::new(&job.job_type),
    worker: Id,
    kind: i32 = job.kind,
    listener_event: i32 = job.listener_event,
    state: u8,
    retries: i32 = job.retries,
    priority: i32 = job.priority,
    deadline: i64,
    headers: String = (!job.headers.is_empty()).then(|| json_headers(&job.headers)),
    error_code: String, error_message: String, is_denied: bool, denied_reason: String,
    created: i64, updated: i64, ended: i64, failed: i64,
}

impl Job {
    /// Sets the columns that a worker reports with a failure.
    pub(crate) fn copy_failure(&mut self, job: &JobRecord) {
        self.retries = Some(job.retries);
        self.error_message = Some(job.error_message.clone());
    }
}

/// Open and ended jobs.
pub const JOBS: Entity = Entity {
    name: "jobs",
    one: "a job",
    from: "all_job j LEFT JOIN process_definition d ON d.key = j.definition",
    owner: Some("j.instance"),
    access: Access::of_process("j.definition"),
    columns: &[
        key("jobKey", "j.key").ordered().lookup(),
        text("type", "j.job_type"),
        text("worker", "coalesce(j.worker, '')"),
        choice("state", "j.state", JobState::NAMES).implies(OPEN, "j.ended IS NULL"),
        choice("kind", "j.kind", JobKind::NAMES),
        choice("listenerEventType", "j.listener_event", ListenerEvent::NAMES),
        integer("retries", "j.retries"),
        integer("priority", "coalesce(j.priority, 0)"),
        boolean("hasFailedWithRetriesLeft", "(j.state = 2 AND j.retries > 0)"),
        time("deadline", "nullif(j.deadline, 0)").or_null(),
        text("errorCode", "nullif(j.error_code, '')").or_null(),
        text("errorMessage", "nullif(j.error_message, '')").or_null(),
        boolean("isDenied", "j.is_denied").or_null(),
        text("deniedReason", "nullif(j.denied_reason, '')").or_null(),
        element_id("j.element_id").or_null(),
        key("elementInstanceKey", "j.element").via(of_elements!("j.instance")),
        text("processDefinitionId", "d.id"),
        key("processDefinitionKey", "j.definition"),
        key("processInstanceKey", "j.instance").lookup(),
        root("(SELECT root FROM process_instance WHERE key = j.instance)"),
        text("businessId", BUSINESS_ID).or_null().only_shown(),
        time("creationTime", "j.created").or_null(),
        time("lastUpdateTime", "j.updated").or_null().only_filters(),
        time("endTime", "j.ended").end(),
        tenant(tenant_of!("j.definition")),
        text("customHeaders", "j.headers").only_shown().json("{}"),
    ],
    of_its_partition: &["jobKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// States that only open jobs have. One that threw an error may be open or not.
const OPEN: &[&str] = &[
    "CREATED",
    "FAILED",
    "RETRIES_UPDATED",
    "TIMEOUT_UPDATED",
    "PRIORITY_UPDATED",
    "TIMED_OUT",
    "MIGRATED",
];

const BUSINESS_ID: &str = concat!(
    "(SELECT ",
    business_id_of!("j.key"),
    " FROM process_instance p WHERE p.key = j.instance)"
);

#[cfg(test)]
mod tests {
    use skep_protocol::{JobKind, ListenerEvent};

    #[test]
    fn kinds_and_events_have_the_numbers_of_records() {
        for (name, number) in JobKind::NAMES.iter().zip(0..) {
            assert_eq!(JobKind::try_from(number).expect("known").name(), *name);
        }
        for (name, number) in ListenerEvent::NAMES.iter().zip(0..) {
            assert_eq!(ListenerEvent::try_from(number).expect("known").name(), *name);
        }
    }
}
