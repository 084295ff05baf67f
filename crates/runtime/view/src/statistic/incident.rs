//! Open incidents. An error is a message without its variable values; a cause also has a definition and an element.

use super::*;

/// Process instances by error: number, message, instances.
pub const INCIDENTS_BY_ERROR: Statistic = Statistic {
    name: "incidents by error",
    over: &ERRORS,
    sql: "SELECT i.error_hash, common_message(min(i.error_message), max(i.error_message)), \
          count(DISTINCT i.instance) $found AND i.ended IS NULL AND p.state = 0 GROUP BY i.error_hash",
    counted: None,
    columns: &[Name, CommonText, Sum],
};

/// Process instances with one error by process definition: key, id, name, version, instances, tenant.
pub const INCIDENTS_BY_DEFINITION: Statistic = Statistic {
    name: "incidents by definition",
    over: &ERRORS,
    sql: concat!(
        "SELECT i.definition, max(d.id), max(d.name), max(d.version), count(DISTINCT i.instance), ",
        tenant_of!("i.definition"),
        " $found AND i.ended IS NULL AND p.state = 0 GROUP BY i.definition"
    ),
    counted: None,
    columns: &[Name, Same, Same, Same, Sum, Tenant],
};

const ERRORS: Entity = Entity::counted(
    "incident i JOIN process_instance p ON p.key = i.instance LEFT JOIN process_definition d ON d.key = i.definition",
    Access::of_process("i.definition"),
    &[integer("errorHashCode", "i.error_hash")],
);

/// Incidents by cause, also those of suspended instances and of timer start events: hash, message, error type, definition
/// key, id, name and version, element id and name, instances, incidents, time of the oldest, tenant.
pub const INCIDENTS_BY_CAUSE: Statistic = Statistic {
    name: "incidents by cause",
    over: &CAUSES,
    sql: concat!(
        "SELECT c.hash, common_message(c.least, c.greatest), c.error_type, c.definition, d.id, d.name, d.version, \
         c.element_id, coalesce(n.name, c.element_id), c.instances, c.incidents, c.oldest, ",
        tenant_of!("c.definition"),
        " FROM (SELECT ",
        cause_hash!(),
        " AS hash, min(i.error_message) AS least, max(i.error_message) AS greatest, i.error_type AS error_type, \
         i.definition AS definition, i.element_id AS element_id, count(DISTINCT nullif(i.instance, 0)) AS instances, \
         count(*) AS incidents, min(i.created) AS oldest $found AND i.ended IS NULL GROUP BY 1) c \
         LEFT JOIN process_definition d ON d.key = c.definition \
         LEFT JOIN element n ON n.definition = c.definition AND n.id = c.element_id"
    ),
    counted: None,
    columns: &[
        Name, CommonText, Same, Same, Same, Same, Same, Same, Same, Sum, Sum, Earliest, Tenant,
    ],
};

const CAUSES: Entity = Entity::counted(
    "incident i LEFT JOIN process_definition d ON d.key = i.definition",
    Access::of_process("i.definition"),
    &[
        integer("causeHashCode", cause_hash!()),
        key("processDefinitionKey", "i.definition"),
        text("processDefinitionId", "d.id"),
        // The plus keeps SQLite off the index of elements, which also has the resolved incidents.
        text("elementId", "+i.element_id"),
        tenant(tenant_of!("i.definition")),
    ],
)
.owned_by("i.instance");
