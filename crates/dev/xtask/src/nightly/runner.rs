//! Runs the pieces that lack a current result, within a time budget, and records each as it ends.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use super::git::{self, Snapshot};
use super::job::Job;
use super::piece::{Piece, Report};
use super::record::{Entry, Store, Verdict};
use super::status::Results;
use crate::shell::{self, Outcome};

#[derive(Clone, Copy, Default)]
pub(super) struct Settings {
    /// A running piece is never stopped: its time would be lost, and its servers left behind.
    pub(super) budget: Option<Duration>,
    /// The seed that the user asked for.
    pub(super) seed: Option<u64>,
    /// The seed of a step that starts afresh.
    pub(super) new_seed: u64,
    /// Passed pieces of earlier runs do not count.
    pub(super) again: bool,
}

/// Pieces that have failed on the same code come last, or they would use up the budget of every run.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    Open,
    KnownFailures,
}

/// One run of `nightly`.
pub(super) struct Runner<'a> {
    root: &'a Path,
    logs: &'a Path,
    store: &'a Store,
    settings: Settings,
    cargo: &'a dyn Fn() -> Command,
    started: Instant,
    /// Step and label of each piece that this run has recorded.
    recorded: BTreeSet<(String, String)>,
    /// The expected time of each piece that did not fit into the budget.
    deferred: Vec<Duration>,
}

/// The pieces of a step for one seed.
struct Series<'a> {
    job: &'a Job,
    seed: Option<u64>,
    pieces: Vec<Piece>,
}

impl<'a> Runner<'a> {
    pub(super) fn new(
        root: &'a Path,
        logs: &'a Path,
        store: &'a Store,
        settings: Settings,
        cargo: &'a dyn Fn() -> Command,
    ) -> Self {
        let (started, recorded, deferred) = (Instant::now(), BTreeSet::new(), Vec::new());
        Self { root, logs, store, settings, cargo, started, recorded, deferred }
    }

    /// Runs the steps, and returns the reasons why pieces were left without a result.
    pub(super) fn run<S>(
        &mut self,
        steps: &[S],
        resolve: impl Fn(&S) -> Result<Job, String>,
    ) -> Result<Vec<String>, String> {
        // An earlier run may have been killed between the record and the table.
        self.store.publish()?;
        let (mut problems, mut stopped) = (Vec::new(), BTreeSet::new());
        for pass in [Pass::Open, Pass::KnownFailures] {
            for step in steps {
                // Resolved late, because the checkout may have moved during the earlier steps.
                let job = resolve(step)?;
                if !stopped.contains(&job.name)
                    && let Err(problem) = self.advance(&job, pass)
                {
                    println!("==> {} stopped: {problem}", job.name);
                    problems.push(format!("{} stopped: {problem}", job.name));
                    stopped.insert(job.name);
                }
            }
        }
        if let Some(shortest) = self.deferred.iter().min() {
            problems.push(format!(
                "{} pieces did not fit into --minutes; the shortest is expected to take {} min",
                self.deferred.len(),
                shortest.as_secs().div_ceil(60).max(1)
            ));
        }
        Ok(problems)
    }

    /// The pieces of a step, with the seed that a run would use.
    pub(super) fn plan(&self, job: &Job) -> Result<Vec<Piece>, String> {
        let seed = self.seed(job, &Results::load(self.root, job, self.store)?)?;
        Ok((job.pieces)(seed.unwrap_or_default()))
    }

