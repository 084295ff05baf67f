//! Variables.

use super::*;
use crate::limits::VALUE_CHARS_MAX;

/// The current values of variables.
pub const VARIABLES: Entity = Entity {
    name: "variables",
    one: "a variable",
    from: "all_variable v",
    owner: Some("v.instance"),
    access: Access::of_process(DEFINITION),
    columns: &[
        key("variableKey", "v.key").ordered().lookup(),
        text("name", "v.name"),
        Column { shown: Shown::Value, ..text("value", "v.value") },
        key("scopeKey", "v.scope").via(concat!(
            "v.key IN (SELECT w.key FROM variable_span s CROSS JOIN new_variable w ON w.key BETWEEN s.first \
             AND s.first + s.more WHERE s.owner IN ($) AND s.is_inner = 0 \
             UNION ALL SELECT key FROM old_variable WHERE ",
            of_elements!("instance"),
            ")"
        )),
        key("processInstanceKey", "v.instance").via(
            "v.key IN (SELECT w.key FROM variable_span s CROSS JOIN new_variable w ON w.key BETWEEN s.first \
             AND s.first + s.more WHERE s.owner IN ($) UNION ALL SELECT key FROM old_variable WHERE instance IN ($))",
        ),
        root("(SELECT root FROM process_instance WHERE key = v.instance)"),
        tenant(TENANT),
        boolean("isTruncated", "(length(v.value) > 8191)").hidden().only_filters(),
        METADATA,
    ],
    of_its_partition: &["variableKey", "scopeKey", "processInstanceKey"],
    is_everywhere: false,
    has_alternatives: false,
};

const DEFINITION: &str = "(SELECT definition FROM process_instance WHERE key = v.instance)";

const TENANT: &str = tenant_of!("(SELECT definition FROM process_instance WHERE key = v.instance)");

/// Clients of Camunda 8.11 require the field. Skep redacts no variable.
const METADATA: Column = text("metadata", "NULL").only_shown().json(r#"{"protectionModes":[]}"#);

/// The variables in the scopes around the user task `$`, each with its distance from the task. For a join of
/// `up` with a view of plain and packed rows, SQLite would scan that view.
macro_rules! seen_by_task {
    () => {
        "(WITH RECURSIVE up (scope, instance, height) AS (SELECT element, instance, 0 FROM user_task WHERE key = $ \
         UNION ALL SELECT (SELECT scope FROM all_element WHERE key = up.scope), instance, height + 1 FROM up \
         WHERE scope IS NOT NULL) \
         SELECT w.key AS key, w.name AS name, (SELECT height FROM up WHERE scope = s.owner) AS height FROM variable_span s \
         CROSS JOIN new_variable w ON w.key BETWEEN s.first AND s.first + s.more \
         WHERE s.owner IN (SELECT scope FROM up) AND s.is_inner = 0 AND +w.scope = +s.owner \
         UNION ALL SELECT w.key, w.name, up.height FROM up \
         CROSS JOIN old_variable w ON w.instance = up.instance AND w.scope = up.scope)"
    };
}

/// The current variables in the scopes of a user task.
pub const TASK_VARIABLES: Entity = Entity {
    name: "user-task-variables",
    access: Access::TaskVariable(DEFINITION),
    columns: &[
        key("variableKey", "v.key").only_sorts(),
        text("name", "v.name"),
        Column { shown: Shown::Value, ..text("value", "v.value").only_sorts() },
        key("scopeKey", "v.scope").only_sorts(),
        key("processInstanceKey", "v.instance").only_sorts(),
        root("(SELECT root FROM process_instance WHERE key = v.instance)"),
        tenant(TENANT).only_sorts(),
        relation(VISIBLE_TO_TASK, concat!("v.key IN (SELECT key FROM ", seen_by_task!(), ")")),
        // The innermost variable of each name: SQLite takes a bare column from the row that has the minimum.
        relation(
            EFFECTIVE_FOR_TASK,
            concat!(
                "v.key IN (SELECT key FROM (SELECT key, min(height) FROM ",
                seen_by_task!(),
                " GROUP BY name))"
            ),
        ),
        METADATA,
    ],
    of_its_partition: &[VISIBLE_TO_TASK, EFFECTIVE_FOR_TASK],
    ..VARIABLES
};

/// The variables that a user task ended with, with the fields and relations of [`TASK_VARIABLES`].
pub const TASK_SNAPSHOT: Entity = Entity {
    name: "user-task-snapshot",
    // While an instance is being deleted, the ids of its values may already be reused.
    from: "user_task u CROSS JOIN task_snapshot s ON s.task = u.key CROSS JOIN json_each(s.value_ids) j \
           CROSS JOIN task_value v ON v.id = abs(j.value) AND +v.instance = u.instance",
    access: Access::TaskSnapshot,
    columns: &[
        key("variableKey", "v.variable").only_sorts(),
        // Submitted variables that are new all have the key of their task.
        text("name", "v.name").also_key(),
        Column { shown: Shown::Value, ..text("value", "v.value").only_sorts() },
        key("scopeKey", "v.scope").only_sorts(),
        key("processInstanceKey", "v.instance").only_sorts(),
        root("(SELECT root FROM process_instance WHERE key = v.instance)"),
        tenant(tenant_of!("u.definition")).only_sorts(),
        relation(VISIBLE_TO_TASK, "u.key = $"),
        relation(EFFECTIVE_FOR_TASK, "u.key = $ AND j.value > 0"),
        METADATA,
    ],
    ..TASK_VARIABLES
};

/// The relation to a user task that sees the variable.
pub const VISIBLE_TO_TASK: &str = "the user task that sees it";

/// The relation to a user task that sees no inner variable with this name.
pub const EFFECTIVE_FOR_TASK: &str = "the user task that it is effective for";

const _: () = assert!(VALUE_CHARS_MAX == 8_191, "the field isTruncated has the number in its SQL");
