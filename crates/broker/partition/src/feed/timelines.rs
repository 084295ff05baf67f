//! Agreement on the timeline that follows a restore or a forced reconfiguration (ADR 24).
//!
//! Brokers are restored one by one and must end up with equal states, so a restore only marks its *cut*, the last
//! position that it kept. The first leader chooses the offset for the positions exported after the cut, and commits it
//! before any leader-only reader starts.
//!
//! A restarted broker may run on an older copy of its folder (ADR 69). As leader it begins a timeline with its first
//! command, unless positions have jumped since its start.

use bytes::Bytes;
use prost::Message;
use skep_engine::RestorePoint;
use skep_env::Clock;
use skep_feed::{StoreError, Timeline, Timelines};
use skep_protocol::{Key, ReaderRecord, key};

use crate::feed::cursor::Cursor;
use crate::feed::values::{ReaderValues, row};
use crate::state::Store;

/// Owner of the values that hold timelines; their keys are the cuts.
const OWNER: &str = "timeline";

/// Version of every timeline's row: the first proposal wins.
const VERSION: u64 = 1;

skep_protocol::messages! {
    #[derive(Eq)]
    struct StoredTimeline {
        offset: u64 = 1,
        last_key: u64 = 2,
        /// The incarnation that has committed it.
        incarnation: u64 = 3,
        /// Earlier releases ignore it, and list the timeline as a restore.
        is_restart: bool = 4,
    }
}

/// An incarnation whose predecessor may have issued keys and export positions that the log does not have.
#[derive(Clone, Copy, Debug)]
pub struct Epoch {
    /// The id of the incarnation.
    pub incarnation: u64,
    /// Its start, in epoch milliseconds.
    pub started_ms: i64,
    /// The last position that a forced reconfiguration has kept, if this broker knows it.
    pub cut: Option<u64>,
    /// A lost leader may have exported other records at the positions before the cut.
    pub may_be_superseded: bool,
}

/// The engine metadata for a state that was just restored, with the cut marked; `None` if it needs no change.
pub fn mark_restored(meta: &[u8], rows: Vec<ReaderRecord>) -> Option<Vec<u8>> {
    #[cfg(feature = "mutation")]
    if skep_engine::mutation::is("restore reuses record identities") {
        return None;
    }
    // An earlier restore that has no timeline yet keeps its mark: the records after it need new identities, too.
    if pending(meta, &ReaderValues { rows, ..ReaderValues::default() }).is_some() {
        return None;
    }
    RestorePoint::mark(meta)
}

fn pending(meta: &[u8], values: &ReaderValues) -> Option<RestorePoint> {
    RestorePoint::of_meta(meta).filter(|point| !values.of(OWNER).contains_key(&point.position))
}

fn read(values: &ReaderValues) -> Result<Timelines, StoreError> {
    let timeline = |(cut, bytes): (u64, Bytes)| {
        let StoredTimeline { offset, last_key, is_restart, .. } =
            StoredTimeline::decode(bytes).map_err(|error| StoreError::Log(error.to_string()))?;
        Ok(Timeline { cut, last_key, offset, is_restart })
    };
    values.of(OWNER).into_iter().map(timeline).collect()
}

/// Whether this incarnation has begun a timeline.
fn has_timeline(values: &ReaderValues, incarnation: u64) -> bool {
    #[cfg(feature = "mutation")]
    if skep_engine::mutation::is("restore reuses record identities") {
        return true;
    }
    let rows = values.of(OWNER).into_values();
    rows.filter_map(|bytes| StoredTimeline::decode(bytes).ok())
        .any(|it| it.incarnation == incarnation)
}

/// The row with which a leader begins a timeline, if it was restarted at `started_ms` and needs one. The timeline of a
/// restore or a forced reconfiguration that is still to come makes it unnecessary.
pub(super) fn after_restart(
    values: &ReaderValues,
    store: &Store,
    epoch: Option<Epoch>,
    (last_key, started_ms): (Key, i64),
) -> Result<Option<ReaderRecord>, StoreError> {
    if pending_restore(store, values)?.is_some()
        || epoch.is_some_and(|it| !has_timeline(values, it.incarnation))
    {
        return Ok(None);
    }
    let timeline = read(values)?.after_restart(values.as_of.position, last_key, started_ms);
    Ok(timeline.map(|timeline| timeline_row(timeline, epoch.map_or(0, |it| it.incarnation))))
}

fn pending_restore(
    store: &Store,
    values: &ReaderValues,
) -> Result<Option<RestorePoint>, StoreError> {
    let meta = store.stored_meta().map_err(|error| StoreError::Log(error.to_string()))?;
    Ok(meta.and_then(|meta| pending(&meta.engine, values)))
}

fn timeline_row(timeline: Timeline, incarnation: u64) -> ReaderRecord {
    let Timeline { cut, last_key, offset, is_restart } = timeline;
    let stored = StoredTimeline { offset, last_key, incarnation, is_restart };
    row(OWNER, cut, VERSION, stored.encode_to_vec().into())
}

impl Cursor {
    /// Loads the timelines. In a new incarnation it commits a new one first.
    pub(super) async fn agree_on_timelines(
        &mut self,
        clock: &dyn Clock,
        epoch: Option<Epoch>,
    ) -> Result<(), StoreError> {
        // The next incarnation begins above this one's start, whatever this broker's clock says.
        let now_ms = epoch.map_or_else(|| clock.now_ms(), |it| it.started_ms);
        let incarnation = epoch.map_or(0, |it| it.incarnation);
        if let Some(proposed) = self.values.proposed.take() {
            self.agree(proposed, true).await?;
        }
        if let Some(point) = pending_restore(&self.shared.store, &self.values)? {
            self.begin_timeline((point.position, point.key_counter), now_ms, incarnation).await?;
        }
        if let Some(epoch) = epoch.filter(|_| !has_timeline(&self.values, incarnation)) {
            // A partition that was added in this incarnation has no cut, and has exported nothing: its timeline begins at 0.
            let mut cut = epoch.cut.unwrap_or(0);
            if epoch.may_be_superseded {
                // Only what was exported is known to be committed. Sinks get the rest again rather than not at all.
                cut = cut.min(self.values.exported);
            }
            let earliest = read(&self.values)?.as_slice().last().map_or(0, |last| last.cut + 1);
            let start = (cut.max(earliest), self.values.key_floor);
            self.begin_timeline(start, now_ms, incarnation).await?;
        }
        self.timelines = read(&self.values)?;
        Ok(())
    }

    async fn begin_timeline(
        &mut self,
        (cut, key_counter): (u64, u64),
        now_ms: i64,
        incarnation: u64,
    ) -> Result<(), StoreError> {
        let last_key = key::compose(self.shared.partition, key_counter);
        let timeline = read(&self.values)?.branch(cut, last_key, now_ms);
        self.agree(timeline_row(timeline, incarnation), false).await
    }

    /// Waits for the first committed row with this name, and proposes it until there is one.
    async fn agree(
        &mut self,
        proposal: ReaderRecord,
        mut is_proposed: bool,
    ) -> Result<(), StoreError> {
        let mut place = self.values.as_of;
        let agreed = loop {
            if !std::mem::take(&mut is_proposed) {
                self.propose(proposal.clone());
            }
            match self.await_row(&mut place, |row| row.name == proposal.name).await {
                Err(StoreError::Timeout) => {}
                result => break result?,
            }
        };
        self.values.rows.push(agreed);
        Ok(())
    }
}
