//! `skep chaos soak`: random experiments against a running cluster, until the time is over.
//!
//! A round is a function of the seed and its number: `--seed S --round N` runs it again.

mod catalog;
mod finish;
mod promises;
mod round;
mod shape;

use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use skep_check::check::Violation;
use skep_env::{Clock, SystemClock};
use skep_env::{OsRandom, Random};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use crate::cluster::admin;
use crate::cluster::launch;
use crate::quiet::QUIET_VARIABLE;
use crate::suite::step::{Stop, run};
use crate::witness::{Scene, Seen, Witness};
use crate::zbchaos::RUN_VARIABLE;
use finish::Finish;
use promises::Promises;
use shape::Shape;

/// Exit code when a round has found something.
const FOUND: u8 = 8;

/// Exit code of a round that a signal has ended: nothing is known of it.
const INTERRUPTED: i32 = 13;

/// How long, which rounds, and where.
#[derive(Debug)]
pub struct Settings {
    /// The round that is under way after this time is the last.
    pub time: Duration,
    /// Decides everything; by chance when there is none.
    pub seed: Option<u64>,
    /// Only this round of the seed.
    pub round: Option<u64>,
    /// Folder of the cluster.
    pub cluster: PathBuf,
    /// Folder for experiments, journals and logs of the rounds.
    pub report: PathBuf,
}

/// What came of the rounds.
pub struct Soaked {
    seed: u64,
    rounds: Vec<Ended>,
    /// What was held against the promises, for people.
    judged: String,
}

/// How a round ended.
struct Ended {
    round: u64,
    code: Option<i32>,
    took: Duration,
    /// Since when the round had no fault, as far as it got, epoch milliseconds.
    healed_ms: Option<i64>,
    /// How long it took to hold what was committed against the promises.
    checked_for: Duration,
    folder: PathBuf,
    /// Promises that are broken: to the witness, or in the records.
    broken: Vec<Violation>,
    seen: Seen,
}

impl Settings {
    /// Plays rounds until the time is over or somebody wants an end.
    ///
    /// # Errors
    /// When there is no cluster, or a round cannot be played. What rounds find is in the answer.
    pub fn run(self) -> Result<Soaked, Failure> {
        let cluster = admin::full_path(&self.cluster)?;
        let state = admin::existing(&cluster)?;
        let mut promises = Promises::of(&state, &cluster);
        let report = admin::full_path(&self.report)?;
        let soak = Soak {
            seed: self.seed.unwrap_or_else(|| OsRandom.below(1 << 32)),
            shape: Shape::of(&state),
            stop: Stop::listen()?,
            witness: Witness::new(&report)?,
            cluster,
            report,
        };
        soak.witness.settle_in(&Scene::of(&soak.cluster)?)?;
        let seed = soak.seed;
        note!("seed {seed}, {} brokers, {} partitions", soak.shape.brokers, soak.shape.partitions);
        let began = Instant::now();
        let mut rounds = Vec::new();
        let mut number = self.round.unwrap_or(0);
        while !soak.stop.is_set() {
            let mut ended = soak.play(number)?;
            let is_last =
                self.round.is_some() || began.elapsed() >= self.time || soak.stop.is_set();
            let looked = Instant::now();
            ended.broken.extend(promises.look(ended.code == Some(0), ended.healed_ms)?);
            if is_last && ended.code == Some(0) {
                ended.broken.extend(promises.finish(&soak.finish())?);
            }
            ended.checked_for = looked.elapsed();
            note!("{}", ended.line());
            rounds.push(ended);
            number += 1;
            if is_last {
                break;
            }
        }
        Ok(Soaked { seed, rounds, judged: promises.summary() })
    }
}

impl Soaked {
    fn found(&self) -> impl Iterator<Item = &Ended> {
        self.rounds.iter().filter(|ended| !ended.is_whole())
    }

    /// For people.
    pub fn summary(&self) -> String {
        let (seed, found) = (self.seed, self.found().count());
        let mut text = format!("rounds of seed {seed}: {}, findings: {found}", self.rounds.len());
        text.push_str(&self.judged);
        for ended in self.found() {
            text.push_str(&format!(
                "\n  round {}: {}; reproduce: skep chaos soak --seed {seed} --round {}",
                ended.round,
                ended.folder.display(),
                ended.round
            ));
        }
        text
    }

