//! Job workers for the built-in process. `deploy worker` starts them; `restart worker` and `terminate worker` replace
//! them. They exit with their cluster.

use std::time::{Duration, Instant};

use clap::Args;
use skep_client::{Delivery, JobOutcome, Worker};
use skep_env::process::Signal;
use skep_rest_model::management::JobStreams;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::signals::StopSignals;

use super::context::{Context, POLL_INTERVAL};
use crate::cluster::launch;
use crate::cluster::state::Process;
use crate::retry::{Attempt, retry};
use crate::target::get_each;

/// Duration of a job, the same as in zbchaos.
const WORK: Duration = Duration::from_millis(50);

/// Concurrent jobs per worker.
const CAPACITY: u32 = 10;

/// Job timeout, after which the jobs of a dead worker go to others.
const JOB_TIMEOUT: Duration = Duration::from_secs(5);

/// A longer polling delay disables polling, so all jobs arrive by push.
const POLL_MAX: Duration = Duration::from_secs(3_600);

/// Timeout for a worker to start or to exit.
const EFFECT_MAX: Duration = Duration::from_secs(30);

/// The type of the built-in process' jobs.
pub(super) const JOB_TYPE: &str = "benchmark-task";

/// The workers' log, in the cluster's folder.
const LOG: &str = "workers.log";

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep zbchaos work --pollingDelay 1")]
pub(super) struct WorkArgs {
    /// Job type
    #[arg(long = "jobType", value_name = "TYPE", default_value = JOB_TYPE)]
    job_type: String,

    /// Polling interval in milliseconds
    #[arg(long = "pollingDelay", value_name = "MS", default_value_t = 1)]
    polling_delay: u64,
}

impl WorkArgs {
    pub(super) async fn run(self, context: &Context) -> Result<(), Failure> {
        let connect = async || Attempt::unless_denied(context.client().await);
        let client = retry(EFFECT_MAX, POLL_INTERVAL, connect).await?;
        let pause = Duration::from_millis(self.polling_delay);
        let delivery = if pause > POLL_MAX { Delivery::Stream } else { Delivery::StreamAndPoll };
        let worker = Worker::new(client, &self.job_type)
            .with_name("zbchaos-worker")
            .with_job_timeout(JOB_TIMEOUT)
            .with_jobs_active_max(CAPACITY)
            .with_poll_interval(pause.max(POLL_INTERVAL))
            .with_delivery(delivery)
            .start(|_| async {
                tokio::time::sleep(WORK).await;
                JobOutcome::complete()
            });
        note!("working on jobs of type {}", self.job_type);
        StopSignals::new()?.first().await;
        worker.stop().await;
        Ok(())
    }
}

/// Starts workers and records them. Returns once all are working.
pub(super) async fn start(
    context: &Context,
    replicas: u32,
    polling_delay_ms: u64,
) -> Result<(), Failure> {
    let mut store = context.store()?;
    end(&store.read().workers, Duration::ZERO).await?;
    let mut workers = Vec::new();
    for _ in 0..replicas {
        workers.push(launch_one(context, polling_delay_ms)?);
    }
    store.change(|run| run.workers.clone_from(&workers))?;
    wait_for_streams(context, replicas).await
}

fn launch_one(context: &Context, polling_delay_ms: u64) -> Result<Process, Failure> {
    let folder = context.target.folder()?;
    let arguments = [
        "zbchaos".to_owned(),
        "work".to_owned(),
        format!("--dir={}", folder.display()),
        format!("--jobType={}", context.run.name(JOB_TYPE)),
        format!("--pollingDelay={polling_delay_ms}"),
    ];
    let mut command = launch::in_namespace(None, &launch::own_binary()?, &arguments);
    command.envs(context.gateway().environment());
    launch::detached(command, &folder.join(LOG))
}

/// Waits until the gateways report this many job streams.
async fn wait_for_streams(context: &Context, wanted: u32) -> Result<(), Failure> {
    let job_type = context.run.name(JOB_TYPE);
    retry(EFFECT_MAX, POLL_INTERVAL, async || {
        let nodes: Vec<JobStreams> = get_each(&context.target.all()?, "/actuator/jobstreams")?;
        let open =
            nodes.iter().flat_map(|it| &it.client).filter(|it| it.job_type == job_type).count();
        if open >= wanted as usize {
            return Ok(Attempt::Done(()));
        }
        let message = format!("only {open} of {wanted} workers have a job stream");
        Ok(Attempt::Retry(Failure::guided(
            7,
            message,
            "See workers.log in the folder of the cluster.",
        )))
    })
    .await
}

/// Replaces the first worker, or all of them, and returns their names.
pub(super) async fn replace(
    context: &Context,
    grace: Duration,
    all: bool,
) -> Result<Vec<String>, Failure> {
    let mut store = context.store()?;
    let mut workers = store.read().workers;
    if workers.is_empty() {
        return Err(Failure::guided(
            4,
            "no worker was started in this run".to_owned(),
            "Start some with `skep zbchaos deploy worker`.",
        ));
    }
    let count = if all { workers.len() } else { 1 };
    let delay = polling_delay(&workers[0]).unwrap_or(1);
    end(&workers[..count], grace).await?;
    for worker in workers.iter_mut().take(count) {
        *worker = launch_one(context, delay)?;
    }
    let replicas = u32::try_from(workers.len()).unwrap_or(u32::MAX);
    store.change(|run| run.workers = workers)?;
    wait_for_streams(context, replicas).await?;
    Ok((0..count).map(|number| format!("worker-{number}")).collect())
}

/// The polling delay that a running worker was started with.
fn polling_delay(worker: &Process) -> Option<u64> {
    let line = std::fs::read(format!("/proc/{}/cmdline", worker.pid)).ok()?;
    let text = String::from_utf8_lossy(&line).into_owned();
    text.split('\0').find_map(|word| word.strip_prefix("--pollingDelay=")?.parse().ok())
}

/// Terminates processes, and kills them after `grace`.
async fn end(workers: &[Process], grace: Duration) -> Result<(), Failure> {
    let signal = |worker: &Process, signal| {
        worker.identity().signal(signal).map(drop).map_err(|error| {
            Failure::Local(format!("cannot send a signal to worker {}: {error}", worker.pid))
        })
    };
    let is_there = |worker: &&Process| !worker.has_ended();
    let began = Instant::now();
    for worker in workers {
        signal(worker, if grace.is_zero() { Signal::Kill } else { Signal::Terminate })?;
    }
    while workers.iter().any(|worker| is_there(&worker)) {
        if began.elapsed() > grace {
            workers.iter().filter(is_there).try_for_each(|worker| signal(worker, Signal::Kill))?;
        }
        if began.elapsed() > grace + EFFECT_MAX {
            return Err(Failure::Local("a worker does not exit after SIGKILL".to_owned()));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
