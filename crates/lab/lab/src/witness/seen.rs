//! What the witness has seen during one experiment.

use std::time::Duration;

use serde_json::{Value, json};
use skep_check::check::Violation;
use skep_check::ledger::Account;

/// Most findings that are kept of one experiment.
const FINDINGS_MAX: usize = 20;

/// See the module.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Seen {
    account: Account,
    /// The longest time from a wish to the first acknowledgement, and the partition that gave it.
    longest: (Duration, u32),
}

impl Seen {
    pub(super) fn new(mut account: Account, longest: (Duration, u32)) -> Self {
        account.findings.truncate(FINDINGS_MAX);
        Self { account, longest }
    }

    /// What is not as it should be, by the names that the simulation has for it.
    pub(crate) fn findings(&self) -> &[Violation] {
        &self.account.findings
    }

    pub(crate) fn acknowledged(&self) -> u64 {
        self.account.acknowledged
    }

    /// How long a client had to wait at most.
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
