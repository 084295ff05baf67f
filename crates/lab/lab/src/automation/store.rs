//! Persistent state of steps, a few files each, so that a new worker knows what its predecessor did.
//!
//! A step's process records its own outcome, because it may outlive the worker that started it.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_env::process::Signal;
use skep_terminal::failure::Failure;

use crate::cluster::state::Process;
use crate::files;

/// The environment variable that names a command's outcome file.
const OUTCOME_VARIABLE: &str = "SKEP_CHAOS_OUTCOME";

/// The recorded state of a step.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum StepState {
    /// Not started.
    New,
    /// Its process is running.
    Running,
    Done(Outcome),
    /// Its process has exited without recording an outcome.
    Unknown,
}

/// How a command ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outcome {
    /// Why it failed, if it did.
    pub(crate) failure: Option<String>,
}

/// The steps of a worker.
#[derive(Debug, Clone)]
pub(crate) struct StepStore(PathBuf);

impl StepStore {
    /// Creates the folder if necessary.
    pub(crate) fn new(folder: &Path) -> Result<Self, Failure> {
        files::create_dir(folder)?;
        Ok(Self(folder.to_owned()))
    }

    fn process_file(&self, job: i64) -> PathBuf {
        self.0.join(format!("{job}.process"))
    }

    fn outcome_file(&self, job: i64) -> PathBuf {
        self.0.join(format!("{job}.outcome"))
    }

    /// The environment variable that makes the step's process record its outcome.
    pub(crate) fn variable(&self, job: i64) -> (&'static str, PathBuf) {
        (OUTCOME_VARIABLE, self.outcome_file(job))
    }

    /// Records the process that runs a job's step.
    pub(crate) fn begin(&self, job: i64, process: Process) -> Result<(), Failure> {
        write(&self.process_file(job), &process)
    }

    pub(crate) fn state(&self, job: i64) -> StepState {
        if let Some(outcome) = files::read_json(&self.outcome_file(job)) {
            return StepState::Done(outcome);
        }
        match files::read_json::<Process>(&self.process_file(job)) {
            None => StepState::New,
            Some(process) if process.has_ended() => StepState::Unknown,
            Some(_) => StepState::Running,
        }
    }

    /// Resets a step so that it can run again, killing its process if that is still running.
    pub(crate) fn forget(&self, job: i64) {
        if let Some(process) = files::read_json::<Process>(&self.process_file(job)) {
            let _ = process.identity().signal(Signal::Kill);
        }
        // A missing file is fine.
        let _ = fs::remove_file(self.process_file(job));
        let _ = fs::remove_file(self.outcome_file(job));
    }
}

fn write(path: &Path, value: &impl Serialize) -> Result<(), Failure> {
    files::write_atomic(path, &serde_json::to_string(value).unwrap_or_default())
}

/// Records this process's outcome, if a worker asked for it.
pub(crate) fn record_outcome(outcome: &Result<(), Failure>) {
    if let Some(path) = std::env::var_os(OUTCOME_VARIABLE) {
        let failure = outcome.as_ref().err().map(Failure::text);
        // Without the file the step's state is unknown, which is accurate.
        let _ = write(Path::new(&path), &Outcome { failure });
    }
}

#[cfg(test)]
mod tests {
    use skep_env::process::ProcessIdentity;

    use super::*;

    #[test]
    fn a_step_is_running_then_unknown_or_done() {
        let folder = tempfile::tempdir().expect("a folder");
        let steps = StepStore::new(folder.path()).expect("made");
        assert_eq!(steps.state(7), StepState::New);
        let own = ProcessIdentity::of(std::process::id()).expect("this process");
        steps.begin(7, own.into()).expect("written");
        assert_eq!(steps.state(7), StepState::Running);
        let gone = Process { start_ticks: own.start_ticks + 1, pid: own.id };
        steps.begin(7, gone).expect("written");
        assert_eq!(steps.state(7), StepState::Unknown);
        let outcome = Outcome { failure: Some("no leader".to_owned()) };
        write(&steps.outcome_file(7), &outcome).expect("written");
        assert_eq!(steps.state(7), StepState::Done(outcome));
        // Not this process, which would end with it.
        steps.begin(7, gone).expect("written");
        steps.forget(7);
        assert_eq!(steps.state(7), StepState::New);
    }
}
