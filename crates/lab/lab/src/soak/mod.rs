//! `skep chaos soak`: runs random experiments against a running cluster for a given time.
//!
//! A round is determined by the seed and its number: `--seed S --round N` repeats it.

mod catalog;
mod invariants;
mod round;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::{Value, json};
use skep_check::check::Violation;
use skep_env::{OsRandom, Random};
use skep_terminal::failure::Failure;
use skep_terminal::print::note;

use crate::cluster::{admin, launch};
use crate::files;
use crate::runner::{self, Stop};
use crate::target::Target;
use crate::witness::{self, Witness, WitnessReport};
use crate::zbchaos::RUN_VARIABLE;
use catalog::Shape;
use invariants::Invariants;

/// Exit code when a round has failed.
const FOUND: u8 = 8;

/// Exit code of a round that was interrupted by a signal and so has no verdict.
const INTERRUPTED: i32 = 13;

/// Options of a soak.
#[derive(Debug, Args)]
pub struct Settings {
    /// Duration in minutes; the last round runs to its end
    #[arg(long, value_name = "N", default_value_t = 10)]
    minutes: u64,

    /// Random seed [default: random, and printed]
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,

    /// Run only this round of the seed
    #[arg(long, value_name = "N", requires = "seed")]
    round: Option<u64>,

    /// Folder of the local cluster
    #[arg(long, env = "SKEP_CLUSTER_DIR", value_name = "FOLDER", default_value = "skep-cluster")]
    dir: PathBuf,

    /// Folder for experiments, journals and logs of the rounds
    #[arg(long, value_name = "FOLDER", default_value = "skep-soak")]
    report: PathBuf,
}

/// The results of all rounds.
pub struct Report {
    seed: u64,
    rounds: Vec<Round>,
    /// The number of records that were checked against the invariants, if there was evidence.
    records: Option<u64>,
}

/// How a round ended.
struct Round {
    round: u64,
    code: Option<i32>,
    took: Duration,
    /// When the round's last fault was healed, epoch milliseconds.
    healed_ms: Option<i64>,
    /// The duration of the invariant checks.
    checked_for: Duration,
    folder: PathBuf,
    /// Invariant violations, found by the witness or in the records.
    violations: Vec<Violation>,
    witness: WitnessReport,
}

impl Settings {
    /// Runs rounds until the time is over or a signal arrives.
    ///
    /// # Errors
    /// When there is no cluster, or a round cannot be run. Failed rounds are in the report.
    pub fn run(self) -> Result<Report, Failure> {
        let time = Duration::from_secs(self.minutes * 60);
        let cluster = admin::full_path(&self.dir)?;
        let state = admin::existing(&cluster)?;
        let mut invariants = Invariants::of(&state);
        if invariants.is_none() {
            note!(
                "the cluster was started without --evidence: its log is not checked against the \
                 invariants"
            );
        }
        let report = admin::full_path(&self.report)?;
        let soak = Soak {
            seed: self.seed.unwrap_or_else(|| OsRandom.below(1 << 32)),
            shape: Shape::of(&state),
            stop: Stop::listen()?,
            witness: Witness::new(&report)?,
            target: Target::Local(cluster),
            report,
        };
        soak.witness.deploy(&witness::gateways(&soak.target)?)?;
        let seed = soak.seed;
        note!("seed {seed}, {} brokers, {} partitions", soak.shape.brokers, soak.shape.partitions);
        let began = Instant::now();
        let mut rounds = Vec::new();
        let mut number = self.round.unwrap_or(0);
        while !soak.stop.is_set() {
            let mut round = soak.run_round(number)?;
            let is_last = self.round.is_some() || began.elapsed() >= time || soak.stop.is_set();
            let looked = Instant::now();
            if let Some(invariants) = &mut invariants {
                let has_passed = round.code == Some(0);
                round.violations.extend(invariants.check(&soak, has_passed, round.healed_ms)?);
                if is_last && has_passed {
                    round.violations.extend(invariants.drain(&soak)?);
                }
            }
            round.checked_for = looked.elapsed();
            note!("{}", round.line());
            rounds.push(round);
            number += 1;
            if is_last {
                break;
            }
        }
        Ok(Report { seed, rounds, records: invariants.map(|it| it.gathered.records()) })
    }
}

