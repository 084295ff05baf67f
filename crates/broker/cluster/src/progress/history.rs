//! The history of one data folder, as a logical clock whose past can be compared. Pure.

use serde::{Deserialize, Serialize};
use skep_env::Random;

use crate::incarnation::FolderId;
use crate::limits::{PROGRESS_RUN_JUMP, PROGRESS_RUNS_MAX};

/// The ticks that a folder has recorded.
///
/// Ticks are consecutive within a *run*, and each run begins after a random jump. A folder that was rolled back therefore
/// never records the ticks that it has lost, however far it goes on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FolderHistory {
    /// The folder. One that replaces another begins after its last tick.
    pub(crate) folder: FolderId,
    /// The first and the last tick of its latest runs, ascending.
    runs: Vec<(u64, u64)>,
}

/// How one history of a folder relates to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The other one continues it.
    Older,
    /// It equals or continues the other one.
    Current,
    /// Each has ticks that the other lacks.
    Diverged,
}

impl FolderHistory {
    pub(crate) fn new(folder: FolderId) -> Self {
        Self { folder, runs: Vec::new() }
    }

    pub(crate) fn last_tick(&self) -> u64 {
        self.runs.last().map_or(0, |(_, last)| *last)
    }

    /// Identifies the latest run.
    pub(crate) fn run(&self) -> Option<u64> {
        self.runs.last().map(|(first, _)| *first)
    }

    pub(crate) fn tick(&mut self) {
        self.runs.last_mut().into_iter().for_each(|(_, last)| *last = last.saturating_add(1));
    }

    pub(crate) fn begin_run(&mut self, random: &dyn Random) {
        let first =
            self.last_tick().saturating_add(PROGRESS_RUN_JUMP + random.below(PROGRESS_RUN_JUMP));
        self.runs.push((first, first));
        self.runs.drain(..self.runs.len().saturating_sub(PROGRESS_RUNS_MAX));
    }

    /// A history that continues every one that a peer can still hold, of which this is the latest known.
    pub(crate) fn superseded(&self, folder: FolderId, random: &dyn Random) -> Self {
        let jumps = 2 * PROGRESS_RUNS_MAX as u64 * PROGRESS_RUN_JUMP;
        let first = self.last_tick().saturating_add(jumps + random.below(PROGRESS_RUN_JUMP));
        Self { folder, runs: vec![(first, first)] }
    }

    /// Whether it has this tick, or begins after it.
    fn follows(&self, tick: u64) -> bool {
        self.runs.first().is_none_or(|(first, _)| tick < *first)
            || self.runs.iter().any(|(first, last)| (*first..=*last).contains(&tick))
    }

    /// Whether the broker has had another folder since.
    pub(crate) fn is_replaced_by(&self, other: &Self) -> bool {
        self.folder != other.folder && self.last_tick() < other.last_tick()
    }

    pub(crate) fn relation_to(&self, other: &Self) -> Relation {
        let (own, others) = (self.last_tick(), other.last_tick());
        match (own < others, self.follows(others), other.follows(own)) {
            (true, _, true) => Relation::Older,
            (false, true, _) => Relation::Current,
            _ => Relation::Diverged,
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_env::SeededRandom;

    use super::Relation::{Current, Diverged, Older};
    use super::*;

    fn continued(history: &FolderHistory, runs: usize, ticks: usize, seed: u64) -> FolderHistory {
        let (mut history, random) = (history.clone(), SeededRandom::new(seed));
        (0..runs).for_each(|_| history.begin_run(&random));
        (0..ticks).for_each(|_| history.tick());
        history
    }

    #[test]
    fn a_copy_is_older_until_it_runs_and_diverged_afterwards() {
        for seed in 0..100 {
            let copy = continued(&FolderHistory::new(7), 2, 5, seed);
            // The original went on in the same run, or was restarted.
            for runs in [0, 1, 3] {
                let lost = continued(&copy, runs, 1, seed + 1_000);
                assert_eq!((copy.relation_to(&lost), lost.relation_to(&copy)), (Older, Current));
                let forked = continued(&copy, 1, 10_000, seed + 2_000);
                assert_eq!(
                    (forked.relation_to(&lost), lost.relation_to(&forked)),
                    (Diverged, Diverged)
                );
                let recovered = lost.superseded(7, &SeededRandom::new(seed));
                for earlier in [&copy, &lost, &continued(&lost, 3, 0, seed)] {
                    assert_eq!(earlier.relation_to(&recovered), Older);
                }
            }
        }
    }

    #[test]
    fn a_peer_that_was_away_for_many_runs_is_only_older() {
        let known = continued(&FolderHistory::new(7), 1, 5, 1);
        let later = continued(&known, 3 * PROGRESS_RUNS_MAX, 0, 2);
        assert_eq!(later.runs.len(), PROGRESS_RUNS_MAX);
        assert_eq!(known.relation_to(&later), Older);
        assert_eq!(FolderHistory::new(7).relation_to(&later), Older);
        assert_eq!(later.relation_to(&later), Current);
    }
}
