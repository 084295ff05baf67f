//! `skep chaos suite`: every experiment of a plan against a cluster that is started for it, one after
//! the other, with one report, and nothing left behind.
//!
//! Each experiment is a process of its own (`skep chaos run`) under a name of its own, so that no
//! version, message or job of one is seen by another. A client beside it watches what the cluster
//! promises (`witness`). After each the cluster has to be ready again; if it is not, the next gets a
//! new one. A release on Kubernetes is neither started nor replaced: the suite ends if it does not recover.

mod figure;
mod glob;
mod journal;
mod report;
pub(crate) mod step;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use skep_env::{Clock, SystemClock};
use skep_protocol::COMPATIBLE_VERSION;
use skep_terminal::failure::Failure;
use skep_terminal::print::note;
use skep_terminal::variables;

use crate::cluster::admin;
use crate::cluster::launch;
use crate::cluster::plan::PlanName;
use crate::cluster::state::ClusterState;
use crate::experiments::{self, Entry};
use crate::kubernetes::Release;
use crate::witness::{self, Scene, Witness};
pub(crate) use figure::{Bar, svg};
use journal::Journal;
pub use report::Report;
use report::{Skipped, Verdict};
use step::{Stop, run};

/// Whether the path of an experiment is like a pattern, in which `*` is anything.
pub(crate) fn is_like(pattern: &str, path: &str) -> bool {
    glob::matches(pattern, path)
}

/// How long a cluster may take until it serves.
const START_SECONDS: u64 = 120;

/// How long it may take to be ready again after an experiment.
const HEAL_MAX: Duration = Duration::from_secs(330);

/// The command that waits for the cluster.
const READINESS: [&str; 5] = ["zbchaos", "verify", "readiness", "--timeoutInSec", "300"];

/// How long the nodes may take to end.
const GRACE: Duration = Duration::from_secs(10);

/// What is run, and how.
#[derive(Debug)]
pub struct Settings {
    /// The plan: which cluster is started, and which experiments are run.
    pub plan: PlanName,
    /// Only experiments whose path is like one of these, if there are any.
    pub only: Vec<String>,
    /// A folder with a `manifest.yml`, whose experiments are run instead of those that are built in.
    pub experiments: Option<PathBuf>,
    /// Folder for journals, logs and the report.
    pub report: PathBuf,
    /// Leave the cluster running at the end.
    pub keep: bool,
    /// Give each node a network namespace of its own.
    pub has_namespaces: bool,
    /// Let a client ask every partition for something small all the time.
    pub has_witness: bool,
    /// Seconds of the long pauses of the field's experiments.
    pub settle: u64,
    /// Test this release instead of a temporary cluster.
    pub release: Option<Release>,
}

impl Settings {
    /// Runs every experiment that is chosen, and writes the report.
    ///
    /// # Errors
    /// When the cluster cannot be started or ended, or the report not be written. Experiments that fail are in the
    /// report.
    pub fn run(self) -> Result<Report, Failure> {
        let (chosen, skipped) = self.runnable()?;
        let folder = self.report.clone();
        std::fs::create_dir_all(&folder).map_err(|error| Failure::file("make", &folder, error))?;
        let folder = admin::full_path(&folder)?;
        let stop = Stop::listen()?;
        let witness = if self.has_witness { Some(Witness::new(&folder)?) } else { None };
        let mut suite = Suite {
            cluster: folder.join("cluster"),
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

    /// The paths of the experiments that are to be run.
    ///
    /// # Errors
    /// When there are none.
    pub fn paths(&self) -> Result<Vec<String>, Failure> {
        Ok(self.runnable()?.0.into_iter().map(|entry| entry.path).collect())
    }

    /// The chosen experiments that can run on the target, and the others.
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

    /// An experiment that cannot be read has none: it fails when it runs.
    fn kubernetes_obstacle(&self, entry: &Entry) -> Option<String> {
        let text = match &self.experiments {
            Some(own) => {
                variables::read_text(&own.join(&entry.path).join("experiment.json")).ok()?
            }
            None => experiments::text(&entry.path)?.to_owned(),
        };
        crate::zbchaos::kubernetes_obstacle(&serde_json::from_str(&text).ok()?)
    }

    /// The experiments that are to be run.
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
            entry.is_for(plan, COMPATIBLE_VERSION)
                && (self.only.is_empty()
                    || self.only.iter().any(|only| glob::matches(only, &entry.path)))
        };
        let chosen: Vec<Entry> = all.into_iter().filter(wanted).collect();
        if chosen.is_empty() {
            return Err(Failure::Usage(format!(
                "no experiment of the plan {plan} matches; `skep chaos suite --list` shows them"
            )));
        }
        Ok(chosen)
    }

