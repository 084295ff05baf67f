//! Seeds a view from the partition's state when the log starts after the database's position: after an upgrade from a release
//! without a view, after a replica has installed a state snapshot, and after the database was lost.
//!
//! The state is converted to events, which are folded like those of the log. Ended instances stay, unless the gap contains a
//! purge. The gap is recorded, so that it is repaired as soon as a replica has that history.

use skep_feed::{Feed, Place};

use crate::batch::{Batch, Watermark};
use crate::error::ViewError;
use crate::limits::ROWS_REMOVED_MIN;
use crate::partition::Partition;
use crate::retention::{deletion, purge};
use crate::write::fold::fold;
use crate::write::steps::definitions::VariableHistory;
use crate::write::steps::recorder::Recorder;

/// Rebuilds the view. Returns the position at which the log continues, and its recorder; `None` if the state is not readable
/// yet.
pub(crate) async fn run(
    partition: &Partition,
    feed: &mut dyn Feed,
    setting: &VariableHistory,
) -> Result<Option<(Place, Recorder)>, ViewError> {
    let Some(mut state) = feed.state()? else { return Ok(None) };
    let place = state.place();
    let coverage = partition.coverage_with_gap(place.position)?;
    partition.database.transact(|it| coverage.store_gaps(it))?;
    partition.reload_coverage()?;
    let in_progress = Watermark { next_entry: 0, position: 0, is_seeding: true };
    partition.write(&Batch::default(), in_progress)?;
    partition.database.transact(|it| purge::clear_if_missed(it, state.purge_position()))?;
    partition.reload_coverage()?;
    partition.database.transact(deletion::doom_open)?;
    while partition.database.transact(|it| deletion::sweep(it, ROWS_REMOVED_MIN))? > 0 {
        // In a simulation everything runs on this thread.
        tokio::task::yield_now().await;
    }
    let mut events = 0;
    while let Some(records) = state.page()? {
        let mut batch = Batch::default();
        records.iter().for_each(|record| fold(&mut batch, record));
        batch.counters.clear_event_counts();
        events += records.len();
        partition.write(&batch, in_progress)?;
        tokio::task::yield_now().await;
    }
    let Place { next: next_entry, position } = place;
    let (empty, done) = (Batch::default(), Watermark { next_entry, position, is_seeding: false });
    partition.database.write(&empty, done)?;
    // It marks the gap in the variable history, which the first search has to see.
    let recorder = partition.database.transact(|it| Recorder::load(it, setting))?;
    partition.publish(&empty, done)?;
    tracing::warn!(
        partition = feed.partition(),
        position,
        events,
        "the view was rebuilt from the partition's state: it has the active instances and \
         everything from this position on"
    );
    Ok(Some((place, recorder)))
}
