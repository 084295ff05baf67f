//! Incremental checker state. Each record is visited once, and only what is still open is retained.

use skep_protocol::{PartitionId, Record, RecordType};

use super::correlation::Correlations;
use super::distribution::Deployed;
use super::duplicates::Unique;
use super::engine::Failures;
use super::jobs::Jobs;
use super::keys::Keys;
use super::sends::Sends;
use super::timers::Timers;

/// A checker's incremental state.
pub(crate) trait Fold {
    /// Processes the next record of a partition.
    ///
    /// # Errors
    /// The violation that the record causes.
    fn note(&mut self, partition: PartitionId, record: &Record) -> Result<(), String>;
}

/// A fold that stops at its first violation, after which later records are meaningless.
#[derive(Default)]
pub(crate) struct Folded<F> {
    fold: F,
    violation: Option<String>,
}

impl<F: Fold> Folded<F> {
    fn note(&mut self, partition: PartitionId, record: &Record) {
        if self.violation.is_none() {
            self.violation = self.fold.note(partition, record).err();
        }
    }

    /// The fold's state.
    ///
    /// # Errors
    /// The first violation.
    pub(crate) fn state(&self) -> Result<&F, String> {
        self.violation.clone().map_or(Ok(&self.fold), Err)
    }
}

/// The folds of all checkers that inspect single records.
#[derive(Default)]
pub(crate) struct Folds {
    pub(crate) keys: Folded<Keys>,
    pub(crate) unique: Folded<Unique>,
    pub(crate) jobs: Folded<Jobs>,
    pub(crate) correlations: Folded<Correlations>,
    pub(crate) timers: Folded<Timers>,
    pub(crate) deployed: Folded<Deployed>,
    pub(crate) sends: Folded<Sends>,
    pub(crate) failures: Folded<Failures>,
}

impl Folds {
    /// Processes the next record of a partition.
    pub(crate) fn note(&mut self, partition: PartitionId, record: &Record) {
        self.failures.note(partition, record);
        // The other folds see only events.
        if record.record_type != RecordType::Event {
            return;
        }
        self.keys.note(partition, record);
        self.unique.note(partition, record);
        self.jobs.note(partition, record);
        self.correlations.note(partition, record);
        self.timers.note(partition, record);
        self.deployed.note(partition, record);
        self.sends.note(partition, record);
    }
}
