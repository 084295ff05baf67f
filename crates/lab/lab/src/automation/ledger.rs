//! What became of steps, a few files for each, so that the next worker knows what the last one did.
//!
//! The process of a step writes down its own outcome: it may outlive the worker that began it.

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_env::process::{ProcessState, Signal};
use skep_terminal::failure::Failure;

use crate::cluster::state::Process;

/// The variable that names the file for the outcome of a verb.
const OUTCOME_VARIABLE: &str = "SKEP_CHAOS_OUTCOME";

/// What is known of a step that somebody began.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Earlier {
    /// Nobody began it.
    Nothing,
    /// Its process is at work.
    Running,
    Done(Outcome),
    /// Its process has ended and nobody knows how.
    Unknown,
}

/// How a verb ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outcome {
    /// Why it failed, if it did.
    pub(crate) failure: Option<String>,
}

/// The steps of a worker.
#[derive(Debug, Clone)]
pub(crate) struct Ledger(PathBuf);

impl Ledger {
    /// In this folder, which is made.
    pub(crate) fn new(folder: &Path) -> Result<Self, Failure> {
        fs::create_dir_all(folder).map_err(|error| Failure::file("make", folder, error))?;
        Ok(Self(folder.to_owned()))
    }

    fn process_file(&self, job: i64) -> PathBuf {
        self.0.join(format!("{job}.process"))
    }

    fn outcome_file(&self, job: i64) -> PathBuf {
        self.0.join(format!("{job}.outcome"))
    }

    /// What the process of the step gets, so that it writes down how it ended.
    pub(crate) fn variable(&self, job: i64) -> (&'static str, PathBuf) {
        (OUTCOME_VARIABLE, self.outcome_file(job))
    }

    /// A process begins the step of a job.
    pub(crate) fn begin(&self, job: i64, process: Process) -> Result<(), Failure> {
        write(&self.process_file(job), &process)
    }

    pub(crate) fn earlier(&self, job: i64) -> Earlier {
        if let Some(outcome) = read(&self.outcome_file(job)) {
            return Earlier::Done(outcome);
        }
        match read::<Process>(&self.process_file(job)) {
            None => Earlier::Nothing,
            Some(process) if process.identity().state() == ProcessState::Ended => Earlier::Unknown,
            Some(_) => Earlier::Running,
        }
    }

    /// The step may be done anew; one that is still at work after its time is ended.
    pub(crate) fn forget(&self, job: i64) {
        if let Some(process) = read::<Process>(&self.process_file(job)) {
            let _ = process.identity().signal(Signal::Kill);
        }
        // What is not there is forgotten.
        let _ = fs::remove_file(self.process_file(job));
        let _ = fs::remove_file(self.outcome_file(job));
    }
}

fn read<T: for<'a> Deserialize<'a>>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Whole or not at all: the writer may be killed.
fn write(path: &Path, what: &impl Serialize) -> Result<(), Failure> {
    let text = serde_json::to_string(what).unwrap_or_default();
    let new = path.with_extension("new");
    let failed = |error| Failure::file("write", path, error);
    fs::write(&new, text).map_err(failed)?;
    fs::rename(&new, path).map_err(failed)
}

/// Writes down how the verb of this process ended, where a worker asked for it.
pub(crate) fn tell(outcome: &Result<(), Failure>) {
    if let Some(path) = std::env::var_os(OUTCOME_VARIABLE) {
        let failure = outcome.as_ref().err().map(Failure::text);
        // Without the file the step counts as unknown, which is the truth.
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
        let ledger = Ledger::new(folder.path()).expect("made");
        assert_eq!(ledger.earlier(7), Earlier::Nothing);
        let own = ProcessIdentity::of(std::process::id()).expect("this process");
        ledger.begin(7, own.into()).expect("written");
        assert_eq!(ledger.earlier(7), Earlier::Running);
        let gone = Process { start_ticks: own.start_ticks + 1, pid: own.id };
        ledger.begin(7, gone).expect("written");
        assert_eq!(ledger.earlier(7), Earlier::Unknown);
        let outcome = Outcome { failure: Some("no leader".to_owned()) };
        write(&ledger.outcome_file(7), &outcome).expect("written");
        assert_eq!(ledger.earlier(7), Earlier::Done(outcome));
        // Not this process, which would end with it.
        ledger.begin(7, gone).expect("written");
        ledger.forget(7);
        assert_eq!(ledger.earlier(7), Earlier::Nothing);
    }
}
