//! Agreement on the timeline that follows a restore (ADR 24).
//!
//! Brokers are restored one by one and must end up with equal states, so a restore only marks its cut. The first leader
//! chooses the offset and commits it before any reader on leaders starts.

use bytes::Bytes;
use prost::Message;
use skep_engine::RestorePoint;
use skep_env::Clock;
use skep_feed::{StoreError, Timeline, Timelines};
use skep_protocol::{ReaderRecord, key};

use crate::feed::cursor::Cursor;
use crate::feed::values::{Values, row};

/// Owner of the values that hold timelines; their keys are the cuts.
const OWNER: &str = "timeline";

/// Version of every timeline's row: the first proposal wins.
const VERSION: u64 = 1;

#[derive(Clone, PartialEq, Eq, Message)]
struct StoredTimeline {
    #[prost(uint64, tag = "1")]
    offset: u64,
    #[prost(uint64, tag = "2")]
    last_key: u64,
}

/// The engine's meta bytes for a state that was just restored; `None` when they stay as they are.
pub(crate) fn mark_restored(meta: &[u8], rows: Vec<ReaderRecord>) -> Option<Vec<u8>> {
    #[cfg(feature = "mutation")]
    if skep_engine::mutation::is("restore reuses record identities") {
        return None;
    }
    // An earlier restore that has no timeline yet keeps its mark: the records after it need new identities, too.
    if pending(meta, &Values { rows, ..Values::default() }).is_some() {
        return None;
    }
    RestorePoint::mark(meta)
}

fn pending(meta: &[u8], values: &Values) -> Option<RestorePoint> {
    RestorePoint::of_meta(meta).filter(|point| !values.of(OWNER).contains_key(&point.position))
}

fn read(values: &Values) -> Result<Timelines, StoreError> {
    let timeline = |(cut, bytes): (u64, Bytes)| {
        let StoredTimeline { offset, last_key } =
            StoredTimeline::decode(bytes).map_err(|error| StoreError::Log(error.to_string()))?;
        Ok(Timeline { cut, last_key, offset })
    };
    values.of(OWNER).into_iter().map(timeline).collect()
}

impl Cursor {
    /// Loads the timelines. After a restore it commits a new one first.
    pub(super) async fn agree_on_timelines(&mut self, clock: &dyn Clock) -> Result<(), StoreError> {
        let meta = self.store.stored_meta().map_err(|error| StoreError::Log(error.to_string()))?;
        if let Some(point) = meta.and_then(|meta| pending(&meta.engine, &self.values)) {
            let last_key = key::compose(self.partition, point.key_counter);
            let offset =
                read(&self.values)?.branch(point.position, last_key, clock.now_ms()).offset;
            let bytes = StoredTimeline { offset, last_key }.encode_to_vec();
            let proposal = row(OWNER, point.position, VERSION, bytes.into());
            let mut place = self.values.as_of;
            let agreed = loop {
                self.propose(proposal.clone());
                match self.await_row(&mut place, |row| row.name == proposal.name).await {
                    Err(StoreError::Timeout) => {}
                    result => break result?,
                }
            };
            self.values.rows.push(agreed);
        }
        self.timelines = read(&self.values)?;
        Ok(())
    }
}
