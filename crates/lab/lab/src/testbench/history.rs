//! The results of all runs in a folder.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::Value;
use skep_terminal::failure::Failure;

use super::report::{self, REPORT, RUN};

/// A run of the testbench.
#[derive(Debug, Clone)]
pub struct Run {
    /// The key of its process instance, with a suffix if an earlier run had that key.
    pub id: String,
    /// The content of `report.json`, or the progress so far.
    pub report: Value,
    /// Whether it has finished.
    pub is_over: bool,
}

/// All runs, newest first.
pub fn runs(folder: &Path) -> Vec<Run> {
    let found = fs::read_dir(folder.join("runs")).into_iter().flatten().flatten();
    let mut runs: Vec<Run> = found
        .filter_map(|entry| {
            Some(Run {
                id: entry.file_name().into_string().ok()?,
                report: report::read(&entry.path()).ok()?,
                is_over: entry.path().join(REPORT).exists(),
            })
        })
        .collect();
    runs.sort_by(|one, other| began(other).cmp(began(one)));
    runs
}

fn began(run: &Run) -> &str {
    run.report["began"].as_str().unwrap_or_default()
}

/// The ids of the runs in a folder. An engine with new data issues the same keys again, so a key alone is no id.
pub(super) struct UsedIds(BTreeSet<String>);

impl UsedIds {
    /// Leaves out a run that has only begun, so that a repeated job gives it the same id.
    pub(super) fn read(folder: &Path) -> Result<Self, Failure> {
        let runs = folder.join("runs");
        let read = || -> std::io::Result<_> {
            fs::create_dir_all(&runs)?;
            let mut used = BTreeSet::new();
            for run in fs::read_dir(&runs)? {
                let run = run?;
                if !run.path().is_dir() || has_results(&run.path())? {
                    used.insert(run.file_name().to_string_lossy().into_owned());
                }
            }
            Ok(Self(used))
        };
        read().map_err(|error| Failure::file("read", &runs, error))
    }

    /// The id of the run of this process instance.
    pub(super) fn new_id(&self, key: i64) -> String {
        let (mut id, mut number) = (key.to_string(), 1);
        while self.0.contains(&id) {
            number += 1;
            id = format!("{key}-{number}");
        }
        id
    }
}

fn has_results(run: &Path) -> std::io::Result<bool> {
    for file in fs::read_dir(run)? {
        // Also its temporary file.
        if !file?.file_name().to_string_lossy().starts_with(RUN) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The newest unfinished run.
pub fn running(folder: &Path) -> Option<Run> {
    runs(folder).into_iter().find(|run| !run.is_over)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_never_gets_the_id_of_one_with_results() {
        let folder = tempfile::tempdir().unwrap();
        let write = |run: &str, file: &str| {
            let run = folder.path().join("runs").join(run);
            fs::create_dir_all(&run).unwrap();
            fs::write(run.join(file), "{}").unwrap();
        };
        let new_id = || UsedIds::read(folder.path()).unwrap().new_id(7);
        assert_eq!(new_id(), "7");
        write("7", RUN);
        assert_eq!(new_id(), "7");
        write("7", REPORT);
        assert_eq!(new_id(), "7-2");
        write("7-2", "experiments.jsonl");
        assert_eq!(new_id(), "7-3");
    }
}
