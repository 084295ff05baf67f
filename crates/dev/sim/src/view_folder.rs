//! The view of a simulated broker, which survives its crashes.
//!
//! SQLite cannot use the simulated disk. Each life of a node gets a real temporary folder, and its
//! files are copied at the instant of the crash, before SQLite can close them.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use skep_view::{DatabaseLocation, View, ViewConfig, adopt_restored};
use tempfile::TempDir;

use crate::disk::SimDisk;
use crate::life::Crash;

/// A file system in memory, on which SQLite's syncs cost nothing. Without it the usual temporary
/// folder is used.
const TMPFS: &str = "/dev/shm";

/// Offset of `isInit` in SQLite's WAL index, which is 0 until the WAL has been recovered.
const INITIALIZED_OFFSET: usize = 12;

/// Offset of `nBackfillAttempted` in SQLite's WAL index: the frames that a checkpoint may have copied, even if it failed.
const BACKFILL_OFFSET: usize = 128;

/// Offset of the cell count of the schema table in a database.
const SCHEMA_OFFSET: usize = 104;

/// Contents by file name.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

/// The view folder of one node.
#[derive(Default)]
pub(crate) struct ViewFolder {
    /// Its files while the node is down.
    stored: RefCell<Files>,
    mounted: RefCell<Option<Mounted>>,
}

struct Mounted {
    view: View,
    folder: TempDir,
}

impl Drop for Mounted {
    /// Closes the databases, also when a clone of the view outlives its node.
    fn drop(&mut self) {
        let _ = self.view.remove(|_| true);
    }
}

impl ViewFolder {
    /// The view for a new life. It sees the free space of the node's simulated disk.
    pub(crate) fn mount(
        &self,
        disk: SimDisk,
        (retention, clock): (Duration, Arc<dyn skep_env::Clock>),
    ) -> View {
        let folder = or_abort(write(&self.stored.take()));
        let place = DatabaseLocation::Folder(folder.path().to_owned());
        let free_bytes = Arc::new(move || disk.free_bytes());
        let keeping = ViewConfig {
            free_bytes,
            time: skep_view::RetentionTime::Wall(clock),
            ..ViewConfig::new(retention, &place)
        };
        let view = View::keeping(place, keeping);
        self.mounted.replace(Some(Mounted { view: view.clone(), folder }));
        view
    }

    /// The view of the running node.
    pub(crate) fn view(&self) -> Option<View> {
        self.mounted.borrow().as_ref().map(|mounted| mounted.view.clone())
    }

    /// The node has ended.
    pub(crate) fn unmount(&self, how: Option<Crash>) {
        let Some(mounted) = self.mounted.take() else { return };
        let mut files = or_abort(read(mounted.folder.path()));
        let indexes: Files = files.extract_if(.., |name, _| name.ends_with("-shm")).collect();
        for (name, index) in indexes {
            // SQLite syncs a WAL only before a checkpoint copies from it.
            let is_synced = index.iter().skip(BACKFILL_OFFSET).take(4).any(|byte| *byte != 0);
            // After a failed recovery the index says nothing, and an earlier checkpoint may have synced the WAL.
            let is_recovered = index.get(INITIALIZED_OFFSET).is_some_and(|byte| *byte != 0);
            if how == Some(Crash::PowerLoss) && is_recovered && !is_synced {
                files.remove(&name.replace("-shm", "-wal"));
            }
        }
        self.stored.replace(files);
    }

    pub(crate) fn wipe(&self) {
        self.stored.take();
    }

    /// Its files, as a snapshot of the disk would have them.
    pub(crate) fn copy(&self) -> Files {
        let mounted = self.mounted.borrow();
        let mut files = mounted
            .as_ref()
            .map_or_else(|| self.stored.borrow().clone(), |it| or_abort(read(it.folder.path())));
        files.retain(|name, _| !name.ends_with("-shm"));
        files
    }

    /// Replaces the files of a node that is down.
    pub(crate) fn put_back(&self, copy: Files) {
        self.stored.replace(copy);
    }

    /// Flips a bit in the schema of each database of a node that is down, so that opening it finds the damage.
    pub(crate) fn damage(&self) {
        let mut files = self.stored.borrow_mut();
        let databases = files.iter_mut().filter(|(name, _)| name.ends_with(".sqlite"));
        databases.filter_map(|(_, bytes)| bytes.get_mut(SCHEMA_OFFSET)).for_each(|byte| *byte ^= 1);
    }

    /// Takes over a database that a restore has put on the simulated disk. This is the step that
    /// the restore skips in a simulation.
    pub(crate) fn adopt(
        &self,
        name: &str,
        database: Vec<u8>,
        cut: skep_feed::Place,
    ) -> Result<(), String> {
        let folder = or_abort(write(&Files::from([(name.to_owned(), database)])));
        adopt_restored(&folder.path().join(name), cut).map_err(|error| error.to_string())?;
        self.stored.borrow_mut().extend(or_abort(read(folder.path())));
        Ok(())
    }
}

fn write(files: &Files) -> io::Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    builder.prefix("skep-sim-");
    let folder = builder.tempdir_in(TMPFS).or_else(|_| builder.tempdir())?;
    files.iter().try_for_each(|(name, bytes)| std::fs::write(folder.path().join(name), bytes))?;
    Ok(folder)
}

fn read(folder: &Path) -> io::Result<Files> {
    let file = |entry: io::Result<std::fs::DirEntry>| {
        let entry = entry?;
        Ok((entry.file_name().to_string_lossy().into_owned(), std::fs::read(entry.path())?))
    };
    std::fs::read_dir(folder)?.map(file).collect()
}

/// An error of the real machine fails the run.
fn or_abort<T>(result: io::Result<T>) -> T {
    result.unwrap_or_else(|error| panic!("the temporary folder of a view cannot be used: {error}"))
}
