//! `skep chaos suite`: runs a plan's experiments in sequence on a temporary cluster and writes one report.
//!
//! Each experiment is a separate `skep chaos run` process with a unique name, so that experiments do not see each
//! other's versions, messages or jobs. A concurrent client (`witness`) checks the cluster's guarantees. A cluster that
//! is not ready again after an experiment is replaced. A release on Kubernetes is neither started nor replaced: the
//! suite ends if it does not recover.

mod journal;
mod report;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use clap::Args;
use skep_env::{Clock, SystemClock};
use skep_protocol::COMPATIBLE_VERSION;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::variables;

use crate::cluster::layout::NodeKind;
use crate::cluster::plan::PlanName;
use crate::cluster::state::ClusterState;
use crate::cluster::{admin, health, launch};
use crate::experiments::{self, Entry};
use crate::kubernetes::Release;
use crate::runner::{self, READINESS, Stop};
use crate::target::Target;
use crate::witness::{self, Witness};
use crate::{files, glob};
use journal::Journal;
pub use report::Report;
use report::{Skipped, Verdict};

/// Timeout for a new cluster to become ready.
const START_SECONDS: u64 = 120;

/// Timeout for recovery after an experiment.
const HEAL_MAX: Duration = Duration::from_secs(330);

/// Grace period for stopping the nodes.
const GRACE: Duration = Duration::from_secs(10);

/// Options of a suite.
#[derive(Debug, Args)]
pub struct Settings {
    /// Cluster plan, which also selects the experiments
    #[arg(long, value_enum, default_value_t = PlanName::ProductionS)]
    pub plan: PlanName,

    /// Run only experiments whose path matches this glob; repeatable
    #[arg(long, value_name = "GLOB")]
    pub only: Vec<String>,

    /// Folder with a manifest.yml and experiments to run instead of the built-in ones
    #[arg(long, value_name = "FOLDER")]
    pub experiments: Option<PathBuf>,

    /// Folder for journals, logs and the report
    #[arg(long, value_name = "FOLDER", default_value = "skep-chaos-report")]
    pub report: PathBuf,

    /// Leave the cluster running at the end
    #[arg(long)]
    pub keep: bool,

    /// Use fault points instead of network namespaces for network faults
    #[arg(long)]
    pub no_netns: bool,

    /// Disable the witness client that probes every partition; the report then lacks downtime and
    /// data-loss checks
    #[arg(long)]
    pub no_witness: bool,

    /// Length of the long pauses in Zeebe's experiments, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 1)]
    pub settle: u64,

    /// Test this release instead of a temporary cluster.
    #[arg(skip)]
    pub release: Option<Release>,
}

impl Settings {
    /// Runs the selected experiments and writes the report.
    ///
    /// # Errors
    /// When the cluster cannot be started or stopped, or the report cannot be written. Failed experiments are in the
    /// report.
    pub fn run(self) -> Result<Report, Failure> {
        let (chosen, skipped) = self.runnable()?;
        files::create_dir(&self.report)?;
        let folder = admin::full_path(&self.report)?;
        let stop = Stop::listen()?;
        let witness = if self.no_witness { None } else { Some(Witness::new(&folder)?) };
        let mut suite = Suite {
            target: match &self.release {
                Some(release) => Target::Kubernetes(Box::new(release.clone())),
                None => Target::Local(folder.join("cluster")),
            },
            report: Report::new(self.plan.text(), &folder),
            began_ms: SystemClock.now_ms(),
            witness,
            folder,
            settings: self,
            stop,
        };
        suite.report.skipped = skipped;
        let outcome = suite.run_all(&chosen);
        let ended = suite.end();
        suite.report.interrupted |= outcome.is_err() && suite.settings.release.is_some();
        suite.report.write()?;
        outcome.and(ended)?;
        Ok(suite.report)
    }

    /// The paths of the selected experiments.
    ///
    /// # Errors
    /// When there are none.
    pub fn paths(&self) -> Result<Vec<String>, Failure> {
        Ok(self.runnable()?.0.into_iter().map(|entry| entry.path).collect())
    }

