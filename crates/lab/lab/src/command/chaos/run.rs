//! `skep chaos run`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use skep_chaos::{
    Document, Dry, HypothesisStrategy, Level, LoadError, Mode, Observer, Outcome, RollbackStrategy,
    RunError, RunOptions, RunReport, Signal, SignalSender, Signals, Variables, parse_variable,
};
use skep_terminal::connection::GlobalConnection;
use skep_terminal::failure::Failure;
use skep_terminal::output::Format;
use tokio::signal::unix::{SignalKind, signal};

use super::lock;
use super::log::{Log, LogArgs};
use super::programs::BuiltIn;
use super::report::ReportFormat;
use super::watch::Watch;
use crate::cluster::launch;
use crate::command::release::ReleaseArgs;
use crate::files;
use crate::kubernetes::{self, Release};

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct RunArgs {
    /// Experiment file (.json, .yaml, .yml) or http(s) URL
    #[arg(value_name = "SOURCE")]
    source: String,

    /// Use the Chaos Toolkit's verdicts and exit codes, which ignore failures in the method
    #[arg(long)]
    compat: bool,

    /// Fail the experiment on any failed activity (default)
    #[arg(long, conflicts_with = "compat")]
    strict: bool,

    /// On a terminal, show a live view of the steps, the cluster and its faults
    #[arg(long)]
    watch: bool,

    /// Journal file
    #[arg(long, value_name = "FILE", default_value = "./journal.json")]
    journal_path: PathBuf,

    /// Write a report next to the journal; repeatable
    #[arg(long, value_name = "FORMAT", value_enum)]
    report: Vec<ReportFormat>,

    /// Dry run: skip this part of the experiment
    #[arg(long, value_name = "WHAT", value_enum)]
    dry: Option<DryArg>,

    /// Skip validation of the experiment
    #[arg(long)]
    no_validation: bool,

    /// Do not verify TLS certificates
    #[arg(long)]
    no_verify_tls: bool,

    /// When to run the rollbacks [default: as set in the experiment]
    #[arg(long, value_name = "STRATEGY", value_parser = ["default", "always", "never", "deviated"])]
    rollback_strategy: Option<String>,

    /// When to check the steady-state hypothesis [default: as set in the experiment]
    #[arg(long, value_name = "STRATEGY", value_parser = HYPOTHESIS_STRATEGIES)]
    hypothesis_strategy: Option<String>,

    /// Seconds between hypothesis checks during the method
    #[arg(long, value_name = "SECONDS", default_value_t = 1.0)]
    hypothesis_frequency: f64,

    /// Stop at the first failed hypothesis check during the method
    #[arg(long)]
    fail_fast: bool,

    /// Configuration value, name:type=value or name=value; types: str, int, float, bytes, bool, json
    #[arg(long, value_name = "VARIABLE", value_parser = parse_variable)]
    var: Vec<(String, Value)>,

    /// File of values: JSON or YAML with `configuration` and `secrets`, or lines of NAME=value
    #[arg(long, value_name = "FILE")]
    var_file: Vec<PathBuf>,

    /// Python controls are not supported: rejected, or ignored with --compat
    #[arg(long, value_name = "FILE")]
    control_file: Vec<PathBuf>,

    /// Folder of the local cluster
    #[arg(
        long,
        env = "SKEP_CLUSTER_DIR",
        value_name = "FOLDER",
        default_value = "skep-cluster",
        conflicts_with = "namespace"
    )]
    dir: PathBuf,

    /// Change to this folder first
    #[arg(long, value_name = "FOLDER")]
    change_dir: Option<PathBuf>,

    #[command(flatten)]
    log: LogArgs,

    #[command(flatten)]
    connection: GlobalConnection,

    #[command(flatten)]
    release: ReleaseArgs,
}

const HYPOTHESIS_STRATEGIES: [&str; 6] = [
    "default",
    "before-method-only",
    "after-method-only",
    "during-method-only",
    "continuously",
    "continously",
];

