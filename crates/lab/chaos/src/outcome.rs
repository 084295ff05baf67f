//! The outcome of a run and its exit code.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::document::Finding;
use crate::journal::{Journal, Status};
use crate::options::Mode;

/// The outcome of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// Nothing failed.
    Passed,
    /// Failed by the Chaos Toolkit's rule: not completed, or deviated.
    Failed,
    /// The hypothesis was not met before the method, which was not run.
    GateFailed,
    /// The hypothesis was not met after the method, or while it ran.
    Deviated,
    /// An activity of the method or the rollbacks failed.
    ActivityFailed,
    /// A signal ended it.
    Interrupted,
}

impl Outcome {
    /// The process exit code.
    #[must_use]
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Passed => 0,
            Self::Failed => 1,
            Self::GateFailed => 10,
            Self::Deviated => 11,
            Self::ActivityFailed => 12,
            Self::Interrupted => 13,
        }
    }

    /// The outcome by the Chaos Toolkit's rule, or by the strict verdicts.
    pub(crate) fn of(mode: Mode, journal: &Journal) -> Self {
        let status = journal.status.unwrap_or(Status::Completed);
        if mode == Mode::Compat {
            let good = status == Status::Completed && !journal.deviated;
            return if good { Self::Passed } else { Self::Failed };
        }
        if status == Status::Interrupted {
            return Self::Interrupted;
        }
        let has = |kind| journal.verdicts.iter().any(|verdict| verdict.kind == kind);
        if has(VerdictKind::Gate) {
            Self::GateFailed
        } else if has(VerdictKind::Deviation) {
            Self::Deviated
        } else if has(VerdictKind::Activity) || status != Status::Completed {
            Self::ActivityFailed
        } else {
            Self::Passed
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::GateFailed => "gate failed",
            Self::Deviated => "deviated",
            Self::ActivityFailed => "activity failed",
            Self::Interrupted => "interrupted",
        })
    }
}

/// The part of the experiment that failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VerdictKind {
    /// The hypothesis before the method.
    Gate,
    /// The hypothesis during or after the method.
    Deviation,
    /// An activity of the method or the rollbacks.
    Activity,
}

/// A failure found in strict mode.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The part that failed.
    pub kind: VerdictKind,
    /// The activity.
    pub activity: String,
    /// The failure, as a sentence.
    pub message: String,
}

/// The result of a run.
#[derive(Debug)]
pub struct RunReport {
    /// The journal.
    pub journal: Journal,
    /// The outcome.
    pub outcome: Outcome,
}

/// Why a run produced no journal.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The experiment is invalid. The findings have been logged.
    #[error("{}", match .0.as_slice() {
        [one] => one.to_string(),
        many => format!("the experiment has {} errors", many.len()),
    })]
    Invalid(Vec<Finding>),
    /// An error on which the Chaos Toolkit exits with a stack trace.
    #[error("{0}")]
    Crashed(String),
}
