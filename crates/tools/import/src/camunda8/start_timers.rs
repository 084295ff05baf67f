//! The schedules of timer start events. The API does not return their timers, only the instances that they have started.

use jiff::tz::TimeZone;
use serde_json::json;
use skep_bpmn::Process;
use skep_bpmn::model::TimerKind;
use skep_bpmn::timer::{Cycle, Fired};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{HierarchyTimer, StartTimer};

use super::api::{Api, Cursor, ELEMENTS, Read};
use super::rows::{ElementInstance, Key};
use super::tree::epoch_ms;

/// Those that have fired, as far as the history goes back. The engine derives the others, and warns of that.
pub(super) fn read(api: &Api, key: Key, process: &Process) -> Read<Vec<StartTimer>> {
    let mut timers = Vec::new();
    for (id, event) in process.start_timers() {
        let query = json!({
            "filter": {"processDefinitionKey": key.to_string(), "elementId": id},
            "sort": [{"field": "startDate", "order": "DESC"}],
        });
        let Some(page) = Cursor::new(ELEMENTS, query, 1).advance(api)? else { continue };
        let rows: Vec<ElementInstance> = page.rows(ELEMENTS)?;
        let Some(last_ms) = rows.first().and_then(|it| epoch_ms(it.start_date.as_ref())) else {
            continue;
        };
        let firings = u32::try_from(page.page.total_items.unwrap_or(1)).unwrap_or(u32::MAX);
        let cycle = event.value.as_static().and_then(|text| Cycle::parse(text).ok());
        let timer = match (event.kind, cycle) {
            (TimerKind::Date | TimerKind::Duration, _) => None,
            (TimerKind::Cycle, None) => {
                Some(HierarchyTimer { firings, ..HierarchyTimer::default() })
            }
            (TimerKind::Cycle, Some(cycle)) => {
                let is_spent = cycle.repetitions.is_some_and(|all| firings >= all);
                let fired = Fired { due_ms: last_ms, counted_from_ms: last_ms };
                cycle.next_due(fired, last_ms, &TimeZone::UTC).filter(|_| !is_spent).map(|due_ms| {
                    let due_date = Some(Time(skep_env::rfc3339(due_ms)));
                    HierarchyTimer { due_date, firings, ..HierarchyTimer::default() }
                })
            }
        };
        timers.push(StartTimer { element_id: id.to_owned(), closed: timer.is_none(), timer });
    }
    Ok(timers)
}
