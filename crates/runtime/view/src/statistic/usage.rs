//! Usage metrics over a time range, by the minute.

use skep_protocol::permission;

use super::*;

/// By tenant: 0, root process instances, evaluated decisions, assignees of user tasks, tenant.
pub const USAGE: Statistic = Statistic {
    name: "usage",
    over: &USED,
    sql: "SELECT 0, sum(u.count) FILTER (WHERE u.kind = 0), sum(u.count) FILTER (WHERE u.kind = 1), \
          json_group_array(DISTINCT u.name) FILTER (WHERE u.kind = 2), u.tenant $found GROUP BY u.tenant",
    counted: None,
    columns: &[Name, Sum, Sum, Members, Tenant],
};

/// By minute: its start, root process instances that started, and those that ended.
pub const RATES: Statistic = Statistic {
    name: "rates",
    over: &USED,
    sql: "SELECT u.minute * 60000, sum(u.count) FILTER (WHERE u.kind = 0), \
          sum(u.count) FILTER (WHERE u.kind = 3) $found GROUP BY 1",
    counted: None,
    columns: &[Name, Sum, Sum],
};

pub(super) const USED: Entity = Entity::counted(
    "all_usage u",
    Access::Global(permission!(System: ReadUsageMetric), "u.tenant"),
    &[bound("startTime", "u.minute >= $ / 60000"), bound("endTime", "u.minute <= $ / 60000")],
);
