//! The lifecycle of a partition's database: open, replace, set aside and remove.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_env::{Disk, OpenMode, OsDisk};
use skep_protocol::{FeatureLevel, PartitionId};

use super::{PartitionState, View};
use crate::database::{Database, Replacement, upgrade};
use crate::error::ViewError;
use crate::files::{self, StagedFile, UPGRADED, has_room};
use crate::limits::UPGRADED_AT_START_BYTES;
use crate::partition::Partition;
use crate::partition::sources::Sources;

impl View {
    /// Opens the database of a partition, or creates it.
    pub(crate) fn open(&self, number: PartitionId) -> Result<Arc<Partition>, ViewError> {
        self.publish(number, self.open_database(number)?, Sources::default())
    }

    fn open_database(&self, number: PartitionId) -> Result<Database, ViewError> {
        self.path(number).map_or_else(Database::in_memory, |path| self.open_file(&path))
    }

    fn open_file(&self, path: &Path) -> Result<Database, ViewError> {
        if let Some(folder) = self.folder() {
            OsDisk.create_dir(folder).map_err(ViewError::disk(folder))?;
        }
        files::finish_salvage(path)?;
        // SQLite would create it readable by all. An open database must not be opened here: closing drops its locks.
        if !path.exists() {
            OsDisk.open(path, OpenMode::Create).map_err(ViewError::disk(path))?;
        }
        files::remove_temporary(path)?;
        if files::size(path) == 0 && self.feature_level() > FeatureLevel::V1 {
            return self.create(path);
        }
        let database = Database::open_at(path, self.feature_level())?;
        let (bytes, wanted) = (database.bytes(), Arc::new(()));
        if !database.has_checksums
            && !database.allows_rollback()
            && bytes <= UPGRADED_AT_START_BYTES
            && has_room(self.free_bytes(), bytes)
            // After a failure the background upgrade tries again, and reports it.
            && let Ok(staged) = upgrade::rewrite(path, Arc::downgrade(&wanted))
        {
            drop(database);
            staged.install(path)?;
            return Database::open(path);
        }
        Ok(database)
    }

    /// Creates a database. The migrations take 25 ms of CPU time, so views that are created at the same time copy the first.
    fn create(&self, path: &Path) -> Result<Database, ViewError> {
        let shared = {
            let mut current = self.0.template.lock();
            let shared = current.upgrade().unwrap_or_default();
            *current = Arc::downgrade(&shared);
            shared
        };
        let mut template = shared.lock();
        if template.is_empty() {
            let database = Database::open(path)?;
            if Arc::strong_count(&shared) > 1 {
                *template = database.snapshot()?.pieces().collect::<Result<Vec<_>, _>>()?.concat();
            }
            return Ok(database);
        }
        let staged = StagedFile::create(path, UPGRADED)?;
        std::fs::write(staged.path(), &*template).map_err(ViewError::disk(staged.path()))?;
        drop(template);
        staged.install(path)?;
        Database::open(path)
    }

    fn publish(
        &self,
        number: PartitionId,
        database: Database,
        sources: Sources,
    ) -> Result<Arc<Partition>, ViewError> {
        let partition = Arc::new(Partition::new(number, database)?);
        if !partition.coverage().gaps.is_empty() {
            *partition.sources.lock() = sources;
        }
        self.suspend_if_incomplete(&partition);
        self.set_state(number, Some(PartitionState::Open(partition.clone())));
        Ok(partition)
    }

    /// Suspends the searches of a view that lacks history, until it has looked for a replica that has more.
    pub(crate) fn suspend_if_incomplete(&self, partition: &Partition) {
        let has_peers = self.has_peers(partition.number);
        partition.set_outdone(has_peers && !partition.coverage().is_complete());
    }

    /// Removes what an interrupted copy of another replica's database has left.
    pub(crate) fn discard_download(&self, number: PartitionId) -> Result<(), ViewError> {
        self.path(number)
            .map_or(Ok(()), |path| files::remove(&files::with_suffix(&path, files::FETCHED)))
    }

    /// Replaces a database whose indexer has stopped.
    pub(crate) fn replace(
        &self,
        old: Arc<Partition>,
        replacement: Replacement,
    ) -> Result<Arc<Partition>, ViewError> {
        let number = old.number;
        if old.is_closed() {
            return Err(ViewError::Closed);
        }
        skep_env::simulation::probe("history.fetched", number, 0);
        self.set_state(number, None);
        let Sources { at_gap, is_first_view, .. } = old.sources.lock().clone();
        drop(old);
        // The replacement may have the same gap, which stays a new loss.
        let sources = Sources { at_gap, is_first_view, ..Sources::default() };
        match (replacement, self.path(number)) {
            (Replacement::Memory(database), _) => self.publish(number, *database, sources),
            (Replacement::File(staged), path) => {
                staged.install(&path.ok_or(ViewError::Closed)?)?;
                self.publish(number, self.open_database(number)?, sources)
            }
        }
    }

    /// Renames the database of a diverged replica to `partition-N.sqlite.diverged`. Call it while the replica is stopped:
    /// its next start finds no database, and fetches the history from another replica.
    ///
    /// # Errors
    /// When the files cannot be renamed.
    pub fn set_aside(&self, partition: PartitionId) -> Result<(), ViewError> {
        self.set_state(partition, None);
        self.path(partition).map_or(Ok(()), |path| files::set_aside(&path, ".diverged").map(drop))
    }

    /// Moves the database of a removed replica to `removed-N-partition-P.sqlite`, because it may be the only copy of some history.
    /// Returns its new path, if there was one. Call it while the replica is stopped.
    ///
    /// # Errors
    /// When the files cannot be renamed.
    pub fn keep_removed(&self, partition: PartitionId) -> Result<Option<PathBuf>, ViewError> {
        self.set_state(partition, None);
        self.path(partition)
            .filter(|path| path.exists())
            .map(|it| files::keep(&it, "removed"))
            .transpose()
    }

    /// The partitions that have files here, possibly repeated.
    ///
    /// # Errors
    /// When the folder cannot be listed.
    pub fn stored_partitions(&self) -> Result<Vec<PartitionId>, ViewError> {
        Ok(self.files()?.into_iter().map(|(number, _)| number).collect())
    }

    fn files(&self) -> Result<Vec<(PartitionId, PathBuf)>, ViewError> {
        self.folder().map_or(Ok(Vec::new()), files::list)
    }

    /// Removes all files of the partitions whose replica has left this node, also those that were set aside.
    ///
    /// # Errors
    /// When the folder cannot be listed, or a file cannot be removed.
    pub fn remove(&self, has_left: impl Fn(PartitionId) -> bool) -> Result<(), ViewError> {
        for report in self.reports().iter().filter(|it| has_left(it.partition)) {
            self.set_state(report.partition, None);
        }
        let all = self.files()?.into_iter();
        all.filter(|(number, _)| has_left(*number)).try_for_each(|(_, path)| files::remove(&path))
    }
}
