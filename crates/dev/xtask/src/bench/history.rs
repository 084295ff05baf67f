//! `--view`: searches, deletes, backs up and upgrades a long history, and fails where a must does not hold.
//!
//! `plan` decides the instances, `fill` creates them, and `oracle` derives the rows that searches must find.
//! `docs/reference/measurements.md` has the method.

mod background;
mod backup;
mod calendar;
mod catalog;
mod erasure;
mod fill;
mod filter;
mod latency;
mod limits;
mod oracle;
mod plan;
mod pool;
mod removal;
mod report;
mod request;
mod sample;
mod scans;
mod searches;
mod server;
mod store;
mod upgrade;
mod writing;

use std::path::{Path, PathBuf};

use clap::ValueEnum;

use super::load::Load;
use super::view;
use crate::profile::{self, Profile};
use crate::shell::Outcome;
use crate::{revision, workspace};
use calendar::HOURS;
use oracle::Oracle;
use plan::Plan;
use report::Report;
use searches::Reference;
use server::Server;
use store::Store;
use writing::Writer;

/// Release 0.1.4, the last one without search summaries.
pub(crate) const BASELINE: &str = "609e15b7";

/// A tenth of a smaller history may lack incidents or completed user tasks.
const INSTANCES_MIN: u64 = 20_000;

/// The options of `--view`.
#[derive(clap::Args)]
#[group(id = "history-options")]
pub(super) struct Options {
    /// The seed of the history of `--view`
    #[arg(long, default_value_t = 1, requires = "view")]
    seed: u64,
    /// How often `--view` sends each search
    #[arg(long, default_value_t = 100, requires = "view",
          value_parser = clap::value_parser!(u16).range(1..))]
    samples: u16,
    /// Keep the data of `--view` in this folder, and use it again unless a part has changed it
    #[arg(long, value_name = "FOLDER", requires = "view")]
    keep: Option<PathBuf>,
}

/// A value of `--only`, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Part {
    Fill,
    Writing,
    Searches,
    Scans,
    Backup,
    Erasure,
    Deletion,
    Expiry,
    Upgrade,
    Cost,
}

/// A run of the selected parts.
pub(super) struct Benchmark<'a> {
    options: &'a super::Options,
    parts: Vec<Part>,
    plan: Plan,
}

impl<'a> Benchmark<'a> {
    /// Checks the options.
    pub(super) fn new(options: &'a super::Options) -> Result<Self, String> {
        if options.instances < INSTANCES_MIN {
            return Err(format!("--view needs --instances {INSTANCES_MIN} or more"));
        }
        let all = Part::value_variants();
        let parse = |name: &str| {
            Part::from_str(name, false).map_err(|_| {
                let names = format!("{all:?}").to_lowercase();
                format!("--view has no part `{name}`; give --only one of {names}")
            })
        };
        let parts = match options.only.as_slice() {
            [] => all.to_vec(),
            only => {
                only.iter().flat_map(|it| it.split(',')).map(parse).collect::<Result<_, _>>()?
            }
        };
        let plan = Plan { instances: options.instances, seed: options.history.seed };
        Ok(Self { options, parts, plan })
    }

    fn has(&self, part: Part) -> bool {
        self.parts.contains(&part)
    }

    fn rounds(&self) -> usize {
        self.options.history.samples.into()
    }

    pub(super) fn run(&self, binary: &Path, load: &Load) -> Outcome {
        let keep = self.options.history.keep.as_ref();
        let folder = keep.cloned().unwrap_or_else(|| load.folder.join("history"));
        let stores = ["measured", "baseline"].map(|it| Store::new(folder.join(it), self.plan));
        let clear = || stores.iter().filter(|_| keep.is_none()).try_for_each(Store::clear);
        let baseline = self.baseline()?;
        clear()?;
        let mut report = Report::new(self.options.output.clone());
        let measured = self.measure(&mut report, &stores, binary, baseline.as_deref());
        measured.and(clear())?;
        if self.has(Part::Cost) {
            report.part("cost", |report| {
                let rows = view::rows(binary, load, self.options.seconds)?;
                rows.iter().try_for_each(|(name, result)| report.figure(name, result))
            })?;
        }
        report.verdict()
    }

    /// The binary of 0.1.4, if a part needs it.
    fn baseline(&self) -> Result<Option<PathBuf>, String> {
        if !self.has(Part::Writing) && !self.has(Part::Upgrade) {
            return Ok(None);
        }
        let build = || {
            revision::build(&workspace::root(), &workspace::target()?, BASELINE, Profile::Release)
        };
        self.options.baseline.as_deref().map_or_else(build, profile::find).map(Some)
    }