    /// Splits the selected experiments into those that can run on the target and those that are skipped.
    fn runnable(&self) -> Result<(Vec<Entry>, Vec<Skipped>), Failure> {
        let (mut runnable, mut skipped) = (Vec::new(), Vec::new());
        for entry in self.chosen()? {
            match self.release.as_ref().and_then(|_| self.kubernetes_obstacle(&entry)) {
                Some(reason) => {
                    note!("skipped {}: {reason}", entry.path);
                    skipped.push(Skipped { path: entry.path, reason });
                }
                None => runnable.push(entry),
            }
        }
        if runnable.is_empty() {
            return Err(Failure::Usage(
                "none of these experiments can run on Kubernetes".to_owned(),
            ));
        }
        Ok((runnable, skipped))
    }

    /// An unreadable experiment has no obstacle: it fails when it runs.
    fn kubernetes_obstacle(&self, entry: &Entry) -> Option<String> {
        let text = match &self.experiments {
            Some(own) => {
                variables::read_text(&own.join(&entry.path).join("experiment.json")).ok()?
            }
            None => experiments::text(&entry.path)?.to_owned(),
        };
        crate::zbchaos::kubernetes_obstacle(&serde_json::from_str(&text).ok()?)
    }

    /// The selected experiments.
    fn chosen(&self) -> Result<Vec<Entry>, Failure> {
        let all = match &self.experiments {
            None => experiments::built_in()?,
            Some(folder) => {
                let path = folder.join("manifest.yml");
                experiments::parse(&variables::read_text(&path)?)?
            }
        };
        let plan = self.plan.text();
        let wanted = |entry: &Entry| {
            entry.is_for(plan, COMPATIBLE_VERSION) && glob::selects(&self.only, &entry.path)
        };
        let chosen: Vec<Entry> = all.into_iter().filter(wanted).collect();
        if chosen.is_empty() {
            return Err(Failure::Usage(format!(
                "no experiment of the plan {plan} matches; `skep chaos suite --list` shows them"
            )));
        }
        Ok(chosen)
    }

    /// An experiment's file; a built-in one is written to disk first.
    fn file(&self, entry: &Entry, folder: &Path) -> Result<PathBuf, Failure> {
        if let Some(own) = &self.experiments {
            return Ok(own.join(&entry.path).join("experiment.json"));
        }
        let text = experiments::text(&entry.path).ok_or_else(|| {
            Failure::Local(format!("{} is in the manifest and not built in", entry.path))
        })?;
        let path = folder.join("experiment.json");
        files::write(&path, text)?;
        Ok(path)
    }
}

/// A running suite.
struct Suite {
    settings: Settings,
    /// The release, or a local cluster in the folder of the report.
    target: Target,
    folder: PathBuf,
    report: Report,
    witness: Option<Witness>,
    began_ms: i64,
    stop: Stop,
}

impl Suite {
    fn run_all(&mut self, chosen: &[Entry]) -> Result<(), Failure> {
        for (number, entry) in chosen.iter().enumerate() {
            if self.is_interrupted() {
                break;
            }
            self.prepare(number == 0)?;
            note!("[{}/{}] {}", number + 1, chosen.len(), entry.path);
            let verdict = self.run_one(number, entry)?;
            note!("  {}", verdict.line());
            self.report.verdicts.push(verdict);
            if self.is_interrupted() {
                break;
            }
            if let Target::Kubernetes(release) = &self.target {
                self.target.clear_faults()?;
                self.await_readiness(release)?;
            } else if !self.heal()? {
                note!("  the cluster is no longer ready: the next experiment gets a new one");
                admin::destroy(self.target.folder()?, GRACE)?;
            }
        }
        Ok(())
    }

    fn is_interrupted(&mut self) -> bool {
        self.report.interrupted = self.stop.is_set();
        self.report.interrupted
    }

    /// Starts a local cluster if there is none, or waits for the release, and deploys the witness to it.
    fn prepare(&self, is_first: bool) -> Result<(), Failure> {
        match &self.target {
            Target::Local(folder) if ClusterState::load(folder)?.is_none() => {
                self.start_cluster(folder)?
            }
            Target::Kubernetes(release) if is_first => {
                note!("testing the release {release}");
                self.await_readiness(release)?;
            }
            _ => return Ok(()),
        }
        self.witness.iter().try_for_each(|it| it.deploy(&witness::gateways(&self.target)?))
    }

