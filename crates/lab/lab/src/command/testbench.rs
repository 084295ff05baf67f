//! `skep testbench`: one Skep tests others.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use skep_terminal::connection::ConnectionArgs;
use skep_terminal::duration;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use skep_terminal::table::rows_as_table;

use super::release::ReleaseArgs;
use crate::cluster::launch;
use crate::cluster::plan::PlanName;
use crate::files;
use crate::target::Endpoints;
use crate::testbench::{self, Run, Settings, running, runs};

/// What can be done with the testbench.
#[derive(Debug, Subcommand)]
pub(crate) enum TestbenchCommand {
    /// Test a build, once or on a schedule
    Start(Box<StartArgs>),
    /// Run a job worker for tests that another command started
    Worker(WorkerArgs),
    /// Follow the running test, or list past results
    Watch(WatchArgs),
}

#[derive(Debug, Args)]
struct FolderArgs {
    /// Folder for clusters, reports and the engine that runs the tests
    #[arg(long, value_name = "FOLDER", default_value = "skep-testbench")]
    dir: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Tests are BPMN processes. For each plan they start a cluster of the build, run a smoke test and every
experiment, and write a report. Without --on, an engine is started to run them; its console shows them.
TLS and credential options apply to --cluster or --namespace, or without them to --on.

Exit codes: 0 the build passed; 8 it failed; 13 interrupted; 1 internal error; 2 wrong usage.

Examples:
  skep testbench start --plan production-s --once
  skep testbench start --every 1d --plan production-s --image /srv/builds/skep --webhook https://chat.example/hook
  skep testbench start --once --only '*/leader-*' --on 127.0.0.1:26500
  skep testbench start --once --cluster 10.0.0.1:26500 --cluster-management 10.0.0.1:9600,10.0.0.2:9600 --cluster-token-file chaos.token
  skep testbench start --every 1d --namespace staging --chaos-token-file chaos.token")]
pub(crate) struct StartArgs {
    /// Cluster plan; repeatable
    #[arg(long = "plan", value_enum, value_name = "PLAN", default_value = "production-s")]
    plans: Vec<PlanName>,

    /// Binary under test, reloaded for each run [default: this binary]
    #[arg(long, value_name = "FILE", conflicts_with = "namespace")]
    image: Option<PathBuf>,

    /// Comma-separated gRPC addresses of an existing cluster to test; experiments that stop or start nodes are
    /// skipped
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', conflicts_with_all = ["image", "netns", "namespace"],
        requires = "cluster_management")]
    cluster: Vec<String>,

    /// Comma-separated management addresses of all nodes of that cluster
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',', requires = "cluster")]
    cluster_management: Vec<String>,

    /// File with that cluster's chaos token; most experiments require it
    #[arg(long, value_name = "FILE", requires = "cluster")]
    cluster_token_file: Option<PathBuf>,

    /// Run once, print the result and remove everything but the report
    #[arg(long, conflicts_with = "every")]
    once: bool,

    /// Start a run at this interval, such as 12h or 1d, until interrupted
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, required_unless_present = "once")]
    every: Option<Duration>,

    /// gRPC address of an engine that runs the tests
    #[arg(long, value_name = "HOST:PORT")]
    on: Option<String>,

    /// Run only experiments whose path matches this glob; repeatable
    #[arg(long, value_name = "GLOB")]
    only: Vec<String>,

    /// Give each node a network namespace, for real network partitions; requires root
    #[arg(long, conflicts_with = "namespace")]
    netns: bool,

    /// Keep a failed cluster until its analysis user task is completed
    #[arg(long)]
    keep_failed: bool,

    /// URL to post the result to, as JSON
    #[arg(long, value_name = "URL")]
    webhook: Option<String>,

    /// Length of the long pauses in Zeebe's experiments, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 1)]
    settle: u64,

    /// How long a failing step is retried before its experiment fails
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = duration::parse)]
    step_max: Duration,

    #[command(flatten)]
    folder: FolderArgs,

    #[command(flatten)]
    release: ReleaseArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  skep testbench worker --on 127.0.0.1:26500")]
pub(crate) struct WorkerArgs {
    /// gRPC address of the engine that runs the tests
    #[arg(long, value_name = "HOST:PORT")]
    on: String,

    #[command(flatten)]
    folder: FolderArgs,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  skep testbench watch\n  skep testbench watch --history")]
pub(crate) struct WatchArgs {
    /// List the results of all runs, newest first
    #[arg(long)]
    history: bool,

