//! State that a run's commands pass on to later ones: deployed versions, the `capture` baseline, started workers.
//!
//! It is one file in the cluster's folder, replaced atomically and deleted with the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use skep_env::LockFile;
use skep_terminal::failure::Failure;

use super::run::Run;
use crate::cluster::admin::MEMORY;
use crate::cluster::state::Process;
use crate::target::Target;
use crate::{files, lock_file};

/// Runs kept; the oldest are evicted.
const RUNS_MAX: usize = 200;

/// The file's content.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct File {
    runs: BTreeMap<String, RunState>,
    /// A logical clock, for finding the oldest run.
    clock: u64,
    shared: Shared,
}

impl File {
    fn read(path: &Path) -> Result<Self, Failure> {
        let text = files::if_found(std::fs::read_to_string(path), "read", path)?;
        let Some(text) = text else { return Ok(Self::default()) };
        serde_json::from_str(&text).map_err(|error| Failure::file("understand", path, error))
    }
}

/// State of the cluster rather than of a run.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Shared {
    /// `dataloss prepare` was called: a broker whose data is deleted stays down.
    pub(super) dataloss_prepared: bool,
    /// The brokers write backups to this folder.
    pub(super) backups: Option<PathBuf>,
    /// The brokers have the test exporter.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) exports: bool,
}

/// The state of one run.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct RunState {
    used: u64,
    /// Process id to the version of the last deployment.
    pub(super) processes: BTreeMap<String, i32>,
    /// Decision id to the version of the last deployment.
    pub(super) decisions: BTreeMap<String, i32>,
    /// Deployments that changed something.
    pub(super) deployments: u64,
    pub(super) captured: Option<Captured>,
    pub(super) workers: Vec<Process>,
    /// Instances of the built-in process whose creation was acknowledged.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) started: BTreeSet<i64>,
    /// Instances whose job was activated.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) worked: BTreeSet<i64>,
    /// Instances whose records were exported.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) exported: BTreeSet<i64>,
    /// Instances that `verify acknowledged` has completed and taken out of `started`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) completed: BTreeSet<i64>,
    /// Instances that were acknowledged after a backup that was then restored.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) discarded: BTreeSet<i64>,
    /// The id of the last backup that this run took.
    pub(super) last_backup: Option<u64>,
    /// The content of the last backup that this run took with `--wait`.
    pub(super) backed_up: Option<BackedUp>,
}

/// The instances of a run that a backup has.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BackedUp {
    id: u64,
    started: BTreeSet<i64>,
    completed: BTreeSet<i64>,
}

impl RunState {
    /// This backup has the run's instances as they are now.
    pub(super) fn note_backup(&mut self, id: u64) {
        let (started, completed) = (self.started.clone(), self.completed.clone());
        self.backed_up = Some(BackedUp { id, started, completed });
    }

    /// Expects the instances as they were in this backup, if that is known.
    pub(super) fn note_restore(&mut self, id: u64) {
        let Some(backup) = self.backed_up.clone().filter(|it| it.id == id) else { return };
        let kept = &backup.started | &backup.completed;
        self.discarded.extend(&(&self.started | &self.completed) - &kept);
        (self.started, self.completed) = (backup.started, backup.completed);
        self.worked.clear();
    }
}

/// The baseline that `capture` recorded.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Captured {
    /// Partition and its leader.
    pub(super) leaders: BTreeMap<u32, u32>,
    /// Deployments that each broker had processed for each partition: broker, partition, number.
    pub(super) deployments: Vec<(u32, u32, u64)>,
    /// The same for rejected deployments.
    pub(super) rejected: Vec<(u32, u32, u64)>,
    /// The run's deployments up to then.
    pub(super) deployments_made: u64,
    /// Incidents of each partition.
    pub(super) incidents: BTreeMap<u32, u64>,
}

/// Access to one run's stored state.
pub(super) struct Store {
    path: PathBuf,
    run: String,
    file: File,
}