    fn start_cluster(&self, folder: &Path) -> Result<(), Failure> {
        let plan = self.settings.plan.text();
        note!("starting {plan} in {}", folder.display());
        let wait = START_SECONDS.to_string();
        let mut words = vec!["cluster", "start", "--plan", plan, "--wait", &wait, "--chaos"];
        words.extend((!self.settings.no_netns).then_some("--netns"));
        let Some(cause) = self.run_step(&words, "cluster-start.log", None)? else { return Ok(()) };
        let message = format!("the cluster does not start: {cause}");
        Err(Failure::guided(7, message, "Without root use --no-netns."))
    }

    fn await_readiness(&self, release: &Release) -> Result<(), Failure> {
        match self.run_step(&READINESS, "heal.log", Some(HEAL_MAX))? {
            None => Ok(()),
            Some(_) if self.stop.is_set() => Err(report::interrupted()),
            Some(cause) => {
                let message = format!("{release} is not ready: {cause}");
                Err(Failure::guided(7, message, "The remaining experiments were not run."))
            }
        }
    }

    fn run_one(&self, number: usize, entry: &Entry) -> Result<Verdict, Failure> {
        let folder = self.folder.join(&entry.path);
        files::create_dir(&folder)?;
        let file = self.settings.file(entry, &folder)?;
        let (journal, log) = (folder.join("journal.json"), folder.join("run.log"));
        let _ = std::fs::remove_file(&journal);
        let mut command = self.skep(&["chaos", "run", "--journal-path"])?;
        command
            .args([&journal, &file])
            .args(self.settings.release.iter().flat_map(Release::flags))
            .env(crate::zbchaos::RUN_VARIABLE, format!("s{}n{number}", self.began_ms))
            .env("SKEP_CHAOS_SETTLE", self.settings.settle.to_string());
        let witness = self.witness.as_ref();
        let run = runner::run_experiment(&mut command, &log, &self.target, witness, &self.stop)?;
        Ok(Verdict::of(&entry.path, run.code, run.took, Journal::read(&journal), &log, run.witness))
    }

    /// Clears the faults of a local cluster and waits for readiness. Returns whether the next experiment can use it.
    fn heal(&self) -> Result<bool, Failure> {
        for words in [&["chaos", "faults", "clear", "--all"][..], &READINESS] {
            if self.run_step(words, "heal.log", Some(HEAL_MAX))?.is_some() {
                return Ok(false);
            }
        }
        // A cluster that was left scaled no longer matches the plan.
        let (plan, cluster) = (self.settings.plan.plan(), self.target.cluster()?);
        let topology = health::any_topology(&cluster).unwrap_or_default();
        let brokers = cluster.of_kind(NodeKind::Broker).count();
        Ok(brokers == usize::from(plan.brokers) && topology.led().len() == plan.partitions as usize)
    }

    /// Runs a command on the cluster. Returns its output if it fails.
    fn run_step(
        &self,
        words: &[&str],
        log: &str,
        timeout: Option<Duration>,
    ) -> Result<Option<String>, Failure> {
        let log = self.folder.join(log);
        let code = runner::run(&mut self.skep(words)?, &log, timeout, &self.stop)?;
        Ok((code != Some(0))
            .then(|| std::fs::read_to_string(log).unwrap_or_default().trim().to_owned()))
    }

    /// This program, directed to the suite's cluster.
    fn skep(&self, words: &[&str]) -> Result<Command, Failure> {
        let mut command = launch::own_command()?;
        command.args(words).envs(self.target.environment());
        Ok(command)
    }

    fn end(&self) -> Result<(), Failure> {
        let Target::Local(folder) = &self.target else { return self.target.clear_faults() };
        if self.settings.keep {
            note!("the cluster keeps running in {}", folder.display());
            return Ok(());
        }
        admin::destroy(folder, GRACE)
    }
}