impl Report {
    fn found(&self) -> impl Iterator<Item = &Round> {
        self.rounds.iter().filter(|round| !round.has_passed())
    }

    /// The human-readable summary.
    pub fn summary(&self) -> String {
        let (seed, found) = (self.seed, self.found().count());
        let mut text = format!("rounds of seed {seed}: {}, findings: {found}", self.rounds.len());
        text.extend(
            self.records.map(|it| format!(", {it} records checked against the invariants")),
        );
        for round in self.found() {
            text.push_str(&format!(
                "\n  round {}: {}; reproduce: skep chaos soak --seed {seed} --round {}",
                round.round,
                round.folder.display(),
                round.round
            ));
        }
        text
    }

    /// The JSON form.
    pub fn json(&self) -> Value {
        let rounds: Vec<Value> = self.rounds.iter().map(Round::json).collect();
        json!({ "seed": self.seed, "rounds": rounds })
    }

    /// The soak's exit status.
    ///
    /// # Errors
    /// When a round has failed.
    pub fn verdict(&self) -> Result<(), Failure> {
        if self.found().next().is_none() { Ok(()) } else { Err(Failure::Said(FOUND)) }
    }
}

/// A running soak.
struct Soak {
    seed: u64,
    shape: Shape,
    target: Target,
    report: PathBuf,
    witness: Witness,
    stop: Stop,
}

impl Soak {
    fn run_round(&self, number: u64) -> Result<Round, Failure> {
        let seed = self.seed;
        let folder = self.report.join(format!("seed-{seed}-round-{number}"));
        files::create_dir(&folder)?;
        let file = folder.join("experiment.json");
        let experiment = round::experiment(seed, number, self.shape, &launch::own_binary()?);
        files::write(&file, format!("{experiment:#}\n"))?;
        let mut command = launch::own_command()?;
        command
            .args(["chaos", "run", "--rollback-strategy", "always", "--journal-path"])
            .arg(folder.join("journal.json"))
            .arg(&file)
            .envs(self.target.environment())
            .env(RUN_VARIABLE, format!("{}{number}", invariants::run_prefix(seed)));
        let (log, witness) = (folder.join("run.log"), Some(&self.witness));
        let run = runner::run_experiment(&mut command, &log, &self.target, witness, &self.stop)?;
        let healed_ms = round::healed_ms(&folder.join("journal.json"), run.ended_ms);
        let witness = run.witness.unwrap_or_default();
        let violations = witness.findings().to_vec();
        let (code, took, checked_for) = (run.code, run.took, Duration::ZERO);
        Ok(Round { round: number, code, took, healed_ms, checked_for, folder, violations, witness })
    }
}

impl Round {
    fn has_passed(&self) -> bool {
        matches!(self.code, Some(0 | INTERRUPTED)) && self.violations.is_empty()
    }

    fn line(&self) -> String {
        let verdict = match self.code {
            _ if !self.violations.is_empty() => {
                let violations: Vec<String> =
                    self.violations.iter().map(ToString::to_string).collect();
                format!("FOUND ({}, {})", violations.join("; "), self.folder.display())
            }
            Some(0) => "whole".to_owned(),
            Some(INTERRUPTED) | None => "interrupted".to_owned(),
            Some(code) => format!("FOUND (exit code {code}, {})", self.folder.display()),
        };
        format!(
            "round {}: {verdict} after {:.1} s, {} acknowledged, longest wait {} ms",
            self.round,
            self.took.as_secs_f64(),
            self.witness.acknowledged(),
            self.witness.longest().as_millis()
        )
    }

    fn json(&self) -> Value {
        json!({
            "round": self.round,
            "exitCode": self.code,
            "broken": self.violations,
            "witness": self.witness.json(),
            "seconds": self.took.as_secs_f64(),
            "checkSeconds": self.checked_for.as_secs_f64(),
            "folder": self.folder.display().to_string(),
        })
    }
}
