//! Recovery of a database that a read has found damaged, or could not read (ADR 78).
//!
//! The file may be the only copy of the history, so it stays in place until something at least as good can replace it.
//! The steps, of which the first that succeeds ends the recovery:
//!
//! 1. Verify the file again. The error may have been transient.
//! 2. Rebuild it from the log, if that is still complete, and the file is damaged for certain.
//! 3. Fetch the database of another replica. A file that was only unreadable is verified again meanwhile.
//! 4. [Salvage](super::salvage) its readable rows. If any are lost, the file is kept for good.
//!
//! Otherwise the view stays stopped, and an operator decides.

use std::path::Path;
use std::sync::Arc;

use metrics::counter;
use parking_lot::Mutex;
use skep_feed::{Feed, News, Place};
use skep_protocol::{FeatureLevel, PartitionId};
use tokio::time::sleep;

use super::fetcher::{Fetched, Fetcher};
use super::salvage;
use crate::blocking;
use crate::database::{Database, Replacement};
use crate::error::ViewError;
use crate::files::{self, StagedFile, has_room};
use crate::limits::{MAINTENANCE_PAUSE, RECOVERY_RETRY_PAUSE, REVERIFY_PAUSE};
use crate::packed::integrity::undecodable;
use crate::schema::coverage::{Coverage, Gap};
use crate::view::View;

/// SQLite's integrity check reports a failed read only in its text. 266 is `SQLITE_IOERR_READ`.
const FAILED_READS: [&str; 3] = ["error code=266", "failed to get page", "Failed to read ptrmap"];

/// Makes the closed database of the feed's partition usable again. `coverage` is what it was last known to lack.
pub(crate) async fn recover(
    view: &View,
    feed: &mut dyn Feed,
    coverage: Coverage,
) -> Result<(), ViewError> {
    let partition = feed.partition();
    let Some(path) = view.path(partition) else { return Ok(()) };
    let (file, level) = (path.clone(), view.feature_level());
    unless_ended(feed, sleep(REVERIFY_PAUSE)).await?;
    let damage = match unless_ended(feed, blocking::run(move || verify(&file, level))).await? {
        Err(damage) if damage.is_suspect() => damage,
        verified => return verified.map(|()| warn_intact(partition)),
    };
    // The acknowledged log may be only in a cache, or about to be compacted. A file that may be intact is worth more.
    let (source, aside) = if damage.is_damage() && has_whole_log(feed).await? {
        feed.rewind();
        ("the log", files::set_aside(&path, files::DAMAGED)?)
    } else {
        let in_use = Arc::default();
        let copy = tokio::select! {
            biased;
            copy = fetch(view, feed, coverage) => copy?,
            () = until_intact(&path, level, &in_use), if !damage.is_damage() => {
                warn_intact(partition);
                return Ok(());
            }
        };
        // A verification may still have the file open.
        drop(unless_ended(feed, in_use.lock()).await?);
        match copy {
            Some(copy) => {
                let aside = files::set_aside(&path, files::DAMAGED)?;
                copy.install(&path)?;
                ("another replica", aside)
            }
            None if damage.is_damage() => {
                replace_by_salvage(view, feed, &path).await.map_err(|cause| match cause {
                    ViewError::Closed => cause,
                    cause => unrecoverable(&path, &cause),
                })?
            }
            // Its rows may all be readable again later, so none is given up.
            None => return Err(unrecoverable(&path, &damage)),
        }
    };
    counter!("skep_view_damaged_total", "partition" => partition.to_string()).increment(1);
    tracing::error!(
        partition,
        reason = %damage,
        source,
        kept_at = %aside.display(),
        "the view's database was damaged, and is replaced; check the disk"
    );
    Ok(())
}

fn warn_intact(partition: PartitionId) {
    tracing::warn!(
        partition,
        "a read of the view failed, but its database is intact; check the disk"
    );
}

/// Resolves when a verification passes. Each holds `in_use` until it has closed the file, also if the future is dropped.
async fn until_intact(path: &Path, level: FeatureLevel, in_use: &Arc<tokio::sync::Mutex<()>>) {
    loop {
        sleep(RECOVERY_RETRY_PAUSE).await;
        let (file, guard) = (path.to_owned(), in_use.clone().lock_owned().await);
        let verified = blocking::run(move || {
            let _guard = guard;
            verify(&file, level)
        });
        if verified.await.is_ok() {
            return;
        }
    }
}

fn unrecoverable(path: &Path, cause: &ViewError) -> ViewError {
    let file = path.file_name().unwrap_or_default().display().to_string();
    ViewError::Unrecoverable { file, cause: cause.to_string() }
}

async fn unless_ended<T>(
    feed: &mut dyn Feed,
    work: impl Future<Output = T>,
) -> Result<T, ViewError> {
    tokio::select! {
        biased;
        () = feed.ended() => Err(ViewError::Closed),
        done = work => Ok(done),
    }
}

/// Reads every page, compares the indexes with their tables, and decodes the packed rows.
fn verify(path: &Path, level: FeatureLevel) -> Result<(), ViewError> {
    let database = Database::open_at(path, level)?;
    database.snapshot()?.verify()?;
    let check = "PRAGMA integrity_check(1)";
    let verdict: String = database.transact(|it| it.query_row(check, [], |row| row.get(0)))?;
    match verdict {
        _ if verdict == "ok" => verify_packed_rows(&database),
        _ if FAILED_READS.iter().any(|it| verdict.contains(it)) => Err(ViewError::Unreadable),
        _ => Err(ViewError::Corrupt(verdict)),
    }
}

