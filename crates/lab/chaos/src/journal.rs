//! The journal of a run, in the Chaos Toolkit's format.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::observer::Phase;
use crate::outcome::{Outcome, Verdict};

/// The journal's `chaoslib-version`.
pub(crate) const LIBRARY_VERSION: &str = concat!("skep-", env!("CARGO_PKG_VERSION"));

/// How a run ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// It ran to the end.
    Completed,
    /// A hypothesis probe could not run, or fail-fast stopped the run.
    Failed,
    /// An unexpected error stopped it.
    Aborted,
    /// A signal stopped it.
    Interrupted,
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

/// The status of one activity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ActivityStatus {
    /// It returned a result, good or bad.
    Succeeded,
    /// It returned no result.
    Failed,
}

/// One execution of an activity.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RunEntry {
    /// The activity.
    pub activity: Value,
    /// Its result.
    pub output: Value,
    /// When it began, ISO 8601.
    pub start: String,
    /// Absent when it was interrupted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<ActivityStatus>,
    /// Why it failed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub exception: Vec<String>,
    /// When it ended, ISO 8601.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<String>,
    /// Seconds, without pauses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub duration: Option<f64>,
    /// Whether the result is within the tolerance. Set for hypothesis probes, and in strict mode for method probes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tolerance_met: Option<bool>,
}

impl RunEntry {
    /// The activity's name.
    #[must_use]
    pub fn name(&self) -> &str {
        self.activity["name"].as_str().unwrap_or("")
    }

    /// `probe` or `action`.
    #[must_use]
    pub fn kind(&self) -> &str {
        self.activity["type"].as_str().unwrap_or("")
    }
}

/// One check of the hypothesis.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct State {
    /// Whether it was met; `None` when it was interrupted.
    pub steady_state_met: Option<bool>,
    /// The probes that were run.
    #[serde(default)]
    pub probes: Vec<RunEntry>,
}

/// All checks of the hypothesis.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SteadyStates {
    /// Before the method.
    pub before: Option<State>,
    /// After the method.
    pub after: Option<State>,
    /// While it ran.
    #[serde(default)]
    pub during: Vec<State>,
}

/// The record of one run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Journal {
    /// The library that wrote it.
    #[serde(rename = "chaoslib-version", default)]
    pub chaoslib_version: String,
    /// The operating system.
    #[serde(default)]
    pub platform: String,
    /// The host name.
    #[serde(default)]
    pub node: String,
    /// The experiment.
    #[serde(default)]
    pub experiment: Value,
    /// When the run began.
    #[serde(default)]
    pub start: String,
    /// How it ended.
    pub status: Option<Status>,
    /// Whether the hypothesis was not met after the method.
    #[serde(default)]
    pub deviated: bool,
    /// The checks of the hypothesis.
    #[serde(default)]
    pub steady_states: SteadyStates,
    /// The activities of the method.
    #[serde(default)]
    pub run: Vec<RunEntry>,
    /// The activities of the rollbacks.
    #[serde(default)]
    pub rollbacks: Vec<RunEntry>,
    /// When the run ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end: Option<String>,
    /// Seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration: Option<f64>,
    /// The outcome. Strict mode only: the Chaos Toolkit has no such key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
    /// The failures found. Strict mode only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<Verdict>,
}

impl Journal {
    /// The experiment's title.
    #[must_use]
    pub fn title(&self) -> &str {
        self.experiment["title"].as_str().unwrap_or("")
    }

    /// The list of a phase. Probes of the hypothesis are recorded in its [`State`] instead.
    pub(crate) fn entries(&mut self, phase: Phase) -> Option<&mut Vec<RunEntry>> {
        match phase {
            Phase::Method => Some(&mut self.run),
            Phase::Rollbacks => Some(&mut self.rollbacks),
            Phase::Before | Phase::During | Phase::After => None,
        }
    }

    /// The journal file's content: JSON indented by two spaces.
    #[must_use]
    pub fn to_text(&self) -> String {
        // Cannot fail: a journal holds only strings, numbers and maps with string keys.
        serde_json::to_string_pretty(self).unwrap_or_default()
    }

    /// Parses a journal, including one written by the Chaos Toolkit.
    ///
    /// # Errors
    /// When the text is not a journal.
    pub fn read(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| format!("invalid journal: {error}"))
    }
}
