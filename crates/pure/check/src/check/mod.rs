//! The checkers: one for each invariant of the cluster, all reading the same evidence.

mod acknowledged;
mod backups;
mod correlation;
mod cut;
mod distribution;
mod duplicates;
mod engine;
pub(crate) mod folds;
mod job_limits;
mod jobs;
mod keys;
mod liveness;
pub mod names;
mod refused;
mod replicas;
mod sends;
mod stream;
#[cfg(test)]
mod testing;
mod timers;
mod tokens;

use std::fmt;

use crate::evidence::Evidence;

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Violation {
    /// Name of the checker.
    pub checker: &'static str,
    /// A description of the violation.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.checker, self.what)
    }
}

/// How far a cluster has recovered from faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Calm {
    /// Faults may be active.
    Troubled,
    /// No fault has been active since [`healing_from_ms`](crate::evidence::End::healing_from_ms).
    Healed,
    /// The cluster is also idle.
    AtRest,
}

/// The name of an invariant, the function that returns its first violation, and the phase from which the committed log
/// alone must satisfy it. Without a phase it needs more evidence, which only the simulator has.
type Checker = (&'static str, fn(&Evidence) -> Result<(), String>, Option<Calm>);

/// All checkers in report order: the first one that fails is usually nearest to the cause.
const CHECKERS: [Checker; 16] = [
    (names::STREAM, stream::check, Some(Calm::Troubled)),
    (names::REPLICAS, replicas::check, None),
    (names::KEYS, keys::check, Some(Calm::Troubled)),
    (names::ACKNOWLEDGED, acknowledged::check, None),
    (names::REFUSED, refused::check, None),
    (names::DUPLICATES, duplicates::check, Some(Calm::Troubled)),
    (names::JOBS, jobs::check, Some(Calm::Troubled)),
    (names::JOB_LIMITS, job_limits::check, None),
    (names::TOKENS, tokens::check, Some(Calm::Troubled)),
    (names::CORRELATION, correlation::check, Some(Calm::Troubled)),
    (names::TIMERS, timers::check, Some(Calm::AtRest)),
    (names::DISTRIBUTION, distribution::check, Some(Calm::AtRest)),
    (names::SENDS, sends::check, Some(Calm::Healed)),
    (names::BACKUPS, backups::check, None),
    (names::ENGINE, engine::check, Some(Calm::Troubled)),
    (names::LIVENESS, liveness::check, Some(Calm::AtRest)),
];

/// Checks a run against all invariants.
#[must_use]
pub fn all(evidence: &Evidence) -> Vec<Violation> {
    violations(&CHECKERS, evidence)
}

/// Checks the committed log against the invariants that hold in this phase, those of earlier phases first.
#[must_use]
pub fn of_records(evidence: &Evidence, calm: Calm) -> Vec<Violation> {
    let mut checkers = CHECKERS.to_vec();
    checkers.retain(|(.., from)| from.is_some_and(|from| from <= calm));
    checkers.sort_by_key(|(.., from)| *from);
    violations(&checkers, evidence)
}

fn violations(checkers: &[Checker], evidence: &Evidence) -> Vec<Violation> {
    let violation =
        |(checker, check, _): &Checker| Some(Violation { checker, what: check(evidence).err()? });
    checkers.iter().filter_map(violation).collect()
}