impl Store {
    pub(super) fn load(target: &Target, run: &Run) -> Result<Self, Failure> {
        let temporary = |name: String| {
            let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
            let name: String = name.chars().map(plain).collect();
            std::env::temp_dir().join(format!("skep-zbchaos-{name}.json"))
        };
        let path = match target {
            Target::Local(folder) => folder.join(MEMORY),
            Target::Remote(endpoints, _) => temporary(endpoints.management.join("-")),
            Target::Kubernetes(release) => temporary(release.id()),
        };
        let file = File::read(&path)?;
        Ok(Self { path, run: run.0.clone(), file })
    }

    pub(super) fn read(&self) -> RunState {
        self.file.runs.get(&self.run).cloned().unwrap_or_default()
    }

    pub(super) fn shared(&self) -> &Shared {
        &self.file.shared
    }

    /// Updates the cluster's state.
    pub(super) fn change_shared(
        &mut self,
        change: impl FnOnce(&mut Shared),
    ) -> Result<(), Failure> {
        let _lock = self.read_again()?;
        change(&mut self.file.shared);
        self.save()
    }

    /// Updates the run's state.
    pub(super) fn change(&mut self, change: impl FnOnce(&mut RunState)) -> Result<(), Failure> {
        let _lock = self.read_again()?;
        self.file.clock += 1;
        let used = self.file.clock;
        let state = self.file.runs.entry(self.run.clone()).or_default();
        state.used = used;
        change(state);
        while self.file.runs.len() > RUNS_MAX {
            let oldest = self.file.runs.iter().min_by_key(|(_, run)| run.used);
            let Some(name) = oldest.map(|(name, _)| name.clone()) else { break };
            self.file.runs.remove(&name);
        }
        self.save()
    }

    /// Commands of one run execute concurrently, and must not overwrite each other's updates.
    fn read_again(&mut self) -> Result<LockFile, Failure> {
        let path = self.path.with_extension("lock");
        let failed = |error| Failure::file("lock", &path, error);
        let lock = lock_file::open(&path).map_err(failed)?;
        lock.lock().map_err(failed)?;
        self.file = File::read(&self.path)?;
        Ok(lock)
    }

    fn save(&self) -> Result<(), Failure> {
        let failed = |error: std::io::Error| Failure::file("write", &self.path, error);
        let folder = self.path.parent().unwrap_or(&self.path);
        let mut new = tempfile::NamedTempFile::new_in(folder).map_err(failed)?;
        serde_json::to_writer_pretty(&mut new, &self.file).map_err(|error| failed(error.into()))?;
        new.persist(&self.path).map_err(|error| failed(error.error))?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_discards_later_instances_and_reopens_those_completed_since() {
        let mut run = RunState { started: [2].into(), completed: [1].into(), ..Default::default() };
        run.note_backup(7);
        (run.started, run.completed) = ([4].into(), [1, 2, 3].into());
        run.note_restore(6);
        assert!(run.discarded.is_empty(), "the content of another backup is unknown");
        run.note_restore(7);
        assert_eq!((run.started, run.completed), ([2].into(), [1].into()));
        assert_eq!(run.discarded, [3, 4].into());
    }

    #[test]
    fn runs_are_remembered_apart_and_the_oldest_are_forgotten() {
        let folder = tempfile::tempdir().unwrap();
        let target = Target::Local(folder.path().to_path_buf());
        let memory = |name: &str| Store::load(&target, &Run::named(name)).unwrap();
        memory("a").change(|run| run.deployments = 1).unwrap();
        memory("b").change(|run| run.deployments = 2).unwrap();
        assert_eq!((memory("a").read().deployments, memory("b").read().deployments), (1, 2));
        for number in 0..RUNS_MAX {
            memory(&format!("n{number}")).change(|run| run.deployments = 3).unwrap();
        }
        assert_eq!(memory("a").read(), RunState::default());
        let (mut one, mut other) = (memory("c"), memory("c"));
        one.change(|run| _ = run.started.insert(1)).unwrap();
        other.change(|run| _ = run.started.insert(2)).unwrap();
        assert_eq!(memory("c").read().started, BTreeSet::from([1, 2]), "none undoes the other");
        memory("").change_shared(|shared| shared.dataloss_prepared = true).unwrap();
        assert!(memory("b").shared().dataloss_prepared);
    }
}
