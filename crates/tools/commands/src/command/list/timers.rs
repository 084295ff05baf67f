//! `skep list timers`.

use clap::Args;
use jiff::Timestamp;
use serde_json::{Value, json};
use skep_rest_model::timers::Timer;

use super::display::Listing;
use super::filter::FilterArgs;
use crate::context::Context;
use crate::duration;
use crate::failure::Failure;
use crate::search::{named, parse_max, search};

const COLUMNS: &[&str] = &[
    "timerKey",
    "due",
    "repetitions",
    "type",
    "state",
    "process",
    "element",
    "processInstanceKey",
];

#[derive(Debug, Args)]
#[command(after_help = "\
--state takes active, suspended (the instance is) or incident (a start event has no next due date).
REPETITIONS is how often a timer still fires.

Examples:
  skep list timers --process order --due-before 1h
  skep list timers --business-id A-17
  skep list timers --type start-event --all --csv
  skep update timer 2251799813685260 --in 2d
  skep fire timer 2251799813685260")]
pub(crate) struct TimersArgs {
    /// Filter by the type of the event
    #[arg(long = "type", value_name = "TYPE", value_parser = [
        "start-event", "catch-event", "boundary-event", "event-sub-process", "event-based-gateway",
    ])]
    event_type: Option<String>,

    /// Only timers that are due before this RFC 3339 time, or within this duration from now
    #[arg(long, value_name = "TIME|DURATION", value_parser = time)]
    due_before: Option<Timestamp>,

    /// Only timers that are due at or after this RFC 3339 time, or this duration from now
    #[arg(long, value_name = "TIME|DURATION", value_parser = time)]
    due_after: Option<Timestamp>,

    #[command(flatten)]
    filters: FilterArgs,

    /// Maximum number of timers
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_max)]
    max: usize,

    /// Print every timer
    #[arg(long, conflicts_with = "max")]
    all: bool,
}

impl TimersArgs {
    pub(super) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let filter = self.filter()?;
        let client = cx.connect().await?;
        let max = if self.all { usize::MAX } else { self.max };
        let find = async || {
            let mut filter = filter.clone();
            let missing = self.filters.restrict_to_instances(&client, &mut filter, None).await?;
            Ok(search(&client, "timers", &filter, "dueDate", max).await?.also_missing(missing))
        };
        self.filters.display.run(cx.format, Listing::new("timers", COLUMNS, row), find).await
    }

    fn filter(&self) -> Result<Value, Failure> {
        let event_type = self.event_type.as_ref().map(|it| it.to_uppercase().replace('-', "_"));
        let mut filter = self.filters.json("eventType", event_type.as_deref());
        for (operator, time) in [("$lt", self.due_before), ("$gte", self.due_after)] {
            if let Some(time) = time {
                filter["dueDate"][operator] = format!("{time:.3}").into();
            }
        }
        match self.filters.state.as_deref().map(str::to_lowercase).as_deref() {
            None | Some("*") => {}
            Some("active") => {
                filter["isSuspended"] = false.into();
                filter["incidentKey"] = json!({"$exists": false});
            }
            Some("suspended") => filter["isSuspended"] = true.into(),
            Some("incident") => filter["incidentKey"] = json!({"$exists": true}),
            Some(other) => {
                return Err(Failure::Usage(format!(
                    "the state of a timer is active, suspended or incident, not {other:?}; \
                     timers that have fired are not kept"
                )));
            }
        }
        Ok(filter)
    }
}

/// A timestamp, or a duration from now.
fn time(text: &str) -> Result<Timestamp, String> {
    let from_now = || Timestamp::now().checked_add(duration::parse(text).ok()?).ok();
    text.parse().ok().or_else(from_now).ok_or_else(|| {
        "expected a time such as 2030-01-31T12:00:00Z, or a duration such as 2h".to_owned()
    })
}

fn row(timer: &Timer) -> Value {
    let state = match (timer.incident_key, timer.is_suspended) {
        (Some(_), _) => "INCIDENT",
        (None, true) => "SUSPENDED",
        (None, false) => "ACTIVE",
    };
    let repetitions =
        if timer.repetitions < 0 { json!("unlimited") } else { json!(timer.repetitions) };
    json!({
        "timerKey": timer.timer_key,
        "due": timer.due_date,
        "repetitions": repetitions,
        "type": timer.event_type,
        "state": state,
        "process": timer.process_definition_id,
        "element": named(&timer.element_id, &timer.element_name),
        "processInstanceKey": timer.process_instance_key,
    })
}