    /// The file of an experiment, which is written down if it is built in.
    fn file(&self, entry: &Entry, folder: &Path) -> Result<PathBuf, Failure> {
        if let Some(own) = &self.experiments {
            return Ok(own.join(&entry.path).join("experiment.json"));
        }
        let text = experiments::text(&entry.path).ok_or_else(|| {
            Failure::Local(format!("{} is in the manifest and not built in", entry.path))
        })?;
        let path = folder.join("experiment.json");
        std::fs::write(&path, text).map_err(|error| Failure::file("write", &path, error))?;
        Ok(path)
    }
}

/// A suite under way.
struct Suite {
    settings: Settings,
    /// The folder of the cluster, in that of the report.
    cluster: PathBuf,
    folder: PathBuf,
    report: Report,
    witness: Option<Witness>,
    began_ms: i64,
    stop: Stop,
}

impl Suite {
    fn run_all(&mut self, chosen: &[Entry]) -> Result<(), Failure> {
        for (number, entry) in chosen.iter().enumerate() {
            if self.stop.is_set() {
                self.report.interrupted = true;
                return Ok(());
            }
            match &self.settings.release {
                None => self.start_cluster()?,
                Some(release) if number == 0 => self.await_release(release)?,
                Some(_) => {}
            }
            note!("[{}/{}] {}", number + 1, chosen.len(), entry.path);
            let verdict = self.run_one(number, entry)?;
            note!("  {}", verdict.line());
            self.report.verdicts.push(verdict);
            if self.stop.is_set() {
                self.report.interrupted = true;
                return Ok(());
            }
            if let Some(release) = &self.settings.release {
                release.clear_faults()?;
                self.await_readiness(release)?;
            } else if !self.heal()? {
                note!("  the cluster is no longer ready: the next experiment gets a new one");
                self.remove_cluster()?;
            }
        }
        Ok(())
    }

    /// Starts the cluster, if there is none.
    fn start_cluster(&self) -> Result<(), Failure> {
        if ClusterState::load(&self.cluster)?.is_some() {
            return Ok(());
        }
        let plan = self.settings.plan.text();
        note!("starting {plan} in {}", self.cluster.display());
        let wait = START_SECONDS.to_string();
        let mut words = vec!["cluster", "start", "--plan", plan, "--wait", &wait, "--chaos"];
        if self.settings.has_namespaces {
            words.push("--netns");
        }
        let mut command = self.skep(&words)?;
        let log = self.folder.join("cluster-start.log");
        let done = run(&mut command, &log, None, &self.stop)?;
        if done.code != Some(0) {
            let text = std::fs::read_to_string(&log).unwrap_or_default();
            return Err(Failure::guided(
                7,
                format!("the cluster does not start: {}", text.trim()),
                "Without root use --no-netns.",
            ));
        }
        self.deploy_witness()
    }

    fn await_release(&self, release: &Release) -> Result<(), Failure> {
        note!("testing the release {release}");
        self.await_readiness(release)?;
        self.deploy_witness()
    }