const AFTER_HELP: &str = "\
Exit codes: 0 passed; 10 the hypothesis failed before the method, which was not run; 11 it failed
during or after the method; 12 an activity of the method or the rollbacks failed (it could not run,
missed its tolerance, or an action exited non-zero); 13 interrupted by a signal; 2 wrong usage; 1 the
experiment is invalid or cannot be run. With --compat, as in the Chaos Toolkit: 0 completed without
deviation, 1 otherwise.

The log goes to stderr. Process providers resolve to built-in programs first (zbchaos and its legacy
shell scripts), then to PATH.

SIGINT, SIGTERM and SIGUSR1 stop the experiment. SIGUSR2 stops it and always skips the rollbacks.

Examples:
  skep chaos run experiment.json
  skep chaos run --watch experiment.json
  skep chaos run --namespace staging --chaos-token-file chaos.token experiment.json
  skep chaos run --compat --journal-path out/journal.json experiment.yaml
  skep chaos run --report html --report junit --rollback-strategy always experiment.json
  skep chaos run --dry actions --var partition:int=3 experiment.json";

/// What is left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum DryArg {
    /// Skip probes
    Probes,
    /// Skip actions
    Actions,
    /// Skip all activities
    Activities,
    /// Skip pauses
    Pause,
}

impl RunArgs {
    pub(crate) fn run(self, format: Format) -> Result<(), Failure> {
        let log = Arc::new(Log::open(&self.log)?);
        if let Some(folder) = &self.change_dir {
            log.write(Level::Warning, &format!("Moving to {}", folder.display()));
            std::env::set_current_dir(folder)
                .map_err(|error| Failure::file("change to", folder, error))?;
        }
        let report = super::runtime()?.block_on(self.play(log))?;
        self.write(&report)?;
        self.conclude(&report, format)
    }

    async fn play(&self, log: Arc<Log>) -> Result<RunReport, Failure> {
        let options = self.options()?;
        if !self.control_file.is_empty() && options.mode == Mode::Strict {
            return Err(Failure::Usage(
                "Python controls are not supported; --compat ignores them".to_owned(),
            ));
        }
        if self.hypothesis_strategy.as_deref() == Some("continously") {
            log.write(
                Level::Warning,
                "\nThe \"--hypothesis-strategy=continously\" command is depreciating and will be \
                 removed in a future version\nInstead, please use \
                 \"--hypothesis-strategy=continuously\"",
            );
        }
        let document = load(&self.source, !self.no_verify_tls, &log).await?;
        let release = self.release.find(&self.connection)?;
        let folder = release.is_none().then_some(self.dir.as_path());
        let lock = folder.map(lock::take).transpose()?.flatten();
        let programs = self.programs(release, lock.as_ref().map(|(folder, _)| folder.as_path()))?;
        let (sender, signals) = Signals::channel();
        listen(&sender)
            .map_err(|error| Failure::Local(format!("cannot install signal handlers: {error}")))?;
        let watch = self.watch.then(|| Watch::begin(log.clone(), folder)).flatten();
        let observer = watch.map_or(log as Arc<dyn Observer>, |watch| Arc::new(watch));
        match skep_chaos::run(document, options, Arc::new(programs), observer, signals).await {
            Ok(report) => Ok(report),
            // The reason has been logged.
            Err(RunError::Invalid(_)) => Err(Failure::Said(1)),
            Err(RunError::Crashed(message)) => Err(Failure::guided(
                1,
                message,
                "The experiment ended without a journal, as it does with the Chaos Toolkit. \
                 Without --compat, it gets a verdict and a journal.",
            )),
        }
    }

    /// The built-in programs, with the environment that directs them to the cluster under test.
    fn programs(&self, release: Option<Release>, local: Option<&Path>) -> Result<BuiltIn, Failure> {
        let programs = BuiltIn::new(launch::own_binary()?, local);
        match release {
            Some(_) if std::env::var_os("SKEP_MANAGEMENT").is_some() => Err(Failure::Usage(
                "--namespace and SKEP_MANAGEMENT both name a cluster; unset the variable"
                    .to_owned(),
            )),
            Some(release) => Ok(programs.with_environment(release.environment())),
            // If the local cluster is missing, the steps must not fall back to a namespace of the environment.
            None => Ok(programs
                .with_environment(kubernetes::VARIABLES.map(|name| (name, "".into())))
                .with_connection(&self.connection)),
        }
    }

