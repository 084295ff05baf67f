//! One run from its preparation to its report.

use std::time::{Duration, Instant};

use clap::ValueEnum;
use skep_client::Client;
use skep_env::{Clock, SystemClock};
use skep_terminal::failure::Failure;
use skep_terminal::server::Server;
use skep_terminal::signals::StopSignals;

use super::counters::{Counters, Journal};
use super::grpc::GrpcConnection;
use super::load::{Load, LoadOptions, Pace};
use super::null_server::NullServer;
use super::process::{self, Measured, Usage};
use super::progress::Progress;
use super::report::{GeneratorUsage, JournalUse, Report, ServerUsage};
use super::rest::RestPool;
use super::target::{GrpcTarget, Plan, RestTarget, Target};
use super::{Payload, Workload, deploy};
use crate::limits::{DRAIN_MAX, POLLERS};

/// The protocol that makes the load.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Api {
    /// gRPC.
    Grpc,
    /// REST API v2.
    Rest,
}

/// How jobs reach the generator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Delivery {
    /// Job streaming (StreamActivatedJobs)
    Push,
    /// Long polling (ActivateJobs)
    Poll,
}

/// Everything that defines a run.
#[derive(Debug)]
pub struct RunOptions {
    /// The process to run.
    pub workload: Workload,
    /// The variables of each instance.
    pub payload: Payload,
    /// The variables of each job completion.
    pub result: Payload,
    /// The protocol to use.
    pub api: Api,
    /// Job streaming or polling.
    pub delivery: Delivery,
    /// Open or closed loop.
    pub pace: Pace,
    /// Simulated processing time of a job.
    pub work_time: Duration,
    /// Time under load before the measurement.
    pub warm_up: Duration,
    /// Ignored when `instances` is given.
    pub duration: Duration,
    /// Stop after this many instances.
    pub instances: Option<u64>,
    /// Connections to the gateway.
    pub connections: usize,
    /// The port of `api`.
    pub server: Server,
    /// The metrics URL, for journal metrics.
    pub management: Option<Server>,
    /// Server processes whose CPU and memory are measured.
    pub pids: Vec<u32>,
}

/// The cumulative resource usage at one time.
struct Snapshot {
    at: Instant,
    /// `None` if no server is measured.
    server: Option<Usage>,
    own: Usage,
    journal: Journal,
}

/// Loads a server in this process that only responds, and reports the CPU time of its thread.
/// Must run inside a `LocalSet`.
pub async fn run_on_null_server(options: RunOptions) -> Result<Report, Failure> {
    let server = NullServer::start(options.api)
        .map_err(|error| Failure::Local(format!("cannot start the null server: {error}")))?;
    measure(&RunOptions { server: server.server(), ..options }, server.thread.as_slice(), 1).await
}

/// Deploys the workload, loads the cluster and measures. Without a gRPC client it deploys over REST. Must run inside a
/// `LocalSet`.
pub async fn run(client: Option<&Client>, options: &RunOptions) -> Result<Report, Failure> {
    let key = match client {
        Some(client) => deploy::over_grpc(client, options.workload).await?,
        None => deploy::over_rest(&options.server, options.workload).await?,
    };
    let servers: Vec<Measured> = options.pids.iter().copied().map(Measured::process).collect();
    measure(options, &servers, key).await
}

/// Boxed, so that the load generator is compiled at this crate's optimisation level and not at its caller's.
fn measure<'a>(
    options: &'a RunOptions,
    servers: &'a [Measured],
    process_definition_key: i64,
) -> futures::future::LocalBoxFuture<'a, Result<Report, Failure>> {
    Box::pin(generate_load(options, servers, process_definition_key))
}

async fn generate_load(
    options: &RunOptions,
    servers: &[Measured],
    process_definition_key: i64,
) -> Result<Report, Failure> {
    // Fail early on a wrong process ID.
    process::usage(servers)?;
    let started_ms = SystemClock.now_ms();
    let (variables, result) = options.workload.payloads(options.payload, options.result);
    let plan = Plan {
        start: options.workload.start(),
        process_definition_key,
        variables: variables.json(),
        result: result.json(),
        run_id: format!("bench-{started_ms}"),
        tenant: options.server.tenant().map(str::to_owned),
    };
    let counters = options.management.as_ref().map(Counters::new).transpose()?;
    let load = Load::new(
        target(options, &plan).await?,
        &LoadOptions {
            workload: options.workload,
            pace: options.pace,
            is_pushed: options.delivery == Delivery::Push,
            work_time: options.work_time,
            instances: options.instances,
            first_sequence: started_ms * 1_000,
        },
    );
    load.begin();
    let mut progress = Progress::new();
    let mut stop = StopSignals::new()?;
    if options.instances.is_none() {
        pass(&load, options.warm_up, &mut progress, &mut stop, true).await?;
        load.tracker().measured.end_warm_up();
    }
    let before = snapshot(servers, counters.as_ref()).await?;
    let length = if options.instances.is_some() { Duration::MAX } else { options.duration };
    pass(&load, length, &mut progress, &mut stop, false).await?;
    let (started, completed) = counts(&load);
    let after = snapshot(servers, counters.as_ref()).await?;
    progress.end();
    load.stop();
    drain(&load).await;
    Ok(report(options, &plan, &load, (started, completed), (&before, &after)))
}