fn verify_packed_rows(database: &Database) -> Result<(), ViewError> {
    if database.packs_rows()
        && let Some(found) = database.transact(|it| undecodable(it))?.first()
    {
        return Err(ViewError::Corrupt(format!("a row of {} cannot be decoded", found.table)));
    }
    Ok(())
}

async fn has_whole_log(feed: &mut dyn Feed) -> Result<bool, ViewError> {
    Ok(match feed.next(Place::default()).await.ok_or(ViewError::Closed)? {
        News::Entries(_) => true,
        News::Gap(place) => place.position == 0,
    })
}

/// The database of a replica that lacks no more than this one did.
async fn fetch(
    view: &View,
    feed: &mut dyn Feed,
    coverage: Coverage,
) -> Result<Option<StagedFile>, ViewError> {
    let Some(peers) = view.peers() else { return Ok(None) };
    let fetcher = Fetcher {
        view,
        peers,
        partition: feed.partition(),
        sources: &Mutex::default(),
        position: feed.acknowledged().position,
        coverage,
        audited: None,
    };
    Ok(match unless_ended(feed, fetcher.run(None)).await?? {
        Some(Fetched::Database(Replacement::File(copy))) => Some(copy),
        Some(Fetched::Database(Replacement::Memory(_)) | Fetched::Rows) | None => None,
    })
}

/// Returns what the new database was made from, and where the damaged one is kept.
async fn replace_by_salvage(
    view: &View,
    feed: &mut dyn Feed,
    path: &Path,
) -> Result<(&'static str, std::path::PathBuf), ViewError> {
    if !has_room(view.free_bytes(), files::size(path)) {
        return Err(ViewError::NoSpace);
    }
    let (file, level) = (path.to_owned(), view.feature_level());
    let salvaging = blocking::run_cancellable(move |wanted| salvage::run(&file, level, wanted));
    let salvaged = unless_ended(feed, salvaging).await??;
    if salvaged.lossy_tables.is_empty() {
        let aside =
            salvaged.file.install_keeping(path, |it| files::set_aside(it, files::DAMAGED))?;
        return Ok(("its rows, of which none is lost", aside));
    }
    let tables = salvaged.lossy_tables.join(", ");
    tracing::error!(
        partition = feed.partition(),
        tables,
        "rows of the view's database are unreadable"
    );
    let last = salvaged.position.unwrap_or_else(|| feed.committed().position);
    let after = purge_position_from(feed, last).await?.min(last);
    salvage::record_loss(&salvaged.file, level, Gap { after, last })?;
    let aside = salvaged.file.install_keeping(path, |it| files::keep(it, "damaged"))?;
    Ok(("its readable rows and the partition's state", aside))
}

/// The position of the last purge. It waits for a checkpoint at `position` or later: the running instances are rebuilt
/// from it, and the log after an earlier one would be applied twice.
async fn purge_position_from(feed: &mut dyn Feed, position: u64) -> Result<u64, ViewError> {
    loop {
        let state = feed.state()?.filter(|state| state.place().position >= position);
        if let Some(purge_position) = state.map(|state| state.purge_position()) {
            return Ok(purge_position);
        }
        unless_ended(feed, sleep(MAINTENANCE_PAUSE)).await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::variables::Identity;
    use crate::batch::{Batch, Watermark};

    /// Writes two blocks of one variable each, changes the file with valid checksums, and salvages it. Returns the tables
    /// that have lost rows, and the keys of the variables that are left.
    fn salvaged_after(change: &str) -> (Vec<String>, String) {
        let (folder, level) = (tempfile::tempdir().unwrap(), FeatureLevel::LATEST);
        let path = folder.path().join("partition-1.sqlite");
        let database = Database::open_at(&path, level).unwrap();
        database.start_packing().unwrap();
        for key in [10, 20] {
            let mut batch = Batch::default();
            batch.process_instances.row(key).started = Some(1);
            let identity = Identity { key: key + 1, instance: key, scope: key, is_update: false };
            batch.variables.add(identity, "amount", |text| text.push('1'));
            database.write(&batch, Watermark::default()).unwrap();
        }
        verify_packed_rows(&database).unwrap();
        assert_eq!(database.transact(|it| it.execute(change, [])).unwrap(), 1);
        drop(database);
        assert!(verify(&path, level).unwrap_err().is_damage());

        let wanted = Arc::new(());
        let salvaged = salvage::run(&path, level, Arc::downgrade(&wanted)).unwrap();
        verify(salvaged.file.path(), level).unwrap();
        let database = Database::open_at(salvaged.file.path(), level).unwrap();
        let keys = "SELECT group_concat(key) FROM all_variable";
        let keys = database.transact(|it| it.query_row(keys, [], |row| row.get(0))).unwrap();
        (salvaged.lossy_tables, keys)
    }

    #[test]
    fn an_undecodable_block_is_found_and_costs_only_its_rows() {
        let (lossy, keys) = salvaged_after("UPDATE variable_block SET data = x'ff' WHERE id = 11");
        assert_eq!(lossy, ["variable_block"]);
        assert_eq!(keys, "21");
    }

    #[test]
    fn an_undecodable_index_is_found_and_costs_nothing() {
        let (lossy, keys) = salvaged_after("INSERT INTO packed_by_instance VALUES (10, 2, x'ff')");
        assert!(lossy.is_empty(), "{lossy:?}");
        assert_eq!(keys, "11,21");
    }
}
