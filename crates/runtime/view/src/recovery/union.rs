//! The union of the local database and a downloaded copy, by transfers between the two files.
//!
//! Neither has recorded a gap for what it lacks, so nothing would report half a merge. The rows therefore go into the copy,
//! which an interruption discards.

use crate::database::Database;
use crate::delta::sink::{Chunk, Receiver};
use crate::error::ViewError;
use crate::limits::ROWS_REMOVED_MIN;
use crate::retention::deletion;

/// Adds the rows of `local` to a copy that has read at least as far. A merge needs one position, so `local` catches up first.
/// False if `has_room` has stopped the merge.
pub(crate) fn unite(
    copy: &Database,
    local: &Database,
    has_room: &dyn Fn() -> bool,
) -> Result<bool, ViewError> {
    if local.written()?.position < copy.written()?.position {
        transfer(local, copy, false, &|| true)?;
    }
    transfer(copy, local, true, has_room)
}

fn transfer(
    to: &Database,
    from: &Database,
    is_merge: bool,
    has_room: &dyn Fn() -> bool,
) -> Result<bool, ViewError> {
    // The sweep would remove the rows of an instance that comes back.
    while to.transact(|it| deletion::sweep(it, ROWS_REMOVED_MIN))? > 0 {}
    let (mut source, written) = (from.delta_source()?, to.written()?);
    let begin = if is_merge { Receiver::merge } else { Receiver::catch_up };
    let mut receiver = to.transact(|it| begin(it, written, &source.state))?;
    // Both have applied the same deletions.
    receiver.query.accepts_holes = is_merge;
    while has_room() {
        let chunk =
            Chunk::of(source.read(&receiver.query)?).ok_or(rusqlite::Error::InvalidQuery)?;
        to.write_delta(&mut receiver, &chunk)?;
        if chunk.is_last() {
            return Ok(true);
        }
    }
    Ok(false)
}
