//! The witness's results for one experiment.

use std::time::Duration;

use serde_json::{Value, json};
use skep_check::check::Violation;
use skep_check::ledger::Account;

/// Most violations kept per experiment.
const FINDINGS_MAX: usize = 20;

/// Request counts, violations and the longest wait.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct WitnessReport {
    account: Account,
    /// The longest time from a request to the first acknowledgement, and its partition.
    longest: (Duration, u32),
}

impl WitnessReport {
    pub(super) fn new(mut account: Account, longest: (Duration, u32)) -> Self {
        account.findings.truncate(FINDINGS_MAX);
        Self { account, longest }
    }

    /// The violations, under the simulation's checker names.
    pub(crate) fn findings(&self) -> &[Violation] {
        &self.account.findings
    }

    /// The violations as `checker: what`.
    pub(crate) fn messages(&self) -> Vec<String> {
        self.findings().iter().map(ToString::to_string).collect()
    }

    pub(crate) fn acknowledged(&self) -> u64 {
        self.account.acknowledged
    }

    /// The longest time that a client had to wait.
    pub(crate) fn longest(&self) -> Duration {
        self.longest.0
    }

    pub(crate) fn json(&self) -> Value {
        json!({
            "acknowledged": self.account.acknowledged,
            "refused": self.account.refused,
            "unanswered": self.account.unanswered,
            "lost": self.account.lost,
            "longestWaitMs": u64::try_from(self.longest.0.as_millis()).unwrap_or(u64::MAX),
            "longestWaitPartition": self.longest.1,
            "findings": self.account.findings,
        })
    }
}