    fn await_readiness(&self, release: &Release) -> Result<(), Failure> {
        let log = self.folder.join("heal.log");
        let done = run(&mut self.skep(&READINESS)?, &log, Some(HEAL_MAX), &self.stop)?;
        if done.code == Some(0) {
            return Ok(());
        }
        if self.stop.is_set() {
            return Err(Failure::guided(
                13,
                "the suite was interrupted".to_owned(),
                "The report has what was run.",
            ));
        }
        let cause = std::fs::read_to_string(&log).unwrap_or_default();
        Err(Failure::guided(
            7,
            format!("{release} is not ready: {}", cause.trim()),
            "The remaining experiments were not run.",
        ))
    }

    fn deploy_witness(&self) -> Result<(), Failure> {
        match &self.witness {
            Some(witness) => witness.settle_in(&self.scene()?),
            None => Ok(()),
        }
    }

    fn scene(&self) -> Result<Scene, Failure> {
        match &self.settings.release {
            Some(release) => witness::runtime()?.block_on(Scene::of_release(release)),
            None => Scene::of(&self.cluster),
        }
    }

    fn run_one(&self, number: usize, entry: &Entry) -> Result<Verdict, Failure> {
        let folder = self.folder.join(&entry.path);
        std::fs::create_dir_all(&folder).map_err(|error| Failure::file("make", &folder, error))?;
        let file = self.settings.file(entry, &folder)?;
        let journal = folder.join("journal.json");
        let _ = std::fs::remove_file(&journal);
        let (journal_text, file_text) = (journal.display().to_string(), file.display().to_string());
        let mut command =
            self.skep(&["chaos", "run", "--journal-path", &journal_text, &file_text])?;
        command
            .args(self.settings.release.iter().flat_map(Release::flags))
            .env(crate::zbchaos::RUN_VARIABLE, format!("s{}n{number}", self.began_ms))
            .env("SKEP_CHAOS_SETTLE", self.settings.settle.to_string());
        let watch = match &self.witness {
            Some(witness) => {
                command.env(crate::quiet::QUIET_VARIABLE, witness.quiet_variable());
                Some(witness.begin(&self.scene()?)?)
            }
            None => None,
        };
        let began = Instant::now();
        let log = folder.join("run.log");
        let done = run(&mut command, &log, None, &self.stop);
        let took = began.elapsed();
        let seen = watch.map(witness::Watch::end).transpose()?;
        Ok(Verdict::of(&entry.path, done?.code, took, Journal::read(&journal), &log, seen))
    }

    /// Ends what an experiment may have left, and waits until the cluster is ready.
    fn heal(&self) -> Result<bool, Failure> {
        let log = self.folder.join("heal.log");
        for words in [&["chaos", "faults", "clear", "--all"][..], &READINESS] {
            let done = run(&mut self.skep(words)?, &log, Some(HEAL_MAX), &self.stop)?;
            if done.code != Some(0) {
                return Ok(false);
            }
        }
        // One that was scaled and did not come back is another cluster.
        let plan = self.settings.plan.plan();
        let cluster = admin::existing(&self.cluster)?;
        let topology = crate::cluster::health::any_topology(&cluster).unwrap_or_default();
        let brokers = cluster.of_kind(crate::cluster::layout::NodeKind::Broker).count();
        Ok(brokers == usize::from(plan.brokers) && topology.led().len() == plan.partitions as usize)
    }

    /// This program again, on the suite's cluster.
    fn skep(&self, words: &[&str]) -> Result<Command, Failure> {
        let mut command = launch::own_command()?;
        command.args(words);
        match &self.settings.release {
            Some(release) => command.envs(release.environment()),
            None => command.env("SKEP_CLUSTER_DIR", &self.cluster),
        };
        Ok(command)
    }

    fn remove_cluster(&self) -> Result<(), Failure> {
        admin::destroy(&self.cluster, GRACE)
    }

    fn end(&self) -> Result<(), Failure> {
        if let Some(release) = &self.settings.release {
            return release.clear_faults();
        }
        if self.settings.keep {
            note!("the cluster keeps running in {}", self.cluster.display());
            return Ok(());
        }
        self.remove_cluster()
    }
}