    fn advance(&mut self, job: &Job, pass: Pass) -> Outcome {
        let before = Results::load(self.root, job, self.store)?;
        let seed = self.seed(job, &before)?;
        let series = Series { job, seed, pieces: (job.pieces)(seed.unwrap_or_default()) };
        let due = self.due(&series, &before, pass);
        if due.is_empty() {
            return Ok(());
        }
        let take = || Snapshot::take(self.root, &job.scope);
        let snapshot = self.store.is_tracked().then(take).transpose()?;
        let root = self.root;
        let check_unchanged = || snapshot.as_ref().map_or(Ok(()), |it| it.check(root, &job.scope));
        if let Some(reason) = job.needs.unmet(root) {
            check_unchanged()?;
            return self.record_unavailable(&series, &due, &before, &reason);
        }
        for piece in due {
            let results = Results::load(root, job, self.store)?;
            if !self.fits(piece, [&results.entries, &before.entries]) {
                continue;
            }
            check_unchanged()?;
            let started = Instant::now();
            let Some(report) = self.execute(&series, piece, &results)? else { continue };
            check_unchanged()?;
            println!("<== {}: {:?} in {} s", job.name, report.verdict, started.elapsed().as_secs());
            let entry = self.entry(&series, piece, report, started.elapsed())?;
            self.record(&series, vec![entry])?;
        }
        Ok(())
    }

    /// A failure pins the seed of its step until it passes.
    fn seed(&self, job: &Job, results: &Results) -> Result<Option<u64>, String> {
        if !job.is_seeded() {
            return Ok(None);
        }
        let Settings { seed: asked, new_seed, again, .. } = self.settings;
        let pinned = results.failure().and_then(|entry| entry.seed);
        if let Some(pinned) = pinned.filter(|it| asked.is_some_and(|asked| asked != *it)) {
            return Err(format!(
                "it has to pass with --seed {pinned} first; --no-record allows any seed"
            ));
        }
        let is_resumed = |it: &&Entry| results.is_current(it) && (!again || self.is_own(it));
        let resumed = results.entries.iter().find(is_resumed).and_then(|entry| entry.seed);
        Ok(pinned.or(asked).or(resumed).or(Some(new_seed)))
    }

    fn is_own(&self, entry: &Entry) -> bool {
        self.recorded.contains(&(entry.step.clone(), entry.piece.clone()))
    }

    /// The entries that stay in the record when another is added.
    fn kept<'r>(&self, series: &Series<'_>, results: &'r Results) -> Vec<&'r Entry> {
        let mut entries = results.valid(&series.pieces, series.seed);
        entries
            .retain(|it| !self.settings.again || it.result == Verdict::Failed || self.is_own(it));
        entries
    }

    /// The pieces to run in this pass. Those that failed on earlier code come first.
    fn due<'s>(&self, series: &'s Series<'_>, results: &Results, pass: Pass) -> Vec<&'s Piece> {
        let kept = self.kept(series, results);
        let entry = |piece: &Piece| kept.iter().find(|entry| entry.piece == piece.label());
        let pass_of = |piece: &Piece| match entry(piece) {
            Some(entry) if entry.result == Verdict::Passed || self.is_own(entry) => None,
            Some(entry) if entry.result == Verdict::Failed && results.is_current(entry) => {
                Some(Pass::KnownFailures)
            }
            _ => Some(Pass::Open),
        };
        // The coverage check can follow in either pass.
        let is_due = |piece: &&Piece| match piece {
            Piece::Coverage => pass_of(piece).is_some(),
            Piece::Cargo(_) => pass_of(piece) == Some(pass),
        };
        let mut due: Vec<_> = series.pieces.iter().filter(is_due).collect();
        let has_failed =
            |piece: &Piece| entry(piece).is_some_and(|it| it.result == Verdict::Failed);
        due.sort_by_key(|piece| (**piece == Piece::Coverage, !has_failed(piece)));
        due
    }

    /// Whether a piece is expected to end within the budget, going by its last run or else its step's shortest piece.
    fn fits(&mut self, piece: &Piece, histories: [&Vec<Entry>; 2]) -> bool {
        let Some(budget) = self.settings.budget.filter(|_| *piece != Piece::Coverage) else {
            return true;
        };
        let (label, coverage) = (piece.label(), Piece::Coverage.label());
        let timed = histories.into_iter().flatten();
        let timed = timed.filter(|it| it.result != Verdict::CannotRun && it.piece != coverage);
        let same = timed.clone().find(|entry| entry.piece == label).map(|entry| entry.seconds);
        let seconds = same.or_else(|| timed.map(|entry| entry.seconds).min());
        let expected = Duration::from_secs(seconds.unwrap_or(0));
        let fits = self.started.elapsed().saturating_add(expected) < budget;
        self.deferred.extend((!fits).then_some(expected));
        fits
    }

