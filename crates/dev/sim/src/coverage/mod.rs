//! Coverage of a sweep: which pairs of operations and faults overlapped with uncommitted rounds in
//! flight, and which knobs were read. Seeds that pass prove nothing about a state that none reached.

mod activity;
mod overlaps;

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

pub use activity::{Activity, Pair};
pub(crate) use overlaps::Overlaps;

use crate::tuning::KNOBS;

/// Seeds from which on a sweep has to reach everything. The rarest pair is expected more than ten
/// times in so many, so that a miss is not bad luck.
pub const SEEDS_FOR_FULL_COVERAGE: u64 = 10_000;

/// Number of runs that reached each pair and read each knob.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Coverage {
    /// Runs by pair; one that is missing was never reached.
    pub pairs: BTreeMap<Pair, u64>,
    /// Runs in which production code read an overridden knob.
    pub knobs: BTreeMap<&'static str, u64>,
}

impl Coverage {
    /// The coverage of one run.
    pub(crate) fn of_run(pairs: impl Iterator<Item = Pair>, knobs: BTreeSet<&'static str>) -> Self {
        Self {
            pairs: pairs.map(|pair| (pair, 1)).collect(),
            knobs: knobs.into_iter().map(|knob| (knob, 1)).collect(),
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        other.pairs.iter().for_each(|(pair, runs)| *self.pairs.entry(*pair).or_default() += runs);
        other.knobs.iter().for_each(|(knob, runs)| *self.knobs.entry(knob).or_default() += runs);
    }

    /// All pairs with their runs, the rarest first.
    #[must_use]
    pub fn rarest(&self) -> Vec<(Pair, u64)> {
        let runs = |pair| (pair, self.pairs.get(&pair).copied().unwrap_or(0));
        let mut pairs: Vec<_> = Pair::all().map(runs).collect();
        pairs.sort_by_key(|(_, runs)| *runs);
        pairs
    }

    /// The pairs that no run reached, and the knobs that none read.
    #[must_use]
    pub fn missing(&self) -> Vec<String> {
        let pairs = Pair::all().filter(|pair| !self.pairs.contains_key(pair));
        let knobs = KNOBS.iter().filter(|(name, _)| !self.knobs.contains_key(name));
        let pairs = pairs.map(|pair| pair.to_string());
        pairs.chain(knobs.map(|(name, _)| format!("knob {name}"))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sweep::Summary;

    #[test]
    fn a_large_sweep_fails_when_one_pair_is_never_reached() {
        let knobs = || KNOBS.iter().map(|(name, _)| *name).collect();
        let is_clean = |seeds, skipped| {
            let coverage = Coverage::of_run(Pair::all().skip(skipped), knobs());
            Summary { seeds, needs_coverage: true, coverage, ..Summary::default() }.is_clean()
        };
        assert!(is_clean(SEEDS_FOR_FULL_COVERAGE, 0));
        assert!(!is_clean(SEEDS_FOR_FULL_COVERAGE, 1));
        assert!(is_clean(SEEDS_FOR_FULL_COVERAGE - 1, 1));
    }
}
