//! SQL fragments that several entities share. They are macros, so that `concat!` can join them.

/// SQL for the tenant of the definition whose key the given SQL yields. Other rows have the tenant of their definition.
macro_rules! tenant_of {
    ($key:literal) => {
        concat!(
            "coalesce((SELECT tenant_id FROM definition_tenant WHERE definition_key = ",
            $key,
            "), '<default>')"
        )
    };
}
pub(crate) use tenant_of;

/// The condition that the definitions `l` and `d` belong to the same tenant.
macro_rules! same_tenant {
    () => {
        concat!(tenant_of!("l.key"), " = ", tenant_of!("d.key"))
    };
}
pub(crate) use same_tenant;

/// For `Column::via`: the condition that `$instance` is the process instance of one of the element instances `$`. A process
/// is its own element.
macro_rules! of_elements {
    ($instance:literal) => {
        concat!(
            $instance,
            " IN (SELECT coalesce((SELECT instance FROM all_element WHERE key = k.value), k.value) FROM ($) k)"
        )
    };
}
pub(super) use of_elements;

/// The field `businessId` of an entity with this key, which belongs to the process instance `$instance`.
macro_rules! business_id {
    ($key:literal, $instance:literal) => {
        text("businessId", business_id_of!($key)).or_null().via(concat!(
            $instance,
            " IN (SELECT key FROM process_instance WHERE business_id IN ($) AND business_id != '')"
        ))
    };
}
pub(super) use business_id;

/// SQL for the business id of an entity with this key, in the process instance `p`. A late id is only on later entities.
macro_rules! business_id_of {
    ($key:literal) => {
        concat!(
            "iif(p.business_id = '' OR EXISTS (SELECT 1 FROM late_business_id WHERE key = p.key AND first > ",
            $key,
            "), NULL, p.business_id)"
        )
    };
}
pub(super) use business_id_of;

/// SQL for the user or client who completed a task, from the audit log. A listener may have denied earlier completions.
macro_rules! completed_by {
    ($task:literal, $is_completed:literal) => {
        concat!(
            "(SELECT iif(a.action = 'deny_user_task_change', NULL, a.actor) FROM audit_log a WHERE ",
            $is_completed,
            " AND a.entity = CAST(",
            $task,
            ".key AS TEXT) AND a.reason IS NULL \
             AND a.action IN ('complete_user_task', 'complete_job', 'deny_user_task_change') ORDER BY a.key DESC LIMIT 1)"
        )
    };
}
pub(super) use completed_by;

/// A filter of tasks by words: each is one of a task's keys, or part of one of its names, ignoring case.
macro_rules! keywords {
    ($task:literal) => {
        keywords!($task, "keywords", "")
    };
    // Or part of a value in the scope of the task or of its process instance.
    ($task:literal, with_values) => {
        keywords!(
            $task,
            "fullText",
            concat!(
                " OR EXISTS (SELECT 1 FROM variable_span s WHERE s.owner IN (", $task, ".instance, ", $task, ".element) \
                 AND s.is_inner = 0 AND EXISTS (SELECT 1 FROM new_variable w WHERE w.key BETWEEN s.first AND s.first + s.more \
                 AND w.scope = s.owner AND has_keyword_in_json($, w.value)) \
                 UNION ALL SELECT 1 FROM old_variable w WHERE w.instance = ", $task, ".instance \
                 AND w.scope IN (w.instance, ", $task, ".element) AND has_keyword_in_json($, w.value))"
            )
        )
    };
    ($task:literal, $name:literal, $alternative:expr) => {
        all_match(
            $name,
            concat!(
                "(has_keyword($, coalesce(n.name, ",
                $task,
                ".element_id), d.name, d.id, p.business_id, ",
                $task,
                ".assignee) OR $ IN (CAST(",
                $task,
                ".key AS TEXT), CAST(",
                $task,
                ".instance AS TEXT))",
                $alternative,
                ")"
            ),
        )
    };
}
pub(super) use keywords;
