//! What came of all runs of a folder.

use std::fs;
use std::path::Path;

use serde_json::Value;

use super::report::{self, REPORT};

/// A run of the testbench.
#[derive(Debug, Clone)]
pub struct Run {
    /// The key of its process instance.
    pub id: String,
    /// As `report.json` has it; of one that goes on, what is known so far.
    pub report: Value,
    /// Whether it is over.
    pub is_over: bool,
}

/// All of them, the newest first.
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

/// The newest one that is not over.
pub fn under_way(folder: &Path) -> Option<Run> {
    runs(folder).into_iter().find(|run| !run.is_over)
}
