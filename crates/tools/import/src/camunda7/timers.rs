//! The schedule of a timer job. Camunda 7 has cycles with an end date, and evaluates cron in the time zone of its JVM.

use jiff::tz::TimeZone;
use skep_bpmn::Process;
use skep_bpmn::model::TimerEvent;
use skep_bpmn::timer::{Cron, Interval};
use skep_rest_model::Time;
use skep_rest_model::hierarchy::{HierarchyTimer, StartTimer};

use super::api::{Api, Read};
use super::rows::{Count, Date, Job, JobDefinition};
use crate::http::escaped;

#[derive(Default)]
pub(super) struct Schedule {
    pub(super) timer: HierarchyTimer,
    /// Its repetitions follow from the firings so far, which the job does not state.
    pub(super) is_counted: bool,
    pub(super) risk: Option<String>,
}

/// With the mean length of a month. Rounding absorbs the difference, and that of daylight saving time.
fn intervals_between(interval: &str, from: Date, to: Date) -> Option<i32> {
    let Interval { months, days, time_ms } =
        Interval::parse(interval).ok().filter(|it| it.is_positive())?;
    let step_ms = months as f64 * 2_629_746e3 + days as f64 * 86_400e3 + time_ms as f64;
    Some((((to.ms - from.ms) as f64 / step_ms).round() as i32).max(0))
}

/// The repetitions of a counted cycle that lie before its job. Camunda 7 counts those that it has missed too.
pub(super) fn passed_slots(
    job: &Job,
    definition: &JobDefinition,
    created: Option<Date>,
) -> Option<u32> {
    let due = job.due_date?;
    let count = match definition.cycle()?.split('/').collect::<Vec<_>>()[..] {
        [_, interval] => intervals_between(interval, created?, due)? - 1,
        [_, start, interval] => intervals_between(interval, due.in_same_zone(start)?, due)?,
        _ => return None,
    };
    Some(count.max(0).unsigned_abs())
}

/// The firings from `due` up to the end of a cycle such as `R/P1D/2030-01-07T00:00:00Z`, which are counted back from it.
fn firings_until_end(cycle: &str, due: Date) -> Option<Result<i32, String>> {
    let [_, interval, end] = cycle.split('/').collect::<Vec<_>>()[..] else { return None };
    if !interval.starts_with('P') {
        return None;
    }
    let count = due.in_same_zone(end).and_then(|end| intervals_between(interval, due, end));
    Some(
        count
            .map(|it| it.saturating_add(1))
            .ok_or_else(|| format!("has the cycle '{cycle}', whose end cannot be read")),
    )
}

/// The error says what the timer has.
pub(super) fn schedule(
    job: &Job,
    definition: &JobDefinition,
    converted: &TimerEvent,
) -> Result<Schedule, String> {
    let due = job.due_date.or(job.create_time);
    let mut schedule = Schedule::default();
    schedule.timer.due_date = due.map(Date::time);
    let (Some(cycle), Some(due)) = (definition.cycle(), due) else { return Ok(schedule) };
    match firings_until_end(cycle, due) {
        Some(count) => schedule.timer.repetitions = Some(count?),
        None if cycle.contains('{') || cycle.starts_with('R') && !cycle.starts_with("R/") => {
            schedule.is_counted = true
        }
        None => schedule.timer.repetitions = Some(-1),
    }
    let Some(text) = converted.value.as_static() else { return Ok(schedule) };
    let Ok(cron) = Cron::parse(text) else { return Ok(schedule) };
    let is_slot = |ms: i64| cron.next_after(ms - 1, &TimeZone::UTC) == Some(ms);
    let has_hours = text.split_whitespace().nth(2) != Some("*");
    let is_shifted =
        due.offset_ms != 0 && has_hours && text.split_whitespace().eq(cycle.split_whitespace());
    if is_shifted || !is_slot(due.ms) {
        let id = definition.activity_id.as_deref().unwrap_or_default();
        schedule.risk = Some(format!(
            "the cron expression of '{id}' gives other times than in the source: there it has the time zone of the JVM \
             and Sunday is 1, here it is in UTC and Monday is 1. Change it in the converted model"
        ));
    }
    // The cycle continues after the same slot in UTC, so that it does not fire for that slot again.
    let same_slot = due.ms + due.offset_ms;
    if (is_shifted || !is_slot(due.ms)) && due.offset_ms != 0 && is_slot(same_slot) {
        schedule.timer.original_due_date = Some(Time(skep_env::rfc3339(same_slot)));
    }
    Ok(schedule)
}

/// The schedules of the timer start events of a latest version, and the warnings about them.
pub(super) fn of_start_events(
    api: &Api,
    converted: &Process,
    definitions: &[&JobDefinition],
    deployed: Option<Date>,
) -> Read<(Vec<StartTimer>, Vec<String>)> {
    let (mut timers, mut warnings) = (Vec::new(), Vec::new());
    for (id, event) in converted.start_timers() {
        let Some(definition) = definitions.iter().find(|it| it.activity_id.as_deref() == Some(id))
        else {
            continue;
        };
        let mut warn = |text: &str| {
            warnings.push(format!("the start event '{id}' of '{}' {text}", converted.id))
        };
        let filter = format!("jobDefinitionId={}", escaped(&definition.id));
        let jobs = api.list::<Job>(&format!("/job?{filter}"), None)?;
        let closed = StartTimer { element_id: id.to_owned(), closed: true, timer: None };
        let Some(job) = jobs.iter().min_by_key(|it| it.due_date) else {
            timers.push(closed);
            continue;
        };
        let state = match schedule(job, definition, event) {
            _ if job.suspended => Err("is suspended in the source".to_owned()),
            _ if job.retries <= 0 => Err("has no retries left in the source".to_owned()),
            state => state,
        };
        let Schedule { mut timer, is_counted, risk } = match state {
            Ok(schedule) => schedule,
            Err(cause) => {
                warn(&format!("{cause}, so it stays closed"));
                timers.push(closed);
                continue;
            }
        };
        if is_counted && let Some(slots) = passed_slots(job, definition, deployed) {
            timer.firings = slots;
        } else if is_counted {
            // Each firing creates the next job.
            let path = format!("/history/job-log/count?creationLog=true&{filter}");
            let created = api.each::<Count>([path])?.pop();
            match created.and_then(Result::ok).and_then(|it| it.count.checked_sub(1)) {
                Some(firings) => timer.firings = u32::try_from(firings).unwrap_or(u32::MAX),
                None => warn("has no job log in the source's history, so its repetitions restart"),
            }
        }
        warnings.extend(risk);
        timers.push(StartTimer { closed: false, timer: Some(timer), ..closed });
    }
    Ok((timers, warnings))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cycle_with_an_end_fires_up_to_it() {
        let due = Date::try_from("2030-03-30T01:00:00.000+0100".to_owned()).unwrap();
        for (cycle, expected) in [
            ("R/P1D/2030-04-02T01:00:00+02:00", Some(4)),
            ("R/PT1H/2030-03-30T01:00:00", Some(1)),
            ("R9/P1M/2032-03-30", Some(25)),
            ("R3/2030-01-01T00:00:00Z/P1D", None),
            ("0 0/5 * * * ?", None),
        ] {
            assert_eq!(firings_until_end(cycle, due), expected.map(Ok), "{cycle}");
        }
        assert!(firings_until_end("R/P1D/${end}", due).unwrap().is_err());
    }
}
