//! Seeds a view from the partition's state when the log starts after the database's position: after an upgrade from a release
//! without a view, after a replica has installed a state snapshot, and after the database was lost.
//!
//! The state is converted to events, which are folded like those of the log. Ended instances stay, unless the gap contains a
//! purge, or the remaining log deletes them. The gap is recorded, so that it is repaired as soon as a replica has that history.

use skep_feed::{Feed, News, Place};
use skep_protocol::codec::{Slot, Unread};

use super::delta_fetcher::base_position;
use crate::batch::{Batch, Watermark};
use crate::delta::progress;
use crate::error::ViewError;
use crate::limits::ROWS_REMOVED_MIN;
use crate::partition::Partition;
use crate::retention::{deletion, purge};
use crate::write::fold::{fold, may_delete};
use crate::write::steps::definitions::VariableHistory;
use crate::write::steps::recorder::Recorder;

const IN_PROGRESS: Watermark = Watermark { next_entry: 0, position: 0, is_seeding: true };

/// Rebuilds the view. Returns the position at which the log continues, and its recorder; `None` if the state is not readable
/// yet, or the feed has ended.
pub(crate) async fn run(
    partition: &Partition,
    feed: &mut dyn Feed,
    setting: &VariableHistory,
) -> Result<Option<(Place, Recorder)>, ViewError> {
    let Some(mut state) = feed.state()? else { return Ok(None) };
    let place = state.place();
    if base_position(partition)?.is_some_and(|position| position > place.position) {
        // The log after this checkpoint would be applied to rows that have it already.
        return Ok(None);
    }
    let coverage = partition.coverage_with_gap(place.position)?;
    partition
        .database
        .transact(|it| coverage.store_gaps(it).and_then(|()| progress::abandon(it)))?;
    partition.reload_coverage()?;
    partition.write(&Batch::default(), IN_PROGRESS)?;
    partition.database.transact(|it| purge::clear_if_missed(it, state.purge_position()))?;
    partition.reload_coverage()?;
    if !replay_deletions(partition, feed, place).await? {
        return Ok(None);
    }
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
        partition.write(&batch, IN_PROGRESS)?;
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

/// Applies the deletions in the unacknowledged log before `end`, which the state does not remember. After a salvage that
/// log is complete. Returns false if the feed has ended.
async fn replay_deletions(
    partition: &Partition,
    feed: &mut dyn Feed,
    end: Place,
) -> Result<bool, ViewError> {
    let (mut after, mut slot) = (feed.acknowledged(), Slot::default());
    while after.next < end.next {
        let entries = match feed.next(after).await {
            Some(News::Entries(entries)) => entries,
            Some(News::Gap(_)) => break,
            None => return Ok(false),
        };
        let mut batch = Batch::default();
        for entry in entries.iter().take_while(|it| it.index < end.next) {
            let mut unread = Unread::of(entry.batch.clone());
            while let Some(record) = unread.lend(&mut slot, may_delete)? {
                fold(&mut batch, record);
            }
            after = entry.end();
        }
        // Only these are idempotent: the database may have some of the entries.
        let Batch { deleted, deleted_evaluations, deleted_definitions, .. } = batch;
        if !(deleted.is_empty() && deleted_evaluations.is_empty() && deleted_definitions.is_empty())
        {
            let deletions =
                Batch { deleted, deleted_evaluations, deleted_definitions, ..Batch::default() };
            partition.write(&deletions, IN_PROGRESS)?;
        }
        tokio::task::yield_now().await;
    }
    Ok(true)
}
