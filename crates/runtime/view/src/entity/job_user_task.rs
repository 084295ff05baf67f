//! Job-based user tasks, with the field names of native ones.

use super::*;

/// For [`Column::open_index`]: the jobs that have one of the names `$` in a role of `job_assignment`.
macro_rules! assigned {
    ($role:literal) => {
        concat!(
            "j.key IN (SELECT job FROM job_assignment WHERE role = ",
            $role,
            " AND name IN ($))"
        )
    };
}

/// The jobs of user tasks without `zeebe:userTask`.
pub const JOB_USER_TASKS: Entity = Entity {
    name: "job-based-user-tasks",
    one: "a job-based user task",
    from: "job_task j LEFT JOIN process_definition d ON d.key = j.definition \
           LEFT JOIN process_instance p ON p.key = j.instance \
           LEFT JOIN element n ON n.definition = j.definition AND n.id = j.element_id",
    owner: Some("j.instance"),
    access: Access::of_process("j.definition"),
    columns: &[
        key("jobKey", "j.key").lookup(),
        text("name", "coalesce(n.name, j.element_id)").or_null(),
        choice("state", STATE, TaskState::NAMES).implies(&["CREATED", "FAILED"], "j.ended IS NULL"),
        text("assignee", "j.assignee").or_null().open_index(assigned!(0)),
        element_id("j.element_id"),
        texts("candidateGroups", "j.candidate_groups").only_shown(),
        texts("candidateUsers", "j.candidate_users").only_shown(),
        candidate("candidateGroup", "j.candidate_groups").open_index(assigned!(1)),
        candidate("candidateUser", "j.candidate_users").open_index(assigned!(2)),
        text("processDefinitionId", "d.id"),
        time("creationDate", "j.created").or_null(),
        time("completionDate", "j.ended").end(),
        time("followUpDate", "j.follow_up").or_null(),
        time("dueDate", "j.due").or_null(),
        tenant(tenant_of!("j.definition")),
        key("elementInstanceKey", "j.element").only_shown(),
        text("processName", "d.name").or_null().only_shown(),
        key("processDefinitionKey", "j.definition"),
        key("processInstanceKey", "j.instance").lookup(),
        business_id!("j.key", "j.instance"),
        // The key of a deployed form, or the reference to an embedded or external one.
        text("formKey", "j.form").or_null().only_shown(),
        variables("processInstanceVariables", "j.instance"),
        text("completedBy", completed_by!("j", "j.state = 1")).or_null().only_filters(),
        keywords!("j"),
        keywords!("j", with_values),
    ],
    of_its_partition: &["jobKey", "processInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

/// An open job that has no retries, or threw an error that nothing caught, is FAILED.
const STATE: &str = "(CASE WHEN j.ended IS NOT NULL THEN iif(j.state = 1, 5, 7) \
                     WHEN j.retries > 0 AND j.state != 8 THEN 1 ELSE 8 END)";
const _: () = assert!(
    JobState::Completed as u8 == 1
        && JobState::ErrorThrown as u8 == 8
        && TaskState::Created as u8 == 1
        && TaskState::Completed as u8 == 5
        && TaskState::Canceled as u8 == 7
        && TaskState::Failed as u8 == 8,
    "the SQL has the numbers"
);
