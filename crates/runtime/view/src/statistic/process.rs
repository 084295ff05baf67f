//! Statistics by process definition.

use super::*;

/// The query of [`INSTANCES_BY_PROCESS`], over counts by definition and for the definitions `d` that match a condition.
macro_rules! by_process {
    ($counts:literal, $condition:literal) => {
        concat!(
            "SELECT d.id, (SELECT l.name ",
            versions!(),
            " ORDER BY l.version DESC LIMIT 1), (SELECT count(*) > 1 ",
            versions!(),
            "), sum(c.active - c.troubled), sum(c.troubled), ",
            tenant_of!("d.key"),
            " AS tenant FROM (",
            $counts,
            ") c JOIN process_definition d ON d.key = c.definition WHERE ",
            $condition,
            " GROUP BY d.id, tenant"
        )
    };
}

/// The versions `l` of the process `d` in its tenant that are not deleted.
macro_rules! versions {
    () => {
        concat!("FROM process_definition l WHERE l.id = d.id AND l.state != 2 AND ", same_tenant!())
    };
}

/// Active process instances by process and tenant: id, name of the latest version, whether there are several versions,
/// instances without and with an incident, tenant.
pub const INSTANCES_BY_PROCESS: Statistic = Statistic {
    name: "instances by process",
    over: &DEFINITIONS,
    sql: by_process!(
        "SELECT p.definition, count(*) AS active, sum(p.key IN (SELECT place FROM trouble)) AS troubled \
        FROM process_instance p WHERE p.ended IS NULL AND p.state = 0 GROUP BY p.definition",
        "+d.key IN (SELECT d.key $found)"
    ),
    counted: Some(by_process!(
        "SELECT definition, count AS active, 0 AS troubled FROM state_count WHERE element_id = '' AND state = 0 \
        AND count > 0 UNION ALL SELECT definition, 0, 1 FROM process_instance WHERE key IN (SELECT place FROM trouble) \
        AND ended IS NULL AND state = 0",
        "$readable(d.key)"
    )),
    columns: &[Name, Same, Same, Sum, Sum, Tenant],
};

/// Active process instances by version of a process: key, id, name, version, instances with and without an incident, tenant.
pub const INSTANCES_BY_VERSION: Statistic = Statistic {
    name: "instances by version",
    over: &DEFINITIONS,
    sql: concat!(
        "SELECT d.key, d.id, d.name, d.version, sum(p.key IN (SELECT place FROM trouble)), \
        sum(p.key NOT IN (SELECT place FROM trouble)), ",
        tenant_of!("d.key"),
        " FROM process_definition d JOIN process_instance p \
        ON p.definition = d.key AND p.ended IS NULL AND p.state = 0 WHERE d.key IN (SELECT d.key $found) GROUP BY d.key"
    ),
    counted: None,
    columns: &[Name, Same, Same, Same, Sum, Sum, Tenant],
};

/// Open message subscriptions by process definition: key, id, process instances with one, subscriptions, tenant.
pub const SUBSCRIPTIONS: Statistic = Statistic {
    name: "message subscriptions",
    over: &MESSAGE_SUBSCRIPTIONS,
    sql: concat!(
        "SELECT s.definition, max(d.id), count(DISTINCT nullif(s.instance, 0)), count(*), ",
        tenant_of!("s.definition"),
        " $found AND s.state = 0 GROUP BY s.definition"
    ),
    counted: None,
    columns: &[Name, Same, Sum, Sum, Tenant],
};

/// Names that variables have, or had, in instances of a definition.
pub const VARIABLE_NAMES: Statistic = Statistic {
    name: "variable names",
    over: &NAMES,
    sql: "SELECT n.name $found",
    counted: None,
    columns: &[Name],
};

/// The relation of a name to the process definition.
pub const OF_DEFINITION: &str = "the process definition";

const DEFINITIONS: Entity = Entity::counted(
    "process_definition d",
    Access::of_process("d.key"),
    &[text("processDefinitionId", "d.id"), tenant(tenant_of!("d.key"))],
);

const NAMES: Entity = Entity::counted(
    "variable_name n",
    Access::of_process("n.definition"),
    &[text("name", "n.name"), relation(OF_DEFINITION, "n.definition = $")],
);