    /// For programs.
    pub fn json(&self) -> Value {
        let rounds: Vec<Value> = self.rounds.iter().map(Ended::json).collect();
        json!({ "seed": self.seed, "rounds": rounds })
    }

    /// The exit code of the soak.
    ///
    /// # Errors
    /// When a round has found something.
    pub fn verdict(&self) -> Result<(), Failure> {
        if self.found().next().is_none() { Ok(()) } else { Err(Failure::Said(FOUND)) }
    }
}

/// A soak under way.
struct Soak {
    seed: u64,
    shape: Shape,
    /// The folder of the cluster.
    cluster: PathBuf,
    report: PathBuf,
    witness: Witness,
    stop: Stop,
}

impl Soak {
    /// Plays a round.
    fn play(&self, number: u64) -> Result<Ended, Failure> {
        let seed = self.seed;
        let folder = self.report.join(format!("seed-{seed}-round-{number}"));
        std::fs::create_dir_all(&folder).map_err(|error| Failure::file("make", &folder, error))?;
        let program = launch::own_binary()?;
        let file = folder.join("experiment.json");
        let experiment = round::experiment(seed, number, self.shape, &program);
        std::fs::write(&file, format!("{experiment:#}\n"))
            .map_err(|error| Failure::file("write", &file, error))?;
        let mut command = Command::new(program);
        command
            .args(["chaos", "run", "--rollback-strategy", "always", "--journal-path"])
            .arg(folder.join("journal.json"))
            .arg(&file)
            .env("SKEP_CLUSTER_DIR", &self.cluster)
            .env(QUIET_VARIABLE, self.witness.quiet_variable())
            .env(RUN_VARIABLE, format!("{}{number}", finish::run_prefix(seed)));
        let watch = self.witness.begin(&Scene::of(&self.cluster)?)?;
        let began = Instant::now();
        let done = run(&mut command, &folder.join("run.log"), None, &self.stop);
        let took = began.elapsed();
        let healed_ms = round::healed_ms(&folder.join("journal.json"), SystemClock.now_ms());
        let seen = watch.end()?;
        let broken = seen.findings().to_vec();
        let (code, checked_for) = (done?.code, Duration::ZERO);
        Ok(Ended { round: number, code, took, healed_ms, checked_for, folder, broken, seen })
    }

    /// How what it started comes to an end.
    fn finish(&self) -> Finish<'_> {
        let (cluster, report) = (&self.cluster, &self.report);
        Finish { seed: self.seed, cluster, report, stop: &self.stop }
    }
}

impl Ended {
    fn is_whole(&self) -> bool {
        matches!(self.code, Some(0 | INTERRUPTED)) && self.broken.is_empty()
    }

    fn line(&self) -> String {
        let verdict = match self.code {
            _ if !self.broken.is_empty() => {
                let broken: Vec<String> =
                    self.broken.iter().map(|it| format!("{}: {}", it.checker, it.what)).collect();
                format!("FOUND ({}, {})", broken.join("; "), self.folder.display())
            }
            Some(0) => "whole".to_owned(),
            Some(INTERRUPTED) => "interrupted".to_owned(),
            Some(code) => format!("FOUND (exit code {code}, {})", self.folder.display()),
            None => "interrupted".to_owned(),
        };
        format!(
            "round {}: {verdict} after {:.1} s, {} acknowledged, longest wait {} ms",
            self.round,
            self.took.as_secs_f64(),
            self.seen.acknowledged(),
            self.seen.longest().as_millis()
        )
    }

    fn json(&self) -> Value {
        json!({
            "round": self.round,
            "exitCode": self.code,
            "broken": self.broken,
            "witness": self.seen.json(),
            "seconds": self.took.as_secs_f64(),
            "checkSeconds": self.checked_for.as_secs_f64(),
            "folder": self.folder.display().to_string(),
        })
    }
}
