//! User tasks.

use super::state::{InstanceState, TaskState};
use super::{
    Access, Column, Entity, boolean, business_id_of, choice, completed_by, element_id,
    instances_of_business_ids, integer, key, keywords, tenant, tenant_of, text, texts, time,
    variables,
};

/// Native user tasks, which have `zeebe:userTask`.
pub const USER_TASKS: Entity = Entity {
    name: "user-tasks",
    one: "a user task",
    from: "user_task u LEFT JOIN process_definition d ON d.key = u.definition \
           LEFT JOIN process_instance p ON p.key = u.instance \
           LEFT JOIN element n ON n.definition = u.definition AND n.id = u.element_id",
    access: Access::UserTask,
    columns: COLUMNS,
    of_its_partition: &["userTaskKey", "processInstanceKey", "elementInstanceKey"],
    is_everywhere: false,
    has_alternatives: true,
};

/// States of tasks that have not ended.
const OPEN: &[&str] = &["CREATING", "CREATED", "ASSIGNING", "UPDATING", "COMPLETING", "CANCELING"];

const COLUMNS: &[Column] = &[
    key("userTaskKey", "u.key").walked().lookup(),
    text("name", "coalesce(n.name, u.element_id)").or_null(),
    choice("state", "u.state", TaskState::NAMES).implies(OPEN, "u.ended IS NULL"),
    text("assignee", "nullif(u.assignee, '')").or_null(),
    element_id("u.element_id"),
    texts("candidateGroups", "u.candidate_groups").only_shown(),
    texts("candidateUsers", "u.candidate_users").only_shown(),
    text("candidateGroup", "u.candidate_groups").list().hidden().only_filters(),
    text("candidateUser", "u.candidate_users").list().hidden().only_filters(),
    text("processDefinitionId", "d.id"),
    time("creationDate", "u.created"),
    time("completionDate", "u.ended").end().walked(),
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
    key("rootProcessInstanceKey", "p.root").or_null().only_shown(),
    text("businessId", business_id_of!("u.key"))
        .or_null()
        .led(concat!("u.instance IN ", instances_of_business_ids!())),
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
];
const _: () = assert!(InstanceState::Suspended as u8 == 3, "the SQL has the number");
const _: () = assert!(TaskState::Completed as u8 == 5, "the SQL has the number");