    fn options(&self) -> Result<RunOptions, Failure> {
        let mut variables = Variables::default();
        for path in &self.var_file {
            variables.add_file(path).map_err(Failure::Usage)?;
        }
        for (name, value) in &self.var {
            variables.configuration.insert(name.clone(), value.clone());
        }
        let hypothesis = self.hypothesis_strategy.as_deref().map(str::parse::<HypothesisStrategy>);
        let rollbacks = self.rollback_strategy.as_deref().map(str::parse::<RollbackStrategy>);
        Ok(RunOptions {
            mode: if self.compat { Mode::Compat } else { Mode::Strict },
            validate: !self.no_validation,
            hypothesis_strategy: hypothesis.transpose().map_err(Failure::Usage)?,
            rollback_strategy: rollbacks.transpose().map_err(Failure::Usage)?,
            hypothesis_frequency: self.hypothesis_frequency,
            fail_fast: self.fail_fast,
            dry: self.dry.map(|dry| match dry {
                DryArg::Probes => Dry::Probes,
                DryArg::Actions => Dry::Actions,
                DryArg::Activities => Dry::Activities,
                DryArg::Pause => Dry::Pause,
            }),
            variables,
            verify_tls: !self.no_verify_tls,
        })
    }

    fn write(&self, report: &RunReport) -> Result<(), Failure> {
        let path = &self.journal_path;
        files::write(path, report.journal.to_text())?;
        for format in &self.report {
            files::write(&format.beside(path), format.text(&report.journal))?;
        }
        Ok(())
    }

    fn conclude(&self, report: &RunReport, format: Format) -> Result<(), Failure> {
        if format == Format::Json {
            let summary = json!({
                "outcome": report.outcome,
                "exitCode": report.outcome.exit_code(),
                "status": report.journal.status,
                "deviated": report.journal.deviated,
                "verdicts": report.journal.verdicts,
                "journal": self.journal_path.display().to_string(),
            });
            format.record(&summary)?;
        }
        match report.outcome {
            Outcome::Passed => Ok(()),
            other => Err(Failure::Said(other.exit_code())),
        }
    }
}

/// Reads the experiment from a file or a URL. An error goes to the log.
pub(super) async fn load(source: &str, verify_tls: bool, log: &Log) -> Result<Document, Failure> {
    let loaded = match source.split_once("://") {
        Some(("http" | "https", _)) => skep_chaos::fetch(source, verify_tls).await,
        Some((scheme, _)) => {
            Err(LoadError(format!("'{scheme}' is not a supported source scheme.")))
        }
        None => skep_chaos::load(Path::new(source)),
    };
    loaded.map_err(|error| {
        log.write(Level::Error, &error.0);
        Failure::Said(1)
    })
}

/// Forwards this process's signals to the run.
fn listen(sender: &SignalSender) -> std::io::Result<()> {
    let mut kinds = vec![
        (SignalKind::interrupt(), Signal::Interrupt),
        (SignalKind::terminate(), Signal::Terminate),
        (SignalKind::user_defined1(), Signal::Exit),
        (SignalKind::user_defined2(), Signal::ExitNow),
    ];
    if !skep_env::is_hangup_ignored() {
        // A terminal that is closed must not leave faults behind.
        kinds.push((SignalKind::hangup(), Signal::Terminate));
    }
    for (kind, meaning) in kinds {
        let mut received = signal(kind)?;
        let sender = sender.clone();
        skep_env::task::spawn(async move {
            while received.recv().await.is_some() {
                // A full queue already holds a signal that ends the run.
                let _ = sender.send(meaning);
            }
        });
    }
    Ok(())
}
