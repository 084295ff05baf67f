//! User tasks.

use skep_protocol::UserTaskRecord;

use super::*;

row! {
    UserTask in "user_task", from task: UserTaskRecord;
    instance: u64 = task.process_instance_key,
    definition: u64 = task.process_definition_key,
    element_id: String = task.element_id.clone(),
    element: u64 = task.element_instance_key,
    state: u8,
    assignee: String = task.assignee.clone(),
    candidate_groups: String = json_list(&task.candidate_groups),
    candidate_users: String = json_list(&task.candidate_users),
    due: i64 = epoch_ms(&task.due_date),
    follow_up: i64 = epoch_ms(&task.follow_up_date),
    form: u64 = task.form_key,
    external_form: String = task.external_form_reference.clone(),
    priority: i32 = task.priority,
    headers: String = json_headers(&task.headers),
    created: i64, ended: i64,
}

/// Native user tasks, which have `zeebe:userTask`.
pub const USER_TASKS: Entity = Entity {
    name: "user-tasks",
    one: "a user task",
    from: "user_task u LEFT JOIN process_definition d ON d.key = u.definition \
           LEFT JOIN process_instance p ON p.key = u.instance \
           LEFT JOIN element n ON n.definition = u.definition AND n.id = u.element_id",
    owner: Some("u.instance"),
    access: Access::UserTask,
    columns: &[
        key("userTaskKey", "u.key").ordered().lookup(),
        text("name", "coalesce(n.name, u.element_id)").or_null(),
        choice("state", "u.state", TaskState::NAMES).implies(OPEN, "u.ended IS NULL"),
        text("assignee", "nullif(u.assignee, '')").or_null(),
        element_id("u.element_id"),
        texts("candidateGroups", "u.candidate_groups").only_shown(),
        texts("candidateUsers", "u.candidate_users").only_shown(),
        candidate("candidateGroup", "u.candidate_groups"),
        candidate("candidateUser", "u.candidate_users"),
        text("processDefinitionId", "d.id"),
        time("creationDate", "u.created"),
        time("completionDate", "u.ended").end().ordered(),
        time("followUpDate", "nullif(u.follow_up, 0)").or_null(),
        time("dueDate", "nullif(u.due, 0)").or_null(),
        tenant(tenant_of!("u.definition")),
        text("externalFormReference", "nullif(u.external_form, '')").or_null().only_shown(),
        integer("processDefinitionVersion", "d.version").only_shown(),
        text("customHeaders", "u.headers").only_shown().json("{}"),
        integer("priority", "u.priority"),
        key("elementInstanceKey", "u.element").lookup(),
        text("processName", "d.name").or_null().only_shown(),
        key("processDefinitionKey", "u.definition"),
        key("processInstanceKey", "u.instance").lookup(),
        root("p.root"),
        business_id!("u.key", "u.instance"),
        key("formKey", "nullif(u.form, 0)").or_null().only_shown(),
        texts("tags", "p.tags"),
        variables("processInstanceVariables", "u.instance"),
        variables("localVariables", "u.element"),
        boolean("hasVariableSnapshot", "EXISTS (SELECT 1 FROM task_snapshot WHERE task = u.key)")
            .only_shown()
            .detail(),
        text("completedBy", completed_by!("u", "u.state = 5")).or_null().only_filters().detail(),
        keywords!("u"),
        keywords!("u", with_values),
        boolean("isSuspended", "(u.ended IS NULL AND p.state IS 3)").only_filters(),
    ],
    of_its_partition: &["userTaskKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: true,
};

/// States of tasks that have not ended.
const OPEN: &[&str] = &["CREATING", "CREATED", "ASSIGNING", "UPDATING", "COMPLETING", "CANCELING"];
const _: () = assert!(InstanceState::Suspended as u8 == 3, "the SQL has the number");
const _: () = assert!(TaskState::Completed as u8 == 5, "the SQL has the number");

/// A task's date in epoch milliseconds; 0 if it has none.
fn epoch_ms(date: &str) -> i64 {
    date.parse::<jiff::Timestamp>().map_or(0, jiff::Timestamp::as_millisecond)
}
