//! Rewrites a database into a file beside it, with page checksums and without deleted rows.

use std::path::Path;
use std::sync::Weak;

use crate::error::ViewError;
use crate::files::{StagedFile, UPGRADED, checksum};
use crate::limits::PROGRESS_HANDLER_STEPS;

use super::{Database, open_reader};

/// Rewrites a snapshot of the database. It stops when `wanted` is dropped.
pub(crate) fn rewrite(database: &Path, wanted: Weak<()>) -> Result<StagedFile, ViewError> {
    let staged = StagedFile::create(database, UPGRADED)?;
    let mut source = open_reader(database)?;
    source.query_row("SELECT position FROM place", [], |_| Ok(()))?;
    checksum::request_checksums(&source)?;
    source.progress_handler(PROGRESS_HANDLER_STEPS, Some(move || wanted.strong_count() == 0))?;
    source
        .execute("VACUUM INTO CAST(? AS TEXT)", [staged.path().as_os_str().as_encoded_bytes()])?;
    let copy = Database::open(staged.path())?;
    copy.transact(|it| it.execute("UPDATE erasure SET is_scrubbed = 1", []))?;
    // Free pages may never have been written, and would have no checksum.
    while copy.vacuum()? {}
    copy.flush_wal()?;
    copy.snapshot()?.verify()?;
    Ok(staged)
}
