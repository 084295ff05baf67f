//! Open incidents of active process instances. The same error has the same message, and the message a number.

use super::{Merge, Statistic};
use crate::access::Access;
use crate::entity::{Entity, integer};
use crate::tenant::tenant_of;

/// Process instances by error: number, message, instances.
pub const INCIDENTS_BY_ERROR: Statistic = Statistic {
    name: "incidents by error",
    over: &ERRORS,
    sql: "SELECT i.error_hash, max(i.error_message), count(DISTINCT i.instance) $found AND i.ended IS NULL \
          AND p.state = 0 GROUP BY i.error_hash",
    counted: None,
    columns: &[Merge::Name, Merge::Same, Merge::Sum],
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
    columns: &[Merge::Name, Merge::Same, Merge::Same, Merge::Same, Merge::Sum, Merge::Tenant],
};

const ERRORS: Entity = Entity::counted(
    "incident i JOIN process_instance p ON p.key = i.instance LEFT JOIN process_definition d ON d.key = i.definition",
    Access::of_process("i.definition"),
    &[integer("errorHashCode", "i.error_hash")],
);
