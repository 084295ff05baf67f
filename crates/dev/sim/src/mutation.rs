//! Mistakes made on purpose: each breaks a promise, and a checker has to find it. What the checkers
//! do not find in a broken build, they would not find in a broken release either.

use std::cell::Cell;

use crate::check::{Violation, names};
use crate::run::{Report, run};
use crate::scenario::Scenario;
use crate::truth;

/// A mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mutation {
    /// Its name, by which the place that makes it asks.
    pub name: &'static str,
    /// Seeds within which it has to be found.
    pub seeds: u64,
    runs: Runs,
    /// The one invariant that it tests. A violation of another one does not count as finding it.
    checker: Option<&'static str>,
}

/// The runs that can reveal a mutation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Runs {
    Any,
    /// Those that take backups.
    Backups,
    /// Those that duplicate messages.
    Noisy,
}

const USUAL: Mutation = Mutation { name: "", seeds: 500, runs: Runs::Any, checker: None };

/// The mistakes.
pub const ALL: &[Mutation] = &[
    // Disks say that they synced and did not: a power loss takes what was acknowledged.
    Mutation { name: FORGOTTEN_FSYNC, seeds: 30, ..USUAL },
    // A partition does not know the distributions that it had: camunda#9877.
    Mutation { name: "distribution is applied again", seeds: 60, ..USUAL },
    // What another partition did not acknowledge is sent once.
    Mutation { name: "sends are not repeated", seeds: 120, ..USUAL },
    // An instance does not know the messages that it took.
    Mutation { name: "correlation is applied again", seeds: 300, runs: Runs::Noisy, ..USUAL },
    // Replay forgets when timers are due.
    Mutation { name: "timer is lost with its leader", seeds: 60, ..USUAL },
    // A completed job stays where workers find it.
    Mutation { name: "completed job is handed out again", seeds: 10, ..USUAL },
    // Partition 1 grants the capacity of a job limit to several partitions.
    Mutation {
        name: "permits in flight are not counted",
        seeds: 200,
        checker: Some(names::JOB_LIMITS),
        ..USUAL
    },
    // The engine does not know the references of creations.
    Mutation { name: "creation is made again", seeds: 100, ..USUAL },
    // The engine does not know the ids of messages.
    Mutation { name: "message is published again", seeds: 200, ..USUAL },
    // A new leader gives out keys that its predecessor gave out.
    Mutation { name: "keys are not counted in replay", seeds: 30, ..USUAL },
    // Clients hear of what the log may still lose.
    Mutation { name: "answers come before their commit", seeds: 60, ..USUAL },
    // A deposed leader keeps what it had processed ahead.
    Mutation { name: "lost leadership is not followed by a rebuild", ..USUAL },
    // A follower keeps entries that the new leader does not have.
    Mutation { name: "entries of a deposed leader are not truncated", seeds: 100, ..USUAL },
    // Two nodes may lead in one term.
    Mutation { name: "refused votes are counted", seeds: 60, ..USUAL },
    // A node that restarts may vote twice in a term.
    Mutation { name: "votes are forgotten", seeds: 200, ..USUAL },
    // A partition is cut behind what another one sent it behind its own cut.
    Mutation {
        name: "sends do not carry the checkpoint",
        seeds: 100,
        runs: Runs::Backups,
        ..USUAL
    },
    // A backup is complete before it is durable.
    Mutation { name: "files of backups are not synced", seeds: 200, runs: Runs::Backups, ..USUAL },
    // A membership entry makes a leader take its rounds in flight as committed.
    Mutation { name: "uncommitted rounds count as committed", ..USUAL },
    // Scaling removes the only view that has the ended instances.
    Mutation {
        name: "replica leaves before history is copied",
        checker: Some(truth::VIEWS),
        ..USUAL
    },
    // A replica that got a snapshot lacks the instances that ended before it.
    Mutation { name: "view does not fetch missing history", checker: Some(truth::VIEWS), ..USUAL },
    // A wrong flag on one broker deletes history on all.
    Mutation {
        name: "one broker shortens the retention",
        checker: Some(truth::RETENTION),
        ..USUAL
    },
    // One start without an exporter compacts the log that it has not sent.
    Mutation {
        name: "no log is retained for an absent exporter",
        checker: Some(truth::EXPORTS),
        ..USUAL
    },
    // A sink discards new records as duplicates of those that the restore lost.
    Mutation { name: "restore reuses record identities", checker: Some(truth::EXPORTS), ..USUAL },
    // A late completion of a lost job completes another one.
    Mutation { name: "restore reuses keys", checker: Some(truth::KEYS), ..USUAL },
    // A broker from before a restore or a forced reconfiguration takes part again.
    Mutation { name: "nodes of an earlier incarnation are accepted", ..USUAL },
    // Brokers that lost their disks serve an empty cluster while the one with the data is down.
    Mutation {
        name: "empty replicas found their partition again",
        checker: Some(truth::REPORTED),
        ..USUAL
    },
    // A broker that returns from a snapshot elects a leader that lacks acknowledged commands.
    Mutation { name: "rolled-back folders are trusted", ..USUAL },
    // A frozen leader that wakes answers a search without the commands of its successor.
    Mutation { name: "reads trust a deposed leader", checker: Some(truth::READS), ..USUAL },
];

/// The mistake that the simulated disk makes.
pub(crate) const FORGOTTEN_FSYNC: &str = "fsync is forgotten";

thread_local! {
    static SYNCS_FORGOTTEN: Cell<bool> = const { Cell::new(false) };
}

/// Whether disks forget to sync.
pub(crate) fn forgets_syncs() -> bool {
    SYNCS_FORGOTTEN.get()
}

/// Makes a mistake on this thread for as long as it lives.
struct Made;

impl Made {
    fn new(mutation: Mutation) -> Self {
        SYNCS_FORGOTTEN.set(mutation.name == FORGOTTEN_FSYNC);
        #[cfg(feature = "mutation")]
        skep_engine::mutation::make(Some(mutation.name));
        Self
    }
}

impl Drop for Made {
    fn drop(&mut self) {
        SYNCS_FORGOTTEN.set(false);
        #[cfg(feature = "mutation")]
        skep_engine::mutation::make(None);
    }
}

/// How a mistake was found.
#[derive(Clone, Debug, serde::Serialize)]
pub struct Found {
    /// The seed.
    pub seed: u64,
    /// Which one of those that were tried, from 1.
    pub tried: u64,
    /// What the checkers said.
    pub report: Report,
}

/// Runs seeds with a mistake until a checker finds it; `None` when none does within
/// [`Mutation::seeds`].
#[must_use]
pub fn hunt(mutation: Mutation, first_seed: u64) -> Option<Found> {
    let (runs, expected) = (mutation.runs, mutation.checker);
    (0..mutation.seeds).find_map(|number| {
        let seed = first_seed + number;
        // What messages and deployments show is found soonest where nothing else goes wrong.
        let is_noisy = runs == Runs::Noisy || (number % 3 == 2 && expected.is_none());
        let scenario = if is_noisy { Scenario::noisy(seed) } else { Scenario::random(seed) };
        let scenario = if runs == Runs::Backups { scenario.with_backups() } else { scenario };
        let report = {
            let _made = Made::new(mutation);
            run(&scenario)
        };
        let counts = |violation: &Violation| expected.is_none_or(|it| it == violation.checker);
        let is_found = report.violations.iter().any(counts);
        is_found.then_some(Found { seed, tried: number + 1, report })
    })
}
