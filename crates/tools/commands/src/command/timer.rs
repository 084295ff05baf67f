//! `skep update timer KEY` and `skep fire timer KEY`. Only the REST API has these operations.

use std::time::Duration;

use clap::{ArgGroup, Args};
use serde_json::{Value, json};
use skep_rest_model::timers::{FiredTimer, UpdatedTimer};
use skep_terminal::http::typed;

use super::options::OperationArgs;
use crate::connection::RestArgs;
use crate::context::Context;
use crate::duration;
use crate::failure::Failure;

// A doc comment would become that of the command.
#[derive(Debug, Args)]
pub(crate) struct TimerArgs {
    /// Timer key
    #[arg(value_name = "KEY")]
    timer_key: i64,

    #[command(flatten)]
    operation: OperationArgs,

    #[command(flatten)]
    rest: RestArgs,
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("when").args(["due", "due_in"]).required(true), after_help = "\
A timer whose new due date has passed fires at once. Of a cycle, only the next firing changes.

Exit codes: 4 no pending timer has this key; 5 it has an incident.

Examples:
  skep update timer 2251799813685260 --in 2d
  skep update timer 2251799813685260 --due 2030-01-31T12:00:00+01:00")]
pub(crate) struct UpdateTimerArgs {
    /// New due date: an RFC 3339 time with an offset
    #[arg(long, value_name = "TIME")]
    due: Option<String>,

    /// New due date as a duration from now, on the server's clock
    #[arg(long = "in", value_name = "DURATION", value_parser = duration::parse)]
    due_in: Option<Duration>,

    #[command(flatten)]
    timer: TimerArgs,
}

impl UpdateTimerArgs {
    pub(super) fn run(self, cx: &Context) -> Result<(), Failure> {
        let body = match self.due_in {
            Some(it) => json!({"dueIn": format!("PT{}.{:03}S", it.as_secs(), it.subsec_millis())}),
            None => json!({"dueDate": self.due}),
        };
        let response = self.timer.send(cx, "PATCH", "", body)?;
        let UpdatedTimer { timer_key, due_date } = typed(&response)?;
        cx.format.done(&format!("timer {timer_key} is due at {}", due_date.0), &response)
    }
}

impl TimerArgs {
    pub(super) fn fire(&self, cx: &Context) -> Result<(), Failure> {
        let response = self.send(cx, "POST", "/firing", json!({}))?;
        let FiredTimer { timer_key, process_instance_key } = typed(&response)?;
        let text = format!("fired timer {timer_key} of process instance {process_instance_key}");
        cx.format.done(&text, &response)
    }

    fn send(
        &self,
        cx: &Context,
        method: &str,
        suffix: &str,
        mut body: Value,
    ) -> Result<Value, Failure> {
        if let Some(reference) = self.operation.reference {
            body["operationReference"] = reference.into();
        }
        let path = format!("/v2/timers/{}{suffix}", self.timer_key);
        cx.rest(&self.rest)?.send(method, &path, Some(&body))
    }
}
