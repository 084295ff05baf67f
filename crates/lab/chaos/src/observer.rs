//! Events of a run, for the log, the live view and tests.

use std::fmt;

use serde_json::Value;

use crate::journal::{RunEntry, Status};
use crate::log::Level;
use crate::outcome::Verdict;

/// The part of an experiment that is running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The hypothesis before the method: the gate.
    Before,
    /// The hypothesis while the method runs.
    During,
    /// The method.
    Method,
    /// The hypothesis after the method.
    After,
    /// The rollbacks.
    Rollbacks,
}

/// An event of a run.
#[derive(Debug)]
#[non_exhaustive]
pub enum Event<'a> {
    /// A line of the log.
    Log {
        /// The severity.
        level: Level,
        /// The message, without time and level, and with secrets redacted.
        message: &'a str,
    },
    /// The run begins.
    RunStarted {
        /// The experiment's title, substituted.
        title: &'a str,
    },
    /// A phase begins.
    PhaseStarted {
        /// The phase.
        phase: Phase,
        /// How many activities it has.
        activities: usize,
    },
    /// An activity begins.
    ActivityStarted {
        /// Its phase.
        phase: Phase,
        /// Identifies this execution within the run.
        id: u64,
        /// The activity.
        activity: &'a Value,
    },
    /// An activity has ended.
    ActivityEnded {
        /// The execution's number.
        id: u64,
        /// Its journal entry.
        entry: &'a RunEntry,
    },
    /// A pause begins.
    Pausing {
        /// How long, seconds; 0 in a dry run.
        seconds: f64,
    },
    /// A verdict was recorded. Strict mode only.
    Judged(&'a Verdict),
    /// The run has ended.
    Ended {
        /// The final status.
        status: Status,
        /// Whether the hypothesis was not met after the method.
        deviated: bool,
    },
}

/// Receives every event of a run, in order, on the thread where it happens.
pub trait Observer: Send + Sync + fmt::Debug {
    /// Called for each event; must not block for long, the run waits for it.
    fn notify(&self, event: &Event<'_>);
}

/// An observer that ignores all events.
#[derive(Debug, Clone, Copy, Default)]
pub struct Quiet;

impl Observer for Quiet {
    fn notify(&self, _event: &Event<'_>) {}
}
