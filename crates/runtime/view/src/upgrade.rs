//! Adds page checksums to a database of an earlier release, by rewriting it into a file beside it.

use std::path::Path;
use std::sync::{Arc, Weak};

use crate::database::{Database, open_reader};
use crate::error::ViewError;
use crate::files::{StagedFile, UPGRADED};
use crate::limits::STEPS_BETWEEN_LOOKS;
use crate::{blocking, checksum};

/// Rewrites a snapshot of the database. It stops when `wanted` is dropped.
pub(crate) fn rewrite(database: &Path, wanted: Weak<()>) -> Result<StagedFile, ViewError> {
    let staged = StagedFile::create(database, UPGRADED)?;
    let source = open_reader(database)?;
    source.query_row("SELECT position FROM place", [], |_| Ok(()))?;
    checksum::request_checksums(&source)?;
    source.progress_handler(STEPS_BETWEEN_LOOKS, Some(move || wanted.strong_count() == 0));
    source
        .execute("VACUUM INTO CAST(? AS TEXT)", [staged.path().as_os_str().as_encoded_bytes()])?;
    let copy = Database::open(staged.path())?;
    // Free pages may never have been written, and would have no checksum.
    while copy.give_back()? {}
    copy.snapshot()?.verify()?;
    Ok(staged)
}

/// Runs [`rewrite`] on another thread while the view continues. Dropping the future stops it.
pub(crate) async fn rewrite_in_background(database: &Path) -> Result<StagedFile, ViewError> {
    let alive = Arc::new(());
    let (database, wanted) = (database.to_owned(), Arc::downgrade(&alive));
    blocking::run(move || rewrite(&database, wanted)).await
}
