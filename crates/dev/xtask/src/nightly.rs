//! `cargo xtask nightly`: the checks that are too long for `.ci/run`, or need more than it installs.
//!
//! A step consists of pieces. Each piece is one Cargo command, so the summary names a command that reproduces a failure.
//! The result of each piece goes into a tracked record, and counts until the code that its step covers changes.

mod git;
mod job;
mod names;
mod piece;
pub(crate) mod record;
mod runner;
mod scope;
mod status;
mod steps;
pub(crate) mod table;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use clap::ValueEnum;

use crate::package::files;
use crate::shell::{self, Outcome};
use crate::workspace;
use record::Store;
use runner::{Runner, Settings};
use status::{State, Status};
use steps::Step;

/// Arguments of `nightly`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// Only these steps, with commas between them
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<Step>,
    /// Leave out these steps
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    skip: Vec<Step>,
    /// Print the selected steps with their commands, and run nothing
    #[arg(long)]
    list: bool,
    /// Print which results are current, and run nothing; fails if one is outdated, incomplete or failed
    #[arg(long, conflicts_with_all = ["list", "minutes", "again", "no_record", "seed"])]
    status: bool,
    /// Start only pieces that are expected to end within this time; the next run resumes
    #[arg(long, value_name = "M", value_parser = clap::value_parser!(u32).range(1..))]
    minutes: Option<u32>,
    /// Start the steps afresh, also those whose results are current
    #[arg(long)]
    again: bool,
    /// Run every piece, and neither read nor write the record; allows uncommitted changes
    #[arg(long)]
    no_record: bool,
    /// Seed of the randomised steps [default: that of the recorded results, or a new one from the clock]
    #[arg(long, value_parser = clap::value_parser!(u64).range(..1 << 53))]
    seed: Option<u64>,
}

impl Options {
    fn selects(&self, step: Step) -> bool {
        (self.only.is_empty() || self.only.contains(&step)) && !self.skip.contains(&step)
    }
}

/// Runs the selected steps, also after a failure, and prints a summary.
pub(crate) fn run(options: &Options) -> Outcome {
    let steps = Step::value_variants().iter().copied();
    let steps: Vec<_> = steps.filter(|step| options.selects(*step)).collect();
    if steps.is_empty() {
        return Err("--only and --skip leave no step to run".to_owned());
    }
    let root = workspace::root();
    let now = UNIX_EPOCH.elapsed().map_err(|error| format!("the clock is wrong: {error}"))?;
    // Runs that start in different seconds share no seed.
    let new_seed = now.as_secs() * steps::SWEEP_SEEDS;
    if options.status {
        let results = summarise(&root, &steps, &Store::Tracked(root.clone()))?;
        let is_accepted = |state| matches!(state, State::Passed | State::CannotRun);
        return conclude(&results, is_accepted)
            .map_err(|error| format!("{error}\nRun them with `cargo xtask nightly --only STEP`."));
    }

    let logs = workspace::target()?.join("nightly");
    let store = if options.no_record { Store::in_memory() } else { Store::Tracked(root.clone()) };
    let settings = Settings {
        budget: options.minutes.map(|minutes| Duration::from_secs(u64::from(minutes) * 60)),
        seed: options.seed,
        new_seed,
        again: options.again,
    };
    let cargo = || shell::cargo(&root);
    let mut runner = Runner::new(&root, &logs, &store, settings, &cargo);
    if options.list {
        return list(&root, &steps, &runner);
    }
    let _lock = lock(&logs)?;
    let problems = runner.run(&steps, |step| step.job(&root))?;
    println!("\nnightly");
    let results = summarise(&root, &steps, &store)?;
    problems.iter().for_each(|problem| println!("{problem}"));
    conclude(&results, |state| state == State::Passed)?;
    if problems.is_empty() { Ok(()) } else { Err("not every piece ran; see above".to_owned()) }
}

fn list(root: &Path, steps: &[Step], runner: &Runner<'_>) -> Outcome {
    for step in steps {
        let job = step.job(root)?;
        runner.plan(&job)?.iter().for_each(|it| println!("{:<12}{}", job.name, it.label()));
    }
    Ok(())
}

/// Keeps a second run out of this checkout. The system releases the lock when the process dies.
fn lock(folder: &Path) -> Result<File, String> {
    files::create_folder(folder)?;
    let path = folder.join("lock");
    let file = File::create(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    file.try_lock().map_err(|error| format!("is another nightly run active? {error}"))?;
    Ok(file)
}

/// Prints the status of each step, and returns its name with its state.
fn summarise(root: &Path, steps: &[Step], store: &Store) -> Result<Vec<(String, State)>, String> {
    let mut results = Vec::new();
    for step in steps {
        let job = step.job(root)?;
        let Status { state, headline, details } = status::of(root, &job, store)?;
        println!("{:<12}{headline}", job.name);
        details.iter().for_each(|detail| println!("{:<14}{detail}", ""));
        results.push((job.name, state));
    }
    Ok(results)
}

fn conclude(results: &[(String, State)], is_accepted: fn(State) -> bool) -> Outcome {
    let open = results.iter().filter(|(_, state)| !is_accepted(*state));
    let open: Vec<_> = open.map(|(name, _)| name.as_str()).collect();
    if open.is_empty() {
        return Ok(());
    }
    Err(format!("{} of {} steps have not passed: {}", open.len(), results.len(), open.join(", ")))
}
