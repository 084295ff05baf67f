//! `skep worker TYPE --handler CMD`: a job worker whose handler is any program.

mod handler;
mod unused_type;

use std::io::IsTerminal;
use std::time::Duration;

use clap::{Args, ValueEnum};
use futures::FutureExt;
use serde_json::json;
use skep_client::worker::WorkerEvent;
use skep_client::{Delivery, Error, JobOutcome, Worker};
use tokio::sync::{mpsc, watch};

use self::handler::{Handler, Missing};
use super::options::TenantsArgs;
use crate::context::Context;
use crate::duration;
use crate::failure::Failure;
use crate::hints::quoted;
use crate::output::{Format, note, print_line};
use crate::signals::StopSignals;

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct WorkerArgs {
    /// Job type
    #[arg(value_name = "TYPE")]
    job_type: String,

    /// Command to run for each job
    #[arg(long, value_name = "CMD")]
    handler: String,

    /// Maximum number of concurrent handlers
    #[arg(long, value_name = "N", default_value_t = 8,
        value_parser = clap::value_parser!(u32).range(1..=1000))]
    max_jobs: u32,

    /// Job timeout; a handler that exceeds it is killed
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    timeout: Duration,

    /// Retry backoff of a failed job [default: its header retryBackoff, or exponential from 1s to 1m]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    backoff: Option<Duration>,

    /// Job delivery: polling, streaming or both
    #[arg(long, value_enum, default_value_t = DeliveryMode::Both)]
    delivery: DeliveryMode,

    /// Worker name, recorded on activated jobs
    #[arg(long, value_name = "NAME", default_value = "skep-worker")]
    name: String,

    /// Fetch only these variables
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    fetch: Vec<String>,

    #[command(flatten)]
    tenants: TenantsArgs,

    /// Exit after this many jobs
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    exit_after: Option<u64>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum DeliveryMode {
    /// Long polling
    Poll,
    /// Job streaming; jobs created before the worker started are not delivered
    Push,
    /// Job streaming with periodic polling
    Both,
}

const AFTER_HELP: &str = "\
The handler runs under sh -c and reads the job's variables as JSON from stdin. Its exit codes:
  0      complete the job; a JSON object on stdout becomes the result variables
  100    throw a BPMN error; stdout is a JSON object with errorCode and, optionally,
         errorMessage and variables
  other  fail the job and decrement its retries; the end of stderr becomes the error message
If the handler cannot be executed, the worker releases its jobs with their retries and exits with 2.

Environment: SKEP_JOB_KEY, SKEP_JOB_TYPE, SKEP_JOB_RETRIES, SKEP_JOB_DEADLINE_MS, SKEP_JOB_HEADERS (JSON),
SKEP_PROCESS_ID, SKEP_PROCESS_VERSION, SKEP_PROCESS_DEFINITION_KEY, SKEP_PROCESS_INSTANCE_KEY,
SKEP_ELEMENT_ID, SKEP_ELEMENT_INSTANCE_KEY, SKEP_TENANT_ID.

Ctrl-C shuts down gracefully, after the running handlers have finished; a second Ctrl-C exits at once.

Examples:
  skep worker charge-card --handler 'jq \"{total: (.items * 9.99)}\"'
  skep worker ship --handler ./ship.sh --max-jobs 2 --timeout 10m --backoff 30s";

/// A line of output, which the worker's tasks send to the main task.
struct JobLine {
    text: String,
    json: serde_json::Value,
}

/// Capacity of the output queue. Further lines are dropped, so that printing does not slow the worker.
const LINES_WAITING_MAX: usize = 1_024;

impl WorkerArgs {
    /// Quotes each word of the handler, so that the shell passes it on unchanged.
    pub(crate) fn without_shell(self) -> Self {
        let words: Vec<String> = self.handler.split_whitespace().map(quoted).collect();
        Self { handler: words.join(" "), ..self }
    }

