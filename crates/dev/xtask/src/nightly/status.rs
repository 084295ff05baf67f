//! Compares the recorded results of a step with the code of the checkout.

use std::collections::BTreeMap;
use std::path::Path;

use super::job::Job;
use super::piece::Piece;
use super::record::{self, Entry, Store, Verdict};
use super::{git, table};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Passed,
    CannotRun,
    Failed,
    Outdated,
    /// Some or all pieces have no result.
    Incomplete,
}

/// The state of a step, and its description.
pub(super) struct Status {
    pub(super) state: State,
    pub(super) headline: String,
    pub(super) details: Vec<String>,
}

/// The entries of a step, with the reason for each commit that does not describe `HEAD`.
pub(super) struct Results {
    pub(super) entries: Vec<Entry>,
    outdated: BTreeMap<String, String>,
}

impl Results {
    pub(super) fn load(root: &Path, job: &Job, store: &Store) -> Result<Self, String> {
        let entries = store.entries(&job.name)?;
        let mut outdated = BTreeMap::new();
        if store.is_tracked() {
            for commit in table::distinct(entries.iter().map(|entry| entry.commit.clone())) {
                outdated.extend(git::outdated(root, &commit, &job.scope)?.map(|it| (commit, it)));
            }
        }
        Ok(Self { entries, outdated })
    }

    pub(super) fn is_current(&self, entry: &Entry) -> bool {
        !self.outdated.contains_key(&entry.commit)
    }

    pub(super) fn failure(&self) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.result == Verdict::Failed)
    }

    /// The entries that count for these pieces: every failure, and the current results of the same seed.
    pub(super) fn valid(&self, pieces: &[Piece], seed: Option<u64>) -> Vec<&Entry> {
        let labels: Vec<_> = pieces.iter().map(Piece::label).collect();
        let counts =
            |it: &Entry| self.is_current(it) && it.seed == seed && labels.contains(&it.piece);
        self.entries.iter().filter(|it| it.result == Verdict::Failed || counts(it)).collect()
    }
}

pub(super) fn of(root: &Path, job: &Job, store: &Store) -> Result<Status, String> {
    let results = Results::load(root, job, store)?;
    let Some(last) = results.entries.last() else {
        let headline = "no result".to_owned();
        return Ok(Status { state: State::Incomplete, headline, details: Vec::new() });
    };
    let pieces = (job.pieces)(last.seed.unwrap_or_default());
    let valid = results.valid(&pieces, last.seed);
    let mut changes: Vec<_> = results.outdated.values().cloned().collect();
    if store.is_tracked() {
        changes.extend(git::uncommitted(root, &job.scope)?);
    }
    if changes.is_empty() && valid.len() < results.entries.len() {
        changes.push("the commands of the step have changed".to_owned());
    }
    let has = |verdict| valid.iter().any(|entry| entry.result == verdict);
    let mut headline = table::headline(&valid, pieces.len());
    let mut details = table::details(&valid);
    let state = if has(Verdict::Failed) {
        let is_gone = |entry: &&&Entry| pieces.iter().all(|piece| piece.label() != entry.piece);
        details.extend(valid.iter().filter(is_gone).map(|Entry { piece, .. }| {
            format!(
                "no longer a piece: {piece}; check it by hand, and remove it from {}",
                record::PATH
            )
        }));
        State::Failed
    } else if !changes.is_empty() {
        (headline, details) = ("outdated".to_owned(), Vec::new());
        State::Outdated
    } else if valid.len() < pieces.len() {
        let open = pieces.len() - valid.len();
        details.push(format!("{open} without a result; run `cargo xtask nightly` to resume"));
        State::Incomplete
    } else if has(Verdict::CannotRun) {
        State::CannotRun
    } else {
        State::Passed
    };
    details.extend(changes);
    let pinned = last.seed.filter(|_| state == State::Failed);
    details.extend(pinned.map(|it| format!("it keeps --seed {it} until it passes")));
    Ok(Status { state, headline, details })
}
