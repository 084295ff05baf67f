//! What waits for messages.

use super::{Merge, Statistic};
use crate::entity::MESSAGE_SUBSCRIPTIONS;
use crate::tenant::tenant_of;

/// Message subscriptions that wait, by process definition: key, id, process instances with one, subscriptions, tenant.
pub const SUBSCRIPTIONS: Statistic = Statistic {
    name: "message subscriptions",
    over: &MESSAGE_SUBSCRIPTIONS,
    sql: concat!(
        "SELECT s.definition, max(d.id), count(DISTINCT nullif(s.instance, 0)), count(*), ",
        tenant_of!("s.definition"),
        " $found AND s.state = 0 GROUP BY s.definition"
    ),
    counted: None,
    columns: &[Merge::Name, Merge::Same, Merge::Sum, Merge::Sum, Merge::Tenant],
};