    fn measure(
        &self,
        report: &mut Report,
        stores: &[Store; 2],
        binary: &Path,
        baseline: Option<&Path>,
    ) -> Outcome {
        let [new_store, old_store] = stores;
        if self.has(Part::Writing) && (new_store.is_filled()? || old_store.is_filled()?) {
            return Err(
                "the part `writing` has to fill both servers; leave it out with --only, or \
                        give --keep another folder"
                    .to_owned(),
            );
        }
        let needs_new = self.parts.iter().any(|it| !matches!(it, Part::Upgrade | Part::Cost));
        let new = needs_new.then(|| new_store.start(binary)).transpose()?;
        let old = baseline.map(|it| old_store.start(it)).transpose()?;
        if new.is_none() && old.is_none() {
            return Ok(());
        }
        let reference = self.fill(
            report,
            if new_store.is_filled()? { None } else { new.as_ref() },
            if old_store.is_filled()? { None } else { old.as_ref() },
        )?;
        for (store, _) in stores.iter().zip([&new, &old]).filter(|(_, it)| it.is_some()) {
            store.mark_filled()?;
        }
        let oracle = Oracle::at(self.plan, HOURS);
        if let Some(mut server) = new {
            self.read(report, &server, &oracle, reference.as_ref())?;
            self.remove(report, &mut server, &oracle, new_store)?;
            server.process.stop()?;
        }
        match old {
            Some(old) if self.has(Part::Upgrade) => {
                old_store.mark_changed()?;
                report.part("upgrade", |report| upgrade::run(report, old, binary, &oracle))
            }
            Some(mut old) => old.process.stop(),
            None => Ok(()),
        }
    }

    /// Fills the servers that are given, and measures the searches at a tenth of the way.
    fn fill(
        &self,
        report: &mut Report,
        new: Option<&Server>,
        old: Option<&Server>,
    ) -> Result<Option<Reference>, String> {
        let (plan, tenth) = (self.plan, HOURS / 10);
        let writers = new.into_iter().chain(old).map(|it| Writer::new(it, plan));
        let mut writers = writers.collect::<Result<Vec<_>, _>>()?;
        if writers.is_empty() {
            return Ok(None);
        }
        writing::fill(&mut writers, plan, 0..tenth)?;
        let mut reference = None;
        if let Some(server) = new.filter(|_| self.has(Part::Searches)) {
            report.part("searches in a tenth of the history", |_| {
                let oracle = Oracle::at(plan, tenth);
                let (timings, load) = searches::reference(server, &oracle, self.rounds())?;
                reference = Some(timings);
                writers[1..].iter().try_for_each(|it| it.add_load(load))
            })?;
        }
        writing::fill(&mut writers, plan, tenth..HOURS)?;
        if new.is_some() {
            writing::describe(report, &writers[0], plan)?;
        }
        if let ([new, old], true) = (writers.as_slice(), self.has(Part::Writing)) {
            writing::compare(report, new, old)?;
        }
        Ok(reference)
    }

    /// The parts that leave the history as it is.
    fn read(
        &self,
        report: &mut Report,
        server: &Server,
        oracle: &Oracle,
        reference: Option<&Reference>,
    ) -> Outcome {
        let rounds = self.rounds();
        if self.has(Part::Searches) {
            report.part("searches", |it| searches::run(it, server, oracle, rounds, reference))?;
        }
        if self.has(Part::Scans) {
            report.part("scans", |it| scans::run(it, server, oracle, rounds))?;
        }
        if self.has(Part::Backup) {
            report.part("backup", |it| backup::run(it, server))?;
        }
        Ok(())
    }

    /// The parts that remove instances.
    fn remove(
        &self,
        report: &mut Report,
        server: &mut Server,
        oracle: &Oracle,
        store: &Store,
    ) -> Outcome {
        if self.has(Part::Erasure) {
            store.mark_changed()?;
            report.part("erasure", |it| erasure::run(it, server, oracle))?;
        }
        if self.has(Part::Deletion) {
            store.mark_changed()?;
            report.part("deletion", |it| removal::delete(it, server, oracle))?;
        }
        if self.has(Part::Expiry) {
            store.mark_changed()?;
            let has_payments = !self.has(Part::Deletion);
            report.part("expiry", |it| removal::expire(it, server, oracle, has_payments))?;
        }
        Ok(())
    }
}