    /// Returns no report for a coverage check whose sweep has not passed yet.
    fn execute(
        &self,
        series: &Series<'_>,
        piece: &Piece,
        results: &Results,
    ) -> Result<Option<Report>, String> {
        let (name, label) = (&series.job.name, piece.label());
        let Piece::Cargo(task) = piece else {
            let mut sweep = self.kept(series, results);
            sweep.retain(|entry| entry.result == Verdict::Passed && entry.piece != label);
            let unreached: Vec<_> = sweep.iter().map(|entry| &entry.unreached[..]).collect();
            let is_complete = sweep.len() + 1 == series.pieces.len();
            return Ok(is_complete.then(|| Report::of_coverage(&unreached)));
        };
        let number = 1 + series.pieces.iter().take_while(|other| *other != piece).count();
        println!("==> {name} {number}/{}: {label}", series.pieces.len());
        let log = self.logs.join(format!("{name}-{number}.log"));
        task.run((self.cargo)(), &log).map(Some).map_err(|error| format!("{label}: {error}"))
    }

    fn record_unavailable(
        &mut self,
        series: &Series<'_>,
        due: &[&Piece],
        before: &Results,
        reason: &str,
    ) -> Outcome {
        println!("==> {} cannot run: {reason}", series.job.name);
        let report = || Report::new(Verdict::CannotRun, vec![reason.to_owned()]);
        let entries = due.iter().map(|piece| self.entry(series, piece, report(), Duration::ZERO));
        let entries = entries.collect::<Result<Vec<_>, _>>()?;
        // A repeated attempt leaves the record as it is.
        let kept = self.kept(series, before);
        let is_known =
            |new: &Entry| kept.iter().any(|it| it.piece == new.piece && it.notes == new.notes);
        if entries.iter().all(is_known) { Ok(()) } else { self.record(series, entries) }
    }

    fn entry(
        &self,
        series: &Series<'_>,
        piece: &Piece,
        report: Report,
        time: Duration,
    ) -> Result<Entry, String> {
        // The record is published, so it names no path of this machine.
        let parent = self.root.parent().filter(|it| it.parent().is_some()).unwrap_or(self.root);
        let relative = |note: &String| {
            let note = note.replace(&format!("{}/", self.root.display()), "");
            note.replace(&format!("{}/", parent.display()), "../")
        };
        Ok(Entry {
            step: series.job.name.clone(),
            piece: piece.label(),
            result: report.verdict,
            commit: git::head(self.root)?,
            date: shell::output(Command::new("date").args(["-u", "+%F"]))?.trim().to_owned(),
            seconds: time.as_secs(),
            cores: std::thread::available_parallelism().map_err(|it| it.to_string())?.get(),
            of: series.pieces.len(),
            seed: series.seed,
            notes: report.notes.iter().map(relative).collect(),
            unreached: report.unreached,
        })
    }

    /// Adds entries, and drops those that no longer count. Only a pass or another failure replaces a failure.
    fn record(&mut self, series: &Series<'_>, new: Vec<Entry>) -> Outcome {
        let results = Results::load(self.root, series.job, self.store)?;
        let mut entries: Vec<_> = self.kept(series, &results).into_iter().cloned().collect();
        for entry in new {
            self.recorded.insert((entry.step.clone(), entry.piece.clone()));
            let has_failed = |it: &Entry| it.piece == entry.piece && it.result == Verdict::Failed;
            if entry.result != Verdict::CannotRun || !entries.iter().any(has_failed) {
                entries.retain(|it| it.piece != entry.piece);
                entries.push(entry);
            }
        }
        self.store.replace(&series.job.name, entries)
    }
}