    pub(crate) async fn run(self, cx: &Context) -> Result<(), Failure> {
        let handler = Handler::new(&self.handler, self.timeout, self.backoff);
        if let Some(reason) = handler.missing().await {
            return Err(cannot_run(&reason));
        }
        let mut stop = StopSignals::new()?;
        let client = cx.connect().await?;
        let (lines_send, mut lines) = mpsc::channel(LINES_WAITING_MAX);
        let worker = Worker::new(client.clone(), &self.job_type)
            .with_name(&self.name)
            .with_job_timeout(self.timeout)
            .with_jobs_active_max(self.max_jobs)
            .with_delivery(self.delivery.into())
            .with_fetch_variables(self.fetch.clone())
            .with_tenants(self.tenants.selection())
            .with_observer(move |event| {
                if let Some(line) = line_of(&event) {
                    // A full queue means that stdout is blocked; the line is dropped.
                    let _ = lines_send.try_send(line);
                }
            });
        let worker = match self.exit_after {
            Some(jobs) => worker.with_jobs_max(jobs),
            None => worker,
        };
        let (missing_send, mut missing) = watch::channel(None);
        let mut running = worker.start(move |job| {
            let (handler, missing) = (handler.clone(), missing_send.clone());
            async move {
                match handler.run(&job).await {
                    Ok(outcome) => outcome,
                    Err(Missing(reason)) => {
                        missing.send_replace(Some(reason));
                        JobOutcome::give_back(&job)
                    }
                }
            }
        });
        if std::io::stderr().is_terminal() {
            note!("waiting for {:?} jobs; Ctrl-C stops the worker", self.job_type);
        }
        let unused = unused_type::warning(&client, &self.job_type, self.tenants.selection());
        let mut unused = std::pin::pin!(unused.fuse());
        loop {
            tokio::select! {
                Some(warning) = &mut unused => note!("warning: {warning}"),
                Some(line) = lines.recv() => print(&line, cx.format)?,
                () = running.ended() => break,
                _ = missing.wait_for(Option::is_some) => break,
                () = stop.first() => break,
            }
        }
        tokio::select! {
            () = running.stop() => {}
            () = stop.again() => std::process::exit(130),
        }
        while let Ok(line) = lines.try_recv() {
            print(&line, cx.format)?;
        }
        let missing = missing.borrow().clone();
        missing.map_or(Ok(()), |reason| Err(cannot_run(&reason)))
    }
}

fn cannot_run(reason: &str) -> Failure {
    Failure::guided(
        2,
        format!("cannot run the handler: {reason}"),
        "No retries were used. Fix --handler; write ./program for a program in the current folder.",
    )
}

fn print(line: &JobLine, format: Format) -> Result<(), Failure> {
    match format {
        Format::Table => print_line(&line.text),
        Format::Json => print_line(&line.json.to_string()),
    }
}

fn line_of(event: &WorkerEvent<'_>) -> Option<JobLine> {
    let error_json =
        |error: &Error| json!({"kind": error.kind().as_str(), "message": error.message()});
    let job_line = |key: i64, outcome: &JobOutcome| {
        let (name, text) = describe(outcome);
        (format!("job {key} {text}"), json!({"jobKey": key.to_string(), "outcome": name}))
    };
    let (text, json) = match event {
        WorkerEvent::Answered(job, outcome) => job_line(job.key, outcome),
        WorkerEvent::AnswerRefused(job, outcome, error) => {
            let (text, mut json) = job_line(job.key, outcome);
            json["refused"] = error_json(error);
            (format!("{text}, but the cluster rejected the command: {error}"), json)
        }
        WorkerEvent::SourceFailed(error) => {
            let mut text = format!("cannot activate jobs, retrying: {error}");
            let advice = error.access_problem().and_then(skep_terminal::access::advice);
            text.extend(advice.map(|it| format!("\n{it}")));
            (text, json!({"sourceFailed": error_json(error)}))
        }
        _ => return None,
    };
    Some(JobLine { text, json })
}

/// The name of an outcome in JSON, and its description.
fn describe(outcome: &JobOutcome) -> (&'static str, String) {
    match outcome {
        JobOutcome::Complete { .. } => ("completed", "completed".into()),
        JobOutcome::Fail { message, .. } => ("failed", format!("failed: {}", message.trim())),
        JobOutcome::Error { code, .. } => ("error", format!("threw error {code}")),
        JobOutcome::Leave => ("left", "left activated".into()),
    }
}

impl From<DeliveryMode> for Delivery {
    fn from(mode: DeliveryMode) -> Self {
        match mode {
            DeliveryMode::Poll => Self::Poll,
            DeliveryMode::Push => Self::Stream,
            DeliveryMode::Both => Self::StreamAndPoll,
        }
    }
}
