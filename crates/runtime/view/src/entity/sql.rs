//! SQL fragments that several entities share. They are macros, so that `concat!` can join them.

/// For `Column::led`: the process instances of the element instances `$`. A process is its own element.
macro_rules! instances_of_elements {
    () => {
        "(SELECT coalesce((SELECT instance FROM element_instance WHERE key = k.value), k.value) FROM ($) k)"
    };
}
pub(super) use instances_of_elements;

/// For `Column::led`: the process instances with the business ids `$`.
macro_rules! instances_of_business_ids {
    () => {
        "(SELECT key FROM process_instance WHERE business_id IN ($) AND business_id != '')"
    };
}
pub(super) use instances_of_business_ids;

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
                " OR EXISTS (SELECT 1 FROM variable_span s CROSS JOIN variable_row w ON w.key BETWEEN s.first AND \
                 s.first + s.more WHERE s.owner IN (", $task, ".instance, ", $task, ".element) AND s.is_inner = 0 \
                 AND coalesce(w.scope, w.key - w.distance) = s.owner AND has_keyword_in_json($, w.value) \
                 UNION ALL SELECT 1 FROM old_variable w WHERE w.instance = ", $task, ".instance \
                 AND w.scope IN (w.instance, ", $task, ".element) AND has_keyword_in_json($, w.value))"
            )
        )
    };
    ($task:literal, $name:literal, $alternative:expr) => {
        Column {
            is_relation: true,
            ..texts(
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
            .hidden()
        }
    };
}
pub(super) use keywords;
