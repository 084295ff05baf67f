//! Statistics of the elements, flows and callers of process instances.

use super::*;

/// Whether the element instance `e` has an incident of its own, rather than one inside it.
macro_rules! has_own_incident {
    () => {
        "EXISTS (SELECT 1 FROM trouble t CROSS JOIN incident i ON i.key = t.incident WHERE t.place = e.key AND i.element = e.key)"
    };
}

/// Element instances by element: id, active ones, canceled ones, those with an incident, completed ones. One with an
/// incident is not counted as active, too. A multi-instance body (kind 19) counts only with an incident of its own. The plus
/// keeps SQLite from reading all elements in the order of their ids.
pub const ELEMENTS: Statistic = Statistic {
    name: "elements",
    over: &PROCESS_INSTANCES,
    sql: concat!(
        "SELECT e.element_id, sum(e.state = 0 AND e.key NOT IN (SELECT place FROM trouble)), \
         sum(e.state = 2 AND e.kind IS NOT 19), sum(e.key IN (SELECT place FROM trouble)), \
         sum(e.state = 1 AND e.kind IS NOT 19) FROM all_element e \
         WHERE e.instance IN (SELECT p.key $found) AND (e.kind IS NOT 19 OR ",
        has_own_incident!(),
        ") GROUP BY +e.element_id"
    ),
    counted: Some(concat!(
        "SELECT element_id, sum(active), sum(canceled), sum(troubled), sum(completed) FROM ( \
         SELECT element_id, (state = 0) * count AS active, (state = 2) * count AS canceled, 0 AS troubled, \
         (state = 1) * count AS completed, count FROM ( \
         SELECT * FROM state_count UNION ALL SELECT definition, element_id, state, -count FROM body_count) \
         WHERE element_id != '' AND ?1 IN (0, definition) AND $readable(definition) \
         UNION ALL SELECT element_id, -(state = 0 AND kind IS NOT 19), 0, 1, 0, kind IS 19 FROM all_element e \
         WHERE key IN (SELECT place FROM trouble) AND ?1 IN (0, definition) AND $readable(definition) \
         AND (kind IS NOT 19 OR ",
        has_own_incident!(),
        ")) GROUP BY element_id HAVING sum(count) > 0"
    )),
    columns: &[Name, Sum, Sum, Sum, Sum],
};

/// The flows that each instance took: key, space-separated ids, root, key and id of the definition, tenant.
pub const FLOWS: Statistic = Statistic {
    name: "flows",
    over: &PROCESS_INSTANCES,
    sql: concat!(
        "SELECT p.key, p.flows, p.root, p.definition, d.id, ",
        tenant_of!("p.definition"),
        " $found"
    ),
    counted: None,
    columns: &[Name, Same, Same, Same, Same, Tenant],
};

/// An instance and its callers, the root first: negated depth, key, definition and its name.
pub const CALLERS: Statistic = Statistic {
    name: "callers",
    over: &PROCESS_INSTANCES,
    sql: "WITH RECURSIVE above (key, parent, definition, depth) AS (SELECT p.key, p.parent, p.definition, 0 $found \
          UNION ALL SELECT c.key, c.parent, c.definition, above.depth + 1 FROM above JOIN process_instance c \
          ON c.key = above.parent) SELECT -a.depth, a.key, a.definition, d.name FROM above a \
          LEFT JOIN process_definition d ON d.key = a.definition WHERE $readable(a.definition)",
    counted: None,
    columns: &[Name, Same, Same, Same],
};