fn counts(load: &Load) -> (u64, u64) {
    let tracker = load.tracker();
    (tracker.measured.started, tracker.measured.completed)
}

async fn target(options: &RunOptions, plan: &Plan) -> Result<Target, Failure> {
    match options.api {
        Api::Grpc => {
            let mut connections = Vec::with_capacity(options.connections);
            for _ in 0..options.connections {
                connections.push(GrpcConnection::open(&options.server).await?);
            }
            Ok(Target::Grpc(GrpcTarget::new(connections, plan)?))
        }
        Api::Rest => {
            let calls = RestPool::new(&options.server, options.connections)?;
            let polls = RestPool::new(&options.server, POLLERS)?;
            Ok(Target::Rest(RestTarget::new(calls, polls, plan)))
        }
    }
}

/// Runs the load for a duration, or until all instances are done or a signal arrives. It samples once a second.
async fn pass(
    load: &Load,
    length: Duration,
    progress: &mut Progress,
    stop: &mut StopSignals,
    is_warm_up: bool,
) -> Result<(), Failure> {
    let begin = Instant::now();
    loop {
        let left = length.saturating_sub(begin.elapsed());
        if left.is_zero() || load.is_done() {
            return Ok(());
        }
        let is_interrupted = tokio::select! {
            () = tokio::time::sleep(left.min(Duration::from_secs(1))) => false,
            () = load.done() => false,
            () = stop.first() => true,
        };
        let at_s = load.now_us() as f64 / 1e6;
        let in_flight = load.in_flight();
        progress.show(load.tracker().measured.end_second(at_s, is_warm_up), in_flight);
        if let Some(reason) = load.broken() {
            return Err(Failure::Unreachable(reason));
        }
        if is_interrupted {
            return Ok(());
        }
    }
}

async fn snapshot(servers: &[Measured], counters: Option<&Counters>) -> Result<Snapshot, Failure> {
    let journal = match counters {
        Some(counters) => counters.journal().await,
        None => Journal::default(),
    };
    let server = (!servers.is_empty()).then_some(process::usage(servers)?);
    Ok(Snapshot { at: Instant::now(), server, own: process::own_usage(), journal })
}

/// Waits for the instances in flight, so that the next run does not inherit them.
async fn drain(load: &Load) {
    let begin = Instant::now();
    while !load.is_idle() && begin.elapsed() < DRAIN_MAX && load.broken().is_none() {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

fn report(
    options: &RunOptions,
    plan: &Plan,
    load: &Load,
    (started, completed): (u64, u64),
    (before, after): (&Snapshot, &Snapshot),
) -> Report {
    let measured_s = after.at.duration_since(before.at).as_secs_f64();
    let per_instance = |used: f64| (completed > 0).then(|| used / completed as f64);
    let cpu_us = |after: Usage, before: Usage| after.cpu_us.saturating_sub(before.cpu_us) as f64;
    let percent = |cpu_us: f64| cpu_us / measured_s.max(1e-6) / 10_000.0;
    let own_cpu_us = cpu_us(after.own, before.own);
    let counted = |after: Option<f64>, before: Option<f64>| {
        after.zip(before).and_then(|(after, before)| per_instance(after - before))
    };
    let tracker = load.tracker();
    let measured = &tracker.measured;
    let has_work = options.workload.jobs_per_instance() > 0;
    let (payload, _) = options.workload.payloads(options.payload, options.result);
    Report {
        workload: crate::name(&options.workload),
        payload: crate::name(&payload),
        payload_bytes: match payload {
            Payload::None => 0,
            _ => plan.variables.len(),
        },
        api: match options.api {
            Api::Grpc => "gRPC",
            Api::Rest => "REST",
        },
        delivery: match (has_work, options.delivery) {
            (false, _) => "nobody",
            (true, Delivery::Push) => "push",
            (true, Delivery::Poll) => "poll",
        },
        pace: match options.pace {
            Pace::Closed { in_flight } => format!("closed loop, {in_flight} in flight"),
            Pace::Open { rate } => format!("open loop, {rate}/s"),
        },
        warm_up_s: match options.instances {
            Some(_) => 0.0,
            None => options.warm_up.as_secs_f64(),
        },
        measured_s,
        started,
        completed,
        completed_total: measured.completed_total,
        left_in_flight: load.in_flight(),
        instances_per_s: completed as f64 / measured_s.max(1e-6),
        create: measured.create.summary(),
        delivery_latency: measured.delivery.summary(),
        instance: match options.workload {
            Workload::CreateOnly => None,
            _ => measured.instance.summary(),
        },
        refusals: measured.refusals.clone(),
        first_refusal: measured.first_refusal.clone(),
        server: after.server.zip(before.server).map(|(after, before)| ServerUsage {
            cpu_us_per_instance: per_instance(cpu_us(after, before)),
            cpu_percent: percent(cpu_us(after, before)),
            rss_mb: after.rss_kb as f64 / 1024.0,
            rss_peak_mb: after.rss_peak_kb as f64 / 1024.0,
        }),
        generator: GeneratorUsage {
            cpu_us_per_instance: per_instance(own_cpu_us),
            cpu_percent: percent(own_cpu_us),
        },
        journal: JournalUse {
            bytes_per_instance: counted(after.journal.bytes, before.journal.bytes),
            fsyncs_per_instance: counted(after.journal.fsyncs, before.journal.fsyncs),
        },
        probes: None,
        seconds: measured.seconds.clone(),
    }
}
