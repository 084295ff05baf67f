//! `skep update timer KEY` and `skep fire timer KEY`. Only the REST API has these operations.

use std::time::Duration;

use clap::{ArgGroup, Args, Subcommand};
use serde_json::{Value, json};
use skep_rest_model::timers::{FiredTimer, UpdatedTimer};

use crate::connection::ConnectionArgs;
use crate::duration;
use crate::failure::Failure;
use crate::output::Format;
use crate::rest::{RestArgs, typed};

#[derive(Debug, Subcommand)]
pub(crate) enum FireCommand {
    /// Fire a pending timer now
    #[command(after_help = "\
A cycle uses up one repetition, and continues with the one after it.

Exit codes: 4 no pending timer has this key; 5 its instance is suspended, or it has an incident.

Examples:
  skep list timers --instance 2251799813685251
  skep fire timer 2251799813685260")]
    Timer(TimerArgs),
}

// A doc comment would become that of the command.
#[derive(Debug, Args)]
pub(crate) struct TimerArgs {
    /// Timer key
    #[arg(value_name = "KEY")]
    timer_key: i64,

    /// Reference (1 or higher) stored in the records of this operation
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    operation_reference: Option<u64>,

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

impl FireCommand {
    pub(crate) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let Self::Timer(args) = self;
        let response = args.send(connection, ("POST", "/firing"), json!({}))?;
        let FiredTimer { timer_key, process_instance_key } = typed(&response)?;
        let text = format!("fired timer {timer_key} of process instance {process_instance_key}");
        format.done(&text, &response)
    }
}

impl UpdateTimerArgs {
    pub(super) fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let body = match self.due_in {
            Some(it) => json!({"dueIn": format!("PT{}.{:03}S", it.as_secs(), it.subsec_millis())}),
            None => json!({"dueDate": self.due}),
        };
        let response = self.timer.send(connection, ("PATCH", ""), body)?;
        let UpdatedTimer { timer_key, due_date } = typed(&response)?;
        format.done(&format!("timer {timer_key} is due at {}", due_date.0), &response)
    }
}

impl TimerArgs {
    fn send(
        &self,
        connection: &ConnectionArgs,
        (method, suffix): (&str, &str),
        mut body: Value,
    ) -> Result<Value, Failure> {
        if let Some(reference) = self.operation_reference {
            body["operationReference"] = reference.into();
        }
        let path = format!("/v2/timers/{}{suffix}", self.timer_key);
        self.rest.call(connection, (method, &path), Some(&body.to_string()))
    }
}
