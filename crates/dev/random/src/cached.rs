//! A process whose expressions use everything that a cache could serve: patterns, large variables and time zones.
//!
//! It is a chain of script tasks that takes several slices. A slice ends after so many FEEL steps, so a charge that
//! depends on a cache moves that end in the records, long before it would exceed a budget.

use crate::Chance;
use crate::bpmn::{Pending, Scope, escape, extensions};

/// The id of the process.
pub const PROCESS: &str = "cached";

/// Expressions over [`variables`].
pub const EXPRESSIONS: [&str; 9] = [
    r#"matches(name, "^[\p{L}\p{N} .,-]{1,255}$")"#,
    r#"matches(name, "\p{L}")"#,
    r#"matches(name, pattern)"#,
    r#"replace(name, "(a|a|o)*x|\s+", "-")"#,
    r#"order.items[1500].sku"#,
    r#"order.total"#,
    r#"count(order.items[price = 7])"#,
    r#"some item in order.items satisfies item.price = 20"#,
    r#"date and time(@"2026-03-29T01:30:00Z", zone).hour"#,
];

const TASKS: usize = 120;

/// Costs 4 000 steps but little time. A slice holds about fifty, which is the resolution of the comparison.
const BALLAST: &str = "count(for i in 1..2000 return i)";

/// The BPMN file.
pub fn file(chance: &mut Chance) -> String {
    let (mut scope, mut last) = (Scope::default(), Pending::behind("start"));
    scope.node("startEvent", r#"id="start""#, "");
    for number in 0..TASKS {
        let id = format!("task{number}");
        let expression = escape(&format!("[{}, {BALLAST}]", chance.pick(&EXPRESSIONS)));
        let script = format!(r#"<z:script expression="={expression}" resultVariable="y"/>"#);
        scope.node("scriptTask", &format!(r#"id="{id}""#), &extensions(&script));
        scope.connect(&last, &id);
        last = Pending::behind(&id);
    }
    let Scope { nodes, flows } = scope;
    crate::bpmn::file(PROCESS, 1, &(nodes + &flows), "")
}

/// The variables of an instance, as JSON.
pub fn variables() -> String {
    let items: Vec<_> =
        (0..2_000).map(|it| format!(r#"{{"sku": "S{it}", "price": {it}}}"#)).collect();
    let order = format!(r#"{{"items": [{}], "total": 1}}"#, items.join(", "));
    format!(
        r#"{{"name": "Zoë Müller", "pattern": "^[\\p{{L}} ]{{1,99}}$", "zone": "Europe/Berlin", "order": {order}}}"#
    )
}