    #[command(flatten)]
    folder: FolderArgs,
}

impl TestbenchCommand {
    pub(crate) async fn run(
        self,
        connection: &ConnectionArgs,
        format: Format,
    ) -> Result<(), Failure> {
        match self {
            Self::Start(args) => args.run(connection, format).await,
            Self::Worker(args) => {
                testbench::every(&settings(&args.folder.dir, Some(args.on), connection)?, None)
                    .await
            }
            Self::Watch(args) => args.run(format).await,
        }
    }
}

/// The default; tests started by other clients bring their own.
const STEP_MAX: Duration = Duration::from_secs(300);

/// The settings for testing this executable.
pub(crate) fn settings(
    folder: &Path,
    on: Option<String>,
    connection: &ConnectionArgs,
) -> Result<Settings, Failure> {
    let image = launch::own_binary()?;
    Ok(Settings {
        folder: folder.to_owned(),
        on,
        image,
        existing: None,
        release: None,
        connection: connection.clone(),
        plans: Vec::new(),
        only: Vec::new(),
        has_namespaces: false,
        keep_failed: false,
        webhook: None,
        settle: 1,
        step_max: STEP_MAX,
    })
}

impl StartArgs {
    async fn run(self, connection: &ConnectionArgs, format: Format) -> Result<(), Failure> {
        let mut settings = settings(&self.folder.dir, self.on, connection)?;
        if let Some(image) = self.image {
            // The worker may have another working directory.
            settings.image = std::path::absolute(&image)
                .and_then(|path| path.canonicalize())
                .map_err(|error| Failure::file("find", &image, error))?;
        }
        if !self.cluster.is_empty() {
            settings.existing = Some(Endpoints {
                addresses: self.cluster,
                management: self.cluster_management,
                token_file: self.cluster_token_file.as_deref().map(files::absolute).transpose()?,
            });
        }
        settings.release = self.release.find(connection)?;
        settings.plans = self.plans.iter().map(|plan| plan.text().to_owned()).collect();
        settings.only = self.only;
        settings.has_namespaces = self.netns;
        settings.keep_failed = self.keep_failed;
        settings.webhook = self.webhook;
        settings.settle = self.settle;
        settings.step_max = self.step_max;
        if self.every.is_some() {
            return testbench::every(&settings, self.every).await;
        }
        test(&settings, format).await
    }
}

/// Runs one test and prints the result, for callers without a runtime.
pub(crate) fn once(settings: &Settings, format: Format) -> Result<(), Failure> {
    super::runtime()?.block_on(test(settings, format))
}

async fn test(settings: &Settings, format: Format) -> Result<(), Failure> {
    let result = testbench::once(settings).await?;
    let report = result.folder.join("report.md");
    let text = format!("{}\n\nReport: {}", summary(&result.report), report.display());
    format.done(&text, &result.report)?;
    if result.report["result"] == "PASSED" {
        return Ok(());
    }
    Err(Failure::guided(
        8,
        "the build did not pass".to_owned(),
        "See the report for the failures and their causes.",
    ))
}

/// A test's result or progress.
fn summary(report: &Value) -> String {
    let experiments = report["experiments"].as_array().cloned().unwrap_or_default();
    let rows: Vec<Value> = experiments
        .iter()
        .map(|one| {
            json!({
                "experiment": one["title"], "verdict": one["verdict"],
                "seconds": one["tookMs"].as_u64().unwrap_or(0) / 1_000,
                "longest wait": format!("{} ms", one["witness"]["longestWaitMs"].as_u64().unwrap_or(0)),
            })
        })
        .collect();
    let mut text = rows_as_table(&["experiment", "verdict", "seconds", "longest wait"], &rows);
    for failure in report["failures"].as_array().into_iter().flatten() {
        text.push_str(&format!("\n{}", failure.as_str().unwrap_or_default()));
    }
    let passed = experiments.iter().filter(|one| one["passed"] == true).count();
    let result = report["result"].as_str().unwrap_or("running");
    format!("{text}\n\n{result}: {passed} of {} experiments passed", experiments.len())
}

const POLL_INTERVAL: Duration = Duration::from_millis(500);

impl WatchArgs {
    async fn run(self, format: Format) -> Result<(), Failure> {
        let folder = &self.folder.dir;
        let run = running(folder).filter(|_| !self.history);
        let Some(run) = run else { return history(&runs(folder), folder, format) };
        let mut reported = 0;
        loop {
            let all = runs(folder);
            let Some(now) = all.iter().find(|one| one.id == run.id) else { return Ok(()) };
            let experiments = now.report["experiments"].as_array().cloned().unwrap_or_default();
            for one in experiments.iter().skip(reported) {
                let text = |name: &str| one[name].as_str().unwrap_or_default().to_owned();
                format.done(&format!("{}: {}", text("title"), text("verdict")), one)?;
            }
            reported = experiments.len();
            if now.is_over {
                return format.done(&summary(&now.report), &now.report);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}

fn history(runs: &[Run], folder: &Path, format: Format) -> Result<(), Failure> {
    if runs.is_empty() {
        return Err(Failure::guided(
            4,
            format!("there are no test runs in {}", folder.display()),
            "Start one with `skep testbench start --once`, or select the folder with --dir.",
        ));
    }
    let rows: Vec<Value> = runs
        .iter()
        .map(|run| {
            let experiments = run.report["experiments"].as_array().map_or(0, Vec::len);
            json!({
                "run": run.id, "began": run.report["began"], "build": run.report["version"],
                "result": run.report["result"].as_str().unwrap_or("running"),
                "experiments": experiments,
                "longest wait": format!("{} ms", run.report["longestWaitMs"].as_u64().unwrap_or(0)),
            })
        })
        .collect();
    let columns = ["run", "began", "build", "result", "experiments", "longest wait"];
    format.done(&rows_as_table(&columns, &rows), &json!({ "runs": rows }))
}
